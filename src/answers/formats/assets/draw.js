// Draws a chart of any kind. Reports and the playground share this file and those that it calls.

const DRAWINGS = {
  curves: drawCurves,
  "stacked-bars": drawStackedBars,
  lanes: drawLanes,
  "error-bars": drawErrorBars,
  heatmap: drawHeatmap,
  points: drawPoints,
};

/** A narrower panel has too few ticks. */
const MIN_PANEL_WIDTH = 300;

/** Replaces the content of `container` by the chart, its legend and the labels of its axes. */
function drawChart(container, drawing, width) {
  const marks = drawing.curves ?? drawing.points ?? drawing.bars ?? [{}];
  const titles = [...new Set(marks.map((mark) => mark.panel))];
  // Rows of equal length put panels with the same value of a key below each other.
  const rows = Math.ceil(titles.length / Math.max(1, Math.floor(width / MIN_PANEL_WIDTH)));
  const panelWidth = Math.floor(width / Math.ceil(titles.length / rows));
  let panels = [];
  try {
    panels = titles.map((title) => ({title, ...DRAWINGS[drawing.kind](drawing, panelWidth, title)}));
  } catch (error) {
    // Draw the other charts all the same.
    console.error(error);
  }
  panels = panels.filter((panel) => panel.chart);
  if (!panels.length) return container.replaceChildren(element("p", {class: "nothing"}, "No data."));

  const [first] = panels;
  const axisLabel = (text, side) => (text ? [element("p", {class: `axis ${side}`}, text)] : []);
  const withTitle = ({title, chart}) => element("div", {}, element("p", {}, title), chart);
  container.replaceChildren(
    ...(first.legend ? [first.legend] : []),
    ...axisLabel(first.above, "over"),
    first.title ? element("div", {class: "panels"}, ...panels.map(withTitle)) : first.chart,
    ...axisLabel(first.below, "under"),
  );
}
