use std::collections::BTreeSet;

use super::canvas::Text;
use super::labels::{distance, width_of};
use super::scale::{Scale, format_duration};
use crate::chart::{
    AxisUnit, CategoryAxis, Chart, ConditionPeriod, Curve, Drawing, ErrorBar, HeatmapCell, Lane,
    Mark, NodeCondition, NumberAxis, OpinionPeriod, StackedBar, VerticalLine,
};
use crate::tests::HOSTILE;

const LONG_NAME: &str = "a name that is much longer than any screen of a phone is wide, and then \
    goes on with topology.maximum_wait_for_an_acknowledgement_from_a_member_in_another_region";

/// Values that are hard to draw. Each list is drawn as it is, and twelve times over.
const VALUES: [&[f64]; 8] = [
    &[],
    &[0.0],
    &[7.0],
    &[3.0, 3.0],
    &[1e-9, 2e-9],
    &[1000.0, 1000.001],
    &[0.0, 1.0, 5000.0, 1e9],
    &[f64::NAN, 1.0, f64::INFINITY, 2.0],
];

/// A chart of each kind with `count` groups of these values, in which every text begins with
/// `text`.
fn charts(text: &str, values: &[f64], count: usize, axis: &NumberAxis) -> Vec<Chart> {
    let names = Vec::from_iter((0..count).map(|number| format!("{text} {number}")));
    let axis = || NumberAxis { label: text.to_owned(), ..axis.clone() };
    let text = || text.to_owned();
    let each = || names.iter().flat_map(|name| values.iter().map(move |value| (name, *value)));
    let lines = || {
        each()
            .map(|(name, at)| VerticalLine { at, until: Some(2.0 * at), label: name.clone() })
            .collect()
    };

    let mark = |&x: &f64| Mark {
        x,
        y: x,
        y_range: Some([x / 2.0, x * 2.0]),
        finding: Some(text()),
        label: text(),
        tooltip: text(),
        ..Mark::default()
    };
    let curve = |name: &String| Curve {
        name: name.clone(),
        points: values.iter().map(|value| [*value; 2]).collect(),
        marks: values.iter().map(mark).collect(),
        ..Curve::default()
    };
    let stacked = |&from: &f64| StackedBar { from, until: from * 2.0, heights: vec![from; count] };
    let bar = |(name, value): (&String, f64)| ErrorBar {
        name: name.clone(),
        group: text() + name,
        value: Some(value),
        text: "1.28 million".to_owned(),
        finding: Some(text()),
        low: Some(value / 2.0),
        high: Some(value * 2.0),
    };
    let lane = |(name, from): (&String, f64)| {
        let until = from + 1.0;
        Lane {
            name: name.clone(),
            group: name.clone(),
            heartbeats: vec![from],
            messages: Vec::new(),
            timeout: None,
            states: vec![ConditionPeriod {
                from,
                until,
                condition: NodeCondition::Paused,
                by_action: false,
                note: text(),
            }],
            opinions: vec![OpinionPeriod {
                observer: text(),
                from,
                until,
                dead: true,
                wrong: true,
            }],
        }
    };
    let categories = || CategoryAxis { label: text(), categories: names.clone() };
    let cell = |(number, (_, value)): (usize, (_, f64))| HeatmapCell {
        column: number % count,
        row: number / values.len(),
        value,
        text: text(),
        tooltip: text(),
    };

    let drawings = [
        Drawing::Curves {
            x: axis(),
            y: axis(),
            curves: names.iter().map(curve).collect(),
            vertical_lines: lines(),
        },
        Drawing::StackedBars {
            x: axis(),
            y: axis(),
            categories: names.clone(),
            bars: values.iter().map(stacked).collect(),
            vertical_lines: lines(),
        },
        Drawing::ErrorBars { x: axis(), bars: each().map(bar).collect() },
        Drawing::Lanes {
            x: NumberAxis { logarithmic: false, ..axis() },
            lanes: each().map(lane).collect(),
            from: 0.0,
            until: 9.0,
        },
        Drawing::Heatmap {
            x: categories(),
            y: categories(),
            colour: axis(),
            cells: each().enumerate().map(cell).collect(),
        },
    ];
    let chart = |drawing| Chart {
        subtitle: text(),
        key: text(),
        ..Chart::new(&text(), text(), text(), drawing)
    };
    let mut charts = Vec::from(drawings.map(chart));
    // Curves, stacked bars and bars can also be panels.
    for index in 0..3 {
        charts.push(chart(Drawing::Panels { panels: vec![charts[index].clone(); 4] }));
    }
    charts
}

