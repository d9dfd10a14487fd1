// Shows the groups of shards of overview.json, with the helpers of page.js.
//
// Names of groups, members and shards are users' text. They become text nodes, and never HTML.
"use strict";

const fewMembers = 3; // so many are named in the line of a group

const noun = (g) => g.slots ? "slot" : "shard";
const counted = (g, n) => many(n, noun(g));

// which shows ranges or names of shards, and how many more there are. The noun keeps a number from looking like a count.
function which(g, {count, parts, more}) {
  const e = node("span", "shards", `${noun(g)}${count === 1 ? "" : "s"} `);
  (parts ?? []).forEach((part, i) => e.append(i ? ", " : "", named(part)));
  if (more) e.append(` and ${more} more`);
  return e;
}

// share draws which part of a whole something has.
function share(part, whole, className) {
  const filled = node("i");
  filled.style.width = `${100 * part / Math.max(whole, 1)}%`;
  const e = node("div", `share ${className ?? ""}`, filled);
  e.ariaHidden = "true"; // the numbers say the same
  return e;
}

const groupWords = {ok: "good", stopped: "dim", paused: "warn", unreadable: "warn", degraded: "bad", outage: "bad"};

// problems say which shards do not work, and what keeps the members from those without a holder.
function problems(g) {
  const some = (list, state, bad) => list.count && node("p", "", node(bad ? "strong" : "span", "", `${list.count} ${state}`), ": ", which(g, list));
  return [
    some(g.stuck, "stuck", true),
    some(g.failing, "failing", true),
    some(g.free, g.slots && !g.unserved ? "free" : "without a holder", g.unserved),
    g.why && node("p", "warn", node("bdi", "", g.why)),
    g.state === "outage" && !g.members && node("p", "", "Start a member, or retire the group: ", command("shards", g.name, "--delete")),
    g.paused && node("p", "warn", "paused", order(g.paused)),
  ].filter(Boolean);
}

// troubles tell since when shards fail or are stuck, why, and what to do.
function troubles(g) {
  const rows = g.troubles.map((t) => {
    const head = node("th", "", `${noun(g)} `, named(t.shard, "member"));
    head.scope = "row";
    const member = named(t.member, "member");
    const stuck = () => g.released?.includes(t.shard)
      ? [node("p", "", member, " has lost it, but does not stop its work. Restart that member.")]
      : [node("p", "", member, " does not stop it, so no other member can take it."),
        node("p", "", "To free it: ", command("depose", `${g.name}/${t.shard}`))];
    const about = t.state === "stuck"
      ? stuck()
      : [node("p", "", t.failures > 1 ? `Has failed ${t.failures} times, last on ` : "Has failed on ", member, ". It is tried again after a pause."),
        node("pre", "", node("bdi", "", t.error))];
    return node("tr", "", head, node("td", "count", node("span", "bad", t.state), t.since && ago(t.since, " for ", "")), node("td", "which count", ...about));
  });
  const more = g.failing.count + g.stuck.count - rows.length;
  const captions = ["Shard", "State", "Cause"].map((text) => node("th", "", text));
  return node("section", "", node("h3", "", "Failing and stuck shards"),
    node("table", "", node("thead", "", node("tr", "", ...captions)), node("tbody", "", ...rows)),
    more && node("p", "dim", `${more} more: `, command("shards", g.name, "--json")));
}

function groupCells(g) {
  const all = g.members ?? [];
  const some = all.slice(0, fewMembers).flatMap((m, i) => [i ? ", " : "", node("span", "", named(m.member, "member"), !g.slots && `\u00a0(${m.shards.count})`)]);
  if (all.length > fewMembers) some.push(node("small", "", ` + ${all.length - fewMembers}`));
  return fields([
    ["State", [node("span", groupWords[g.state], g.state)]],
    ["Working", [`${g.working} of ${counted(g, g.count)}`, share(g.working, g.count, g.troubled && "short")]],
    ["Members", all.length ? some : [g.unserved ? node("strong", "", "no members") : node("span", "dim", "no members")]],
    ["Not working", problems(g)],
  ]);
}

// holders lists the members of a group with their shards.
function holders(g) {
  if (!g.members) return node("p", "dim", "No member takes part.");
  const most = g.members.reduce((n, m) => Math.max(n, m.shards.count), 0);
  const rows = g.members.map((m) => {
    const about = [
      m.endpoint && named(m.endpoint), m.member === g.planner && `assigns the ${noun(g)}s`, m.weight > 1 && `weight ${m.weight}`,
      m.max && !g.slots && `at most ${m.max}`, m.leaving && node("span", "warn", "leaving"),
      m.stopping && node("span", "warn", `stopping ${m.stopping}`),
    ].filter(Boolean);
    const head = node("th", "", named(m.member, "member"), " ", node("small", "", ...about.flatMap((part, i) => [i && " · ", part])));
    head.scope = "row";
    if (!m.shards.count) return node("tr", "", head, node("td", "", "waiting"));
    if (g.slots) return node("tr", "", head, node("td", "count", "slot ", named(m.shards.parts[0])));
    const count = node("td", "count", counted(g, m.shards.count), share(m.shards.count, most, "plain"));
    const stuck = (g.troubles ?? []).filter((t) => t.state === "stuck" && t.member === m.member);
    return node("tr", "", head, count, node("td", "which", which(g, m.shards), ...stuck.flatMap((t) => ["; ", node("span", "bad", named(t.shard), " is stuck")])));
  });
  const captions = ["Member", "Holds", "Shards"].map((text) => node("th", "", text));
  return node("table", "", node("thead", "", node("tr", "", ...captions)), node("tbody", "", ...rows));
}

// groupKind tells a Card how to show a group.
const groupKind = {
  noun: "group",
  className: (g) => g.troubled ? "free" : g.state === "stopped" ? "gone" : g.state === "ok" ? "" : "late",
  cells: groupCells,
  details: (g) => [g.troubles && troubles(g), node("section", "", node("h3", "", `Members and their ${noun(g)}s`), holders(g))].filter(Boolean),
  troubled: (g) => g.troubled,
  conditions: [
    {label: "in trouble", className: "bad", test: (g) => g.troubled},
    {label: "paused", className: "warn", test: (g) => g.paused},
  ],
  words: (g) => [g.name, ...(g.members ?? []).flatMap((m) => [m.member, m.endpoint])],
  news: (g) => g.state,
};
