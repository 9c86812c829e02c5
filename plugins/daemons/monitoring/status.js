// Copyright: Nebula HA contributors
// SPDX-License-Identifier: GPL-3.0-or-later
// Keep the status page current, and draw its graphs with Chart.js 3.
"use strict";

const PAGE_MS = 10000;
const GRAPHS_MS = 30000;
const COLORS = ["#3b82f6", "#e8833a", "#2fa36b", "#b565d8", "#d9534f", "#1fa8b8", "#a08a2c", "#8a94a3"];
const charts = new Map();
const element = (id) => document.getElementById(id);

async function request(path) {
  // fetch rejects a base URL that contains a login, as a bookmark may.
  const url = new URL(path, location.origin + location.pathname);
  const response = await fetch(url, { signal: AbortSignal.timeout(PAGE_MS) });
  if (!response.ok) throw new Error(`HTTP status ${response.status}`);
  return response;
}

async function refreshPage() {
  const page = new DOMParser().parseFromString(await (await request(".")).text(), "text/html");
  document.querySelector("main").replaceWith(page.querySelector("main"));
  document.title = page.title;
}

function createChart(title) {
  const canvas = element("graphs").appendChild(document.createElement("div")).appendChild(document.createElement("canvas"));
  canvas.setAttribute("role", "img");
  canvas.setAttribute("aria-label", title);
  return new Chart(canvas, {
    type: "line",
    options: {
      animation: false,
      maintainAspectRatio: false,
      interaction: { mode: "index", intersect: false },
      elements: { point: { radius: 0 }, line: { borderWidth: 1.5 } },
      plugins: { title: { display: true, text: title }, legend: { labels: { boxHeight: 1 } } },
      scales: { x: { ticks: { maxTicksLimit: 6, maxRotation: 0 } }, y: { beginAtZero: true } },
    },
  });
}

async function refreshGraphs() {
  const period = element("period").value;
  const format = { hour: "2-digit", minute: "2-digit", ...(period === "hour" ? {} : { month: "short", day: "numeric" }) };
  for (const { title, times, lines } of await (await request(`graphs/${period}`)).json()) {
    if (!charts.has(title)) charts.set(title, createChart(title));
    const chart = charts.get(title);
    chart.data.labels = times.map((time) => new Date(time * 1000).toLocaleString([], format));
    chart.data.datasets = Object.entries(lines).map(([label, data], index) => {
      const color = COLORS[index % COLORS.length];
      return { label, data, borderColor: color, backgroundColor: color };
    });
    chart.options.plugins.legend.display = chart.data.datasets.length <= COLORS.length;
    chart.update();
  }
}

// Return a function that refreshes, and shows a notice for as long as that fails.
function withNotice(refresh, notice) {
  return () => refresh().then(() => true, () => false).then((succeeded) => (element(notice).hidden = succeeded));
}

setInterval(withNotice(refreshPage, "stale"), PAGE_MS);
if (element("graphs")) {
  const refresh = withNotice(refreshGraphs, "no-graphs");
  Chart.defaults.color = getComputedStyle(document.body).getPropertyValue("--dim");
  element("period").addEventListener("change", refresh);
  setInterval(refresh, GRAPHS_MS);
  refresh();
}
