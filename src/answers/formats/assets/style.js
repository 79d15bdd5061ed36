// Colours, symbols, patterns, legends, labels and tooltips. Colours are never the only difference: lines also have dashes
// and symbols, and areas have patterns. Texts are always inserted as text nodes, never as HTML.

const SVG = "http://www.w3.org/2000/svg";
const SYMBOLS = ["circle", "square", "triangle", "diamond", "cross", "star", "wye", "times"];

function colour(number) {
  return `var(--colour-${number % 8})`;
}

/** A topology has the same colour in every chart. `results/plot.py` uses them, too. */
const TOPOLOGY_COLOURS = new Map([
  ...["centralized", "pull", "gossip", "hierarchical", "swim", "peers", "pairs", "leader"].map((name, number) => [
    name,
    colour(number),
  ]),
  ["lease", "var(--colour-8)"],
  ["yours", "var(--ink)"],
]);

/** The colour of each group: that of its topology if all names begin with one, or else that of its position. */
function groupColours(names) {
  const ofTopologies = names.map((name) => TOPOLOGY_COLOURS.get(name.split(" ")[0]));
  // Variants of a single topology need colours to tell them apart.
  const areApart = names.length === 1 || new Set(ofTopologies).size > 1;
  return areApart && ofTopologies.every(Boolean) ? ofTopologies : names.map((_, number) => colour(number));
}

/** Lines often coincide. Each is thinner than the one below it, so that all stay visible. */
function lineWidth(number, count) {
  const [usual, thickest, thinnest] = [2.4, 4.6, 1.4];
  return count < 3 ? usual : thickest - ((thickest - thinnest) * number) / (count - 1);
}

/** The symbol of a group. The ninth group has the first colour again, but another symbol. */
function symbol(number) {
  return SYMBOLS[(number + Math.floor(number / 8)) % 8];
}

/** The style of the dots of a group. The symbol `times` consists of lines only, so it has no fill. */
function dotStyle(number, options) {
  const name = symbol(number);
  return name === "times"
    ? {symbol: name, stroke: options.fill, strokeWidth: 2, r: options.r}
    : {symbol: name, stroke: "var(--paper)", strokeWidth: 1, ...options};
}

/** Creates an HTML element with attributes and children, which are elements or texts. */
function element(name, attributes, ...children) {
  return initialize(document.createElement(name), attributes, children);
}

/** Creates an SVG element. */
function svgElement(name, attributes, ...children) {
  return initialize(document.createElementNS(SVG, name), attributes, children);
}

function initialize(node, attributes, children) {
  for (const [key, value] of Object.entries(attributes ?? {})) if (value !== null) node.setAttribute(key, value);
  node.append(...children);
  return node;
}

// The lines of each pattern, in a tile of 8 by 8 pixels.
const PATTERNS = [
  [],
  ["M-2 2L2 -2M0 8L8 0M6 10L10 6"],
  ["M2 2h.01M6 6h.01"],
  ["M-2 6L2 10M0 0L8 8M6 -2L10 2"],
  ["M0 2h8M0 6h8"],
  ["M2 0v8M6 0v8"],
  ["M0 4h8M4 0v8"],
  ["M-2 2L2 -2M0 8L8 0M6 10L10 6M-2 6L2 10M0 0L8 8M6 -2L10 2"],
];

/** Returns the fill for a pattern in a colour. Each pattern is created once. */
function pattern(name, fill, patternNumber, stroke = "var(--paper)", opacity = 0.75) {
  const id = `pattern-${name}`;
  if (!document.getElementById(id)) {
    let container = document.querySelector("svg.patterns");
    if (!container) document.body.append((container = svgElement("svg", {class: "patterns", "aria-hidden": "true"})));
    const lines = PATTERNS[patternNumber].map((d) =>
      svgElement("path", {
        d,
        stroke,
        "stroke-opacity": opacity,
        fill: "none",
        "stroke-linecap": "round",
        "stroke-width": patternNumber === 2 ? 2.4 : 1.3,
      }),
    );
    container.append(
      svgElement(
        "pattern",
        {id, width: 8, height: 8, patternUnits: "userSpaceOnUse"},
        svgElement("rect", {width: 8, height: 8, fill}),
        ...lines,
      ),
    );
  }
  return `url(#${id})`;
}

/** The fill of a category. */
function areaFill(number) {
  const patternNumber = (number + Math.floor(number / 8) * 3) % 8;
  return patternNumber === 0
    ? colour(number)
    : pattern(`${number % 8}-${patternNumber}`, colour(number), patternNumber);
}

const HATCH = () => pattern("bound", "transparent", 1, "var(--ink)", 0.26);

/** A small picture for the legend. */
function sample(width, ...children) {
  return svgElement("svg", {width, height: 14, viewBox: `0 0 ${width} 14`, "aria-hidden": "true"}, ...children);
}

function lineSample(stroke, width, dash, symbolName = null) {
  const line = svgElement("path", {
    d: "M1 7H27",
    stroke,
    "stroke-width": width,
    "stroke-dasharray": dash,
    fill: "none",
  });
  return symbolName === null ? sample(28, line) : sample(28, line, symbolSample(symbolName, stroke, 14));
}

