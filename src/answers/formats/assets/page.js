// Draws the charts from their JSON, and again when the width changes or the page is printed.

/** The width of an A4 page without its margins. */
const PAPER_WIDTH = 680;

const charts = Array.from(document.querySelectorAll("figure.chart"), (figure) => ({
  figure,
  container: figure.querySelector(".drawing"),
  drawing: JSON.parse(figure.querySelector("script").textContent),
  width: 0,
}));

function draw(chart, width) {
  if (width === chart.width || width < 50) return;
  chart.width = width;
  drawChart(chart.container, chart.drawing, width);
  chart.figure.classList.add("drawn");
}

for (const chart of charts) {
  draw(chart, chart.figure.clientWidth);
  const save = element("button", {type: "button", class: "save"}, "Save as SVG");
  save.addEventListener("click", () => saveChart(chart.figure));
  chart.figure.append(save);
}

let isPrinting = false;
new ResizeObserver(() => {
  if (!isPrinting) for (const chart of charts) draw(chart, chart.figure.clientWidth);
}).observe(document.querySelector(".sheet"));

const collapsedTables = () => document.querySelectorAll("details");
addEventListener("beforeprint", () => {
  isPrinting = true;
  for (const details of collapsedTables()) {
    details.dataset.open = details.open;
    details.open = true;
  }
  for (const chart of charts) draw(chart, PAPER_WIDTH);
});
addEventListener("afterprint", () => {
  isPrinting = false;
  for (const details of collapsedTables()) details.open = details.dataset.open === "true";
  for (const chart of charts) draw(chart, chart.figure.clientWidth);
});

const theme = document.getElementById("theme");
const isDark = () => {
  const chosen = document.documentElement.dataset.theme;
  return chosen ? chosen === "dark" : matchMedia("(prefers-color-scheme: dark)").matches;
};
const updateThemeButton = () => {
  theme.textContent = isDark() ? "Light" : "Dark";
};
theme.addEventListener("click", () => {
  document.documentElement.dataset.theme = isDark() ? "light" : "dark";
  updateThemeButton();
});
matchMedia("(prefers-color-scheme: dark)").addEventListener("change", updateThemeButton);
theme.hidden = false;
updateThemeButton();
