// Reads the data, puts the page together and handles links, the theme and printing.

const { system, assessment: { scenarios, budgets, shared, facts } } = JSON.parse(document.getElementById("data").textContent);
for (const step of shared.filter((value) => !Array.isArray(value))) {
  const words = step.source.split(/[^\w-]/);
  step.facts = Object.entries(facts).filter(([id]) => words.includes(id));
}
for (const scenario of scenarios) {
  for (const row of scenario.second) row.isSecond = true;
  for (const row of [...scenario.rows, ...scenario.second]) {
    row.items = shared[row.items];
    for (const figure of figuresOf([row])) {
      const name = figure === row.outage ? "outage" : "data loss";
      Object.assign(figure, { name, row, scenario, steps: figure.steps.map((at) => shared[at]) });
    }
  }
}

const judged = figuresOf(scenarios.flatMap((scenario) => scenario.rows));
const first = mostUrgent(judged);
const graph = graphOf(system.items, [...judged, ...budgets]);
const [pictures, list] = [el("div"), el("div")];
const all = (selector) => [...document.querySelectorAll(selector)];
const link = (id, ...children) => attributed(el("a", children), { href: `#${id}` });
const chooser = el("select", new Option("everything", ""), system.items.map(({ id }) => new Option(shortName(id), id)));
let chosen;

/** Draws the pictures and the scenarios for one node, or for the whole system. */
function choose(node) {
  const opened = all(".scenario[open]").map((details) => details.id);
  chosen = node;
  chooser.value = node?.isItem ? node.id : "";
  pictures.replaceChildren(drawGraph(graph, node, toggle), drawCopies(system, node));
  list.replaceChildren(drawScenarios(scenarios, chooser.value));
  for (const id of opened) document.getElementById(id)?.show();
}

function toggle(node) {
  choose(node === chosen ? undefined : node);
  (all(".node").find((element) => element.dataset.id === node.id) ?? all(".node")[0]).focus();
}

/** Opens a scenario and moves to it. */
function reveal(id) {
  if (!scenarios.some((scenario) => scenario.id === id)) return;
  if (chosen) choose();
  const details = document.getElementById(id).show();
  details.scrollIntoView();
  details.firstChild.focus();
}

/** Folds what follows each later heading of a section into a line that opens. */
function fold(blocks) {
  let heading = 0;
  const parts = grouped([...blocks.children], (block) => (heading += block.matches("h2"))).slice(1);
  for (const block of parts.flat()) block.remove();
  const line = ([title, ...rest]) => disclosure("folded", el("span.label", title.textContent), () => el("div.blocks", rest));
  if (parts.length) blocks.append(el("div.card.list", shortened(parts, 10, line)));
}

function themeButton() {
  const dark = matchMedia("(prefers-color-scheme: dark)");
  const { dataset } = document.documentElement;
  const isDark = () => (dataset.theme ? dataset.theme === "dark" : dark.matches);
  const label = () => (element.textContent = isDark() ? "Light theme" : "Dark theme");
  const element = button("plain.theme", () => {
    dataset.theme = isDark() ? "light" : "dark";
    label();
  });
  dark.addEventListener("change", label);
  label();
  return element;
}

const close = (details) => (details.open = false);
const openAll = (selector) => all(selector).forEach((details) => details.show());
const section = (id, tools, ...children) => Object.assign(el("section", el("div.title", el("h2", capital(id)), el("div.tools", tools)), children), { id });

choose();
chooser.onchange = () => choose(graph.nodes.find((node) => node.id === chooser.value));
const tools = [
  el("label", el("span.quiet", "Show "), chooser),
  button("plain", () => openAll(".scenario"), "Open all"),
  button("plain", () => all(".scenario").forEach(close), "Close all"),
];
const about = "The objectives are compared with the worst case. Each line shows the case with the least margin. Open a line for its steps, and a step for its calculation.";
for (const title of all(".concern a")) title.onclick = () => reveal(title.hash.slice(1));
document.getElementById("tables").replaceWith(section("system", [], pictures), section("scenarios", tools, el("p.note", about), scenarioLegend(), list));
fold(document.getElementById("availability"));
const sections = all("section:not(:empty)").slice(1);
all("header")[0].append(el("nav", sections.map(({ id }) => link(id, capital(id))), themeButton()));

// The most urgent scenario starts open, unless the address names another.
if (location.hash) reveal(location.hash.slice(1));
else if (first) document.getElementById(first.scenario.id).show();
addEventListener("hashchange", () => reveal(location.hash.slice(1)));

addEventListener("keydown", (event) => {
  const details = event.key === "Escape" && document.activeElement.closest("details[open]");
  if (!details) return;
  close(details);
  details.firstChild.focus();
});

// Nobody can open a line on paper, so it gets every scenario in trouble and the working of every waterfall.
addEventListener("beforeprint", () => {
  const opened = new Set(all("details[open]"));
  for (const details of all(".scenario")) if (details.isTrouble) details.show();
  for (const details of all(".case")) if (figuresOf([details.row]).some(isTrouble)) details.show();
  openAll(".folded, .scenario[open] .case[open] .step");
  const restore = () => all("details[open]:not(.case)").filter((details) => !opened.has(details)).forEach(close);
  addEventListener("afterprint", restore, { once: true });
});
