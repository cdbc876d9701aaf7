// Where the copies run: one column for each zone, and one line for each part.

const PARTS = ["", "members", "nodes", "etcd", "sentinels", "routers", "pools", "proxies"];
const MOST_DOTS = 9;
const MOST_LINES = 20;

function dots(count) {
  if (count > MOST_DOTS) return el("span.dots", el("i.dot"), `× ${count}`);
  return el("span.dots", Array.from({ length: count }, () => el("i.dot")), el("span.spoken", `${count}`));
}

/** One part in one region. Only the scheduler knows the zones of its pods, so they get one band across all zones. */
function copiesCell(copies, region) {
  if (!copies) return el("td", el("span.quiet", "–"));
  const { fixed, scheduled, unplaced } = copies;
  const hasFixed = fixed.some(Boolean);
  return el("td",
    hasFixed && el("div.zones", fixed.map((count, at) => el("span.zone", el("span.spoken", `${region.zones[at]}: `), dots(count)))),
    scheduled && el("div.band", scheduled > MOST_DOTS ? `${scheduled} pods` : dots(scheduled)),
    unplaced && el("small", `${unplaced} on hosts without a zone`),
    !hasFixed && !scheduled && !unplaced && el("small", region.role === "primary" ? "none" : "none until a failover"));
}

/** Below the name of its region, `us-east-1a` is `zone a`. */
const zoneName = (zone, region) => (zone.startsWith(region) && zone !== region ? `zone ${zone.slice(region.length).replace(/^-/, "")}` : zone);

function copiesTable(groups, regions) {
  const head = regions.map(({ name, role, zones }) =>
    el("th", el("b", name), " ", el("small", role), el("div.zones", zones.map((zone) => el("small", zoneName(zone, name))))));
  const rows = groups.map((lines) => {
    const { id, part, cells } = lines[0];
    const name = lines.length > 1 ? `${lines.length} services` : shortName(id);
    const roles = cells.map((cell) => cell?.role).filter(Boolean);
    const title = el("th", name, " ", el("small", part, roles.length > 1 && `: ${roles[0]} → ${roles.slice(1).join(", ")}`));
    return el(`tr.${id.split(".")[0]}`, attributed(title, { scope: "row" }), cells.map((cell, at) => copiesCell(cell, regions[at])));
  });
  const table = el("table.copies", el("thead", el("tr", el("td"), head)), el("tbody", rows));
  return el("div.scrolls", styled(table, { minWidth: `${140 + 160 * regions.length}px` }));
}

function drawCopies({ items, regions }, chosen) {
  const placed = new Set(regions.flatMap((region) => Object.keys(region.copies)));
  let ids = [...new Set([...items.map((item) => item.id), ...placed])];
  const isLarge = ids.length > MOST_LINES;
  if (isLarge && chosen?.isItem) ids = [chosen.id];
  const lines = ids
    .flatMap((id) => PARTS.map((part) => ({ id, part, cells: regions.map((region) => region.copies[id]?.[part]) })))
    .filter((line) => line.cells.some(Boolean));
  const groups = grouped(lines, (line) => (isLarge && !line.part ? JSON.stringify(line.cells) : line));
  const rest = groups.slice(2 * MOST_LINES);
  const has = (test) => lines.some((line) => line.cells.some((cell) => cell && test(cell)));
  const others = ids.filter((id) => !placed.has(id)).map(shortName);
  return el("div.card.picture",
    el("h3", "Placement of replicas"),
    copiesTable(groups.slice(0, 2 * MOST_LINES), regions),
    rest.length && disclosure("more", `${rest.length} more`, () => copiesTable(rest, regions)),
    legend(
      [el("i.dot"), "one replica, before autoscaling"],
      has((cell) => cell.fixed.some(Boolean)) && [el("i.zone"), "runs in this zone"],
      has((cell) => cell.scheduled) && [el("i.band"), "the scheduler chooses the zones"],
      others.length && [null, `hagen does not decide the zones of ${others.join(", ")}.`],
    ));
}
