// Shows the jobs of overview.json, with the helpers of page.js.
//
// Names, commands, errors and output are users' text. They become text nodes, and never HTML.
"use strict";

const hidden = /[^\P{C}\n\t]/gu;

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
  if (r.state === "failed" && r.exitCode) return `exit code ${r.exitCode}`;
  return r.state;
}

const whichTry = (r) => r.tries > 1 ? `try ${r.tries}: ` : "";

const badly = (r) => r.state === "failed" || r.state === "lost";

// where says on which host a run was, and how long it took.
function where(r) {
  const e = node("span", "", " on ", named(r.host));
  if (r.state === "running") e.append(ago(r.began, ", for ", ""));
  else if (r.state !== "lost" && !r.unable && r.ended) e.append(", ", node("span", "whole", `took ${span(Date.parse(r.ended) - Date.parse(r.began))}`));
  if (r.byHand) e.append(", by hand");
  return e;
}

// remarks are the error of a run that has no exit code, and its note.
const remarks = (r) => [[(r.unable || !r.exitCode) && r.error, "dim"], [r.note, "warn"]]
  .map(([text, className]) => text && node("p", className, node("bdi", "", text.replace(hidden, escaped)))).filter(Boolean);

const deserted = (j) => j.replicas?.length === 0;

// place names the line of a crontab.
const place = (j) => j.file && node("span", "", named(j.file), j.line && `, line ${j.line}`);

// source goes below the name of a job, which may be a derived one.
function source(j) {
  return [j.command && node("p", "command", named(j.command)), j.file && node("p", "", place(j))];
}

// states are the words for the state of a job, the most urgent first.
function states(j) {
  const all = [
    j.failed && node("strong", "bad", "failed"), j.late && node("strong", "warn", "late"),
    j.retrying ? node("strong", "warn", "retrying") : j.last?.state === "running" && node("span", "good", "running"),
    j.paused && node("span", "warn", "paused"), deserted(j) && node("strong", "warn whole", "no replica"), j.retired && node("span", "dim", "retired"),
    j.refused && node("strong", "warn", "outdated"),
  ].filter(Boolean);
  if (!all.length) return [j.last ? node("span", "good", "ok") : node("span", "dim", "no run yet")];
  return all.flatMap((e, i) => i ? [", ", e] : [e]);
}

function jobCells(j) {
  const r = j.last;
  const last = [
    r && node("p", "", whichTry(r), node("span", badly(r) && !j.retired ? "bad" : "", outcome(r)), r.state !== "running" && ago(r.began, ", ", " ago"), where(r)),
    ...r ? remarks(r) : [],
    deserted(j) && node("p", "warn", "No live replica has this job. Start one, or it will not run."),
    j.late && j.due && node("p", "warn", "due since ", clock(j.due, true), j.heldBy && node("span", "", "; ", named(j.heldBy), " holds its seat")),
    j.lastMissed && node("p", "warn", "last missed time: ", clock(j.lastMissed, true)),
    ...Object.entries(j.refused ?? {}).map(([host, why]) =>
      node("p", "warn", named(host), " has refused a reload, and keeps its previous jobs: ", node("bdi", "", why.replace(hidden, escaped)))),
    j.paused && node("p", "warn", "paused", order(j.paused)),
    j.trouble && node("p", "warn", node("bdi", "", j.trouble)),
  ].filter(Boolean);
  const schedule = j.schedule ? [named(j.schedule, "schedule"), j.zone && node("small", "", " in\u00a0", named(j.zone))] : [node("span", "dim", "not recorded")];
  const replicas = j.replicas ? [deserted(j) ? node("span", "warn", "none") : `${j.replicas.length} live`] : [];
  const next = j.retryAt ? node("span", "warn", ago(j.retryAt, "retry in ", "", true)) : j.next && ago(j.next, "in ", "", true);
  return fields([["State", states(j)], ["Last run", last], ["Schedule", schedule], ["Next run", next ? [next] : []], ["Replicas", replicas]]);
}

// runs lists the last runs and the missed times, newest first.
function runs(j) {
  const list = node("ol", "terms runs");
  for (const r of j.runs ?? []) {
    const item = node("li", r.state, clock(r.at, true), " ", node("span", "outcome", whichTry(r), outcome(r)));
    if (r.state !== "missed") item.append(where(r));
    else if (r.times > 1) item.append(` ${r.times} times, since `, clock(r.first, true));
    if (!r.byHand && Date.parse(r.began) - Date.parse(r.at) >= 60000) item.append(node("small", "", " (began ", clock(r.began, true), ")"));
    if (r.state === "lost") item.append(node("p", "dim", "The host died or was cut off, so the result is unknown."));
    item.append(...remarks(r));
    if (r.output) item.append(printed(r.output));
    list.append(item);
  }
  if (!j.runs) list.append(node("li", "gap", "No run is recorded."));
  return list;
}

function hosts(j) {
  if (deserted(j)) return ["None. Start one, or remove the job: ", command("jobs", j.name, "--delete")];
  return j.replicas.flatMap((host, i) => [i && ", ", named(host)]);
}

function jobDetails(j) {
  return [
    node("section", "", node("h3", "", "Last runs"), runs(j)),
    node("section", "",
      node("h3", "", "Last success"), node("p", "", j.lastSuccess ? clock(j.lastSuccess, true) : "None is recorded."),
      j.next && node("h3", "", "Next run"), j.next && node("p", "", clock(j.next, true)),
      j.crontab && node("h3", "", "Crontab"), j.crontab && node("p", "", named(j.crontab)),
      j.replicas && node("h3", "", "Live replicas"), j.replicas && node("p", "", ...hosts(j)),
      j.replicas?.length && node("h3", "", "Run it now"), j.replicas?.length && node("p", "", command("jobs", j.name, "--run")),
      node("h3", "", "All runs"), node("p", "", command("jobs", j.name))),
  ];
}

// jobKind tells a Card how to show a job.
const jobKind = {
  className: (j) => j.retired ? "gone" : j.failed ? "free" : j.paused || jobKind.troubled(j) ? "late" : j.last ? "" : "gone",
  source,
  cells: jobCells,
  details: jobDetails,
  troubled: (j) => j.failed || j.late || j.retrying || deserted(j) || Boolean(j.refused),
  words: (j) => [j.name, j.crontab, j.file, j.command, ...j.replicas ?? [], ...(j.runs ?? []).map((r) => r.host)],
  news: (j) => j.failed ? "failed" : j.late ? "late" : j.retrying ? "retrying" : deserted(j) ? "no replica" : j.retired ? "retired" : j.refused ? "outdated" : "ok",
};
