// Lines over an axis.

/** A line gets its name only where the others are this many pixels away. */
const MIN_ROOM_FOR_NAME = 12;
/** Half the height of a label, in pixels. */
const PATH_STEP = 7;

function drawCurves({x, y, curves, vertical_lines: lines}, width, panel) {
  const names = [...new Set(curves.map((curve) => curve.name))];
  const shown = curves
    .map((curve) => ({
      ...curve,
      points: curve.points.filter(([a, b]) => isShowable(x, a) && isShowable(y, b)),
      limits: curve.upper_limits.filter(([a, b]) => isShowable(x, a) && isShowable(y, b)),
      band: curve.band.filter(([a, low, high]) => isShowable(x, a) && isShowable(y, low) && isShowable(y, high)),
    }))
    .filter((curve) => curve.points.length || curve.limits.length);
  if (!shown.length) return null;
  const xValues = shown.flatMap((curve) => [...curve.points, ...curve.limits].map((point) => point[0]));
  const yValues = shown.flatMap((curve) => [
    ...[...curve.points, ...curve.limits].map((point) => point[1]),
    ...curve.band.flatMap((band) => band.slice(1)),
  ]);
  const shownLines = lines.filter((line) => isShowable(x, line.at));
  const highest = d3.max(yValues);
  const until = y.unit === "share" && highest > 0.5 && highest <= 1 ? 1 : null;
  const height = heightFor(width, 320);
  const provisionalScale = createScale(y, yValues, [height - 28, 0], {from: 0, until, tickDistance: 36, padding: 0.04});
  const margin = {left: axisMargin(provisionalScale), right: 20, bottom: 28};
  const xScale = createScale(
    x,
    [...xValues, ...shownLines.map((line) => line.at)],
    [margin.left, width - margin.right],
    {
      tickDistance: width < 500 ? 64 : 88,
      padding: 0.01,
      ...(d3.min(xValues) >= 0 && !x.logarithmic && d3.min(xValues) < 0.3 * d3.max(xValues) ? {from: 0} : {}),
    },
  );
  const labels = labelRows(shownLines, xScale, margin.left, width - margin.right);
  margin.top = 8 + labels.rows * 16;
  const yScale = createScale(y, yValues, [height + labels.rows * 16 - margin.bottom, margin.top], {
    from: 0,
    until,
    tickDistance: 36,
    padding: 0.08,
  });
  const curvesToDraw = shown
    .filter((curve) => curve.panel === panel)
    .map((curve) => ({...curve, points: thinOut(curve.points, xScale.toPixel)}));
  const styles = curvesToDraw.map((curve) => curveStyle(curve, names));
  const haveSymbols = styles.some((style) => style.mark !== null);
  return {
    above: y.label,
    below: x.label,
    legend: legend([
      ...d3.groups(names.length > 1 ? shown : [], (curve) => curve.name).map(([name, [curve]]) => {
        const style = curveStyle(curve, names);
        return [lineSample(style.stroke, style.width, null, style.mark), name];
      }),
      ...(shown.some((curve) => curve.problems?.length) ? [problemEntry()] : []),
      ...(shown.some((curve) => curve.limits.length) ? [upperLimitEntry()] : []),
    ]),
    chart: createPlot({width, height: height + labels.rows * 16, x: xScale.plot, y: yScale.plot}, [
      ...axisY(yScale),
      ...axisX(xScale),
      ...curvesToDraw.map(
        (curve, index) =>
          curve.band.length > 1 &&
          Plot.areaY(curve.band, {
            x: "0",
            y1: "1",
            y2: "2",
            fill: styles[index].stroke,
            fillOpacity: Math.min(0.16, 0.5 / names.length), // Bands add up where they overlap.
            curve: curve.stepped ? "step-after" : "linear",
          }),
      ),
      ...verticalLineMarks(labels, yScale),
      ...curvesToDraw
        .map((curve, index) => curveMarks(curve, styles[index], haveSymbols ? index / names.length : 0))
        .flat(),
      problemRings(
        curvesToDraw.flatMap((curve) => curve.problems ?? []),
        {x: "0", y: "1"},
      ),
      ...nameMarks(curvesToDraw, styles, xScale, yScale),
      ...curveTips(curvesToDraw, x, y),
      tooltips(
        labels.lines.map((line) => ({
          x: line.at,
          y: yScale.domain[1],
          title: `${line.label}\n${formatValue(x, line.at)}`,
        })),
      ),
    ]),
  };
}

/** Each curve has its own colour and, if there are several, its own symbol. The essay chooses the colours itself. */
function curveStyle(curve, names) {
  const number = names.indexOf(curve.name);
  return {
    number,
    stroke: curve.colour ?? groupColours(names)[number],
    width: lineWidth(number, curve.stepped || curve.colour ? 1 : names.length),
    mark: names.length > 1 ? symbol(number) : null,
  };
}

function curveMarks(curve, style, shift) {
  const line = {
    x: "0",
    y: "1",
    stroke: style.stroke,
    strokeWidth: style.width,
    strokeLinejoin: "round",
    curve: curve.stepped ? "step-after" : "linear",
  };
  const marks = [Plot.line(curve.points, line), upperLimitArrows(curve.limits, {x: "0", y: "1", stroke: style.stroke})];
  const count = curve.points.length;
  const few =
    count <= 14
      ? curve.points
      : d3.range(6).map((step) => curve.points[Math.floor(((step + 0.3 + 0.6 * shift) / 6) * count)]);
  if (style.mark !== null)
    marks.push(
      Plot.dot(few, {
        x: "0",
        y: "1",
        ...dotStyle(style.number, {r: 2 + style.width, fill: style.stroke}),
      }),
    );
  else if (count <= 14 && !curve.stepped) marks.push(Plot.dot(curve.points, {x: "0", y: "1", r: 4, fill: style.stroke}));
  return marks;
}

