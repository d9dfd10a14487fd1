// Shows overview.json, and asks for it again every second while somebody looks.
//
// Names, endpoints and reasons are users' text. They become text nodes, and never HTML.
"use strict";

const pause = 1000; // between two requests, in ms; after failures it doubles, up to longPause
const longPause = 15000;
const patience = 8000; // with one request, and with the age of the last answer
const fewCards = 4; // so many elections, or failed and blocked jobs, are open from the start
const fewLines = 10; // so many drains, and so much work that has not stopped, get a line
const fewJobs = 20; // so many are shown from the start, and five times as many after each click

const $ = (id) => document.getElementById(id);
let jobLimit = fewJobs;
let withRetired = false; // a search finds retired jobs in any case
let overview = null; // the last answer
let tag = ""; // its ETag
let answered = 0; // when the server has answered last
let ahead = 0; // how far the server's clock is ahead of the browser's, in ms
let failures = 0; // in a row
let failure = ""; // why the last request has failed
let stale = false; // the page warns that it may be wrong
let asking = false;
let timer;
let today = new Date().toDateString();

// node makes an element with a class and children. Strings become text, and what is false or empty
// is left out.
function node(name, className, ...children) {
  const e = document.createElement(name);
  if (className) e.className = className;
  e.append(...children.filter(Boolean));
  return e;
}

const invisible = /[^\p{L}\p{M}\p{N}\p{P}\p{S} ]/u;

const escaped = (c) => `\\u${c.codePointAt(0).toString(16).padStart(4, "0")}`;

// named shows a name. If it has invisible characters, it is quoted as by the command.
function named(text, className) {
  if (invisible.test(text) || text.trim() !== text || text === "" || text.startsWith('"')) {
    text = JSON.stringify(text).replace(new RegExp(invisible, "gu"), escaped);
  }
  return node("bdi", className, text);
}

// command shows a command about an election or a job, to be copied into a shell. The name is the value of nameFlag, if there is one.
function command(verb, name, flag = "", nameFlag = "") {
  let word = /^[\w./:@+-]+$/.test(name) ? name : `'${name.replaceAll("'", "'\\''")}'`;
  if (invisible.test(name) || name.includes("\\")) word = "NAME"; // shells differ in how they quote these
  const words = nameFlag ? [nameFlag, word, flag] : name.startsWith("-") ? [flag, "--", word] : [word, flag];
  return node("code", "", ["tenure", verb, ...words].filter(Boolean).join(" "));
}

// span is a length of time in words.
function span(ms) {
  const s = Math.max(ms, 0) / 1000;
  if (s < 1) return `${Math.round(s * 1000)} ms`;
  if (s < 10 && s % 1 >= 0.05) return `${s.toFixed(1)} s`;
  if (s < 60) return `${Math.floor(s)} s`;
  const units = [[86400, "d"], [3600, "h"], [60, "min"]];
  const i = units.findIndex(([size]) => s >= size);
  const [size, unit] = units[i];
  const text = `${Math.floor(s / size)} ${unit}`;
  const [less, lessUnit] = units[i + 1] ?? [];
  const rest = Math.floor((s % size) / less);
  return less && rest && s < 10 * size ? `${text} ${rest} ${lessUnit}` : text;
}

// ago shows how long ago something happened, or how long it is until then, and keeps that right; see tick.
function ago(time, before, after, future) {
  const e = node("time");
  e.dateTime = time;
  e.title = new Date(time).toLocaleString([], {timeZoneName: "short"});
  e.dataset.before = before;
  e.dataset.after = after;
  if (future) e.dataset.future = "1";
  refresh(e);
  return e;
}

function refresh(e) {
  const ms = Math.floor((Date.now() + ahead - Date.parse(e.dateTime)) * (e.dataset.future ? -1 : 1) / 1000) * 1000;
  const text = e.dataset.before + (ms < 1000 ? "0 s" : span(ms)) + e.dataset.after;
  if (e.textContent !== text) e.textContent = text;
}

