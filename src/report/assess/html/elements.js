// What all parts of the page share. The files of this directory are joined into one module.

/** An element from `tag.class.class`. A string becomes a text node, and an empty child is left out. */
function el(name, ...children) {
  const [tag, ...classes] = name.split(".");
  const element = document.createElement(tag);
  element.classList.add(...classes.filter(Boolean));
  element.append(...children.flat(Infinity).filter(Boolean));
  return element;
}

function attributed(element, attributes) {
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  return element;
}

function styled(element, style) {
  Object.assign(element.style, style);
  return element;
}

/** A drawing whose content the text beside it repeats. */
const drawing = (name, ...children) => attributed(el(name, children), { "aria-hidden": true });
const button = (name, onclick, ...children) => Object.assign(el(`button.${name}`, children), { onclick });
const percent = (share) => `${100 * share}%`;
const capital = (text) => text.charAt(0).toUpperCase() + text.slice(1);
const shortName = (item) => item.replace(/^services\./, "");
const legend = (...keys) => el("p.legend", keys.filter(Boolean).map(([sample, text]) => el("span", sample, text)));

/** A phrase in which a pair of backticks marks code. */
const phrase = (text) => text.split(/`([^`]*)`/).map((part, at) => (at % 2 ? el("code", part) : part));

function grouped(all, key) {
  const groups = new Map();
  for (const one of all) {
    const name = key(one);
    if (!groups.has(name)) groups.set(name, []);
    groups.get(name).push(one);
  }
  return [...groups.values()];
}

/** A line that opens. Its content is built on first use, which keeps a large system fast. */
function disclosure(name, summary, content) {
  const details = el(`details.${name}`, el("summary", summary));
  const fill = () => details.children.length > 1 || details.append(el("div.content", content()));
  details.addEventListener("toggle", fill);
  details.show = () => {
    fill();
    details.open = true;
    return details;
  };
  return details;
}

/** The first entries of a list, and a line that opens the next ones. */
function shortened(all, most, draw) {
  if (all.length <= most + 1) return all.map(draw);
  const rest = all.slice(most);
  return [...all.slice(0, most).map(draw), disclosure("more", `${rest.length} more`, () => shortened(rest, 200, draw))];
}

const BOUNDS = ["known", "unknown", "unbounded"];
const isKnown = (time) => time.bound === "known";
const isTrouble = (figure) => figure.verdict === "fails" || figure.verdict === "unknown";
const figuresOf = (rows) => rows.flatMap((row) => [row.outage, row.loss]).filter(Boolean);

/** Sorts the worst verdict first, then the figure that uses most of its target. */
function byUrgency(one, other) {
  const rank = ({ standing, exactStanding = standing, time, target }) => [
    standing,
    exactStanding,
    BOUNDS.indexOf(time.bound),
    target ? time.worst / Math.max(target.seconds, 0.001) : 0,
    time.worst,
  ];
  const ranks = rank(one);
  return rank(other).map((value, at) => value - ranks[at]).find(Boolean) ?? 0;
}

const mostUrgent = (figures) => figures.filter(Boolean).sort(byUrgency)[0];
const badge = (figure) => el(`span.badge.${figure.tone}`, figure.verdictText);
const guessTag = () => el("span.tag.guess", "estimate");
const timeText = (time) => el(`span.time.${isKnown(time) ? "" : "open"}`, time.text.split(/(?<=…)( )/).map((end, at) => (at % 2 ? end : el("span", end))));

/** The tags beside the verdict of some rows. Beside FAIL, a condition would read as the reason for the failure. */
function caveats(rows) {
  const isConditional = mostUrgent(figuresOf(rows)).tone === "conditional";
  const texts = rows.flatMap((row) => (isConditional ? [...row.conditions, ...row.caveats] : row.caveats));
  return [...new Set(texts)].map((text) => [el("span.tag", text), " "]);
}
