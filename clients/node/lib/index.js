// The public functions. api.d.ts documents them.
//
// This directory uses CommonJS, so that import, require and test runners all load the same copy of the code.

"use strict";

const { performance } = require("node:perf_hooks");
const { clearTimeout, setTimeout } = require("node:timers");
const { Call } = require("./call.js");
const { electionKey } = require("./connect.js");
const { ineffective, isAbort, skipped, TenureError, warning } = require("./error.js");
const { MAX_TIMER_MS } = require("./watchdog.js");

/** The initial and maximum backoff of start() after an error that would make lead() reject. */
const RESTART_MS = { first: 100, last: 10_000 };
/** The timeout of leader(). Only a frozen agent takes this long. */
const LOOKUP_MS = 10_000;

/**
 * The lookups in flight. Concurrent calls share one, so that a burst of calls cannot exhaust the agent's connections.
 *
 * @type {Map<string, ReturnType<typeof leader>>}
 */
const lookups = new Map();

/** @param {Record<string, any>} event @returns {import("./api.js").Leader | undefined} */
const leaderOf = ({ member, endpoint, token }) => (member ? Object.freeze({ member, endpoint, token }) : undefined);

/** @param {string} message @param {Record<string, any>} event */
const taken = (message, event) => Object.assign(new TenureError("taken", message), { leader: leaderOf(event) });

/** @type {typeof import("./api.js").lead} */
async function lead(election, work, options = {}) {
  const call = new Call("lead", election, work, options, ["id", "endpoint", "priority", "requeue", "timeoutMs"]);
  const { id, endpoint, priority, requeue = false, timeoutMs } = options;
  const fields = { election, id, endpoint, priority };
  if (timeoutMs === undefined) return call.run(() => call.campaign(fields, call.settle(requeue)));
  if (typeof timeoutMs !== "number" || !(timeoutMs >= 0 && timeoutMs <= MAX_TIMER_MS)) {
    throw new TypeError(`tenure: timeoutMs must be a number from 0 to ${MAX_TIMER_MS}; leave it out to wait forever`);
  }
  if (requeue) throw new TypeError("tenure: timeoutMs (one term only) cannot be combined with requeue; leave one of them out");
  return call.run(() => leadOneTerm(call, fields, timeoutMs));
}

/**
 * Implements lead() with timeoutMs. It first sends a "try" request, which gets a definite answer, so that a short timeout cannot expire
 * during a slow start while the election is free. If the try fails, it campaigns for the remaining time.
 *
 * @param {Call} call @param {Record<string, unknown>} fields @param {number} timeoutMs
 */
async function leadOneTerm(call, fields, timeoutMs) {
  const deadline = performance.now() + timeoutMs;
  const settle = call.settle(false);

  /** @type {import("./session.js").Call["settled"]} */
  function settled(outcome, interrupted) {
    settle(outcome, interrupted);
    if (interrupted) call.result ??= { error: new TenureError("interrupted", `the term of "${fields.election}" ended during its work`) };
    return true;
  }

  // The callback returns false, so that the connection stays open until the agent has released the leadership.
  const { greeted, error, verdict } = await call.connect({ ...fields, try: true }, (...args) => !settled(...args));
  if (call.result || call.signal.aborted) return;
  const unknown = new TenureError("unreachable", `cannot tell whether "${fields.election}" is free; try again`);
  let refusal = verdict ? taken(String(verdict.message), verdict) : (error ?? unknown);
  const left = deadline - performance.now();
  if (left <= 0 || !greeted || !["taken", "unreachable"].includes(refusal.code)) throw refusal;

  const timer = setTimeout(() => call.end({ error: refusal }), left);
  const { work } = call;
  call.work = (term) => (clearTimeout(timer), work(term));
  try {
    await call.campaign(fields, settled, (event) => {
      if (event.ev === "leader" && event.member) refusal = taken(`"${fields.election}" is still taken by ${event.member} after ${timeoutMs} ms`, event);
    });
  } finally {
    clearTimeout(timer);
  }
}