// clock shows a moment: the time of day with the browser's zone, and the date unless it is today. A dated moment always has the date.
function clock(time, dated) {
  const at = new Date(time);
  const e = node("time", "", at.toLocaleString([], {
    hour: "2-digit", minute: "2-digit", hourCycle: "h23", timeZoneName: "short",
    ...(dated || at.toDateString() !== today) && {month: "short", day: "numeric"},
    ...(dated ? at.getSeconds() : at.toDateString() === today) && {second: "2-digit"},
  }));
  e.dateTime = time;
  e.title = at.toLocaleString([], {timeZoneName: "short"});
  return e;
}

// order shows the operator and the reason of an order, for the end of a sentence.
function order({by, why}) {
  const e = node("span");
  if (by) e.append(" by ", node("bdi", "", by));
  if (why) e.append(": ", node("bdi", "", why));
  return e;
}

// fields are the terms and values of a line of a list.
const fields = (all) => all.map(([term, value]) => node("div", value.length ? "" : "none", node("dt", "", term), node("dd", "", ...value)));

// cells are what a line of the list shows at a glance.
function cells(e) {
  const leader = e.leader
    ? [named(e.leader.member, "member"), " ", e.leader.endpoint && node("small", "", named(e.leader.endpoint)),
      e.deputy && node("small", "", " deputy ", named(e.deputy))]
    : [node("strong", "", e.gone ? "no members" : "no leader")];
  const waiting = (e.members ?? []).filter((m) => m.state === "waiting");
  const line = waiting.length
    ? [named(waiting[0].member), waiting.length > 1 && node("small", "", ` + ${waiting.length - 1}`)]
    : [node("span", e.gone ? "dim" : "warn", "nobody")];
  const since = e.since ? [ago(e.since, e.atLeast ? "over " : "", " ago")] : [];
  return fields([["Leader", leader], ["Since", since], ["Next in line", line], ["Last change", changes(e)]]);
}

// failingNote says that the work of an election fails again and again.
const failingNote = ({terms}) => node("p", "", node("strong", "bad", "failing"), terms > 1 ? `: ${terms} terms in a row` : "");

// changes say why the last leader lost its seat, and what keeps others from it.
function changes(e) {
  const all = [];
  if (e.failing) all.push(failingNote(e.failing));
  if (e.paused) all.push(node("p", "warn", "paused", order(e.paused)));
  if (e.deposed) all.push(node("p", "warn", named(e.deposed.member), ": deposed", order(e.deposed), "; it has not stopped yet"));
  const last = e.terms?.[0];
  if (last && !e.deposed) {
    const long = e.leader && last.gap >= 1000;
    all.push(node("p", "", named(last.member), ": ", node("bdi", "", last.cause), long && node("small", "warn", ` (${span(last.gap)} without a leader)`)));
  }
  if (e.unrecorded) all.push(node("p", "warn", "The last leader recorded no term, so it may have crashed."));
  if (e.trouble) all.push(node("p", "warn", node("bdi", "", e.trouble)));
  return all;
}

// timeline lists the present term and those before it, with the time between them.
function timeline(e) {
  const list = node("ol", "terms");
  const since = e.since && !e.atLeast && node("span", "", " since ", clock(e.since));
  list.append(e.leader
    ? node("li", "now", named(e.leader.member, "member"), " leads", since)
    : node("li", "vacant", e.gone ? "no members" : "no leader", since));
  (e.terms ?? []).forEach((t, i) => {
    if (e.leader || i > 0) {
      const known = t.gap !== undefined;
      list.append(node("li", known && t.gap < 1000 ? "gap" : "gap long", known ? `${span(t.gap)} without a leader` : "unknown time without a leader"));
    }
    const term = node("li", "", named(t.member, "member"));
    if (t.from && t.to) term.append(` led for ${span(Date.parse(t.to) - Date.parse(t.from))}, until `, clock(t.to));
    else if (t.from) term.append(" led from ", clock(t.from));
    term.append(node("p", "dim", node("bdi", "", t.cause)));
    list.append(term);
  });
  if (!e.terms) list.append(node("li", "gap", "No earlier term is recorded."));
  return list;
}

const day = 86400000;

