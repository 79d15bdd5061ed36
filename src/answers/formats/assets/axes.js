// Number formats, scales and axes.

const MINUTE = 60;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;

/** Formats a number with at most `digits` significant digits, grouped by thousands. */
function formatNumber(value, digits = 4) {
  if (value === 0) return "0";
  const size = Math.abs(value);
  if (size >= 1e7 || size < 1e-4) {
    const [mantissa, power] = value.toExponential(digits - 1).split("e");
    const raised = String(Number(power)).replace(/./g, (c) => "⁰¹²³⁴⁵⁶⁷⁸⁹"[c] ?? "⁻");
    const factor = Number(mantissa);
    return factor === 1 ? `10${raised}` : `${factor} × 10${raised}`;
  }
  const whole = Math.floor(Math.log10(size)) + 1;
  return value.toLocaleString("en-GB", {
    useGrouping: size >= 1e4,
    maximumFractionDigits: Math.max(0, digits - Math.max(whole, 1) + (size < 1 ? 1 - whole : 0)),
  });
}

/** Formats a duration in seconds: 250 ms, 12.6 s, 1 min 30 s, 2 h. */
function formatDuration(value, digits = 4) {
  const size = Math.abs(value);
  if (size === 0) return "0";
  if (size < 0.9995e-3) return `${formatNumber(value * 1e6, digits)} µs`;
  if (size < 0.9995) return `${formatNumber(value * 1e3, digits)} ms`;
  if (size < 119.95) return size === MINUTE ? "1 min" : `${formatNumber(value, digits)} s`;
  const [unit, name, part, parts] =
    size < 2 * HOUR ? [MINUTE, "min", 1, "s"] : size < 2 * DAY ? [HOUR, "h", MINUTE, "min"] : [DAY, "d", HOUR, "h"];
  let small = Math.round(size / part);
  const per = unit / part;
  const large = Math.floor(small / per);
  small -= large * per;
  return `${value < 0 ? "−" : ""}${large} ${name}${small ? ` ${small} ${parts}` : ""}`;
}

/** Formats a value in the unit of its axis. */
function formatValue(axis, value, digits = 4) {
  if (axis.unit === "seconds") return formatDuration(value, digits);
  if (axis.unit === "share") return `${formatNumber(value * 100, digits)} %`;
  if (axis.unit === "byte-rate") return formatByteRate(value, digits);
  return formatNumber(value, digits);
}

/** Formats bytes per second: 640 B/s, 251 kB/s. */
function formatByteRate(value, digits) {
  const thousands = Math.max(0, Math.min(4, Math.floor(Math.log10(Math.abs(value)) / 3)));
  return `${formatNumber(value / 1000 ** thousands, digits)} ${["", "k", "M", "G", "T"][thousands]}B/s`;
}

/** Returns a function that formats the ticks of an axis without binary rounding errors. */
function tickFormatter(axis) {
  return (value) =>
    axis.unit === "seconds" && value >= MINUTE && value < 2 * MINUTE && value !== MINUTE
      ? `1 min ${formatNumber(value - MINUTE)} s`
      : formatValue(axis, Number(value.toPrecision(10)), 6);
}

const TIME_STEPS = [
  1,
  2,
  5,
  10,
  15,
  30,
  MINUTE,
  2 * MINUTE,
  5 * MINUTE,
  10 * MINUTE,
  15 * MINUTE,
  30 * MINUTE,
  HOUR,
  2 * HOUR,
  3 * HOUR,
  6 * HOUR,
  12 * HOUR,
  DAY,
  2 * DAY,
  7 * DAY,
  14 * DAY,
];

/** Chooses round values on a linear axis: at most about `maxTicks`. */
function evenTicks(axis, [low, high], maxTicks) {
  const minStep = (high - low) / Math.max(maxTicks, 1);
  if (axis.unit === "seconds" && minStep > 0.5) {
    const step = TIME_STEPS.find((step) => step >= minStep) ?? 28 * DAY * Math.ceil(minStep / (28 * DAY));
    return d3.range(Math.ceil(low / step - 1e-9), Math.floor(high / step + 1e-9) + 1).map((count) => count * step);
  }
  const power = 10 ** Math.floor(Math.log10(minStep));
  const step = [1, 2, 5, 10].map((factor) => factor * power).find((step) => step >= minStep * 0.999) ?? 10 * power;
  return d3
    .range(Math.ceil(low / step - 1e-9), Math.floor(high / step + 1e-9) + 1)
    .map((count) => Number((count * step).toPrecision(12)));
}

