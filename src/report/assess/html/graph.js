// The dependencies: clients on the left, and what they depend on to the right.

const KINDS = {
  public: ["public service", "public services"],
  services: ["service", "services"],
  postgres: ["PostgreSQL", "PostgreSQL clusters"],
  redis: ["Redis", "Redis datastores"],
  stores: ["datastore", "datastores"],
  brokers: ["broker", "brokers"],
  storage: ["bucket", "buckets"],
  external: ["external", "external services"],
  backup: ["backup destination", "backup destinations"],
};
// A larger graph is drawn in groups, or around one item.
const MOST = { nodes: 40, columns: 9, alike: 8 };
// In pixels. A lane carries an arrow through a column.
const SIZE = { node: 66, lane: 18, narrowest: 150, widest: 250 };
// The share of a column that stays free for arrows.
const GAP = 0.24;

/** The whole graph. Each node has the most urgent figure of its item. */
function graphOf(items, figures) {
  const nodes = new Map();
  const node = (id, isPublic) => {
    const [section, ...name] = id.split(".");
    if (!nodes.has(id)) nodes.set(id, { id, kind: isPublic ? "public" : section, name: name.join(".") });
    return nodes.get(id);
  };
  for (const item of items) node(item.id, item.isPublic).isItem = true;
  const edges = items.flatMap(({ id, needs, spares }) =>
    [...needs, ...spares].map((to) => ({ from: node(id), to: node(to), isSpare: spares.includes(to) })));
  for (const figure of figures.sort(byUrgency)) {
    for (const id of (figure.row ?? figure).items) (nodes.get(id) ?? {}).figure ??= figure;
  }
  return { nodes: [...nodes.values()], edges };
}

/** The column of each node: one after its last caller. An edge that closes a circle does not count. */
function columnsOf({ nodes, edges }) {
  const [seen, order, columns] = [new Set(), [], new Map()];
  const callers = (node) => edges.filter((edge) => edge.to === node).map((edge) => edge.from);
  const visit = (node) => {
    if (seen.has(node)) return;
    seen.add(node);
    for (const edge of edges) if (edge.from === node) visit(edge.to);
    order.unshift(node);
  };
  [...nodes.filter((node) => node.kind === "public" || !callers(node).length), ...nodes].forEach(visit);
  for (const node of order) columns.set(node, Math.max(-1, ...callers(node).map((caller) => columns.get(caller) ?? -1)) + 1);
  // An inner service then moves up to what it needs, unless that makes more arrows longer than shorter.
  for (const node of order.reverse()) {
    const next = edges.filter((edge) => edge.from === node).map((edge) => columns.get(edge.to) - 1);
    if (node.kind === "services" && next.length > callers(node).length) columns.set(node, Math.max(columns.get(node), Math.min(...next)));
  }
  return columns;
}

const fits = (graph) => graph.nodes.length <= MOST.nodes && Math.max(...columnsOf(graph).values()) < MOST.columns;

/** Draws each large group of nodes as one. */
function merged({ nodes, edges }, key, most) {
  const drawn = new Map();
  for (const members of grouped(nodes, key)) {
    const { kind } = members[0];
    const figure = mostUrgent(members.map((node) => node.figure));
    const group = { kind, members, figure, name: `${members.length} ${KINDS[kind][1]}` };
    for (const node of members) drawn.set(node, members.length > most ? group : node);
  }
  const all = [...new Set(drawn.values())];
  const moved = edges.map((edge) => ({ ...edge, from: drawn.get(edge.from), to: drawn.get(edge.to) }));
  const alike = grouped(moved, (edge) => [all.indexOf(edge.from), all.indexOf(edge.to), edge.isSpare].join());
  return { nodes: all, edges: alike.map(([edge]) => edge).filter((edge) => edge.from !== edge.to) };
}

/** The part of a large graph that one picture can hold. */
function excerpt(graph, chosen) {
  if (!chosen) return merged(graph, (node) => node.kind, MOST.alike / 2);
  const edges = graph.edges.filter((edge) => edge.from === chosen || edge.to === chosen);
  const [callers, needs] = ["from", "to"].map((end) => new Set(edges.map((edge) => edge[end])));
  const key = (node) => node === chosen || [node.kind, callers.has(node), needs.has(node)].join();
  return merged({ nodes: [...new Set([chosen, ...callers, ...needs])], edges }, key, MOST.alike);
}

