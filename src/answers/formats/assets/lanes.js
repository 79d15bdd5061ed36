// One lane for each node: its faults and, below them, the opinions of its observers.

const CONDITIONS = {
  crashed: {name: "crashed", fill: () => "var(--crashed)"},
  away: {name: "away as planned", fill: () => pattern("away", "var(--colour-6)", 4)},
  paused: {name: "paused", fill: () => pattern("paused", "var(--colour-3)", 5)},
  partitioned: {name: "partitioned", fill: () => pattern("partitioned", "var(--colour-0)", 1)},
  degraded: {name: "degraded", fill: () => pattern("degraded", "var(--colour-5)", 2)},
  leader: {name: "leader", fill: () => "var(--colour-2)", inset: 4},
};
const DEAD = "declared dead";
const SUSPECTED = "suspected";
/** It has a colour, a pattern and a symbol of its own, because the difference from a right verdict is the whole subject. */
const FALSE_POSITIVE = {
  name: "declared dead while alive",
  colour: "var(--false-positive)",
  symbol: "diamond2",
  fill: () => pattern("false-positive", FALSE_POSITIVE.colour, 3),
};
/** The height of the bar for the condition of a node. */
const CONDITION_HEIGHT = 16;
/** The height of the bar for an opinion. */
const OPINION_HEIGHT = 9;
/** The space between two bars, so that both outlines and the names of the observers are visible. */
const GAP = 4;
/** The height of the heading of a group of lanes. */
const HEADING_HEIGHT = 22;

function drawLanes({x, lanes, from, until}, width) {
  if (!lanes.length || !(until > from)) return null;
  const clipped = (parts) =>
    parts
      .filter((part) => part.until > from && part.from < until)
      .map((part) => ({...part, shownFrom: Math.max(from, part.from), shownUntil: Math.min(until, part.until)}));
  const packed = lanes.map((lane) => ({
    ...lane,
    states: clipped(lane.states),
    ...observerRows(clipped(lane.opinions)),
  }));
  let totalHeight = 0;
  const hasGroups = new Set(packed.map((lane) => lane.group)).size > 1;
  const firstOfGroups = packed.filter((lane, index) => hasGroups && lane.group !== packed[index - 1]?.group);
  for (const lane of packed) {
    if (firstOfGroups.includes(lane)) totalHeight += HEADING_HEIGHT;
    lane.top = totalHeight + 5;
    lane.bottom = lane.top + CONDITION_HEIGHT + (lane.rows ? lane.rows * (OPINION_HEIGHT + GAP) + 1 : 0);
    totalHeight = lane.bottom + 3;
  }
  const longest = d3.max(packed, (lane) => textWidth(lane.name)) + 10;
  const margin = {left: Math.max(30, Math.min(longest, width < 500 ? 84 : 190)), right: 20, top: 4, bottom: 26};
  const height = margin.top + totalHeight + margin.bottom;
  const xScale = createScale(x, [from, until], [margin.left, width - margin.right], {
    tickDistance: width < 500 ? 64 : 88,
  });
  const states = packed.flatMap((lane) =>
    lane.states.map((state) => ({
      ...state,
      lane,
      y1: lane.top + (CONDITIONS[state.condition].inset ?? 0),
      y2: lane.top + CONDITION_HEIGHT - (CONDITIONS[state.condition].inset ?? 0),
      fill: CONDITIONS[state.condition].fill(),
    })),
  );
  const opinions = packed.flatMap((lane) =>
    lane.opinions.map((opinion) => {
      const y1 = lane.top + CONDITION_HEIGHT + GAP + 1 + opinion.row * (OPINION_HEIGHT + GAP);
      return {
        ...opinion,
        lane,
        y1: opinion.dead ? y1 : y1 + 3,
        y2: opinion.dead ? y1 + OPINION_HEIGHT : y1 + OPINION_HEIGHT - 3,
        fill: !opinion.dead ? "var(--suspected)" : opinion.wrong ? FALSE_POSITIVE.fill() : "var(--dead)",
      };
    }),
  );
  return {
    above: null,
    below: x.label,
    legend: lanesLegend(states, opinions, lanes),
    chart: createPlot({width, height, x: xScale.plot, y: rowScale(margin.top, totalHeight)}, [
      ...axisX(xScale),
      // A thin line where the node is up.
      Plot.ruleY(packed, {
        y: (lane) => lane.top + CONDITION_HEIGHT / 2,
        x1: () => from,
        x2: () => until,
        stroke: "var(--line)",
        strokeWidth: 3,
      }),
      Plot.text(packed, {
        x: () => from,
        y: (lane) => lane.top + CONDITION_HEIGHT / 2,
        text: (lane) => shorten(lane.name, margin.left - 8),
        textAnchor: "end",
        dx: -8,
        fontSize: 12,
      }),
      Plot.text(firstOfGroups, {
        x: () => from,
        y: (lane) => lane.top - HEADING_HEIGHT / 2,
        text: (lane) => shorten(lane.group, width - margin.left - margin.right),
        textAnchor: "start",
        fontWeight: 600,
      }),
      Plot.ruleX(
        packed.flatMap((lane) => lane.heartbeats.map((at) => ({at, lane}))),
        {x: "at", y1: ({lane}) => lane.top, y2: ({lane}) => lane.top + CONDITION_HEIGHT, stroke: "var(--accent)", strokeWidth: 3},
      ),
      // The narrow bar of a leader lies on top of its faults.
      bars(d3.sort(states, (state) => state.y1), {minWidth: 2.5, stroke: "var(--paper)"}),
      bars(opinions, {minWidth: 2}),
      Plot.dot(opinions.filter(isFalsePositive), {
        x: "shownFrom",
        y: (opinion) => (opinion.y1 + opinion.y2) / 2,
        symbol: FALSE_POSITIVE.symbol,
        r: 5.5,
        fill: FALSE_POSITIVE.colour,
        stroke: "var(--paper)",
        strokeWidth: 1,
      }),
      Plot.text(
        opinions.filter((opinion) => opinion.isFirstInRow),
        {
          x: (opinion) => Math.max(opinion.shownFrom, xScale.toPixel.invert(margin.left + 44)),
          y: (opinion) => (opinion.y1 + opinion.y2) / 2,
          text: (opinion) => `by ${shorten(opinion.observer, 60, 11)}`,
          textAnchor: "end",
          dx: -9,
          fontSize: 11,
          fill: "var(--muted)",
          stroke: "var(--paper)",
          strokeWidth: 3,
        },
      ),
      tooltips(lanePoints(states, opinions, x, xScale)),
    ]),
  };
}

