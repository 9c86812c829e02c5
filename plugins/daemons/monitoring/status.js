// Copyright: Nebula HA contributors
// SPDX-License-Identifier: GPL-3.0-or-later
// Keep the status page current, and draw its graphs with Chart.js 3.
"use strict";

const PAGE_MS = 10000;
const GRAPHS_MS = 60000;
const COLORS = ["#3b82f6", "#e8833a", "#2fa36b", "#b565d8", "#d9534f", "#8a94a3"];
const charts = new Map();
const element = (id) => document.getElementById(id);
const readPeriod = () => document.querySelector("#periods :checked").value;

async function request(path, timeout) {
  // fetch rejects a base URL that contains a login, as a bookmark may.
  const url = new URL(path, location.origin + location.pathname);
  const response = await fetch(url, { signal: AbortSignal.timeout(timeout) });
  if (!response.ok) throw new Error(`HTTP status ${response.status}`);
  return response;
}

async function refreshPage() {
  const page = new DOMParser().parseFromString(await (await request(".", PAGE_MS)).text(), "text/html");
  for (const details of page.querySelectorAll("details")) details.open = element(details.id)?.open ?? details.open;
  const sections = page.querySelectorAll(".live");
  document.querySelectorAll(".live").forEach((section, index) => section.replaceWith(sections[index]));
  document.title = page.title;
}

// Return the power of 1024 in which a value is shown.
function choosePower(value, unit) {
  return unit.startsWith("B") ? [0, 1, 2, 3, 4].filter((lower) => value >= 1000 * 1024 ** lower).length : 0;
}

function formatValue(value, unit, power = choosePower(value, unit)) {
  return `${Number((value / 1024 ** power).toPrecision(3))} ${["", "Ki", "Mi", "Gi", "Ti", "Pi"][power]}${unit}`;
}

function shortenLabels(chart) {
  // The tooltip has a VM's whole name, and its owner.
  const shorten = (text) => text.replace(/^(.{1,13})(.*)( \(\d+\)), .*$/su, (_all, start, rest, id) => start + (rest && "…") + id);
  return Chart.defaults.plugins.legend.labels.generateLabels(chart).map((label) => ({ ...label, text: shorten(label.text) }));
}

function createChart(title, unit) {
  const append = (parent, tag) => parent.appendChild(document.createElement(tag));
  const card = append(element("graphs"), "div");
  card.className = "card";
  append(card, "h3").textContent = title;
  const canvas = append(append(card, "div"), "canvas");
  canvas.setAttribute("role", "img");
  canvas.setAttribute("aria-label", title);
  const describe = ({ dataset, dataIndex }) =>
    `${dataset.sources?.[dataIndex] ?? dataset.label}: ${formatValue(dataset.values[dataIndex], unit)}`;
  // A point between two gaps has no line.
  const radius = ({ dataset, dataIndex }) => ((dataset?.data[dataIndex - 1] ?? dataset?.data[dataIndex + 1]) == null ? 1.5 : 0);
  const grid = { color: "#8a94a330", drawBorder: false };
  const chart = new Chart(canvas, {
    type: "line",
    options: {
      animation: false,
      maintainAspectRatio: false,
      interaction: { mode: "index", intersect: false },
      elements: { point: { radius }, line: { borderWidth: 1.5 } },
      plugins: {
        legend: { position: "bottom", labels: { boxWidth: 8, boxHeight: 8, padding: 6, generateLabels: shortenLabels } },
        tooltip: { filter: ({ raw }) => raw !== null, itemSort: (a, b) => b.raw - a.raw, callbacks: { label: describe } },
      },
      scales: {
        x: { grid, ticks: { maxTicksLimit: 4, maxRotation: 0 } },
        y: { grid, beginAtZero: true, suggestedMax: unit === "%" ? 100 : undefined, ticks: { maxTicksLimit: 5 } },
      },
    },
  });
  return { card, chart };
}

function draw(chart, labels, { unit, lines }) {
  // The axis has round numbers only if the data is in its unit.
  const power = choosePower(Math.max(...lines.flatMap((line) => line.data)), unit);
  chart.options.scales.y.ticks.callback = (value) => formatValue(value * 1024 ** power, unit, power);
  chart.data.labels = labels;
  chart.data.datasets = lines.map((line, index) => ({
    ...line,
    values: line.data,
    data: line.data.map((value) => value && value / 1024 ** power),
    borderColor: COLORS[index],
    backgroundColor: COLORS[index],
    hidden: chart.data.datasets.some((old, number) => old.label === line.label && !chart.isDatasetVisible(number)),
  }));
  chart.update();
}

async function refreshGraphs() {
  const period = readPeriod();
  const { times, graphs } = await (await request(`graphs/${period}`, GRAPHS_MS)).json();
  if (period !== readPeriod()) return;
  const [clock, date] = [{ hour: "2-digit", minute: "2-digit", hourCycle: "h23" }, { month: "short", day: "numeric" }];
  const formats = { hour: clock, day: clock, year: { ...date, year: "numeric", timeZone: "UTC" } };
  const format = new Intl.DateTimeFormat([], formats[period] ?? { ...date, ...clock });
  // A point is named after the start of its step.
  const labels = times.map((time) => format.format((time - times[1] + times[0]) * 1000));
  for (const [title, { card }] of charts) card.hidden = !graphs.some((graph) => graph.title === title);
  graphs.forEach((graph, index) => {
    if (!charts.has(graph.title)) charts.set(graph.title, createChart(graph.title, graph.unit));
    const { card, chart } = charts.get(graph.title);
    card.style.order = index;
    draw(chart, labels, graph);
  });
}

// Return a function that refreshes, and shows a notice for as long as that fails.
function withNotice(refresh, notice) {
  return () => refresh().then(() => true, () => false).then((succeeded) => (element(notice).hidden = succeeded));
}

setInterval(withNotice(refreshPage, "stale"), PAGE_MS);
if (element("graphs")) {
  const refresh = withNotice(refreshGraphs, "no-graphs");
  Chart.defaults.color = getComputedStyle(document.body).getPropertyValue("--dim");
  Chart.defaults.font.size = 11;
  element("periods").addEventListener("change", refresh);
  setInterval(() => document.hidden || refresh(), GRAPHS_MS);
  document.addEventListener("visibilitychange", () => document.hidden || refresh());
  refresh();
}
