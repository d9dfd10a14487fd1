// Shows the jobs of overview.json, with the helpers of page.js and runs.js.
//
// Names, commands, errors and output are users' text. They become text nodes, and never HTML.
"use strict";

const lostWarning = "The lost run may have done some or all of its work. Read the log of its host first.";

const deserted = (j) => j.replicas?.length === 0;
const drained = (j) => j.drained && j.drained.length === j.replicas.length;

// place names the line of a crontab.
const place = (j) => j.file && node("span", "", named(j.file), j.line && `, line ${j.line}`);

// source goes below the name of a job, which may be a derived one.
function source(j) {
  return [j.command && node("p", "command", named(j.command)), j.file && node("p", "", place(j))];
}

// states are the words for the state of a job, the most urgent first.
function states(j) {
  const all = [
    j.blocked && node("strong", "bad", "blocked"), j.failed && node("strong", "bad", "failed"), j.late && node("strong", "warn", "late"),
    j.retrying ? node("strong", "warn", "retrying") : j.last?.state === "running" && node("span", j.blocked ? "" : "good", "running"),
    j.paused && node("span", "warn", "paused"), drained(j) && node("span", "warn", "drained"),
    deserted(j) && node("strong", "warn whole", "no replica"), j.retired && node("span", "dim", "retired"),
    j.refused && node("strong", "warn", "outdated"), j.unattended && node("strong", "warn", "unattended"),
    j.diverged ? node("strong", "warn", "diverged") : j.difference && node("span", "warn", "differs"),
  ].filter(Boolean);
  if (!all.length) return [j.last ? node("span", "good", "ok") : node("span", "dim", "no run yet")];
  return all.flatMap((e, i) => i ? [", ", e] : [e]);
}

// owed counts the outstanding times of a job that runs in order. The server stops counting above the limit.
const owed = (j) => j.owed > j.in_order ? `more than ${many(j.in_order, "outstanding time")}` : many(j.owed, "outstanding time");

function jobCells(j) {
  const r = j.last;
  const last = [
    r && node("p", "", whichTry(r), node("span", badly(r) && !j.retired ? "bad" : "", outcome(r)), r.state !== "running" && ago(r.began, ", ", " ago"), where(r, j.usual)),
    ...r ? remarks(r) : [],
    r?.starts && !(r.tries > 1) && node("p", "warn", `${r.starts} starts for this time`),
    j.blocked && node("p", "bad", "blocked at ", clock(j.outstanding[0], true), ": ", said(j.blocked)),
    (j.blocked || j.owed > 1) && node("p", "warn", owed(j)),
    j.lastFailure && node("p", "warn", "last failure: ", clock(j.lastFailure, true)),
    deserted(j) && node("p", "warn", `No live replica has ${j.unattended ? "had this job for more than 3 minutes" : "this job"}. Start one, or it will not run.`),
    j.stopping && node("p", "dim", "stopping: ", ...j.stopping.flatMap((host, i) => [i && ", ", named(host)])),
    j.difference && node("p", "warn", j.diverged && "for more than an hour, ", said(j.difference)),
    j.late && j.due && node("p", "warn", "due since ", clock(j.due, true), j.heldBy && node("span", "", "; ", named(j.heldBy), " holds its seat")),
    j.lastMissed && node("p", "warn", "last missed time: ", clock(j.lastMissed, true)),
    j.missedCause && node("p", "dim", said(j.missedCause)),
    ...Object.entries(j.refused ?? {}).map(([host, why]) =>
      node("p", "warn", named(host), " has refused a reload, and keeps its previous jobs: ", said(why))),
    j.paused && node("p", "warn", "paused", order(j.paused)),
    j.trouble && node("p", "warn", node("bdi", "", j.trouble)),
  ].filter(Boolean);
  const schedule = j.schedule ? [named(j.schedule, "schedule"), j.zone && node("small", "", " in\u00a0", named(j.zone))] : [node("span", "dim", "not recorded")];
  const next = j.retryAt ? node("span", "warn", ago(j.retryAt, "retry in ", "", true)) : j.next && ago(j.next, "in ", "", true);
  return fields([["State", [...states(j), bars(j)]], ["Last run", last], ["Schedule", schedule], ["Next run", next ? [next] : []], ["Replicas", replicas(j)]]);
}

// replicas counts the replicas that can run the job, and those that are drained.
function replicas(j) {
  if (!j.replicas) return [];
  if (deserted(j)) return [node("span", "warn", "none")];
  const live = j.replicas.length - (j.drained?.length ?? 0);
  return [live && `${live} live`, live && j.drained && ", ", j.drained && node("span", "warn whole", `${j.drained.length} drained`)];
}