/// A start tag, and the text after it.
struct Element<'a> {
    tag: &'a str,
    text: &'a str,
}

fn elements(svg: &str) -> impl Iterator<Item = Element<'_>> {
    let parts = svg.split('<').skip(1).map(|part| part.split_once('>').expect("a tag ends"));
    parts.map(|(tag, text)| Element { tag, text })
}

impl Element<'_> {
    fn name(&self) -> &str {
        self.tag.split(' ').next().unwrap_or_default().trim_start_matches('/')
    }

    fn attribute(&self, name: &str) -> Option<&str> {
        self.tag.split_once(&format!(" {name}=\""))?.1.split('"').next()
    }

    fn number(&self, name: &str) -> Option<f64> {
        self.attribute(name)?.parse().ok()
    }
}

/// Checks that all coordinates are numbers, and that all texts lie inside the picture.
/// The widths of texts are estimates here. The tests in browsers measure them with real fonts.
fn assert_nothing_is_cut_off(svg: &str, case: &str) {
    let picture = elements(svg).next().expect("a picture");
    let view = picture.attribute("viewBox").expect("a size").split(' ');
    let view = Vec::from_iter(view.map(|number| number.parse::<f64>().expect("a number")));
    let [left, top, width, height] = view[..] else { panic!("{view:?}") };

    let mut shift = 0.0;
    for element in elements(svg) {
        let Element { tag, text } = element;
        let transform = element.attribute("transform").unwrap_or_default();
        if let Some(left) = transform.strip_prefix("translate(") {
            shift = left.trim_end_matches(')').parse().expect("a number");
        } else if tag == "/g" {
            shift = 0.0;
        }
        assert!(!tag.contains("NaN") && !tag.contains("inf"), "{case}: <{tag}>");
        let (Some(x), Some(y), "text") = (element.number("x"), element.number("y"), element.name())
        else {
            continue;
        };
        let size = element.number("font-size").unwrap_or(Text::PLAIN.size);
        let is_bold = element.attribute("font-weight").is_some();
        let length = width_of(&text.replace("&lt;", "<"), Text { size, is_bold, ..Text::PLAIN });
        let x = x + shift;
        let start = match element.attribute("text-anchor") {
            Some("middle") => x - length / 2.0,
            Some(_) => x - length,
            None => x,
        };
        // Positions and sizes are rounded.
        let fits_across = start > left - 1.0 && start + length < left + width + 1.0;
        assert!(fits_across && y - 0.8 * size >= top && y < top + height, "{case}: <{tag}>{text}");
    }
}

#[test]
fn nothing_is_cut_off_whatever_the_names_the_values_and_the_width() {
    let units = [AxisUnit::Number, AxisUnit::Seconds, AxisUnit::Share, AxisUnit::Bytes];
    let axes = units.map(|unit| {
        [false, true].map(|logarithmic| NumberAxis { label: String::new(), unit, logarithmic })
    });
    for axis in axes.as_flattened() {
        for values in VALUES {
            for (text, count) in [("a", 1), ("a", 12), (LONG_NAME, 1), (LONG_NAME, 12)] {
                for (kind, chart) in charts(text, values, count, axis).iter().enumerate() {
                    let case = format!("chart {kind}, {count} times {values:?} on {axis:?}");
                    assert_nothing_is_cut_off(&chart.to_svg(), &case);
                    assert_nothing_is_cut_off(&chart.to_inline_svg(320.0, "id"), &case);
                }
            }
        }
    }
}

#[test]
fn a_name_cannot_become_markup() {
    let known = "svg title desc style rect defs pattern path circle text g";
    for text in HOSTILE {
        for chart in charts(text, &[1.0, 2.0], 3, &NumberAxis::default()) {
            for svg in [chart.to_svg(), chart.to_inline_svg(860.0, text)] {
                assert!(svg.chars().all(|c| !c.is_control() || c == '\n'), "{text:?}");
                assert_eq!(svg.matches("<svg").count(), 1, "{text:?}");
                for element in elements(&svg) {
                    assert!(known.split(' ').any(|name| name == element.name()), "{}", element.tag);
                    let mut outside_quotes = element.tag.split('"').step_by(2);
                    assert!(!outside_quotes.any(|part| part.contains("onload")), "{}", element.tag);
                    assert!(!element.text.contains(['>', '"']), "{}", element.text);
                }
            }
        }
    }
}