function symbolSample(symbolName, fill, at = 7, {hollow = false, size = 44} = {}) {
  const type =
    {
      circle: d3.symbolCircle,
      square: d3.symbolSquare,
      triangle: d3.symbolTriangle,
      diamond: d3.symbolDiamond,
      diamond2: d3.symbolDiamond2,
      cross: d3.symbolCross,
      star: d3.symbolStar,
      wye: d3.symbolWye,
      times: d3.symbolX,
    }[symbolName] ?? d3.symbolCircle;
  const hasOnlyLines = symbolName === "times";
  return svgElement("path", {
    d: d3.symbol(type, size)(),
    transform: `translate(${at} 7)`,
    fill: hollow || hasOnlyLines ? "none" : fill,
    stroke: fill,
    "stroke-width": hasOnlyLines ? 2 : 1.2,
  });
}

function areaSample(fill, {stroke = null, height = 12} = {}) {
  return sample(
    18,
    svgElement("rect", {
      x: 1,
      y: (14 - height) / 2,
      width: 16,
      height,
      fill,
      stroke,
      "stroke-width": stroke ? 1.5 : null,
    }),
  );
}

/** Creates a legend from pairs of a picture and a name. A long legend is cut off; tooltips show the other names. */
function legend(entries, maxEntries = 24) {
  if (!entries.length) return null;
  const items = entries
    .slice(0, maxEntries)
    .map(([picture, name]) => element("li", {}, picture, element("span", {}, name)));
  if (entries.length > maxEntries) items.push(element("li", {}, `and ${entries.length - maxEntries} more`));
  return element("ul", {class: "legend"}, ...items);
}

/** The height of a chart: smaller on narrow screens and on paper. */
function heightFor(width, height) {
  return Math.round(height * (width < 500 ? 0.8 : width < 720 ? 0.84 : 1));
}

/** The style of tooltips. */
const TOOLTIP = {
  fill: "var(--paper)",
  stroke: "var(--line)",
  fontSize: 12.5,
  lineHeight: 1.3,
  textPadding: 9,
  pointerSize: 8,
};

/** Shows the tooltip of the point that is nearest to the pointer. */
function tooltips(points, pointer = Plot.pointer) {
  return Plot.tip(points, pointer({x: "x", y: "y", title: "title", maxRadius: 32, ...TOOLTIP}));
}

/** Where a label can be, in pixels from its point, and which of its ends is there. The best place comes first. */
const NEAR_OFFSETS = [
  [8, -10, "start"],
  [-8, -10, "end"],
  [8, 11, "start"],
  [-8, 11, "end"],
  [10, 0, "start"],
  [-10, 0, "end"],
  [0, -15, "middle"],
  [0, 15, "middle"],
];
const FAR_OFFSETS = [
  [14, -26, "start"],
  [-14, -26, "end"],
  [14, 26, "start"],
  [-14, 26, "end"],
  [0, -40, "middle"],
  [0, 40, "middle"],
];

/** Places labels so that they do not overlap. A label for which there is no space is left out, and so is a repeated one. */
function placeLabels(labels, {left, right, top, bottom}, obstacles, offsets = [...NEAR_OFFSETS, ...FAR_OFFSETS]) {
  const occupied = [...obstacles];
  const overlaps = (a, b) => a[0] < b[2] && b[0] < a[2] && a[1] < b[3] && b[1] < a[3];
  const placed = [];
  for (const label of labels) {
    if (placed.some((other) => other.text === label.text)) continue;
    const width = textWidth(label.text);
    for (const [dx, dy, textAnchor] of offsets) {
      const begin = label.px + dx - (textAnchor === "end" ? width : textAnchor === "middle" ? width / 2 : 0);
      const box = [begin, label.py + dy - 7, begin + width, label.py + dy + 7];
      if (
        box[0] < left ||
        box[2] > right ||
        box[1] < top ||
        box[3] > bottom ||
        occupied.some((other) => overlaps(box, other))
      )
        continue;
      occupied.push(box);
      placed.push({...label, dx, dy, textAnchor});
      break;
    }
  }
  return placed;
}

/** Draws a label that `placeLabels` has placed. */
function labelMark(label, fill) {
  const {dx, dy, textAnchor} = label;
  const halo = {stroke: "var(--paper)", strokeWidth: 4};
  return Plot.text([label], {x: "x", y: "y", text: "text", dx, dy, textAnchor, fontSize: 12, fill, ...halo});
}

/** The legend entry for the arrow of an upper limit. */
function upperLimitEntry() {
  const arrow = svgElement("path", {d: "M7 1V13M3 8L7 13L11 8", stroke: "var(--muted)", "stroke-width": 1.5, fill: "none"});
  return [sample(14, arrow), "none observed: at most this (95 %)"];
}

/** Arrows that point down from upper limits. */
function upperLimitArrows(limits, options) {
  return Plot.vector(limits, {rotate: 180, length: 16, anchor: "start", strokeWidth: 1.6, ...options});
}

/** Rings around the settings that do not work. */
function problemRings(points, options) {
  return Plot.dot(points, {r: 8, stroke: "var(--ink)", strokeWidth: 1.2, ...options});
}

function problemEntry() {
  const ring = symbolSample("circle", "var(--ink)", 7, {hollow: true, size: 110});
  return [sample(14, ring), "has a note in the table"];
}

/** Creates a chart with Observable Plot. Its margins are what the ranges of the scales `x` and `y` leave free. */
function createPlot({width, height, x, y}, marks) {
  const [top, bottom] = d3.extent(y.range);
  const margins = {marginLeft: x.range[0], marginRight: width - x.range[1], marginTop: top, marginBottom: height - bottom};
  const chart = Plot.plot({className: "plot", width, height, ...margins, x, y, marks: marks.filter(Boolean)});
  // The surrounding element has the title and the description for screen readers.
  chart.setAttribute("aria-hidden", "true");
  return chart;
}
