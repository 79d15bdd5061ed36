// Stacked bars over periods of time.

function drawStackedBars({x, y, categories, bars: stacks, vertical_lines: lines}, width) {
  const occurs = categories.map((_, category) => stacks.some((stack) => stack.heights[category] > 0));
  const bars = stacks.flatMap((stack) => {
    let low = 0;
    return stack.heights.flatMap((height, category) => {
      if (!(height > 0)) return [];
      const bar = {from: stack.from, until: stack.until, low, high: low + height, category};
      low += height;
      return [bar];
    });
  });
  if (!stacks.length) return null;
  const height = heightFor(width, 300);
  const margin = {right: 20, top: lines.length ? 40 : 8, bottom: 28};
  // Bars start at zero, which a logarithmic axis cannot show.
  const yScale = createScale(
    {...y, logarithmic: false},
    bars.map((bar) => bar.high),
    [height - margin.bottom, margin.top],
    {from: 0, padding: 0.04, tickDistance: 46},
  );
  margin.left = axisMargin(yScale);
  const ends = stacks.flatMap((stack) => [stack.from, stack.until]);
  const xScale = createScale(x, [...ends, ...lines.map((line) => line.at)], [margin.left, width - margin.right], {
    tickDistance: width < 500 ? 64 : 88,
    // The axis of a histogram goes on, so that its limits can be seen.
    ...(lines.length ? {padding: 0.1, from: d3.min(ends) < 0.7 * d3.max(ends) ? 0 : null} : {}),
  });
  const narrowest = d3.min(stacks, (stack) => Math.abs(xScale.toPixel(stack.until) - xScale.toPixel(stack.from)));
  const inset = narrowest > 6 ? 0.75 : 0;
  return {
    above: y.label,
    below: x.label,
    legend: legend(
      categories.flatMap((name, category) =>
        occurs[category] && name !== y.label ? [[areaSample(areaFill(category)), name]] : [],
      ),
    ),
    chart: createPlot({width, height, x: xScale.plot, y: yScale.plot}, [
      ...axisY(yScale),
      ...axisX(xScale, {grid: false}),
      Plot.rect(bars, {
        x1: "from",
        x2: "until",
        y1: "low",
        y2: "high",
        fill: {value: (bar) => areaFill(bar.category), scale: null},
        insetLeft: inset,
        insetRight: inset,
        stroke: narrowest > 3 ? "var(--paper)" : null,
        strokeWidth: 0.75,
      }),
      ...verticalLineMarks(labelRows(lines, xScale, margin.left, width - margin.right), yScale),
      Plot.ruleY([0], {stroke: "var(--muted)"}),
      stackTips(stacks, categories, x, y),
    ]),
  };
}

function stackTips(stacks, categories, x, y) {
  const points = stacks.map((stack) => {
    const parts = stack.heights
      .flatMap((height, category) => (height > 0 ? [`${formatValue(y, height)}  ${categories[category] ?? ""}`] : []))
      .reverse();
    const all = d3.sum(stack.heights);
    return {
      x: (stack.from + stack.until) / 2,
      y: all,
      title: [
        `${formatValue(x, stack.from)} to ${formatValue(x, stack.until)}`,
        ...(parts.length ? parts : ["none"]),
        ...(parts.length > 1 ? [`${formatValue(y, all)}  in total`] : []),
      ].join("\n"),
    };
  });
  return tooltips(points, Plot.pointerX);
}