function hosts(j) {
  if (deserted(j)) return ["None. Start one, or remove the job: ", command("jobs", j.name, "--delete")];
  return j.replicas.flatMap((host, i) => [i && ", ", named(host), j.drained?.includes(host) && node("span", "warn", " (drained)")]);
}

// unblock shows the commands that let a blocked job continue.
function unblock(j) {
  if (!j.unblock) return [];
  const {again, skip} = j.unblock;
  return [
    node("h3", "", "Unblock it"),
    again && j.lost && node("p", "warn", lostWarning),
    again ? node("p", "", "Repeat the run: ", node("code", "", again)) : node("p", "", "Raise the limit of ", node("code", "", "--in-order"), "."),
    node("p", "", "Or give up: ", node("code", "", skip)),
  ];
}

// backlog lists the outstanding times of a job that runs in order, oldest first, and the times that operators have skipped.
function backlog(j) {
  if (!j.in_order) return [];
  const times = (j.outstanding ?? []).slice(0, fewLines);
  const skipped = (j.skipped ?? []).map(({from, to, reason}) =>
    node("p", "", clock(from, true), to !== from && node("span", "", " to ", clock(to, true)), reason && node("span", "", ": ", named(reason))));
  return [
    node("h3", "", "In order"), node("p", "", j.owed ? owed(j) : "No time is outstanding."),
    ...times.map((at) => node("p", "", clock(at, true))), j.owed > times.length && node("p", "dim", "and later ones"),
    skipped.length && node("h3", "", "Skipped"), ...skipped,
  ];
}

function jobDetails(j) {
  const mayRun = j.replicas?.length && !j.owed; // a manual run cannot overtake an outstanding time
  return [
    node("section", "", ...unblock(j), node("h3", "", "Last runs"), chart(j), runs(j)),
    node("section", "",
      ...backlog(j),
      node("h3", "", "Last success"), node("p", "", j.lastSuccess ? clock(j.lastSuccess, true) : "None is recorded."),
      j.next && node("h3", "", "Next run"), j.next && node("p", "", clock(j.next, true)),
      j.outputHint && node("h3", "", "Output"), j.outputHint && node("p", "", j.outputHint),
      j.last?.state === "running" && node("h3", "", "Stop this run"), j.last?.state === "running" && node("p", "", command("jobs", j.name, "--stop")),
      j.crontab && node("h3", "", "Crontab"), j.crontab && node("p", "", named(j.crontab)),
      j.replicas && node("h3", "", "Replicas"), j.replicas && node("p", "", ...hosts(j)),
      mayRun && node("h3", "", "Run it now"),
      mayRun && j.lost && node("p", "warn", lostWarning),
      mayRun && node("p", "", command("jobs", j.name, "--run")),
      node("h3", "", "All runs"), node("p", "", command("jobs", j.name))),
  ];
}

// jobKind tells a Card how to show a job.
const jobKind = {
  noun: "job",
  className: (j) => j.retired ? "gone" : j.failed || j.blocked ? "free" : j.paused || drained(j) || jobKind.troubled(j) ? "late" : j.last ? "" : "gone",
  source,
  cells: jobCells,
  details: jobDetails,
  troubled: (j) => Boolean(j.blocked) || j.failed || j.late || j.retrying || deserted(j) || j.diverged || Boolean(j.refused),
  conditions: [
    {label: "blocked", className: "bad", test: (j) => j.blocked},
    {label: "failed", className: "bad", test: (j) => j.failed},
    {label: "late", className: "warn", test: (j) => j.late},
    {label: "retrying", className: "warn", test: (j) => j.retrying},
    {label: "without a replica", className: "warn", test: deserted},
    {label: "outdated", className: "warn", test: (j) => j.refused},
    {label: "diverged", className: "warn", test: (j) => j.diverged},
    {label: "paused", className: "warn", test: (j) => j.paused},
    {label: "drained", className: "warn", test: drained},
    {label: "missed a time", className: "warn", test: (j) => j.lastMissed && !j.retired},
    {label: "failed and recovered", className: "warn", test: (j) => j.lastFailure && !j.failed && !j.blocked && !j.retrying && !j.retired},
  ],
  words: (j) => [j.name, j.crontab, j.file, j.command, ...j.replicas ?? [], ...(j.runs ?? []).map((r) => r.host)],
  news: (j) => j.blocked ? "blocked" : j.failed ? "failed" : j.late ? "late" : j.unattended ? "unattended" : j.diverged ? "diverged" :
    j.retrying ? "retrying" : deserted(j) ? "no replica" : j.retired ? "retired" : j.refused ? "outdated" : "ok",
};
