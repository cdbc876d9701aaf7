// The list of scenarios. A scenario opens to its cases, and a case to its waterfalls.

// Every meter has its target at this share of its width, so that the lines can be compared.
const TARGET_AT = 0.75;

/** The worst case as a share of the target. */
function meter({ time, target, steps }) {
  if (!target) return null;
  const share = (seconds) => (TARGET_AT * seconds) / Math.max(target.seconds, 0.001);
  const deciding = steps.filter((step) => step.role === "decides" && step.time.worst && share(step.start) < 1);
  const parts = () => deciding.map((step) => placed(el(`i.part.${step.by}`), share(step.start), share(step.time.worst)));
  return drawing("span.meter", isKnown(time) ? parts() : bar(time, "", 0, 1), targetLine(TARGET_AT));
}

function figureCell(figure, whose) {
  if (!figure) return el("span.cell");
  const target = figure.target && el("small", `objective ${figure.targetText}`);
  return el(`span.cell.${figure.tone}`, el("small.name", figure.name, " "), el("span.values", el("span", timeText(figure.time), " ", whose && el("small", whose)), " ", target), meter(figure));
}

/** Whether the verdict of some rows rests on a guess. One sure failure is enough to fail. */
function restsOnGuess(rows) {
  const { verdict } = mostUrgent(figuresOf(rows));
  const deciding = figuresOf(rows).filter((figure) => figure.verdict === verdict);
  return verdict !== "unknown" && deciding[verdict === "fails" ? "every" : "some"]((figure) => figure.isGuessed);
}

const decidingFigures = (rows) => ["outage", "loss"].map((name) => mostUrgent(rows.map((row) => row[name])));

/** One line for some rows: their most urgent outage and loss, and their verdict. */
function summaryOf(label, rows) {
  const [outage, loss] = decidingFigures(rows);
  // A cache may lose what the database keeps, so the line names the store.
  const differs = rows.some((row) => row.loss && row.loss.time.text !== loss.time.text);
  const cells = [figureCell(outage), figureCell(loss, differs && loss.row.hits)];
  const verdict = el("span.verdict", !rows[0].isSecond && badge(mostUrgent(figuresOf(rows))), " ",
    restsOnGuess(rows) && guessTag(), " ", caveats(rows));
  return [el("span.label", label), cells, verdict];
}

function caseContent(row) {
  const names = row.items.map(shortName);
  const whose = `The steps shown are for ${names[0]}.`;
  return [
    figuresOf([row]).map(waterfall),
    row.notes.map((note) => el("p.note", phrase(note))),
    names.length > 8 ? disclosure("more", `For ${names.length} services. ${whose}`, () => el("p.note", names.join(", ")))
      : names.length > 1 && el("p.note", `For ${names.join(", ")}. ${whose}`),
  ];
}

const sortedRows = (rows) => [...new Set(figuresOf(rows).sort(byUrgency).map((figure) => figure.row))];

function drawScenario({ id, title, rows, second }) {
  const drawCase = (row) => {
    const of = row.title.slice(`${title}: `.length);
    const label = [row.hits, " ", el("small.fault", of && !row.fault.includes(of) && `${of}: `, phrase(row.fault))];
    return Object.assign(disclosure("case", summaryOf(label, [row]), () => caseContent(row)), { row });
  };
  const content = () => {
    const first = decidingFigures(rows).find(({ verdict }) => verdict === mostUrgent(figuresOf(rows)).verdict).row;
    const cases = shortened([...new Set([first, ...sortedRows(rows)])], 10, drawCase);
    cases[0].show();
    return [cases, second.length && el("div.second", el("h3", "A second failure before the repair"), shortened(sortedRows(second), 6, drawCase))];
  };
  const details = disclosure("scenario", summaryOf(el("b", capital(title)), rows), content);
  return Object.assign(details, { id, isTrouble: figuresOf(rows).some(isTrouble) });
}

/** The scenarios that reach an item, or all of them. */
function drawScenarios(scenarios, item) {
  const own = (rows) => rows.filter((row) => !item || row.items.includes(item));
  const shown = scenarios.map((one) => ({ ...one, rows: own(one.rows), second: own(one.second) })).filter((one) => one.rows.length);
  const head = [item ? `Only for ${shortName(item)}` : "Scenario", "Outage", "Data loss", "Verdict"].map((text) => el("small", text));
  return el("div.card.list", el("div.columns", head), shown.map(drawScenario), !shown.length && el("p.note", "No scenario applies."));
}

function scenarioLegend() {
  return legend(
    [el("i.part.machine"), "automatic step"],
    [el("i.part.people"), "manual step"],
    [el("span.track", bar({ bound: "known", best: 1, typical: 2, worst: 3 }, "sum", 0, 1)), "best, typical, worst"],
    [el("i.target"), "objective"],
    [el("i.endless.unknown"), "unknown: a field is missing"],
    [el("i.endless.unbounded"), "unbounded: nothing limits it"],
    [guessTag(), "uses an estimated time"],
    [el("span.tag", "typical"), "uses a provider's typical time, which is not guaranteed"],
  );
}
