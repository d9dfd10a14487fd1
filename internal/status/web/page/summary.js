// Fills the header, which is on the screen at any scroll position, with the helpers of page.js.
//
// Each kind of card lists its conditions, such as "failed" or "paused". The header counts them, the search finds their labels, and the
// filter lets those through that are not dim. So the three always agree.
"use strict";

const many = (n, noun) => `${n} ${noun}${n === 1 ? "" : "s"}`;

// conditions returns those conditions of a kind that apply to an election, a group or a job.
const conditions = (kind, data) => kind.conditions.filter((c) => c.test(data));

// counts says how many cards of a kind there are, and how many are in each condition. Each count links to its cards.
function counts(kind, all) {
  return [many(all.length, kind.noun), ...kind.conditions.flatMap(({label, className, test, isNoun}) => {
    const n = all.filter(test).length;
    const link = node("a", className, isNoun ? many(n, label) : `${n} ${label}`);
    link.href = `#${new URLSearchParams({search: label})}`;
    return n ? [", ", link] : [];
  })];
}

// summarize counts the elections, groups and jobs, and their problems.
function summarize({elections, groups, jobs: withOld, unstopped = [], drains = [], waits = []}) {
  const jobs = withOld.filter((j) => !j.retired);
  const left = countUnstopped(unstopped);
  const led = !stale && elections.length && elections.every((e) => e.leader && !e.failing);
  const sentences = [
    (elections.length || !(groups.length || jobs.length)) && [...counts(electionKind, elections), led && `, ${elections.length > 1 ? "all " : ""}with a leader`],
    groups.length && counts(groupKind, groups),
    jobs.length && counts(jobKind, jobs),
    left && [node("span", "bad", `${left} not stopped`)],
    drains.length && [node("span", "warn", many(drains.length, "drain"))],
    waits.length && [node("span", "bad", "New leaders must wait")],
  ].filter(Boolean);
  const summary = node("p", "", ...sentences.flatMap((parts, i) => [i && ". ", ...parts]));
  if ($("summary").textContent !== summary.textContent) $("summary").replaceChildren(...summary.childNodes); // else a link keeps the focus
  const problems = left + [...elections.filter(electionKind.troubled), ...groups.filter(groupKind.troubled), ...jobs.filter(jobKind.troubled)].length;
  document.title = `${stale ? "(stale) " : problems ? `(${problems}) ` : ""}${selected ? `${selected.name} · ` : ""}Tenure`;
}

// showTrouble says why the page may be wrong, and takes the green out of it. The state can be old although no request has failed,
// because a hidden tab or a sleeping laptop sends none.
function showTrouble() {
  const age = Math.floor((Date.now() - answered) / 1000) * 1000;
  const old = overview && (failure || age > patience);
  const why = failure || overview?.trouble || (old ? "Waiting for the server." : "");
  if ($("why").textContent !== why) $("why").textContent = why;
  $("old").textContent = old ? `This is the state of ${age < 1000 ? "0 s" : span(age)} ago.` : "";
  if (stale === Boolean(why)) return;
  stale = Boolean(why);
  document.body.classList.toggle("stale", stale);
  if (overview) summarize(overview);
}
