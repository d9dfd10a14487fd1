// What Node's API adds to the table of cases: results, errors, signals and clocks.

import assert from "node:assert/strict";
import { getEventListeners } from "node:events";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { lead, shards } from "tenure-client";
import { aborted, HOUR, listen, manual } from "./agent.js";

/** Starts lead, and elects it with token 7. */
async function leading(t, options) {
  const { socket, accept } = await listen(t);
  const { work, started, calls } = manual();
  const errors = [];
  const call = lead("nightly", work, { socket, onError: (error) => errors.push(error), ...options });
  call.catch(() => {}); // Each test awaits it later.
  const agent = await accept();
  await agent.elect(7);
  return { call, agent, accept, started, calls, errors, first: await started() };
}

async function assertOpen(agent) {
  await sleep(50); // Gives a wrong close time to arrive. A slow machine cannot fail this.
  assert.equal(agent.conn.readableEnded, false);
}

test("lead sends its options, resolves with the result, and leaves nothing behind", async (t) => {
  const { signal } = new AbortController();
  const { call, agent, first } = await leading(t, { signal, id: "a", endpoint: "e", priority: 2, ttlMs: 5000 });
  assert.deepEqual(agent.request, { op: "lead", v: 1, election: "nightly", id: "a", endpoint: "e", priority: 2, ttl_ms: 5000, bye: true });
  assert.deepEqual([first.term.token, first.term.held(), first.term.cause], [7, true, undefined]);
  first.resolve(42);
  assert.equal(await call, 42);
  assert.deepEqual([await agent.next(), await agent.next()], [{ op: "bye" }, "closed"]);
  assert.deepEqual([first.term.held(), first.term.signal.aborted, first.term.cause], [false, true, "resigned"]);
  assert.deepEqual(getEventListeners(signal, "abort"), []);
});

test("lead sends the options of peers", async (t) => {
  const { call, agent, first } = await leading(t, { peerListen: "127.0.0.1", peerAdvertise: "127.0.0.1:7", peerTimeoutMs: 500 });
  const peers = { peer_listen: "127.0.0.1", peer_advertise: "127.0.0.1:7", peer_timeout_ms: 500 };
  assert.deepEqual(agent.request, { op: "lead", v: 1, election: "nightly", ...peers, bye: true });
  first.resolve();
  await call;
});

test("lead rejects with the error of work", async (t) => {
  const { call, agent, first } = await leading(t);
  first.reject(new Error("boom"));
  await assert.rejects(call, /boom/);
  assert.deepEqual(await agent.next(), { op: "done", token: 7, error: "Error: boom" });
});

test("after a loss, lead reports a late error and campaigns again", async (t) => {
  const { call, agent, first, started, errors } = await leading(t);
  agent.send({ ev: "stop", token: 7, cause: "deposed", lost: true });
  await aborted(first.term.signal);
  assert.deepEqual([first.term.held(), first.term.cause], [false, "deposed"]);
  first.reject("fenced");
  assert.deepEqual(await agent.next(), { op: "done", token: 7 });
  await agent.elect(8);
  (await started()).resolve("second");
  assert.equal(await call, "second");
  assert.deepEqual(errors, ["fenced"]);
});

test("the caller's signal keeps the seat until work has returned", async (t) => {
  const stop = new AbortController();
  const { call, agent, first, errors } = await leading(t, { signal: stop.signal });
  stop.abort("enough");
  assert.deepEqual([first.term.signal.aborted, first.term.held(), first.term.cause], [true, false, "cancelled"]);
  await assertOpen(agent);
  first.reject(first.term.signal.reason);
  await assert.rejects(call, (reason) => reason === "enough");
  assert.deepEqual(errors, []);
});

test("the caller's signal ends the wait", async (t) => {
  const { socket, accept } = await listen(t);
  const stop = new AbortController();
  const call = lead("nightly", assert.fail, { socket, signal: stop.signal });
  await accept();
  stop.abort();
  await assert.rejects(call, { name: "AbortError" });
  await assert.rejects(lead("nightly", assert.fail, { socket, signal: stop.signal }), { name: "AbortError" });
});

for (const [clock, object] of [["wall", Date], ["monotonic", performance]]) {
  test(`a deadline that has passed on the ${clock} clock is final`, async (t) => {
    const { call, agent, first, started } = await leading(t);
    const later = object.now() + HOUR;
    const mock = t.mock.method(object, "now", () => later);
    assert.equal(first.term.held(), false);
    mock.mock.restore();
    assert.deepEqual([first.term.held(), first.term.signal.aborted, first.term.cause], [false, true, "expired"]);
    first.resolve();
    assert.deepEqual(await agent.next(), { op: "done", token: 7 });
    await agent.elect(8);
    (await started()).resolve();
    await call;
  });
}

for (const [name, fail] of Object.entries({
  "the end of the input": (agent) => agent.conn.end(),
  "an error": (agent) => agent.send({ ev: "error", code: "shutdown", message: "bye" }),
  "a line that is not JSON": (agent) => agent.conn.write("null\n"),
  "an endless line": (agent) => agent.conn.write("x".repeat(70_000)),
  "a token that a number cannot hold": (agent) => agent.send({ ev: "elected", token: 2 ** 53 }),
})) {
  test(`${name} ends the term, and lead connects again after the work`, async (t) => {
    const { call, agent, accept, first, started, errors } = await leading(t);
    fail(agent);
    await aborted(first.term.signal);
    assert.deepEqual([first.term.held(), first.term.cause], [false, "disconnected"]);
    await assertOpen(agent);
    first.resolve("first");
    await (await accept()).elect(8);
    (await started()).resolve("second");
    assert.equal(await call, "second");
    assert.deepEqual(errors.map((error) => error.name), ["TenureError"]);
  });
}

test("a new term waits for the work of a lost one", async (t) => {
  const { call, agent, first, started, calls } = await leading(t);
  agent.send({ ev: "elected", token: 8 });
  await aborted(first.term.signal);
  assert.equal(calls.length, 0);
  first.resolve();
  assert.deepEqual([await agent.next(), await agent.next()], [{ op: "done", token: 7 }, { op: "ask", token: 8 }]);
  agent.send({ ev: "valid", token: 8, left_ms: HOUR });
  (await started()).resolve("second");
  assert.equal(await call, "second");
});

test("an error in one shard stops the others, and shards waits for them", async (t) => {
  const { socket, accept } = await listen(t);
  const { work, started } = manual();
  const rejected = assert.rejects(shards("orders", 2, work, { socket, max: 2, weight: 3 }), /boom/);
  const agent = await accept();
  assert.deepEqual(agent.request, { op: "lead", v: 1, election: "orders", shards: 2, max: 2, weight: 3, bye: true });
  await agent.elect(9, "0");
  await agent.elect(9, "1");
  const [zero, one] = [await started(), await started()];
  zero.reject(new Error("boom"));
  assert.deepEqual(await agent.next(), { op: "done", token: 9, shard: "0", error: "Error: boom" });
  assert.deepEqual([one.term.shard, one.term.signal.aborted, one.term.held()], ["1", true, false]);
  await assertOpen(agent);
  one.resolve();
  await rejected;
});

test("wrong arguments are refused", async () => {
  await assert.rejects(lead(undefined, assert.fail), /name must be a string/);
  await assert.rejects(lead("nightly", {}), /work must be a function/);
  await assert.rejects(shards("orders", 0, assert.fail), /at least 1/);
});
