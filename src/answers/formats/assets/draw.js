// Draws a chart of any kind. Reports and the playground share this file and those that it calls.

const DRAWINGS = {
  curves: drawCurves,
  "stacked-bars": drawStackedBars,
  lanes: drawLanes,
  "error-bars": drawErrorBars,
  heatmap: drawHeatmap,
  points: drawPoints,
};

/** Replaces the content of `container` by the chart, its legend and the labels of its axes. */
function drawChart(container, drawing, width) {
  let drawn = null;
  try {
    drawn = DRAWINGS[drawing.kind](drawing, width);
  } catch (error) {
    // Draw the other charts all the same.
    console.error(error);
  }
  const axisLabel = (text, side) => (text ? [element("p", {class: `axis ${side}`}, text)] : []);
  container.replaceChildren(
    ...(drawn
      ? [
          ...(drawn.legend ? [drawn.legend] : []),
          ...axisLabel(drawn.above, "over"),
          drawn.chart,
          ...axisLabel(drawn.below, "under"),
        ]
      : [element("p", {class: "nothing"}, "No data.")]),
  );
}