/// Programs for slides would draw the stroke of a text over its letters.
#[test]
fn a_halo_is_a_copy_below_its_text_in_a_file_but_not_in_a_page() {
    let is_text = |element: &Element<'_>| element.tag.starts_with("text ");
    let mut halos = 0;
    for chart in charts("a", &[2.0, 3.0], 3, &NumberAxis::default()) {
        let file = chart.to_svg();
        let texts = Vec::from_iter(elements(&file).filter(is_text));
        for (position, text) in texts.iter().enumerate() {
            if text.attribute("stroke").is_some() {
                let above = &texts[position + 1];
                assert_eq!((above.text, above.attribute("stroke")), (text.text, None));
                halos += 1;
            }
        }

        let page = chart.to_inline_svg(860.0, "id");
        assert!(elements(&page).filter(is_text).all(|text| text.attribute("fill").is_some()));
    }
    assert!(halos > 0);
}

#[test]
fn every_value_has_a_tooltip() {
    for chart in charts("a", &[2.0, 3.0], 3, &NumberAxis::default()) {
        let tooltips = chart.to_inline_svg(860.0, "id").matches("<title>").count();
        let expected = match chart.drawing {
            // Each vertical line has one, too.
            Drawing::Curves { .. } => 6 + 6,
            Drawing::StackedBars { .. } => 2 + 6,
            Drawing::Lanes { .. } => 2 * 6,
            Drawing::Panels { .. } => continue,
            _ => 6,
        };
        assert_eq!(tooltips, expected, "{:?}", chart.drawing);
    }
}

#[test]
fn an_axis_has_room_for_the_whole_of_a_wide_interval() {
    let [low, value, high] = [0.1, 10.0, 1000.0];
    let band = |logarithmic| Drawing::Curves {
        x: NumberAxis::default(),
        y: NumberAxis { logarithmic, ..NumberAxis::default() },
        curves: vec![Curve {
            points: vec![[5.0, value], [6.0, value]],
            band: vec![[5.0, low, high], [6.0, value, value]],
            ..Curve::default()
        }],
        vertical_lines: Vec::new(),
    };
    let bar = Drawing::ErrorBars {
        x: NumberAxis::default(),
        bars: vec![ErrorBar {
            name: "gossip".to_owned(),
            group: String::new(),
            value: Some(value),
            text: String::new(),
            finding: None,
            low: Some(low),
            high: Some(high),
        }],
    };

    for (case, drawing, ticks) in [
        ("band", band(false), ["0", "1000"]),
        ("logarithmic band", band(true), ["0.1", "1000"]),
        ("bar", bar, ["0", "1000"]),
    ] {
        let svg = Chart::new("", "", "", drawing).to_inline_svg(800.0, "id");
        let texts = Vec::from_iter(elements(&svg).map(|element| element.text));
        assert!(ticks.iter().all(|tick| texts.contains(tick)), "{case}: {texts:?}");
    }
}

#[test]
fn a_label_is_nearer_to_its_own_point_than_to_any_other() {
    // Three curves come closer and closer to each other, and the labels count their points.
    let mut curves = Vec::new();
    for curve in 0..3 {
        let marks = Vec::from_iter((0..6).map(|point| Mark {
            x: f64::from(point) + 0.15 * f64::from(curve),
            y: f64::from((5 - point) * (1 + curve)),
            label: format!("#{}", 6 * curve + point),
            ..Mark::default()
        }));
        let points = marks.iter().map(|mark| [mark.x, mark.y]).collect();
        curves.push(Curve { points, marks, ..Curve::default() });
    }
    let [x, y] = [(); 2].map(|()| NumberAxis::default());
    let drawing = Drawing::Curves { x, y, curves, vertical_lines: Vec::new() };
    let svg = Chart::new("", "", "", drawing).to_svg();

    let points = Vec::from_iter(
        elements(&svg).filter_map(|circle| Some([circle.number("cx")?, circle.number("cy")?])),
    );
    let labels = Vec::from_iter(elements(&svg).filter(|element| element.text.starts_with('#')));
    assert!(labels.len() >= 12, "{}", labels.len());
    for label in labels {
        let [x, baseline] = ["x", "y"].map(|name| label.number(name).expect("a position"));
        let anchor = [x, baseline - Text::PLAIN.size / 3.0];
        let nearest = (0..points.len()).min_by_key(|one| distance(points[*one], anchor) as u32);
        assert_eq!(label.text, format!("#{}", nearest.expect("a point")));
    }
}