/** @type {typeof import("./api.js").leader} */
async function leader(election, options = {}) {
  const call = new Call("leader", election, () => {}, options, []);
  const ask = () => call.run(() => lookUp(call, election));
  if (options.signal) return ask(); // Don't share this lookup: aborting it would affect the other callers.
  const key = electionKey(election, options);
  const lookup = lookups.get(key) ?? ask().finally(() => lookups.delete(key));
  lookups.set(key, lookup);
  return lookup;
}

/** @param {Call} call @param {string} election */
async function lookUp(call, election) {
  const late = `the agent did not report the leader of "${election}" within ${LOOKUP_MS} ms; check whether it is frozen`;
  const timer = setTimeout(() => call.end({ error: new TenureError("unreachable", late) }), LOOKUP_MS);
  const { error, verdict } = await call.connect({ op: "leader", election }, () => true).finally(() => clearTimeout(timer));
  if (verdict) call.end({ value: leaderOf(verdict) });
  else if (error) call.end({ error });
}

/** @type {typeof import("./api.js").shards} */
async function shards(group, count, work, options = {}) {
  if (!Number.isInteger(count) || count < 1) throw new TypeError("tenure: the shard count must be an integer of at least 1");
  const call = new Call("shards", group, work, options, ["id", "endpoint", "max", "weight"]);
  const { id, endpoint, max, weight } = options;
  const fields = { election: group, shards: count, id, endpoint, max, weight };
  return /** @type {Promise<never>} */ (call.run(() => call.campaign(fields, call.settle(true))));
}

/** @type {typeof import("./api.js").once} */
async function once(job, schedule, work, options = {}) {
  if (typeof schedule !== "string" && !Number.isSafeInteger(schedule)) {
    throw new TypeError('tenure: the schedule must be a cron expression such as "0 3 * * *", or a whole number of milliseconds');
  }
  const names = ["timeZone", "host", "retry", "retries", "retryDelayMs", "maxRuntimeMs", "waitTimeoutMs", "inOrder"];
  const call = new Call("once", job, work, options, names);
  const inOrder = options.inOrder ?? false;
  if (typeof inOrder !== "boolean" && !(Number.isInteger(inOrder) && inOrder > 0)) {
    throw new TypeError("tenure: inOrder must be true, false, or a positive integer that limits the outstanding times");
  }
  if (typeof schedule === "number" && schedule % 1000 !== 0) {
    call.warnOnce(warning("option", `the period of "${job}" is ${schedule} milliseconds; for ${schedule} seconds, pass ${schedule * 1000}`));
  }
  const fields = {
    op: "once",
    job,
    ...(typeof schedule === "string" ? { schedule } : { every_ms: schedule }),
    time_zone: options.timeZone,
    host: options.host,
    retry: options.retry,
    retries: options.retries,
    retry_delay_ms: options.retryDelayMs,
    max_runtime_ms: options.maxRuntimeMs,
    wait_timeout_ms: options.waitTimeoutMs,
    in_order: inOrder || undefined,
  };
  /** @type {{value?: unknown, error?: unknown}} the outcome of this call's last run */
  let last = {};
  const reportLast = () => "error" in last && call.report(last.error);

  if (options.signal?.aborted) call.report(skipped(job, "the call was cancelled"));
  // Never reconnect: the agent could take a second request to be for the next scheduled time.
  return call.run(async () => {
    const { error, verdict } = await call.connect(fields, (outcome, interrupted) => {
      reportLast();
      last = "error" in outcome && isAbort(outcome.error) && (interrupted || call.signal.aborted) ? {} : outcome;
      return false;
    });
    if (verdict?.here && "error" in last) throw last.error;
    reportLast();
    if (!verdict) return error && !call.signal.aborted ? call.end({ error }) : undefined;
    const { state, member, message } = verdict;
    const here = verdict.here === true;
    // Also warn about a bad state, because few callers check the result.
    if (state === "missed" || (here && state !== "done")) call.report(warning(state, `job "${job}" is ${state}${message ? `: ${message}` : ""}`));
    const at = verdict.at ? new Date(verdict.at) : undefined;
    call.end({ value: { state, here, at, member, value: here && state === "done" ? last.value : undefined, message } });
  });
}