// strip draws the terms of the last day, at most, and marks where there was no leader.
function strip(e) {
  const terms = (e.terms ?? []).map((t, i, all) => ({...t, to: t.to ?? all[i - 1]?.from ?? e.since, kind: t.to ? "" : "silent"}));
  if (e.leader) terms.unshift({member: e.leader.member, from: e.since, kind: "now"});
  if (terms.length < 2 || e.atLeast || terms.some((t) => !t.from)) return null;
  terms.reverse();
  const gaps = terms.map((t, i) => ({from: t.to, to: terms[i + 1]?.from, kind: "none"}))
    .filter((t) => t.from && Date.parse(t.to ?? new Date(Date.now() + ahead)) - Date.parse(t.from) >= 1000);
  const drawing = node("div", "strip", ...[...terms, ...gaps].map((t) => {
    const part = node("i", t.kind);
    part.title = t.member ?? "no leader";
    part.dataset.from = Date.parse(t.from);
    if (t.to) part.dataset.to = Date.parse(t.to);
    return part;
  }));
  const whole = node("div", "day", drawing, node("small", "begin"), node("small", "", "now"));
  whole.ariaHidden = "true"; // the list says the same
  draw(whole);
  return whole;
}

// draw places the parts of a strip, which ends now.
function draw(whole) {
  const parts = [...whole.firstChild.children];
  const now = Date.now() + ahead;
  const begin = Math.max(Number(parts[0].dataset.from), now - day);
  const place = (at) => 100 * Math.min(Math.max((at - begin) / (now - begin), 0), 1);
  for (const part of parts) {
    const from = place(Number(part.dataset.from));
    const to = place(Number(part.dataset.to ?? now));
    part.style.left = `min(${from}%, 100% - 3px)`; // a part of a second is visible, too
    part.style.width = `${to - from}%`;
    part.hidden = to === 0;
  }
  whole.querySelector(".begin").textContent = `${span(Math.floor((now - begin) / 1000) * 1000)} ago`;
}

// members lists the members of an election, and the nodes of its cluster.
function members(e) {
  const rows = (e.members ?? []).map((m) => {
    const about = [m.endpoint && named(m.endpoint), m.priority && `priority ${m.priority}`];
    if (m.node) {
      about.push(m.node.version && node("span", "", "version ", named(m.node.version)));
      for (const [key, value] of Object.entries(m.node.tags ?? {})) about.push(node("span", "", named(key), "=", named(value)));
      about.push(m.node.started && ago(m.node.started, "started ", " ago"));
    }
    const small = node("small");
    about.filter(Boolean).forEach((part, i) => small.append(i ? " · " : "", part));
    const head = node("th", "", named(m.member, "member"), small);
    head.scope = "row";
    return node("tr", m.state === "leading" ? "leading" : "", head, node("td", "", m.state));
  });
  if (!rows.length) return node("p", "dim", "No member takes part.");
  return node("table", "", node("thead", "", node("tr", "", node("th", "", "Member"), node("th", "", "State"))), node("tbody", "", ...rows));
}

// electionKind tells a Card how to show an election.
const electionKind = {
  noun: "election",
  className: (e) => e.failing ? "free" : e.unrecorded ? "late" : e.gone && !e.outage ? "gone" : e.leader ? "led" : "free",
  cells,
  details: (e) => [
    node("section", "", node("h3", "", "Last terms"), strip(e), timeline(e)),
    node("section", "", node("h3", "", "Members"), members(e)),
  ],
  troubled: (e) => e.failing || !e.leader && (!e.gone || e.outage || e.unrecorded),
  conditions: [
    {label: "outage", isNoun: true, className: "bad", test: (e) => e.outage},
    {label: "failing", className: "bad", test: (e) => e.failing && !e.outage},
    {label: "without a leader", className: "bad", test: (e) => !e.leader && !e.gone && !e.outage && !e.failing},
    {label: "paused", className: "warn", test: (e) => e.paused},
    {label: "may have crashed", className: "warn", test: (e) => e.unrecorded && !e.failing},
    {label: "without members", className: "dim", test: (e) => e.gone && !electionKind.troubled(e)},
  ],
  words: (e) => [e.name, ...(e.members ?? []).flatMap((m) => [m.member, m.endpoint])],
  news: (e) => e.failing ? "failing" : e.leader ? `${e.leader.member} leads` : "no leader",
};

