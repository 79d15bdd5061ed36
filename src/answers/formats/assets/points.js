// A scatter plot in which a line can join the points of each group.

/** With more points, error bars would hide them. */
const MAX_ERROR_BARS = 60;

function drawPoints({x, y, points}, width, panel) {
  const all = points.flatMap((point) => {
    // A logarithmic axis has no zero. Draw the upper limit instead, if it is known.
    const shownY = y.logarithmic && !(point.y > 0) && point.y_range ? point.y_range[1] : point.y;
    const row = {...point, y: shownY, isBound: point.is_bound || shownY !== point.y};
    return isShowable(x, row.x) && isShowable(y, row.y) ? [row] : [];
  });
  if (!all.length) return null;
  const rows = all.filter((row) => row.panel === panel);
  const groups = [...new Set(all.map((row) => row.group))];
  const colours = groupColours(groups);
  const withErrorBars = rows.length > MAX_ERROR_BARS ? [] : rows;
  const xValues = all.flatMap((row) => [row.x, ...(row.x_range ?? [])]);
  const yValues = all.flatMap((row) => [row.y, ...(row.isBound ? [] : (row.y_range ?? []))]);
  const height = heightFor(width, 360);
  const fromZero = (axis, values) =>
    !axis.logarithmic && d3.min(values) >= 0 && d3.min(values) < 0.4 * d3.max(values) ? {from: 0} : {};
  const margin = {right: 20, top: 10, bottom: 28};
  const yScale = createScale(y, yValues, [height - margin.bottom, margin.top], {
    tickDistance: 44,
    padding: 0.05,
    ...fromZero(y, yValues),
  });
  margin.left = axisMargin(yScale);
  const xScale = createScale(x, xValues, [margin.left, width - margin.right], {
    tickDistance: width < 500 ? 60 : 84,
    padding: 0.05,
    ...fromZero(x, xValues),
  });
  const area = {left: margin.left, right: width - 4, top: 0, bottom: height - margin.bottom};
  const labels = placeLabels(
    rows
      .filter((row) => row.label)
      .map((row) => ({...row, text: shorten(row.label, 200), px: xScale.toPixel(row.x), py: yScale.toPixel(row.y)})),
    area,
    rows
      .filter((row) => row.label)
      .map((row) => [
        xScale.toPixel(row.x) - 5,
        yScale.toPixel(row.y) - 5,
        xScale.toPixel(row.x) + 5,
        yScale.toPixel(row.y) + 5,
      ]),
  );
  const colourOf = (row) => colours[groups.indexOf(row.group)];
  return {
    above: y.label,
    below: x.label,
    legend: pointsLegend(all, groups),
    chart: createPlot({width, height, x: xScale.plot, y: yScale.plot}, [
      ...axisY(yScale),
      ...axisX(xScale),
      errorBars(
        withErrorBars.filter((row) => row.x_range),
        xScale,
        yScale,
        colourOf,
        true,
      ),
      errorBars(
        withErrorBars.filter((row) => row.y_range && !row.isBound),
        xScale,
        yScale,
        colourOf,
        false,
      ),
      upperLimitArrows(
        rows.filter((row) => row.isBound),
        {x: "x", y: "y", stroke: {value: colourOf, scale: null}},
      ),
      ...groups.flatMap((group, number) => {
        const ofGroup = rows.filter((row) => row.group === group);
        const onLine = ofGroup.filter((row) => row.is_on_line && !row.isBound);
        const strokeWidth = lineWidth(number, onLine.length > 1 ? groups.length : 1);
        return [
          Plot.line(onLine, {x: "x", y: "y", stroke: colours[number], strokeWidth}),
          Plot.dot(ofGroup, {x: "x", y: "y", ...dotStyle(number, {r: 2 + strokeWidth, fill: colours[number]})}),
        ];
      }),
      problemRings(
        rows.filter((row) => row.has_problem),
        {x: "x", y: "y"},
      ),
      ...labels.map((label) => labelMark(label, "var(--ink)")),
      tooltips(
        rows.map((row) => ({
          x: row.x,
          y: row.y,
          title: row.tooltip || `${formatValue(x, row.x)}, ${row.isBound ? "≤ " : ""}${formatValue(y, row.y)}`,
        })),
      ),
    ]),
  };
}

function errorBars(rows, xScale, yScale, colourOf, isHorizontal) {
  const [scale, range] = isHorizontal ? [xScale, "x_range"] : [yScale, "y_range"];
  const [low, high] = scale.domain;
  const end = (row, which) => Math.min(high, Math.max(low, row[range][which]));
  const [first, second] = isHorizontal ? ["x", "y"] : ["y", "x"];
  return Plot.link(rows, {
    [`${first}1`]: (row) => end(row, 0),
    [`${first}2`]: (row) => end(row, 1),
    [`${second}1`]: second,
    [`${second}2`]: second,
    stroke: {value: colourOf, scale: null},
    strokeWidth: 1.4,
    strokeOpacity: 0.6,
  });
}

function pointsLegend(rows, groups) {
  const entry = (fill, number) => [sample(14, symbolSample(symbol(number), fill)), groups[number] || "other"];
  const entries = groups.length > 1 || groups[0] ? groupColours(groups).map(entry) : [];
  if (rows.some((row) => row.has_problem)) entries.push(problemEntry());
  if (rows.some((row) => row.isBound)) entries.push(upperLimitEntry());
  return legend(entries);
}
