//! The style sheet, the scripts and the chart libraries that every page contains.
//! `assets/README.md` describes them.
//!
//! The content security policy of a page lists their checksums. Browsers ignore all other scripts
//! and styles.

/// A style sheet or a script.
pub(super) struct Asset {
    pub(super) text: &'static str,
    /// The SHA-256 checksum in Base64.
    pub(super) checksum: &'static str,
    /// The licence text that every copy must include.
    pub(super) licence: &'static str,
}

/// The style sheet.
pub(super) const STYLE: Asset = Asset {
    text: include_str!("assets/page.css"),
    checksum: "dT8g23WcVz1q2EFDcgrqHjz0iUEfyAVXrB3FsBZHDFQ=",
    licence: "",
};

/// The scripts in the order in which they are loaded.
pub(super) const SCRIPTS: [Asset; 3] = [
    Asset {
        text: include_str!("assets/d3/d3.min.js"),
        checksum: "8glLv2FBs1lyLE/kVOtsSw8OQswQzHr5IfwVj864ZTk=",
        licence: concat!(
            include_str!("assets/d3/LICENSE"),
            include_str!("assets/d3/LICENSE-BUNDLED")
        ),
    },
    Asset {
        text: include_str!("assets/plot/plot.umd.min.js"),
        checksum: "Q1gIZGd0B3fdeI1rJ6lc69uu/dUMcwowYBFwc71xNMs=",
        licence: concat!(
            include_str!("assets/plot/LICENSE"),
            include_str!("assets/plot/LICENSE-BUNDLED")
        ),
    },
    Asset {
        text: concat!(
            "\"use strict\";\n",
            include_str!("assets/axes.js"),
            include_str!("assets/style.js"),
            include_str!("assets/curves.js"),
            include_str!("assets/stacked-bars.js"),
            include_str!("assets/lanes.js"),
            include_str!("assets/error-bars.js"),
            include_str!("assets/heatmap.js"),
            include_str!("assets/points.js"),
            include_str!("assets/draw.js"),
            include_str!("assets/save.js"),
            include_str!("assets/page.js"),
        ),
        checksum: "pPvDiG9g3dNqKfUkIa4gaCJvRpFfBp+NUjEBwhRbiH0=",
        licence: "",
    },
];

/// The checksum of the style that Observable Plot adds to each chart.
const CHART_STYLE_CHECKSUM: &str = "+TfQir1nvDucAdvE6XUQBt4ayUjpAWkbw2kCdSfekHM=";

/// The content security policy: a page runs only its own scripts and styles, and neither loads nor
/// sends anything.
pub(super) fn content_security_policy() -> String {
    let scripts: Vec<String> =
        SCRIPTS.iter().map(|script| format!("'sha256-{}'", script.checksum)).collect();
    format!(
        "default-src 'none'; script-src {}; style-src 'sha256-{}' 'sha256-{CHART_STYLE_CHECKSUM}'; \
         base-uri 'none'; form-action 'none'",
        scripts.join(" "),
        STYLE.checksum,
    )
}