// outageCells say what is known about the end of the last leader, and what to do.
function outageCells(e) {
  const t = e.terms?.[0];
  const end = t && (t.to ? [": ", node("bdi", "", t.cause)] : [" crashed or was cut off", t.from && node("small", "", " (elected ", clock(t.from, true), ")")]);
  return fields([
    ["State", [node("strong", "", "no members"), ...e.failing ? [failingNote(e.failing)] : []]],
    ["Since", [e.atLeast ? node("span", "dim", "time unknown") : ago(e.since, "", " ago")]],
    ["Last leader", t ? [named(t.member, "member"), ...end] : []],
    ["What to do", ["Start a member, or retire the election: ", command("history", e.name, "--clear")]],
  ]);
}

// Card is one election or job on the page. Its button stays the same element, so that it keeps the focus.
class Card {
  constructor(kind, name, open) {
    this.kind = kind;
    this.button = node("button", "", named(name));
    this.button.type = "button";
    this.line = node("dl");
    this.more = node("div", "more");
    this.more.id = `more-${Card.count = (Card.count ?? 0) + 1}`;
    this.button.setAttribute("aria-controls", this.more.id);
    this.button.addEventListener("click", () => this.open(this.more.hidden));
    this.source = node("div", "source");
    const title = node("div", "name", node("h2", "", this.button), linkTo(kind.noun, name));
    this.item = node("li", "", node("div", "", title, this.source), this.line, this.more);
    this.open(open);
  }

  open(open) {
    this.more.hidden = !open;
    this.button.setAttribute("aria-expanded", String(open));
    if (this.data) this.fill();
  }

  // select opens the card when it becomes the selected one. If the user then closes it, a refresh leaves it closed.
  select(on) {
    if (on && !this.selected) this.open(true);
    this.selected = on;
  }

  // show shows an election or a job, and returns whether it has another leader or state than before.
  show(data) {
    const text = JSON.stringify(data);
    if (text === this.text) return false;
    const news = this.data !== undefined && this.kind.news(this.data) !== this.kind.news(data);
    this.text = text;
    this.data = data;
    this.item.className = this.kind.className(data);
    this.source.replaceChildren(...this.kind.source?.(data).filter(Boolean) ?? []);
    this.line.replaceChildren(...this.kind.cells(data));
    this.fill(true);
    return news;
  }

  // fill makes the part that is hidden while the card is closed, unless it is there and still right.
  fill(changed) {
    this.filled &&= !changed;
    if (this.more.hidden || this.filled) return;
    this.filled = true;
    this.more.replaceChildren(...this.kind.details(this.data));
  }
}

// List is a list of cards with its captions.
class List {
  cards = new Map(); // by name

  constructor(id, kind) {
    this.element = $(id);
    this.kind = kind;
  }

  // found reports whether the selection, or else the search and the filter, let an election or a job through.
  found(data) {
    if (selected) return selected.noun === this.kind.noun && selected.name === data.name;
    const all = conditions(this.kind, data);
    if ($("free").checked && all.every((c) => c.className === "dim")) return false;
    const text = [...this.kind.words(data), ...all.map((c) => c.label)].join("\n").toLowerCase();
    return $("search").value.toLowerCase().split(/\s+/).every((word) => text.includes(word));
  }

  // show has a card for each of all, and hides those that are not found. In an empty list, opens says
  // which cards are open. It returns the news.
  show(all, opens) {
    const first = this.cards.size === 0;
    const there = new Set(all.map((data) => data.name));
    for (const [name, card] of this.cards) {
      if (!there.has(name)) {
        card.item.remove();
        this.cards.delete(name);
      }
    }
    const news = [];
    const items = all.map((data) => {
      if (!this.cards.has(data.name)) this.cards.set(data.name, new Card(this.kind, data.name, first && opens(data)));
      const card = this.cards.get(data.name);
      if (card.show(data)) news.push(`${data.name}: ${this.kind.news(data)}.`);
      card.item.hidden = !this.found(data);
      card.select(selected !== null && !card.item.hidden);
      return card.item;
    });
    arrange(this.element, items);
    this.element.parentElement.hidden = items.every((item) => item.hidden);
    return news;
  }
}

