// Tries, jobs, background campaigns and warnings, with an agent that the test plays.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { createRequire } from "node:module";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { lead, leader, once, shards, start, TenureError } from "tenure-client";
import { aborted, HOUR, listen, manual, sqlite } from "./agent.js";

/** Makes a call, and accepts its connection. logged() gives the next argument of onError. */
async function calling(t, begin, ops) {
  const { socket, accept } = await listen(t);
  const { work, started } = manual();
  const log = manual();
  const call = begin(work, { socket, onError: (error) => void log.work(error) });
  call.catch?.(() => {}); // Each test awaits it later.
  return { call, agent: await accept(ops), accept, started, log: log.calls, logged: async () => (await log.started()).term };
}

test("require and import load one copy", () => {
  const required = createRequire(import.meta.url)("tenure-client");
  assert.deepEqual([required.lead, required.TenureError], [lead, TenureError]);
});

for (const [way, ended] of Object.entries({
  cause: (term) => term.cause === "expired",
  "signal.aborted": (_, signal) => signal.aborted,
  "signal.reason": (_, signal) => signal.reason?.name === "AbortError",
  "signal.throwIfAborted": (_, signal) => (assert.throws(() => signal.throwIfAborted(), /expired/), true),
})) {
  test(`${way} reads the clock, and work that has blocked past its term is reported`, async (t) => {
    const { call, agent, started, logged } = await calling(t, (work, options) => start("nightly", work, options));
    await agent.elect(7);
    const { term, resolve } = await started();
    const { signal } = term;
    const later = Date.now() + 2 * HOUR;
    t.mock.method(Date, "now", () => later);
    assert.equal(ended(term, signal), true);
    resolve();
    assert.equal((await logged()).code, "overdue");
    await call.stop();
  });
}

test("work that ignores a loss is reported while it runs", async (t) => {
  const { call, agent, started, logged } = await calling(t, (work, options) => start("nightly", work, options));
  await agent.elect(7);
  const { resolve } = await started();
  agent.send({ ev: "stop", token: 7, cause: "deposed", lost: true });
  assert.match((await logged()).message, /"nightly" has outlived term 7 \(deposed\)/);
  resolve();
  await call.stop();
});

test("an unknown option gets a warning, and an error of onError ends the call", async (t) => {
  const { socket, accept } = await listen(t);
  const onError = (error) => assert.fail(error);
  await assert.rejects(lead("nightly", assert.fail, { socket, onError, ttl: 3 }), { code: "option", message: /"ttl".*ttlMs/ });
  const rejected = assert.rejects(lead("nightly", assert.fail, { socket, onError }), { name: "TenureWarning", code: "warning" });
  (await accept()).send({ ev: "trouble", code: "warning", message: "a slow disk" });
  await rejected;
});

for (const [kind, fail] of Object.entries({ throws: assert.ifError, rejects: async (error) => assert.ifError(error) })) {
  test(`a warning of an option without effect does not end a call whose onError ${kind}`, async (t) => {
    const printed = t.mock.method(process, "emitWarning", () => {});
    const codes = [];
    const onError = (error) => (codes.push(error.code), fail(error));
    const { socket, accept } = await listen(t);
    const led = lead(kind, () => "ran", { socket, onError, store: "unused", ttlMs: 0, priority: NaN });
    const agent = await accept();
    agent.send({ ev: "trouble", code: "warning", message: `any text, ${kind}`, ineffective: true });
    await agent.elect(7);
    assert.deepEqual([await agent.next(), await agent.next()], [{ op: "bye" }, "closed"]);
    agent.conn.end();
    assert.equal(await led, "ran");
    assert.deepEqual(codes, ["option", "option", "option", "warning"]);
    assert.equal(printed.mock.callCount(), codes.length);
  });
}

test("an error inside the client reaches the caller", async (t) => {
  const { call } = await calling(t, (work, options) => lead("nightly", work, { ...options, priority: 1n }));
  await assert.rejects(call, { code: "client", message: /BigInt/ });
});

test("an old agent gets no try and no job", async (t) => {
  for (const begin of [(work, options) => lead("x", work, { ...options, timeoutMs: 0 }), (work, options) => once("x", HOUR, work, options)]) {
    const { call, agent } = await calling(t, begin, []);
    assert.equal(agent.request, "closed");
    await assert.rejects(call, { code: "install", message: /too old/ });
  }
});

test("a try whose term ends early says so, and does not campaign again", async (t) => {
  const { call, agent, started } = await calling(t, (work, options) => lead("nightly", work, { ...options, timeoutMs: 0 }));
  await agent.elect(7);
  const { term, resolve } = await started();
  agent.send({ ev: "stop", token: 7, cause: "drained", lost: false });
  await aborted(term.signal);
  resolve("half");
  assert.equal((await agent.next()).op, "done");
  agent.conn.end();
  await assert.rejects(call, { code: "interrupted" });
});