/** Writes the name of each line beside it, as far from the other lines as possible. */
function nameMarks(curves, styles, xScale, yScale) {
  if (curves.length < 2 || curves.some((curve) => curve.stepped)) return [];
  const paths = curves.map((curve) => pixelsAlong(curve.points.map(([a, b]) => [xScale.toPixel(a), yScale.toPixel(b)])));
  const names = withoutCommonWord(curves.map((curve) => curve.name));
  const labels = paths.flatMap((pixels, index) => {
    const others = paths.filter((_, other) => other !== index).flat();
    const candidates = pixels.map(([px, py]) => ({
      px,
      py,
      x: xScale.toPixel.invert(px),
      y: yScale.toPixel.invert(py),
      room: d3.min(others, ([ox, oy]) => Math.hypot(ox - px, oy - py)) ?? Infinity,
      text: shorten(names[index], 200),
      fill: styles[index].stroke,
    }));
    // A name beside two lines would mislead. The legend has all names.
    return d3.sort(candidates, (label) => -label.room).filter((label) => label.room >= MIN_ROOM_FOR_NAME);
  });
  const [[left, right], [bottom, top]] = [xScale.range, yScale.range];
  const obstacles = paths.flat().map(([px, py]) => [px - 1, py - 1, px + 1, py + 1]);
  const placed = placeLabels(labels, {left, right, top, bottom}, obstacles, NEAR_OFFSETS);
  return placed.map((label) => labelMark(label, label.fill));
}

/** `1s` and `2s` for `interval 1s` and `interval 2s`. */
function withoutCommonWord(names) {
  const start = `${names[0].split(" ")[0]} `;
  return names.every((name) => name.startsWith(start) && !name.includes(","))
    ? names.map((name) => name.slice(start.length))
    : names;
}

/** Pixels along a line, close enough together that no label fits between them. */
function pixelsAlong(corners) {
  const between = (from, to) =>
    d3
      .range(0, 1, PATH_STEP / Math.hypot(to[0] - from[0], to[1] - from[1]))
      .map((share) => from.map((start, axis) => start + share * (to[axis] - start)));
  return [...d3.pairs(corners, between).flat(), ...corners.slice(-1)];
}

/** Keeps only the first, last, lowest and highest point of each pixel column. The line looks the same. */
function thinOut(points, toPixel) {
  if (points.length < 2000) return points;
  return d3
    .groups(points, (point) => Math.round(toPixel(point[0])))
    .flatMap(([, group]) => {
      const kept = new Set([
        group[0],
        d3.least(group, (point) => point[1]),
        d3.greatest(group, (point) => point[1]),
        group.at(-1),
      ]);
      return group.filter((point) => kept.has(point));
    });
}

/** Arranges the labels of vertical lines in rows, so that they do not overlap. */
function labelRows(lines, xScale, left, right) {
  const ends = [];
  const labels = lines
    .map((line) => ({...line, px: xScale.toPixel(line.at)}))
    .sort((a, b) => a.px - b.px)
    .map((line) => {
      const short = shorten(line.label, Math.min(220, right - left));
      const width = textWidth(short);
      const begin = line.px + 4 + width <= right + 16 ? line.px + 4 : line.px - 4 - width;
      let row = ends.findIndex((end) => end + 6 <= begin);
      if (row < 0) row = ends.push(-Infinity) - 1;
      ends[row] = Math.max(begin + width, line.px + 4);
      return {...line, short, row, isLeft: begin < line.px};
    });
  // Labels after the sixth row appear only in tooltips.
  return {labels: labels.filter((label) => label.row < 6), lines: labels, rows: Math.min(6, ends.length)};
}

function verticalLineMarks({labels, lines, rows}, yScale) {
  const [bottom, top] = yScale.range;
  const value = (pixel) => yScale.toPixel.invert(pixel);
  return [
    Plot.ruleX(lines, {
      x: "at",
      y1: () => value(bottom),
      y2: (line) => value(top - (rows - Math.min(line.row, rows)) * 16 + 4),
      stroke: "var(--ink)",
      strokeWidth: 1.2,
      strokeDasharray: "3 3",
    }),
    ...[false, true].map((isLeft) =>
      Plot.text(
        labels.filter((label) => label.isLeft === isLeft),
        {
          x: "at",
          y: (label) => value(top - (rows - label.row) * 16 + 8),
          text: "short",
          textAnchor: isLeft ? "end" : "start",
          dx: isLeft ? -4 : 4,
          fill: "var(--muted)",
          stroke: "var(--paper)",
          strokeWidth: 4,
        },
      ),
    ),
  ];
}

function curveTips(curves, x, y) {
  const points = curves.flatMap((curve) => {
    const step = Math.ceil(curve.points.length / 600);
    return curve.points
      .filter((_, index) => index % step === 0)
      .map(([a, b]) => ({
        x: a,
        y: b,
        title: `${curve.name}\n${formatValue(x, a)}: ${formatValue(y, b)}`,
      }));
  });
  return [Plot.dot(points, Plot.pointer({x: "x", y: "y", r: 4, fill: "var(--ink)", maxRadius: 32})), tooltips(points)];
}
