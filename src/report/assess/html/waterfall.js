// One figure as a waterfall: each step starts where it does in the worst case, and opens to its working.

const ROLES = { decides: "", beside: "Meanwhile", afterwards: "Afterwards, not counted" };
// A target beyond so many times the figure stays off the axis, because it would crush the steps.
const FAR = 4;

/** Places a bar on its track, by shares of the track's width. A bar that is too long gets a pointed end. */
function placed(bar, start, length) {
  const left = Math.min(start, 0.98);
  bar.classList.toggle("cut", start + length > 1.001);
  return styled(bar, { left: percent(left), width: percent(Math.min(length, 1 - left)) });
}

/** A bar that is darkest up to the best case and palest up to the worst. A time without a number is hatched and fades out. */
function bar(time, tone, start, length) {
  if (!isKnown(time)) return placed(el(`i.endless.${time.bound}`), start, length);
  if (!time.worst) return null;
  const visible = Math.min(1, Math.max(1 - start, 0.02) / length);
  const part = (name) => styled(el(`i.${name}`), { width: percent(Math.min(1, time[name] / time.worst / visible)) });
  return placed(el(`i.bar.${tone}`, part("typical"), part("best")), start, length);
}

const targetLine = (share) => styled(el("i.target"), { left: percent(share) });

function ticks(span) {
  const [unit, name] = span > 3 * 3600 ? [3600, "h"] : span > 180 ? [60, "min"] : [1, "s"];
  const power = 10 ** Math.floor(Math.log10(span / unit / 5));
  const step = [1, 2, 5, 10].map((factor) => factor * power).find((one) => span / unit / one <= 5.01);
  return Array.from({ length: Math.ceil((0.93 * span) / unit / step) }, (_, at) =>
    styled(el("small.tick", at ? `${+(at * step).toPrecision(6)} ${name}` : "0"), { left: percent((at * step * unit) / span) }));
}

/** Where each step is drawn, in seconds. A step without a number gets a token length, which pushes its successors. */
function spansOf(figure) {
  const token = figure.time.worst / 2 || 1;
  const spans = [];
  for (const step of figure.steps) {
    const precedes = ({ step: other }) =>
      Math.abs(other.start + other.time.worst - step.start) < 0.0005 &&
      (step.role === "beside" ? other.role === "beside" && other.item === step.item : other.role !== "beside");
    const before = spans.findLast(precedes);
    const shift = before ? before.shift + (isKnown(before.step.time) ? 0 : token) : 0;
    spans.push({ step, shift, start: step.start + shift, length: step.time.worst + (isKnown(step.time) ? 0 : token) });
  }
  return spans;
}

/** The working of a step or a total: its exact times, then pairs of a name and its phrases. */
function working(time, ...pairs) {
  const exact = ["best", "typical", "worst"].map((name, at) => `${name} ${time.exact[at]}`).join(" · ");
  const all = [["Time", [isKnown(time) ? exact : time.text]], ...pairs].filter(([, texts]) => texts.length);
  return el("dl", all.map(([name, texts]) => [el("dt", name), texts.map((text) => el("dd", phrase(text)))]));
}

const asCode = (field) => `\`${field}\``;

function stepLine({ step, shift }, track) {
  const label = el("span.label", phrase(step.what), " ",
    step.by === "people" && el("span.tag.people", "manual"), " ", step.isGuessed && guessTag());
  return disclosure("step", [label, track, timeText(step.time)], () => working(step.time,
    ["Latest start", shift ? [] : [step.startText]], ["Source", [step.source]], ["Inputs", step.inputs], ["Missing", step.missing.map(asCode)],
    ["Needs", step.needs], ...step.facts.map(([id, statement]) => [id, [statement]])));
}

function totalLine(figure, track) {
  const { time, target } = figure;
  const label = el("span.label", el("b", "Total"), " ", isKnown(time) && time.typical && el("small", `typically ${time.exact[1]}`));
  return disclosure("step.total", [label, track, timeText(time)], () => working(time,
    ["Source", [figure.source]],
    ["Objective", target ? [`${asCode(target.source)}: ${figure.targetText}`] : []],
    ["Estimates", figure.guesses.map(asCode)]));
}

function rangeList(ranges) {
  const range = ({ field, now, holds }) => el("li", el("code", field), ` is ${now}: `, holds ? `the objective is met with ${holds}` : "not enough alone");
  return ranges.length && el("div.reason", "Each range assumes that all other fields keep their values.", el("ul", ranges.map(range)));
}

function waterfall(figure) {
  const { time, target } = figure;
  const spans = spansOf(figure);
  const end = Math.max(0, ...spans.filter(({ step }) => step.role !== "afterwards").map(({ start, length }) => start + length));
  // An axis would give a length to a step that has none.
  const hasAxis = isKnown(time) && end > 0;
  const showsTarget = hasAxis && target && target.seconds <= FAR * end;
  const span = 1.08 * (Math.max(end, showsTarget ? target.seconds : 0) || 1);
  const track = (...bars) => drawing("span.track", bars, showsTarget && targetLine(target.seconds / span));

  const flag = el("small.flag", !isKnown(time) ? "not to scale" : hasAxis && target && `objective ${figure.targetText}${showsTarget ? "" : ", beyond the axis →"}`);
  if (showsTarget) {
    const share = target.seconds / span;
    styled(flag, share > 0.5 ? { right: percent(1 - share) } : { left: percent(share), right: "auto" });
  }
  const namesItems = figure.steps.some((step) => step.item !== figure.row.items[0]);
  const lines = Object.entries(ROLES).map(([role, title]) => {
    const own = spans.filter(({ step }) => step.role === role);
    const lane = role === "afterwards" ? () => el("span") : track;
    const line = (one) => stepLine(one, lane(bar(one.step.time, one.step.by, one.start / span, one.length / span)));
    return grouped(own, ({ step }) => step.item).map((chain) => {
      const heading = [title, namesItems && shortName(chain[0].step.item)].filter(Boolean).join(": ");
      return el(`div.${role}`, heading && el("div.rule", el("small.label", heading), lane()), chain.map(line));
    });
  });
  return el("div.waterfall",
    el("div.rule.head", el("h3", capital(figure.name), " ", target && badge(figure)), el("span.track", flag, showsTarget && targetLine(target.seconds / span))),
    lines.slice(0, 2),
    totalLine(figure, track(bar(time, "sum", 0, isKnown(time) ? time.worst / span : 1))),
    hasAxis && drawing("div.rule.axis", el("span"), el("span.track", ticks(span))),
    lines[2],
    figure.reasons.map((reason) => el(`p.reason.${figure.tone}`, phrase(reason))),
    rangeList(figure.ranges));
}
