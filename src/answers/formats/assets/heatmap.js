// A heatmap.

function drawHeatmap({x, y, colour: colourAxis, cells}, width) {
  const shown = cells.filter((cell) => cell.column < x.categories.length && cell.row < y.categories.length);
  if (!shown.length) return null;
  const narrow = width < 500;
  const left = Math.min(d3.max(y.categories, (name) => textWidth(name)) + 12, narrow ? 110 : 170);
  const cellWidth = (width - left - 4) / x.categories.length;
  const cellHeight = Math.max(narrow ? 12 : 16, Math.min(cellWidth * 0.6, 30));
  const longest = d3.max(x.categories, (name) => textWidth(name));
  // Where the labels do not fit, show only every second or third. Rotate them if that is not enough.
  const labelStep = Math.max(1, Math.ceil((longest + 8) / cellWidth));
  const isRotated = labelStep > 3;
  const columnStep = isRotated ? Math.max(1, Math.ceil(15 / cellWidth)) : labelStep;
  const bottom = isRotated ? Math.min(90, 14 + longest * 0.72) : 24;
  const height = 4 + cellHeight * y.categories.length + bottom;
  const colourScale = createColourScale(colourAxis, shown);
  const size = Math.max(9, Math.min(12, cellHeight * 0.45));
  const hasSpace = (cell) => cell.text && textWidth(cell.text, size) - 2 <= cellWidth && cellHeight >= 15;
  const texts = shown.filter(hasSpace);
  const bands = (axis, range) => ({type: "band", domain: d3.range(axis.categories.length), range, axis: null, padding: 0});
  const rowStep = Math.max(1, Math.ceil(13 / cellHeight));
  return {
    above: y.label,
    below: x.label,
    legend: colourLegend(
      colourScale,
      colourAxis,
      shown.some((cell) => cell.is_bound),
      width,
    ),
    chart: createPlot({width, height, x: bands(x, [left, width - 4]), y: bands(y, [4, height - bottom])}, [
      Plot.axisX({
        ticks: d3.range(0, x.categories.length, columnStep),
        tickFormat: (column) =>
          shorten(x.categories[column], isRotated ? 110 : Math.max(cellWidth * columnStep - 4, 30)),
        tickRotate: isRotated ? -42 : 0,
        tickSize: 0,
        tickPadding: isRotated ? 4 : 7,
        label: null,
        fontSize: 12,
      }),
      Plot.axisY({
        ticks: d3.range(0, y.categories.length, rowStep),
        tickFormat: (row) => shorten(y.categories[row], left - 10),
        tickSize: 0,
        tickPadding: 6,
        label: null,
        fontSize: 12,
      }),
      Plot.cell(shown, {
        x: "column",
        y: "row",
        fill: {value: (cell) => (cell.is_bound ? "var(--panel)" : colourScale.fill(cell.value)), scale: null},
        inset: cellHeight > 14 ? 0.6 : 0.25,
        rx: 1.5,
      }),
      Plot.cell(
        shown.filter((cell) => cell.is_bound),
        {x: "column", y: "row", fill: HATCH(), inset: cellHeight > 14 ? 0.6 : 0.25, rx: 1.5},
      ),
      ...[false, true].map((bound) =>
        Plot.text(
          texts.filter((cell) => cell.is_bound === bound),
          {
            x: "column",
            y: "row",
            text: "text",
            fontSize: size,
            fontStyle: bound ? "italic" : null,
            fill: {value: (cell) => (bound ? "var(--ink)" : colourScale.text(cell.value)), scale: null},
            stroke: bound ? "var(--panel)" : null,
            strokeWidth: 3,
          },
        ),
      ),
      Plot.tip(
        shown,
        Plot.pointer({
          x: "column",
          y: "row",
          title: (cell) => cell.tooltip || cell.text,
          maxRadius: Math.max(cellWidth, cellHeight),
          ...TOOLTIP,
        }),
      ),
    ]),
  };
}

/** Returns the scale, the colour of each value, and the colour of text on it. */
function createColourScale(colourAxis, cells) {
  const values = cells.filter((cell) => !cell.is_bound).map((cell) => cell.value);
  const scale = createScale(colourAxis, values, [0, 1], {tickDistance: 0.2});
  const position = (value) => (isShowable(colourAxis, value) ? Math.min(1, Math.max(0, scale.toPixel(value))) : 0);
  return {
    scale,
    fill: (value) => mixColours(position(value)),
    text: (value) => `var(--heat-text-${position(value) < 0.39 ? 0 : position(value) < 0.61 ? 1 : 2})`,
  };
}

/** The colour at a position between 0 and 1. */
function mixColours(position) {
  const [low, high, part] = position < 0.5 ? [0, 1, position * 2] : [1, 2, position * 2 - 1];
  return `color-mix(in oklab, var(--heat-${high}) ${(part * 100).toFixed(1)}%, var(--heat-${low}))`;
}

/** The legend of the colours. */
function colourLegend({scale}, colourAxis, hasBounds, width) {
  const legendWidth = Math.min(width, 380);
  const steps = 60;
  const margin = 14;
  const at = (value) => margin + scale.toPixel(value) * (legendWidth - 2 * margin);
  const ticks = (colourAxis.logarithmic ? logTicks : evenTicks)(colourAxis, scale.domain, Math.floor(legendWidth / 62));
  const strips = d3.range(steps).map((step) =>
    svgElement("rect", {
      x: margin + (step * (legendWidth - 2 * margin)) / steps,
      y: 0,
      width: (legendWidth - 2 * margin) / steps + 0.5,
      height: 12,
      fill: mixColours((step + 0.5) / steps),
    }),
  );
  const numbers = ticks.map((tick) =>
    svgElement(
      "text",
      {x: at(tick), y: 28, "text-anchor": "middle", "font-size": 12, fill: "var(--muted)"},
      scale.tickFormat(tick),
    ),
  );
  const lines = ticks.map((tick) => svgElement("path", {d: `M${at(tick)} 12v4`, stroke: "var(--muted)"}));
  const box = element(
    "div",
    {class: "colour-legend"},
    element("div", {}, colourAxis.label),
    svgElement(
      "svg",
      {width: legendWidth, height: 32, viewBox: `0 0 ${legendWidth} 32`, "aria-hidden": "true"},
      ...strips,
      ...lines,
      ...numbers,
    ),
  );
  if (hasBounds) {
    const swatch = svgElement(
      "svg",
      {width: 18, height: 14, "aria-hidden": "true"},
      svgElement("rect", {width: 18, height: 14, fill: "var(--panel)"}),
      svgElement("rect", {width: 18, height: 14, fill: HATCH()}),
    );
    box.append(
      element(
        "ul",
        {class: "legend"},
        element("li", {}, swatch, element("span", {}, "none observed: at most this (95 %)")),
      ),
    );
  }
  return box;
}
