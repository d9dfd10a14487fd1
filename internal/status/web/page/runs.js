// Shows the runs of a job, with the helpers of page.js.
//
// Errors and output are users' text. They become text nodes, and never HTML.
"use strict";

const hidden = /[^\P{C}\n\t]/gu;
const tallest = 10; // a bar shows at most so many usual durations, so that one run does not flatten all others
const fewRuns = 3; // so many of the newest runs are listed even if nothing has happened to them

// storedTime matches a time in a cause that package once has written. It leaves alone the time in a suggested command, such as "--again TIME".
const storedTime = /(?<=the run for |started at |failed over at |scheduled time, |with the time )(\d{4}-\d\d-\d\dT[\d:.]+Z)/;

// said shows a cause in a line. Control characters become visible, and times in UTC become local, like all others on the page.
const said = (text) => node("bdi", "", ...text.replace(hidden, escaped).split(storedTime)
  .map((part, i) => i % 2 && !Number.isNaN(Date.parse(part)) ? clock(part, true) : part));

// printed shows what a program has printed. Control characters become visible, except line breaks and tabs.
function printed(text) {
  const e = node("pre", "", text.replaceAll("\r\n", "\n").trimEnd().replace(hidden, escaped));
  e.dir = "ltr";
  return e;
}

// outcome says in a few words how a run has ended.
function outcome(r) {
  if (r.unable) return "could not start";
  if (r.timedOut) return "timed out";
  if (r.state === "failed" && r.why === `exit code ${r.exitCode}`) return r.why;
  return r.state;
}

const whichTry = (r) => r.tries > 1 ? `try ${r.tries}: ` : "";

const badly = (r) => r.state === "failed" || r.state === "lost";

// duration returns how long a run took or has taken so far, in ms. It is NaN if that is unknown.
const duration = (r) => (r.state === "running" ? Date.now() + ahead : Date.parse(r.ended)) - Date.parse(r.began);

// lasted is the length of a run in words. Unlike span, it keeps the seconds of a few minutes.
const lasted = (ms) => ms >= 60000 && ms < 600000 && ms % 60000 >= 1000 ? `${span(ms)} ${Math.floor(ms % 60000 / 1000)} s` : span(ms);

// where says on which host a run was, and how long it took.
function where(r, usual) {
  const e = node("span", "", " on ", named(r.host));
  if (r.state === "running") e.append(ago(r.began, ", for ", ""));
  else if (!r.unable && r.ended) e.append(", ", node("span", "whole", `${r.state === "lost" ? "after" : "took"} ${lasted(duration(r))}`));
  if (r.slow) e.append(" ", node("strong", "warn whole", `(slow, usually ${lasted(usual ?? 0)})`));
  if (r.byHand) e.append(", by hand");
  return e;
}

// remarks are the cause of a run's outcome, unless that says it already, and its note.
const remarks = (r) => [[!r.timedOut && r.why !== outcome(r) && r.why, "dim"], [r.note, "warn"]]
  .map(([text, className]) => text && node("p", className, said(text))).filter(Boolean);

// bars draws the last runs, the oldest first. The height of a bar is the duration, and a line marks the usual one.
function bars(j) {
  const last = (j.runs ?? []).filter((r) => !r.older).reverse();
  if (last.length < 2) return null;
  const longest = Math.max(...last.map((r) => duration(r) || 0), (j.usual ?? 0) * 1.5, 1);
  const height = (ms) => `${100 * Math.min(ms / Math.min(longest, (j.usual || longest) * tallest), 1)}%`;
  const drawing = node("div", "bars", ...last.map((r) => {
    const bar = node("i", r.slow && !badly(r) ? "slow" : r.state);
    const ms = duration(r);
    bar.style.height = Number.isNaN(ms) ? "100%" : height(ms);
    bar.title = [clock(r.at, true).textContent, outcome(r), !Number.isNaN(ms) && lasted(ms)].filter(Boolean).join(", ");
    return bar;
  }));
  if (j.usual) {
    const line = node("b");
    line.style.bottom = height(j.usual);
    drawing.append(line);
  }
  drawing.ariaHidden = "true"; // the list says the same
  return drawing;
}

// chart is the bars with their legend.
function chart(j) {
  const drawing = bars(j);
  const oldest = j.runs?.findLast((r) => !r.older);
  return drawing && node("div", "chart", drawing,
    node("small", "", "since ", clock(oldest.first ?? oldest.at, true)), j.usual && node("small", "usual", `usually ${lasted(j.usual)}`));
}

// start shows the outcome of one start of a run, with its cause and its output.
function start(r, usual) {
  const what = r.state !== "missed" ? [where(r, usual)] : r.times > 1 ? [` ${r.times} times, since `, clock(r.first, true)] : [];
  const late = r.late && node("small", "warn", ` (began ${span(r.late)} late)`);
  return [node("span", "outcome", whichTry(r), outcome(r)), ...what, late, ...remarks(r), r.output && printed(r.output)];
}

const notable = (r) => r.state !== "done" || r.slow || r.late || r.note || r.earlier || r.byHand;

// runs lists the last runs and the missed times, newest first. One line stands for the good runs between the others.
function runs(j) {
  const list = node("ol", "terms runs");
  let good = 0;
  const skip = (older) => {
    if (good || older) list.append(node("li", "gap", older ? "earlier" : `${good} more done`));
    good = 0;
  };
  (j.runs ?? []).forEach((r, i, all) => {
    if (i >= fewRuns && !notable(r)) {
      good++;
      return;
    }
    skip();
    if (r.older && !all[i - 1]?.older) skip(true);
    const earlier = (r.earlier ?? []).map((e) => node("div", `earlier ${e.state}`, "before that, ", clock(e.began, true), ...start(e)));
    list.append(node("li", r.state, clock(r.at, true), " ", ...start(r, j.usual), ...earlier));
  });
  skip();
  if (!j.runs) list.append(node("li", "gap", "No run is recorded."));
  return list;
}
