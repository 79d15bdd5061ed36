// Bars with their 95 % intervals, one below the other.

function drawErrorBars({x, bars}, width, panel) {
  const inPanel = bars.filter((bar) => bar.panel === panel);
  const rows = inPanel.map((bar, index) => ({
    ...bar,
    index,
    shown: isShowable(x, bar.value) ? bar.value : null,
    low: bar.low === null || bar.value === null ? null : isShowable(x, bar.low) ? bar.low : x.logarithmic ? 0 : null,
    high: isShowable(x, bar.high) ? bar.high : null,
  }));
  if (!rows.some((row) => row.shown !== null || row.high !== null)) return null;
  const narrow = width < 500;
  const groups = [...new Set(bars.map((bar) => bar.group))];
  const colours = groupColours(groups);
  const texts = rows.map((row) =>
    row.value !== null ? formatValue(x, row.value, 3) : row.high !== null ? `< ${formatValue(x, row.high, 3)}` : "",
  );
  const step = narrow ? 40 : rows.length > 25 ? 22 : 28;
  const names = d3.max(rows, (row) => textWidth(row.name)) + 14;
  const margin = {
    left: narrow ? 12 : Math.min(names, 260),
    right: Math.max(30, d3.max(texts, (text) => textWidth(text)) + 14),
    top: 6,
    bottom: 28,
  };
  const height = margin.top + rows.length * step + margin.bottom;
  const values = bars.flatMap((bar) => [bar.value, bar.low, bar.high]).filter((value) => isShowable(x, value));
  const min = d3.min(values);
  const xScale = createScale(x, values, [margin.left, width - margin.right], {
    tickDistance: narrow ? 60 : 80,
    padding: 0.04,
    ...(min >= 0 ? {from: 0} : {}),
  });
  const at = (row) => row.index * step + step * (narrow ? 0.68 : 0.5);
  const start = xScale.domain[0];
  const bounded = rows.filter((row) => row.shown === null && row.high !== null);
  const groupOf = (row) => groups.indexOf(row.group);
  return {
    above: null,
    below: x.label,
    legend: errorBarsLegend(groups, bars),
    chart: createPlot({width, height, x: xScale.plot, y: rowScale(margin.top, rows.length * step)}, [
      ...axisX(xScale),
      Plot.ruleY(rows, {y: at, x1: () => start, x2: () => xScale.domain[1], stroke: "var(--grid)"}),
      Plot.text(rows, {
        x: () => start,
        y: narrow ? (row) => row.index * step + 11 : at,
        text: (row) => shorten(row.name, narrow ? width - 24 : margin.left - 12),
        textAnchor: narrow ? "start" : "end",
        dx: narrow ? -8 : -10,
        fontSize: 12.5,
      }),
      Plot.text(rows, {
        x: () => xScale.domain[1],
        y: at,
        text: (row) => texts[row.index],
        textAnchor: "start",
        dx: 10,
        fontStyle: {value: (row) => (row.shown === null ? "italic" : null)},
        fill: "var(--muted)",
      }),
      // A logarithmic axis has no zero at which a bar could start.
      !x.logarithmic &&
        Plot.rect(
          rows.filter((row) => row.shown !== null),
          {
            x1: 0,
            x2: "shown",
            y1: (row) => at(row) - 8,
            y2: (row) => at(row) + 8,
            fill: {value: (row) => colours[groupOf(row)], scale: null},
            fillOpacity: 0.4,
          },
        ),
      Plot.link(
        rows.filter((row) => row.shown !== null && row.low !== null && row.high !== null),
        {
          x1: (row) => Math.max(start, row.low),
          x2: "high",
          y1: at,
          y2: at,
          stroke: {value: (row) => colours[groupOf(row)], scale: null},
          strokeWidth: 2.5,
          strokeOpacity: 0.65,
        },
      ),
      Plot.link(bounded, {
        x1: () => start,
        x2: "high",
        y1: at,
        y2: at,
        stroke: {value: (row) => colours[groupOf(row)], scale: null},
        strokeWidth: 2,
        strokeDasharray: "2 4",
      }),
      Plot.vector(bounded, {
        x: "high",
        y: at,
        rotate: 270,
        length: 22,
        anchor: "start",
        stroke: {value: (row) => colours[groupOf(row)], scale: null},
        strokeWidth: 2,
      }),
      Plot.text(bounded, {
        x: "high",
        y: at,
        text: () => "|",
        fill: {value: (row) => colours[groupOf(row)], scale: null},
        fontWeight: "bold",
      }),
      ...groups.map((group, number) =>
        Plot.dot(
          rows.filter((row) => row.shown !== null && row.group === group),
          {
            x: "shown",
            y: at,
            ...dotStyle(number, {r: 4.5, fill: colours[number]}),
          },
        ),
      ),
      tooltips(rows.flatMap((row) => errorBarTips(row, x, at))),
    ]),
  };
}

function errorBarTips(row, x, at) {
  const lines = [row.name];
  if (row.group) lines.push(row.group);
  if (row.shown !== null) lines.push(`simulated: ${formatValue(x, row.shown)}`);
  if (row.shown !== null && row.low !== null && row.high !== null)
    lines.push(`95 %: ${formatValue(x, row.low)} to ${formatValue(x, row.high)}`);
  if (row.shown === null && row.high !== null) lines.push(`none observed: at most ${formatValue(x, row.high)} (95 %)`);
  return row.shown === null && row.high === null ? [] : [{x: row.shown ?? row.high, y: at(row), title: lines.join("\n")}];
}

function errorBarsLegend(groups, bars) {
  const entry = (stroke, number) => [lineSample(stroke, 2.5, null, symbol(number)), groups[number]];
  const entries = groups.length > 1 ? groupColours(groups).map(entry) : [];
  if (bars.some((bar) => bar.value === null))
    entries.push([lineSample("var(--muted)", 2, "2 4"), "none observed: at most this (95 %)"]);
  return legend(entries);
}