#[test]
fn a_topology_has_the_same_colour_and_symbol_in_every_chart() {
    for names in [
        &["gossip"][..],
        &["pull", "gossip"],
        &["ring", "gossip"],
        &["swim", "lease", "gossip, loss 0.1"],
    ] {
        let groups = super::style::Group::all(names.iter().copied());
        assert_eq!(groups.last().expect("gossip").colour.0, "colour-2", "{names:?}");
        let triangle = super::style::Symbol::Polygon { corners: 3, turn: 0.0 };
        assert_eq!(groups.last().expect("gossip").symbol, triangle, "{names:?}");
    }
}

#[test]
fn an_axis_is_logarithmic_only_if_needed_and_zero_is_below_all_other_values() {
    for (values, is_logarithmic) in [
        ([0.0, 25.0, 50.0, 75.0, 100.0], false),
        ([0.0, 1.0, 30.0, 60.0, 90.0], false),
        ([0.0, 0.05, 1.0, 40.0, 1700.0], true),
    ] {
        let y = NumberAxis::default().fitted_to(values.into_iter());
        assert_eq!(y.logarithmic, is_logarithmic, "{values:?}");

        let points = Vec::from_iter(values.map(|value| [value; 2]));
        let curves = vec![Curve { points, band: vec![[0.0, 0.0, 3.0]], ..Curve::default() }];
        let drawing =
            Drawing::Curves { x: NumberAxis::default(), y, curves, vertical_lines: Vec::new() };
        let svg = Chart::new("", "", "", drawing).to_svg();
        let from_top = Vec::from_iter(elements(&svg).filter_map(|point| point.number("cy")));
        assert!(from_top.len() == 5 && from_top.is_sorted_by(|a, b| a > b), "{from_top:?}");
    }
}

#[test]
fn the_rounded_seconds_of_a_duration_carry_over() {
    for (seconds, text) in [
        (119.99, "1 min 59.99 s"),
        (119.998, "2 min"),
        (119.9996, "2 min"),
        (3599.998, "1 h"),
        (7199.9996, "2 h"),
    ] {
        assert_eq!(format_duration(seconds), text);
    }
}

#[test]
fn a_tick_stands_at_the_value_that_its_text_says() {
    let scale = Scale { low: 10.0, high: 10.025, ..Scale::default() }.between(0.0, 560.0);
    for tick in scale.ticks(56.0) {
        let value = tick.text.parse().expect("a number");
        assert!((scale.pixel(value) - tick.pixel).abs() < 0.1, "{}", tick.text);
    }
}

/// One curve through these points.
fn curve_chart(points: &[[f64; 2]], x: &NumberAxis, y: &NumberAxis) -> Chart {
    let curves = vec![Curve { points: points.to_vec(), ..Curve::default() }];
    let drawing =
        Drawing::Curves { x: x.clone(), y: y.clone(), curves, vertical_lines: Vec::new() };
    Chart::new("", "Title", "", drawing)
}

/// The colours of the lines in a picture of curves through these heights, in the order of drawing.
fn line_colours(heights: &[&[f64]], logarithmic: bool) -> Vec<String> {
    let mut curves = Vec::new();
    for (number, heights) in heights.iter().enumerate() {
        let points = Vec::from_iter((1..).zip(*heights).map(|(x, y)| [f64::from(x), *y]));
        let marks = points.iter().map(|&[x, y]| Mark { x, y, ..Mark::default() }).collect();
        curves.push(Curve { name: number.to_string(), points, marks, ..Curve::default() });
    }
    let x = NumberAxis::default();
    let y = NumberAxis { logarithmic, ..NumberAxis::default() };
    let drawing = Drawing::Curves { x, y, curves, vertical_lines: Vec::new() };
    let svg = Chart::new("", "Title", "", drawing).to_svg();

    let is_line = |element: &Element| {
        element.number("stroke-width") == Some(2.4) || element.tag.contains("dasharray")
    };
    let lines = elements(&svg).filter(is_line);
    lines.filter_map(|line| line.attribute("stroke").map(str::to_owned)).collect()
}