test("a timeout waits in line after the try", async (t) => {
  const { call, agent, accept, started } = await calling(t, (work, options) => lead("nightly", work, { ...options, timeoutMs: HOUR }));
  agent.send({ ev: "taken", member: "other", token: 4, message: "other leads" });
  const second = await accept();
  assert.deepEqual([agent.request.try, second.request.try], [true, undefined]);
  await second.elect(7);
  (await started()).resolve(42);
  assert.equal(await call, 42);
});

test("once sends its options, logs a run that is repeated, and rejects with the last error", async (t) => {
  const more = { timeZone: "UTC", host: "h", retry: "failed", retries: 1, retryDelayMs: 2, maxRuntimeMs: 3, waitTimeoutMs: 4, ttlMs: 5 };
  const { call, agent, started, log } = await calling(t, (work, options) => once("report", "*/5 * * * * *", work, { ...options, ...more }));
  assert.deepEqual(agent.request, {
    ...{ op: "once", v: 1, job: "report", schedule: "*/5 * * * * *", time_zone: "UTC", host: "h", retry: "failed", retries: 1 },
    ...{ retry_delay_ms: 2, max_runtime_ms: 3, wait_timeout_ms: 4, ttl_ms: 5, patient: true },
  });
  for (const token of [7, 8]) {
    await agent.elect(token);
    (await started()).reject(new Error(`run ${token}`));
    assert.deepEqual(await agent.next(), { op: "done", token, error: `Error: run ${token}`, complete: true });
  }
  agent.send({ ev: "finished", state: "failed", here: true });
  await assert.rejects(call, /run 8/);
  assert.deepEqual(log.map(({ term }) => term.message), ["run 7"]);
});

test("the record of a failure names the errors in an AggregateError", async (t) => {
  const { call, agent, started } = await calling(t, (work, options) => once("report", HOUR, work, options));
  await agent.elect(7);
  (await started()).reject(new AggregateError([new Error("full"), new Error("full"), { authorization: "Bearer secret" }], "steps"));
  assert.deepEqual(await agent.next(), { op: "done", token: 7, error: "AggregateError: steps; Error: full", complete: true });
  agent.send({ ev: "finished", state: "failed", here: true });
  await assert.rejects(call, AggregateError);
});

test("a job that the caller cancels is lost if its work returns after it has seen the signal", async (t) => {
  const stop = new AbortController();
  const { call, agent, started } = await calling(t, (work, options) => once("report", HOUR, work, { ...options, signal: stop.signal }));
  await agent.elect(7);
  const { term, resolve } = await started();
  stop.abort();
  assert.equal(term.signal.aborted, true);
  resolve();
  assert.deepEqual([await agent.next(), await agent.next()], [{ op: "bye" }, { op: "done", token: 7, lost: true }]);
  await assert.rejects(call, { name: "AbortError" });
});

test("a caller that cancels a job too late waits for its record, however it has ended", async (t) => {
  const ends = { done: ({ resolve }) => resolve(), failed: ({ reject }) => reject(new Error("broken")) };
  const play = async ([state, end]) => {
    const stop = new AbortController();
    const begin = (work, options) => once("report", HOUR, work, { ...options, signal: stop.signal });
    const { call, agent, started } = await calling(t, begin);
    assert.equal("ttl_ms" in agent.request, false);
    await agent.elect(7);
    const run = await started();
    stop.abort();
    end(run);
    assert.equal((await agent.next()).complete, true);
    assert.equal(await Promise.race([agent.next(), sleep(3000, "open")]), "open"); // Other waits of the client end after 2.5 s.
    agent.send({ ev: "finished", state, here: true });
    assert.equal(await call.then(({ state }) => state, ({ message }) => message), state === "done" ? "done" : "broken");
  };
  await Promise.all(Object.entries(ends).map(play));
});

test("start logs the errors of its work, and forgets the leader with the connection", async (t) => {
  const { call, agent, started, logged } = await calling(t, (work, options) => start("nightly", work, { ...options, endpoint: "here" }));
  agent.send({ ev: "joined", member: "m" });
  await agent.elect(7);
  const run = await started();
  assert.deepEqual([call.held(), call.leader()], [true, { member: "m", endpoint: "here", token: 7 }]);
  run.reject(new Error("boom"));
  assert.equal((await logged()).message, "boom");
  agent.send({ ev: "leader", member: "other", endpoint: "there", token: 8 }, { ev: "trouble", code: "back", message: "back" });
  await logged();
  assert.deepEqual([call.held(), call.leader()], [false, { member: "other", endpoint: "there", token: 8 }]);
  agent.send({ ev: "error", code: "store", message: "refused" });
  assert.equal((await logged()).code, "store");
  assert.equal(call.leader(), undefined);
  await call.stop();
});