const lists = {
  outages: new List("outages", {...electionKind, cells: outageCells}),
  groups: new List("groups", groupKind),
  jobs: new List("jobs", jobKind),
  elections: new List("elections", electionKind),
};

const countUnstopped = (all) => all.reduce((n, w) => n + 1 + (w.more ?? 0), 0);

// showUnstopped lists the work that members have failed to stop. It may run twice, so no search hides it.
function showUnstopped({unstopped = []}) {
  const lines = unstopped.slice(0, fewLines).map((w) => node("p", "", node("strong", "bad", "Not stopped: "),
    named(w.election), " on ", named(w.member, "member"), ago(w.since, " for ", ""), ": ", node("bdi", "", w.reason)));
  const more = countUnstopped(unstopped) - lines.length;
  if (more) lines.push(node("p", "", `and ${more} more`));
  $("unstopped").replaceChildren(...lines);
  $("unstopped").hidden = !lines.length;
}

// showDrains lists the drains. One may outlast the maintenance, and its member may not run, so no search hides it.
function showDrains({drains = []}) {
  const lines = drains.slice(0, fewLines).map((d) => node("p", "", node("strong", "warn", "Drained: "), d.host && "host ", named(d.name, "member"), order(d),
    !d.members && !d.jobs && node("small", "", " (nothing runs there)"), ". To end that: ", command("undrain", d.name, "", d.host && "--host")));
  if (drains.length > lines.length) lines.push(node("p", "", `and ${drains.length - lines.length} more`));
  $("drains").replaceChildren(...lines);
  $("drains").hidden = !lines.length;
}

// showWaits lists the names that wait after a failover or a loss of data. The first wait is that of the whole store.
function showWaits({waits = []}) {
  const event = {loss: "has lost data", empty: "is new or was emptied"};
  const until = (w) => ["until about ", clock(w.until), ago(w.until, " (in ", ")", true), "."];
  $("waits").replaceChildren(...waits.map((w) => w.names
    ? node("p", "", "No new leader, run or move of a shard for ", ...w.names.flatMap((name, i) => [i && ", ", named(name, "member")]),
      w.more && ` and ${w.more} more`, " ", ...until(w))
    : node("p", "", node("strong", "bad", `The store ${event[w.cause] ?? "has failed over, restarted or been restored"}. `),
      "It may have forgotten a leader, so elections without one wait for their own TTL, at most ", ...until(w))));
  $("waits").hidden = !waits.length;
}

// show brings the page to the state of the overview, the selection, the search and the filter.
function show() {
  if (!overview) return;
  const {elections, groups, jobs} = overview;
  const total = elections.length + groups.length + jobs.length;
  const all = jobs.filter((j) => lists.jobs.found(j));
  const found = all.filter((j) => !j.retired || withRetired || selected || $("search").value.trim());
  // A selection only hides the other jobs' cards, so that Back finds them open or closed as they were.
  const listed = selected ? jobs.filter((j) => found.includes(j) || lists.jobs.cards.has(j.name)) : found.slice(0, jobLimit);
  const broken = (j) => j.failed || Boolean(j.blocked);
  const fewBroken = jobs.filter(broken).length <= fewCards;
  const news = [
    ...lists.outages.show(elections.filter((e) => e.outage), () => false),
    ...lists.groups.show(groups, (g) => total <= fewCards || g.troubles && groups.filter((g) => g.troubles).length <= fewCards),
    ...lists.jobs.show(listed, (j) => broken(j) && fewBroken),
    ...lists.elections.show(elections.filter((e) => !e.outage), () => total <= fewCards),
  ];
  if (news.length) $("news").textContent = news.length > 3 ? `${news.length} elections, groups or jobs have changed.` : news.join(" ");
  $("more-jobs").hidden = found.length <= jobLimit;
  $("more-jobs").textContent = `Show more (${found.length - jobLimit} jobs are hidden)`;
  $("retired").hidden = all.length === found.length;
  $("retired").textContent = `Show retired jobs (${all.length - found.length} edited or removed in a crontab)`;
  $("of-jobs").hidden = !all.length;
  const any = Object.values(lists).some((list) => !list.element.parentElement.hidden);
  $("empty").hidden = any || selected !== null;
  $("empty").textContent = total ? "Nothing matches." : "The store has no election and no job yet.";
  $("from").textContent = `Shown by ${overview.from}.`;
  showSelected(any);
  showWaits(overview);
  showUnstopped(overview);
  showDrains(overview);
  summarize(overview);
}