#[test]
fn lines_that_coincide_get_stripes_in_the_colours_of_all_of_them() {
    let dense = &[5.0; 1000][..];
    for (case, heights, logarithmic, colour_count) in [
        ("apart", &[&[1.0, 2.0][..], &[3.0, 4.0]][..], false, 0),
        ("crossing", &[&[1.0, 2.0], &[2.0, 1.0]], false, 0),
        ("one shared point", &[&[1.0, 2.0, 3.0], &[3.0, 2.0, 1.0]], false, 0),
        ("dense, but apart", &[dense, &[9.0; 1000]], false, 0),
        ("equal", &[&[1.0, 2.0], &[1.0, 2.0]], false, 2),
        ("nearly equal", &[&[1.0, 2.0], &[1.0, 2.001]], false, 2),
        ("one shared piece", &[&[1.0, 2.0, 3.0], &[1.0, 2.0, 9.0]], false, 2),
        ("three of four", &[&[1.0, 2.0], &[5.0, 5.0], &[1.0, 2.0], &[1.0, 2.0]], false, 3),
        ("dense and equal", &[dense, dense], false, 2),
        ("dashed to zero", &[&[100.0, 0.0], &[100.0, 0.0]], true, 2),
    ] {
        let colours = line_colours(heights, logarithmic);
        // Each curve is drawn once as a whole, and once in the legend.
        let stripes = colours.len() - 2 * heights.len();
        let is_striped = |colour: &&String| colours.iter().filter(|one| one == colour).count() > 10;
        let striped = BTreeSet::from_iter(colours.iter().filter(is_striped));
        assert_eq!((striped.len(), stripes > 0), (colour_count, colour_count > 0), "{case}");
    }
}

/// The texts that a picture shows.
fn texts(svg: &str) -> Vec<&str> {
    let texts = elements(svg).filter(|element| element.tag.starts_with("text "));
    texts.map(|element| element.text).collect()
}

#[test]
fn each_logarithmic_axis_says_so_in_one_line() {
    let axis = |label: &str, logarithmic| NumberAxis {
        label: label.to_owned(),
        logarithmic,
        ..NumberAxis::default()
    };
    let points = [[1.0, 1.0], [100.0, 100.0]];
    for [x, y] in [[false, false], [true, false], [false, true], [true, true]] {
        // The title of a panel takes the place of the label of its vertical axis.
        let alone = curve_chart(&points, &axis("nodes", x), &axis("bytes", y));
        let mut panel = curve_chart(&points, &axis("nodes", x), &axis("", y));
        let mut charts = vec![alone];
        for length in 0..40 {
            panel.title = "a ".repeat(length) + "title";
            charts.push(Chart::figure("", vec![panel.clone()]));
        }

        for chart in charts {
            let svg = chart.to_inline_svg(320.0, "id");
            let remarks = texts(&svg).into_iter().filter(|text| text.ends_with("(log scale)"));
            assert_eq!(remarks.count(), usize::from(x) + usize::from(y), "{svg}");
        }
    }
}

#[test]
fn ticks_suit_the_values_of_their_axis() {
    for (unit, logarithmic, values, expected) in [
        (AxisUnit::Number, false, [0.0, 2.0], &["0", "1", "2"][..]),
        (AxisUnit::Number, false, [0.0, 1.5], &["0", "0.5", "1", "1.5"]),
        (AxisUnit::Bytes, true, [1e4, 1e6], &["10 kB", "100 kB", "1 MB"]),
        (AxisUnit::Number, true, [2.0, 60.0], &["2", "5", "10", "20", "50"]),
        (AxisUnit::Number, true, [4.0, 16.0], &["5", "10", "15"]),
    ] {
        let scale = Scale { unit, logarithmic, ..Scale::default() }.covering(values.into_iter());
        let ticks = scale.expect("two values").between(0.0, 200.0).ticks(40.0);
        assert_eq!(Vec::from_iter(ticks.iter().map(|tick| &tick.text)), expected);
    }
}