function isFalsePositive({dead, wrong}) {
  return dead && wrong;
}

/** Draws bars. Each is at least `minWidth` pixels wide, so that short ones are visible. */
function bars(parts, {minWidth, ...options}) {
  const withMinWidth = (index, scales, values, dimensions, context, next) => {
    const drawn = next(index, scales, values, dimensions, context);
    for (const rect of drawn.querySelectorAll("rect"))
      if (Number(rect.getAttribute("width")) < minWidth) rect.setAttribute("width", minWidth);
    return drawn;
  };
  return Plot.rect(parts, {
    x1: "shownFrom",
    x2: "shownUntil",
    y1: "y1",
    y2: "y2",
    fill: {value: "fill", scale: null},
    render: withMinWidth,
    ...options,
  });
}

/** Gives each observer its own row. */
function observerRows(opinions) {
  const rows = d3.groups(d3.sort(opinions, (opinion) => opinion.from), (opinion) => opinion.observer);
  const placed = d3
    .sort(rows, ([observer]) => observer)
    .flatMap(([, ofObserver], row) => ofObserver.map((opinion, index) => ({...opinion, row, isFirstInRow: index === 0})));
  return {opinions: placed, rows: rows.length};
}

/** The points with tooltips: several for a long bar, so that it reacts everywhere. */
function lanePoints(states, opinions, x, xScale) {
  const spread = (part, title) => {
    const [begin, end] = [xScale.toPixel(part.shownFrom), xScale.toPixel(part.shownUntil)];
    const steps = Math.max(1, Math.round((end - begin) / 30));
    return d3.range(steps).map((step) => ({
      x: xScale.toPixel.invert(begin + ((end - begin) * (step + 0.5)) / steps),
      y: (part.y1 + part.y2) / 2,
      title,
    }));
  };
  const span = (part) =>
    `${formatValue(x, part.from, 6)} to ${formatValue(x, part.until, 6)}: ${formatDuration(part.until - part.from)}`;
  return [
    ...states.flatMap((state) =>
      spread(
        state,
        [
          `${state.lane.name} ${CONDITIONS[state.condition]?.name ?? ""}`,
          span(state),
          ...(state.note ? [state.note] : []),
        ].join("\n"),
      ),
    ),
    ...opinions.flatMap((opinion) =>
      spread(
        opinion,
        `${opinion.observer}: ${opinion.lane.name} ${opinion.dead ? DEAD : SUSPECTED}${opinion.wrong ? ", but it was up" : ""}\n${span(opinion)}`,
      ),
    ),
  ];
}

function lanesLegend(states, opinions, lanes) {
  const entries = [[sample(18, svgElement("path", {d: "M1 7H17", stroke: "var(--line)", "stroke-width": 3})), "up"]];
  if (lanes.some((lane) => lane.heartbeats.length))
    entries.push([sample(8, svgElement("path", {d: "M4 0V14", stroke: "var(--accent)", "stroke-width": 3})), "heartbeat"]);
  for (const [condition, {name, fill}] of Object.entries(CONDITIONS)) {
    if (states.some((state) => state.condition === condition)) entries.push([areaSample(fill()), name]);
  }
  if (opinions.some((opinion) => !opinion.dead)) entries.push([areaSample("var(--suspected)", {height: 3}), SUSPECTED]);
  if (opinions.some(({dead, wrong}) => dead && !wrong)) entries.push([areaSample("var(--dead)", {height: 6}), DEAD]);
  if (opinions.some(isFalsePositive))
    entries.push([sample(14, symbolSample(FALSE_POSITIVE.symbol, FALSE_POSITIVE.colour)), FALSE_POSITIVE.name]);
  return legend(entries);
}
