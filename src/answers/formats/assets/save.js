// Makes a chart a file that needs neither the page nor its style sheet.

/** What the style sheet and its variables decide about a mark or a text. */
const SAVED_STYLES = ["fill", "stroke", "font-family", "font-size", "font-weight"];
/** The free pixels around a saved chart. Labels can reach beyond their axes. */
const SAVED_MARGIN = 16;
/** Where the baseline is within the height of a line of text. */
const BASELINE_SHARE = 0.8;

/** Downloads a figure as SVG, with its title, legend and panels as they are on the screen. */
function saveChart(figure) {
  const [caption, drawing] = [figure.querySelector("figcaption"), figure.querySelector("[role=img]")];
  const box = figure.getBoundingClientRect();
  const [width, height] = [box.width + 2 * SAVED_MARGIN, box.height + 2 * SAVED_MARGIN];
  const place = ({left, top}) => ({x: left - box.left + SAVED_MARGIN, y: top - box.top + SAVED_MARGIN});
  const picture = (svg) => {
    const own = svg.getBoundingClientRect();
    return initialize(styledCopy(svg), {...place(own), width: own.width, height: own.height, overflow: "visible"}, []);
  };
  const file = svgElement(
    "svg",
    {width, height, viewBox: `0 0 ${width} ${height}`},
    svgElement("defs", {}, ...Array.from(document.querySelectorAll(".patterns pattern"), styledCopy)),
    svgElement("rect", {width, height, fill: getComputedStyle(document.body).backgroundColor}),
    ...Array.from(drawing.querySelectorAll("svg"), picture),
    ...[caption, drawing].flatMap((part) => textsAsSvg(part, place)),
  );
  const href = `data:image/svg+xml,${encodeURIComponent(new XMLSerializer().serializeToString(file))}`;
  element("a", {href, download: `${caption.textContent.toLowerCase().replace(/\W+/g, "-")}.svg`}).click();
}

function styledCopy(node) {
  if (!(node instanceof Element)) return node.cloneNode();
  const style = getComputedStyle(node);
  const attributes = SAVED_STYLES.map((name) => [name, plainValue(style.getPropertyValue(name))]);
  const children = [...node.childNodes].filter((child) => !child.matches?.('style, [aria-label="tip"]'));
  return initialize(node.cloneNode(), Object.fromEntries(attributes), children.map(styledCopy));
}

/** Few programs other than browsers know mixed colours, or addresses in quotes. */
function plainValue(value) {
  if (!/^(color|ok\w+)\(/.test(value)) return value.startsWith("url(") ? value.replaceAll('"', "") : value;
  const canvas = new OffscreenCanvas(1, 1).getContext("2d");
  canvas.fillStyle = value;
  canvas.fillRect(0, 0, 1, 1);
  return `rgb(${canvas.getImageData(0, 0, 1, 1).data.slice(0, 3).join(", ")})`;
}

/** The texts outside of the pictures. SVG does not wrap, so each line becomes an element. */
function textsAsSvg(node, place) {
  if (node instanceof SVGElement) return [];
  if (node instanceof Element) return [...node.childNodes].flatMap((child) => textsAsSvg(child, place));
  const words = Array.from(node.data.matchAll(/\S+/g), (word) => {
    const range = new Range();
    range.setStart(node, word.index);
    range.setEnd(node, word.index + word[0].length);
    const {left, top, height} = range.getBoundingClientRect();
    return {text: word[0], left, top: top + BASELINE_SHARE * height};
  });
  const {color, fontFamily, fontSize, fontWeight} = getComputedStyle(node.parentElement);
  const style = {fill: color, "font-family": fontFamily, "font-size": fontSize, "font-weight": fontWeight};
  return d3
    .groups(words, (word) => word.top)
    .map(([, line]) => svgElement("text", {...place(line[0]), ...style}, line.map((word) => word.text).join(" ")));
}