/** @param {import("./api.js").Term} term */
const hold = ({ signal }) => signal.aborted || new Promise((resolve) => signal.addEventListener("abort", resolve));

/**
 * @param {string} election
 * @param {((term: import("./api.js").Term) => unknown) | import("./api.js").StartOptions} [work]
 * @param {import("./api.js").StartOptions} [options]
 * @returns {import("./api.js").Election}
 */
function start(election, work = hold, options = {}) {
  const isSwapped = typeof options === "function";
  if (typeof work === "object" && work !== null) {
    if ("then" in work) throw new TypeError("tenure: work must be a function; pass it without calling it");
    options = work;
    work = hold;
  }
  const call = new Call("start", election, work, options, ["id", "endpoint", "priority"]);
  if (work === hold) call.watched = undefined; // Only the caller knows when it works.
  if (isSwapped) call.warnOnce(ineffective(`start("${election}") ignores a function after its options; pass the work first`));
  const { id, endpoint, priority, ttlMs, heartbeatMs, peerListen, peerAdvertise, peerTimeoutMs } = options;
  // Check the types now. The campaign runs in the background, so no caller would see the agent reject the request.
  if (!election) throw new TypeError("tenure: the name must not be empty");
  if (typeof (id ?? "") !== "string" || typeof (endpoint ?? "") !== "string") throw new TypeError("tenure: id and endpoint must be strings");
  if (typeof (peerListen ?? "") !== "string" || typeof (peerAdvertise ?? "") !== "string") {
    throw new TypeError("tenure: peerListen and peerAdvertise must be strings");
  }
  if (!Number.isInteger(priority ?? 0)) throw new TypeError("tenure: priority must be an integer");
  for (const [name, ms] of Object.entries({ ttlMs, heartbeatMs, peerTimeoutMs })) {
    if (!Number.isFinite(ms ?? 0) || (ms ?? 1) <= 0) throw new TypeError(`tenure: ${name} must be a positive number`);
  }
  /** @type {import("./api.js").Term | undefined} */
  let term;
  /** @type {import("./api.js").Leader | undefined} */
  let leader;
  let member = "";
  call.work = (next) => work((term = next));

  /** @param {Record<string, any>} event */
  function news(event) {
    if (event.ev === "joined") member = event.member;
    else leader = leaderOf(event);
  }

  /** @type {import("./session.js").Call["settled"]} */
  function settled(outcome, interrupted) {
    if ("error" in outcome && !(isAbort(outcome.error) && (interrupted || call.signal.aborted))) call.report(outcome.error);
    return false;
  }

  // This promise rejects only if onError throws. If nobody awaits stop(), that is an unhandled rejection, which ends the program.
  const ended = call
    .run(async () => {
      for (let pause = RESTART_MS.first; !call.signal.aborted; pause = Math.min(2 * pause, RESTART_MS.last)) {
        await call.campaign({ election, id, endpoint, priority }, settled, news).catch(call.reportRetry);
        await call.pause(pause);
      }
    })
    .catch((error) => {
      if (call.result || !options.signal?.aborted) throw error;
    });

  return {
    held: () => term?.held() ?? false,
    term: () => (term?.held() ? term : undefined),
    // The agent's "leader" events lag behind the start and end of this process's own term, so trust the term instead.
    leader: () => (term?.held() ? { member, endpoint, token: term.token } : leader?.member === member ? undefined : leader),
    stop: () => (call.leave(), ended),
  };
}

module.exports = { lead, leader, once, shards, start, TenureError };
