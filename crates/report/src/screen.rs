//! Where a text is shown, and the few styles that lead the eye there.
//!
//! The styles use the basic colours, which a terminal adapts to its background. Yellow is hard to
//! read on white, so results do not use it.

use anstyle::{AnsiColor, Style};

/// The width of sentences, which are hard to read in longer lines, and of tables outside a
/// terminal.
pub const WIDTH: usize = 80;

/// The answer, and headings.
pub(crate) const STRONG: Style = Style::new().bold();
/// The figures in the answer.
pub(crate) const FIGURE: Style = AnsiColor::Cyan.on_default().bold();
/// What a row or a fact is about.
pub(crate) const NAME: Style = AnsiColor::Cyan.on_default();
/// Intervals and small print.
pub(crate) const FAINT: Style = Style::new().dimmed();
/// Lines to copy, and goals that are met.
pub(crate) const GOOD: Style = AnsiColor::Green.on_default();
/// Marks of rows, and goals that are not met.
pub(crate) const BAD: Style = AnsiColor::Red.on_default();
pub(crate) const PLAIN: Style = Style::new();

/// What a terminal, a file or a pipe can show.
#[derive(Clone, Copy, Debug)]
pub struct Screen {
    /// The number of characters in a line of a table.
    pub width: usize,
    /// Whether it shows colours.
    pub has_colour: bool,
}

impl Screen {
    /// A file or a pipe.
    pub const FILE: Screen = Screen { width: WIDTH, has_colour: false };

    /// Styles each line by itself, so that a pager can begin anywhere.
    pub fn paint(self, style: Style, text: &str) -> String {
        // `{style}` switches the style on, and `{style:#}` off, before the spaces that end a line.
        let paint_line = |line: &str| match line.trim_end() {
            "" => line.to_owned(),
            words => format!("{style}{words}{style:#}{}", &line[words.len()..]),
        };
        if self.has_colour {
            text.split_inclusive('\n').map(paint_line).collect()
        } else {
            text.to_owned()
        }
    }
}