/** Chooses round values on a logarithmic axis: at most about `maxTicks`. */
function logTicks(axis, [low, high], maxTicks) {
  const within = (value) => value >= low * (1 - 1e-9) && value <= high * (1 + 1e-9);
  const powers = (factors) =>
    d3
      .range(Math.floor(Math.log10(low)), Math.ceil(Math.log10(high)) + 1)
      .flatMap((power) => factors.map((factor) => Number(`${factor}e${power}`)));
  const long = [
    1,
    2,
    5,
    10,
    30,
    MINUTE,
    2 * MINUTE,
    5 * MINUTE,
    10 * MINUTE,
    30 * MINUTE,
    HOUR,
    3 * HOUR,
    12 * HOUR,
    DAY,
    7 * DAY,
  ];
  const coarse = [1, 10, MINUTE, 10 * MINUTE, HOUR, 10 * HOUR, 4 * DAY];
  const lists =
    axis.unit === "seconds"
      ? [
          [...powers([1, 2, 5]).filter((value) => value < 1), ...long],
          [...powers([1]).filter((value) => value < 1), ...coarse],
        ]
      : [powers([1, 2, 5]), powers([1])];
  for (const list of lists) {
    const ticks = list.filter(within);
    if (ticks.length <= maxTicks && ticks.length > 2) return ticks;
  }
  const ticks = lists[1].filter(within);
  // On less than about a decade, evenly spaced ticks are better than one or two powers of ten.
  if (ticks.length > 1 && high / low > 30)
    return ticks.filter((_, index) => index % Math.ceil(ticks.length / maxTicks) === 0);
  return evenTicks(axis, [low, high], Math.min(maxTicks, 5)).filter((value) => value > 0);
}

/** Creates the scale of an axis: its domain, its ticks, and the pixel of each value. */
function createScale(axis, values, range, {from = null, until = null, padding = 0, tickDistance = 80} = {}) {
  const shown = values.filter((value) => Number.isFinite(value) && (!axis.logarithmic || value > 0));
  let [low, high] = shown.length ? d3.extent(shown) : axis.logarithmic ? [1, 10] : [0, 1];
  if (axis.logarithmic) {
    if (low === high) [low, high] = [low / 2, high * 2];
    const stretch = (high / low) ** padding;
    [low, high] = [low / stretch, high * stretch];
  } else {
    if (from !== null) low = Math.min(from, low);
    if (until !== null) high = Math.max(until, high);
    if (low === high) [low, high] = low === 0 ? [0, 1] : [low - Math.abs(low) * 0.1, high + Math.abs(high) * 0.1];
    const stretch = (high - low) * padding;
    if (from === null || low < from) low -= stretch;
    if (until === null || high > until) high += stretch;
  }
  const domain = [low, high];
  // Labels such as "2 min 30 s" need more space.
  if (axis.unit === "seconds" && high > MINUTE && range[1] > range[0] + 1) tickDistance = Math.max(tickDistance, 76);
  const maxTicks = Math.max(2, Math.floor(Math.abs(range[1] - range[0]) / tickDistance));
  return {
    axis,
    domain,
    range,
    toPixel: (axis.logarithmic ? d3.scaleLog : d3.scaleLinear)(domain, range),
    ticks: (axis.logarithmic ? logTicks : evenTicks)(axis, domain, maxTicks),
    tickFormat: tickFormatter(axis),
    plot: {type: axis.logarithmic ? "log" : "linear", domain, range, axis: null, label: null},
  };
}

/** Whether a value can be drawn on this axis. */
function isShowable(axis, value) {
  return value !== null && Number.isFinite(value) && (!axis.logarithmic || value > 0);
}

/** The marks of a horizontal axis: grid lines, ticks and their labels. */
function axisX(scale, {grid = true, anchor = "bottom"} = {}) {
  const marks = [
    Plot.axisX(scale.ticks, {
      anchor,
      // With `tickFormat`, a logarithmic scale would leave out labels such as "1 min".
      text: scale.tickFormat,
      tickSize: 4,
      tickPadding: 4,
      label: null,
      fontSize: 12,
    }),
  ];
  if (grid) marks.unshift(Plot.gridX(scale.ticks, {stroke: "var(--grid)", strokeOpacity: 1}));
  return marks;
}

/** The marks of a vertical axis. */
function axisY(scale) {
  return [
    Plot.gridY(scale.ticks, {stroke: "var(--grid)", strokeOpacity: 1}),
    Plot.axisY(scale.ticks, {text: scale.tickFormat, tickSize: 0, tickPadding: 6, label: null, fontSize: 12}),
  ];
}

/** Estimates the width of a text in pixels. */
function textWidth(text, size = 12) {
  return String(text).length * size * 0.56 + 2;
}

/** Shortens a text to a width in pixels. */
function shorten(text, width, size = 12) {
  const maxLength = Math.max(3, Math.floor((width - 2) / (size * 0.56)));
  const characters = [...String(text)];
  return characters.length <= maxLength ? String(text) : `${characters.slice(0, maxLength - 1).join("")}…`;
}

/** The width of the tick labels of a vertical axis. */
function axisMargin(scale) {
  return Math.max(24, 12 + d3.max(scale.ticks, (tick) => textWidth(scale.tickFormat(tick))) || 0);
}

/** A vertical scale in pixels, for rows below each other. */
function rowScale(top, height) {
  return {type: "linear", domain: [0, height], range: [top, top + height], axis: null};
}