#[test]
fn panels_have_the_same_horizontal_ticks_however_wide_their_vertical_ones_are() {
    let x = NumberAxis { unit: AxisUnit::Seconds, ..NumberAxis::default() };
    for last in 5..60 {
        let ticks = [1.0, 1e7].map(|height| {
            let points = [[1.0, 0.0], [f64::from(last), height]];
            let svg = curve_chart(&points, &x, &NumberAxis::default()).to_inline_svg(280.0, "id");
            let ticks = texts(&svg).into_iter().filter(|text| text.ends_with(" s"));
            Vec::from_iter(ticks).join(", ")
        });
        assert_eq!(ticks[0], ticks[1]);
    }
}

#[test]
fn panels_fill_their_rows_evenly_in_a_file_that_fits_a_slide() {
    let axis = NumberAxis::default();
    let panel = curve_chart(&[[1.0, 1.0], [2.0, 2.0]], &axis, &axis);
    for rows in [&[3][..], &[2, 2], &[3, 2], &[3, 3], &[4, 3], &[4, 4]] {
        let mut figure = Chart::figure("", vec![panel.clone(); rows.iter().sum()]);
        figure.subtitle = "word ".repeat(100);
        let svg = figure.to_svg();

        let titles = elements(&svg).filter(|element| element.text == "Title");
        let heights = Vec::from_iter(titles.filter_map(|title| title.number("y")));
        let drawn_rows = heights.chunk_by(|one, other| one == other).map(<[f64]>::len);
        assert_eq!(Vec::from_iter(drawn_rows), rows);

        let picture = elements(&svg).next().expect("a picture");
        let [width, height] = ["width", "height"].map(|name| picture.number(name).expect("a size"));
        assert!(9.0 * width >= 16.0 * height, "{rows:?}: {width} by {height}");
    }
}

#[test]
fn a_vertical_line_does_not_cross_a_label() {
    let line = |at, label: &str| VerticalLine { at, until: None, label: label.to_owned() };
    let mut cases = Vec::new();
    for percent in (0..=100).map(f64::from) {
        cases.push(vec![line(percent, "mean 4.48 s"), line(100.0, "longest 4.99 s")]);
        cases.push(Vec::from([0.0, 0.2, 0.4].map(|share| line(share * percent, "pause of 5 s"))));
    }

    for width in [280.0, 430.0, 860.0] {
        for lines in &cases {
            let drawing = Drawing::StackedBars {
                x: NumberAxis::default(),
                y: NumberAxis::default(),
                categories: vec![String::new()],
                bars: vec![StackedBar { from: 0.0, until: 100.0, heights: vec![1.0] }],
                vertical_lines: lines.clone(),
            };
            let svg = Chart::new("", "", "", drawing).to_inline_svg(width, "id");

            // The parts of the lines above the frame are drawn first, as `Mx top x bottom`.
            let dashed = elements(&svg).find(|one| one.attribute("stroke-dasharray").is_some());
            let dashed = dashed.expect("some lines");
            let path = dashed.attribute("d").expect("a path").split(['M', ' ']).skip(1);
            let numbers = Vec::from_iter(path.map(|text| text.parse::<f64>().expect("a number")));

            for label in elements(&svg).filter(|element| element.text.ends_with(" s")) {
                let [x, baseline] = ["x", "y"].map(|name| label.number(name).expect("a position"));
                let length = width_of(label.text, Text::PLAIN);
                let left = if label.attribute("text-anchor").is_some() { x - length } else { x };
                for line in numbers.chunks(4) {
                    let crosses = (left..left + length).contains(&line[0]) && line[1] < baseline;
                    assert!(!crosses, "{} of {lines:?} in {width} pixels", label.text);
                }
            }
        }
    }
}

#[test]
fn an_interval_that_ends_below_a_logarithmic_axis_with_a_zero_reaches_its_edge() {
    let values = [0.0, 10.0, 1000.0];
    let scale = Scale { logarithmic: true, ..Scale::default() }.covering(values.into_iter());
    let scale = scale.expect("two values").starting_at_zero(values.into_iter());
    assert!(scale.share(10.0) > 0.0 && scale.share(0.4) == 0.0);
}