/** Gives each node a slot, and each edge a way through slots. Arrows to one node share their lanes. */
function layout(graph) {
  const columnOf = columnsOf(graph);
  const columns = [];
  const slot = (column, node, type = "node") => {
    const slots = (columns[column] ??= []);
    const known = slots.find((one) => one.node === node && one.type === type);
    return known ?? slots[slots.push({ column, node, type, size: SIZE[type] ?? SIZE.lane, before: [], after: [] }) - 1];
  };
  for (const node of graph.nodes) slot(columnOf.get(node), node);
  const ways = graph.edges.map((edge) => {
    const [first, last] = [columnOf.get(edge.from), columnOf.get(edge.to)];
    const slots = [slot(first, edge.from)];
    for (let at = first + 1; at < last; at++) slots.push(slot(at, edge.to, edge.isSpare ? "spare" : "lane"));
    slots.push(slot(last, edge.to));
    slots.slice(1).forEach((next, at) => {
      next.before.push(slots[at]);
      slots[at].after.push(next);
    });
    return { edge, slots, isBack: last <= first };
  });
  const heightOf = (slots) => slots.reduce((sum, one) => sum + one.size, 0);
  const height = Math.max(0, ...columns.map(heightOf));
  const stack = (slots) => slots.reduce((top, one) => (one.y = top + one.size / 2) + one.size / 2, (height - heightOf(slots)) / 2);
  columns.forEach(stack);
  // Slots move towards their neighbours, which removes most crossings.
  for (const side of ["before", "after", "before", "after", "before"]) {
    const pull = (one) => one[side].reduce((sum, other) => sum + other.y, 0) / one[side].length || one.y;
    for (const slots of side === "before" ? columns : [...columns].reverse()) stack(slots.sort((a, b) => pull(a) - pull(b)));
  }
  return { columns, ways, height };
}

/** A path in columns and pixels. An arrow that closes a circle goes back along `floor`. */
function pathOf({ slots, isBack }, floor) {
  const start = `M${slots[0].column + 1 - GAP} ${slots[0].y}`;
  if (isBack) return `${start}h${GAP / 4}V${floor}H${slots[1].column - GAP / 3}V${slots[1].y}h${GAP / 3}`;
  return start + slots.slice(1).map(({ column, y }, at) => {
    const bend = column - GAP * 0.6;
    return `H${column - GAP}C${bend} ${slots[at].y} ${bend} ${y} ${column - GAP * 0.15} ${y}H${column}`;
  }).join("");
}

function nodeButton(node, edges, chosen, press) {
  const needs = edges.filter((edge) => edge.from === node).map((edge) => edge.to.name);
  const about = el("small", el("span", node.members ? "group" : KINDS[node.kind][0]), " ", node.figure && isTrouble(node.figure) && badge(node.figure));
  const element = button(`node.${node.kind}`, () => press(node), el("b", node.name), " ", about);
  element.classList.toggle("needed", edges.some((edge) => edge.to === node));
  const title = needs.length ? `${node.name} needs ${needs.join(", ")}` : node.name;
  return attributed(element, { title, "aria-pressed": node === chosen, "data-id": node.id ?? "" });
}

/** A search field, and the members of a group that match it. */
function finder(members, choose) {
  const [field, found] = [el("input.plain"), el("div.members")];
  field.oninput = () => {
    const matching = members.filter((one) => one.name.includes(field.value.trim().toLowerCase()));
    found.replaceChildren(...shortened(matching, 24, (one) => button("plain", () => choose(one), one.name)));
    if (!matching.length) found.append(el("small", "No name matches."));
  };
  field.oninput();
  return [attributed(field, { type: "search", placeholder: "Find by name", "aria-label": "Find by name" }), found];
}

function drawGraph(whole, chosen, choose) {
  const graph = fits(whole) ? whole : excerpt(whole, chosen);
  const { columns, ways, height } = layout(graph);
  const back = ways.filter((way) => way.isBack);
  const [width, fullHeight] = [Math.max(columns.length, 1) - GAP, height + 8 * back.length];
  const svg = (tag, attributes) => attributed(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes);
  const lines = svg("svg", { viewBox: `0 0 ${width} ${fullHeight}`, preserveAspectRatio: "none", "aria-hidden": true });
  for (const way of ways) {
    const isLit = way.edge.from === chosen || way.edge.to === chosen;
    const passed = columns.slice(way.slots[1].column, way.slots[0].column + 1).flat();
    const d = pathOf(way, Math.max(...passed.map((slot) => slot.y + slot.size / 2)) + 4 + 8 * back.indexOf(way));
    lines[isLit ? "append" : "prepend"](svg("path", { d, class: `${way.edge.isSpare ? "spare" : ""} ${isLit ? "lit" : ""}` }));
  }
  const members = el("div.finder");
  const press = (node) => {
    if (!node.members) return choose(node);
    members.replaceChildren(...finder(node.members, choose));
    members.firstChild.focus();
  };
  const nodes = columns.flat().filter((slot) => slot.type === "node").map(({ node, column, y }) =>
    styled(nodeButton(node, graph.edges, chosen, press), { left: percent(column / width), width: percent((1 - GAP) / width), top: `${y}px` }));
  const size = { height: `${fullHeight}px`, minWidth: `${width * SIZE.narrowest}px`, maxWidth: `${width * SIZE.widest}px` };
  const keys = legend(
    graph.edges.some((edge) => !edge.isSpare) && [el("i.line"), "needs"],
    graph.edges.some((edge) => edge.isSpare) && [el("i.line.spare"), "backup or fallback"],
    graph.nodes.some((node) => node.figure && isTrouble(node.figure)) && [null, "A box shows its worst verdict."],
    graph === whole && [null, "Choose a service or datastore to list only its scenarios."],
    graph !== whole && [null, chosen ? "The picture shows only direct neighbours." : "The system is large. Open a group and choose an item to see its neighbours."],
  );
  const title = el("div.title", el("h3", "Dependencies"), chosen && el("div.tools", button("plain", () => choose(chosen), "Show everything")));
  return el("div.card.picture", title, el("div.scrolls", styled(el("div.graph", lines, nodes), size)), members, keys);
}