// arrange puts the items in order, moves few of them, and keeps the focus.
function arrange(list, items) {
  const focus = document.activeElement;
  let at = list.firstElementChild;
  for (const item of items) {
    if (at && at !== item && at.nextElementSibling === item) {
      list.append(at); // its place comes later
      at = item;
    }
    if (at === item) at = at.nextElementSibling;
    else list.insertBefore(item, at);
  }
  if (focus !== document.activeElement && list.contains(focus)) focus.focus({preventScroll: true});
}

// tick keeps the times right.
function tick() {
  if (today !== new Date().toDateString()) { // from midnight on, yesterday's times need a date
    today = new Date().toDateString();
    Object.values(lists).forEach((list) => list.cards.forEach((card) => card.fill(true)));
  }
  document.querySelectorAll("time[data-before]").forEach(refresh);
  document.querySelectorAll(".day").forEach(draw);
  showTrouble();
}

// ask gets the present overview and shows it. It returns when the next request is planned.
async function ask() {
  clearTimeout(timer);
  if (asking || document.hidden) return;
  asking = true;
  showTrouble(); // a tab that was hidden is stale until the answer arrives
  try {
    take(await request());
  } finally {
    asking = false;
    tick();
    timer = setTimeout(ask, Math.min(pause * 2 ** Math.max(failures - 1, 0), longPause));
  }
}

// request returns the reply of the server with its JSON, or an error. Status 304 has no JSON.
async function request() {
  try {
    const reply = await fetch("overview.json", {headers: tag ? {"If-None-Match": tag} : {}, signal: AbortSignal.timeout(patience)});
    const body = reply.status === 304 ? null : await reply.json();
    return body && !reply.ok ? {error: `The store cannot be read: ${body.error}.`} : {reply, body};
  } catch {
    return {error: "This server does not answer."};
  }
}

function take({reply, body, error}) {
  failure = error ?? "";
  failures = error ? failures + 1 : 0;
  if (error) return;
  answered = Date.now();
  ahead = Number(reply.headers.get("Tenure-Now")) - answered;
  if (body) {
    overview = body;
    tag = reply.headers.get("ETag") ?? "";
    keepHighlight(show);
  }
}

// keys: "/" goes to the search, Escape clears it, and the arrows go from card to card.
function key(event) {
  const search = $("search");
  const typing = document.activeElement === search;
  if (event.ctrlKey || event.metaKey || event.altKey) return;
  if (event.key === "/" && !typing) {
    search.focus();
    search.select();
  } else if (event.key === "Escape" && typing) {
    search.value = "";
    applySearch(false);
  } else if (event.key === "ArrowDown" || event.key === "ArrowUp") {
    const buttons = [...document.querySelectorAll(".cards > li:not([hidden]) h2 > button")];
    const at = buttons.indexOf(document.activeElement);
    if (at < 0 && !(typing && event.key === "ArrowDown")) return;
    (buttons[at + (event.key === "ArrowDown" ? 1 : -1)] ?? search).focus();
  } else {
    return;
  }
  event.preventDefault();
}

$("search").addEventListener("input", () => applySearch(true));
$("search").addEventListener("change", () => { // on Enter, or when the focus leaves
  editing = false;
});
$("free").addEventListener("change", () => applySearch(false));
$("more-jobs").addEventListener("click", () => {
  jobLimit *= 5;
  show();
});
$("retired").addEventListener("click", () => {
  withRetired = true;
  show();
});
document.addEventListener("keydown", key);
document.addEventListener("visibilitychange", ask);
window.addEventListener("online", ask);
window.addEventListener("popstate", readURL); // unlike hashchange, it fires before the browser restores the scroll position
setInterval(tick, 1000);
readURL();
ask();