test("start goes on after refusals, and reports them once", async (t) => {
  const { call, agent, accept, started, log } = await calling(t, (work, options) => start("nightly", work, options));
  const refusal = { ev: "error", code: "store", message: "no such database" };
  agent.send(refusal);
  (await accept()).send(refusal);
  await (await accept()).elect(7);
  (await started()).resolve();
  await call.stop();
  assert.deepEqual(log.map(({ term }) => term.code), ["store"]);
});

test("a period that looks like seconds gets a warning", async () => {
  await assert.rejects(once("x", 3600, assert.fail, { onError: assert.ifError }), /3600 milliseconds.*3600000/);
});

test("wrong arguments of the calls are refused", async () => {
  await assert.rejects(lead("x", function* () {}), /generator/);
  await assert.rejects(lead("x", assert.fail, { timeoutMs: "0" }), /timeoutMs must be a number/);
  await assert.rejects(lead("x", assert.fail, { timeoutMs: 0, requeue: true }), /leave one of them out/);
  await assert.rejects(lead("x", assert.fail, { signal: new AbortController() }), /controller\.signal/);
  await assert.rejects(once("x", assert.fail), /schedule must be/);
  await assert.rejects(once("x", HOUR, assert.fail, { timezone: "UTC" }), /use timeZone/);
  assert.throws(() => start("x", { priority: "1" }), /priority must be/);
  assert.throws(() => start("x", Promise.resolve()), /without calling it/);
});

test("a program that stops waits for a run that the store holds back", async (t) => {
  const handler = () => {};
  process.on("SIGTERM", handler);
  t.after(() => process.off("SIGTERM", handler));
  const { call, agent, started, logged } = await calling(t, (work, options) => once("job", "@daily", work, options));
  const later = performance.now() + HOUR;
  t.mock.method(performance, "now", () => later);
  agent.send({ ev: "delayed" }, { ev: "trouble", code: "unreachable", message: "away" });
  await logged();
  process.emit("SIGTERM", "SIGTERM");
  await sleep(200);
  await agent.elect(7);
  (await started()).resolve();
  assert.equal((await agent.next()).op, "done");
  agent.send({ ev: "finished", state: "done", here: true });
  assert.equal((await call).state, "done");
});

test("a program that stops reads the lines that came while it was blocked", async (t) => {
  const handler = () => {};
  process.on("SIGTERM", handler);
  t.after(() => process.off("SIGTERM", handler));
  const { call, agent } = await calling(t, (work, options) => once("job", "@daily", work, options));
  const later = performance.now() + HOUR;
  t.mock.method(performance, "now", () => later);
  agent.send({ ev: "elected", token: 7 });
  process.emit("SIGTERM", "SIGTERM");
  assert.equal((await agent.next()).op, "ask");
  agent.send({ ev: "finished", state: "done" });
  await call;
});

test("a job that is given up is named only if it was due", async (t) => {
  const ends = [{ ev: "finished", state: "pending" }, { ev: "error", code: "shutdown" }, "abort"];
  for (const [due, end] of [true, false].flatMap((due) => ends.map((end) => [due, end]))) {
    const stop = new AbortController();
    const begin = (work, options) => once("report", HOUR, work, { ...options, signal: stop.signal });
    const { call, agent, log, logged } = await calling(t, begin);
    agent.send({ ev: "due", due }, { ev: "trouble", code: "back" });
    await logged();
    if (end === "abort") stop.abort();
    else agent.send(end);
    await call.catch(() => {});
    assert.deepEqual(log.map(({ term }) => term.code), due ? ["skipped"] : []);
  }
});

test("an exit names the job that has not begun", () => {
  const code = `require("tenure-client").once("report", "@daily", () => {}); process.exit()`;
  const { stderr } = spawnSync(process.execPath, ["-e", code], { env: { ...process.env, TENURE_STORE: sqlite() }, encoding: "utf8" });
  assert.match(stderr, /gives up the due job "report" before it began/);
});

test("an option without effect gets one warning", async () => {
  for (const [call, message] of [
    [(options) => leader("x", { ...options, ttlMs: 1 }), /"ttlMs"/],
    [(options) => lead("x", assert.fail, { ...options, socket: "s", store: "secret" }), /"store"/],
    [(options) => lead("x", assert.fail, { ...options, socket: "s", program: "p" }), /"program"/],
    [(options) => lead("x", assert.fail, { ...options, priority: NaN }), /priority: NaN/],
    [(options) => shards("x", 2, assert.fail, { ...options, max: 0 }), /max: 0/],
    [(options) => once("x", HOUR, assert.fail, { ...options, waitTimeoutMs: 0 }), /waitTimeoutMs: 0/],
    [(options) => start("x", options, assert.fail).stop(), /work first/],
  ]) {
    const log = [];
    const options = { signal: AbortSignal.abort(), onError: (error) => error.code === "option" && log.push(error.message) };
    await Promise.allSettled([call(options), call(options)]);
    assert.equal(log.length, 1, String(message));
    assert.match(log[0], message);
    assert.doesNotMatch(log[0], /secret/);
  }
});
