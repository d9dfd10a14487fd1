// Jobs that run each scheduled time in order.

import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { once } from "tenure-client";
import { HOUR, listen, manual, sqlite } from "./agent.js";

/** Runs a job with a period of 1 s, and lets at least two more times become outstanding. */
async function backlog() {
  const options = { store: sqlite(), inOrder: true, onError() {} };
  const first = +(await call(() => {}, options)).at;
  while (Date.now() < first + 2000) await sleep(50);
  return { options, first };
}

/** Calls once until it has a result. On a slow machine, a call can reach the next scheduled time first. */
async function call(work, options) {
  for (;;) {
    try {
      const result = await once("bill", 1000, work, options);
      if (result.state === "done") return result;
    } catch (error) {
      if (error.code !== "unreachable") throw error;
    }
  }
}

test("inOrder runs each outstanding time, and tells it the previous one", async () => {
  const { options, first } = await backlog();
  const runs = [];
  const result = await call(({ at, previous }) => runs.push([previous - first, at - first]), options);
  assert.ok(runs.length >= 2);
  assert.deepEqual(runs, runs.map((_, i) => [i * 1000, (i + 1) * 1000]));
  assert.equal(result.at - first, runs.length * 1000);
});

test("a failure blocks later calls until one may retry it", async () => {
  const { options, first } = await backlog();
  await assert.rejects(call(() => assert.fail("no database"), options), /no database/);
  await assert.rejects(call(assert.fail, options), { code: "out_of_order", message: /--skip/ });
  const runs = [];
  await call(({ at }) => runs.push(at - first), { ...options, retry: "failed" });
  assert.deepEqual(runs.slice(0, 2), [1000, 2000]);
});

test("a cancelled call asks for no further time", async (t) => {
  const { socket, accept } = await listen(t);
  const { work, started } = manual();
  const stop = new AbortController();
  const result = once("bill", HOUR, work, { socket, inOrder: 5, signal: stop.signal, onError() {} });
  const agent = await accept(["due", "in_order"]);
  assert.equal(agent.request.in_order, 5);
  await agent.elect(7);
  const { resolve } = await started();
  stop.abort();
  resolve();
  assert.deepEqual(await agent.next(), { op: "done", token: 7, complete: true, last: true });
  agent.send({ ev: "finished", state: "pending", here: true });
  agent.conn.end();
  assert.equal((await result).state, "pending");
});

test("inOrder is never dropped", async (t) => {
  const { socket, accept } = await listen(t);
  const rejected = assert.rejects(once("bill", HOUR, assert.fail, { socket, inOrder: true, onError() {} }), /too old for inOrder/);
  const agent = await accept(["due"]);
  assert.equal(agent.request, "closed");
  agent.conn.end();
  await rejected;
  for (const inOrder of [0, NaN, 1.5, "true"]) await assert.rejects(once("bill", HOUR, assert.fail, { socket, inOrder }), /inOrder must be/);
  await assert.rejects(once("bill", HOUR, assert.fail, { socket, in_order: true }), /use inOrder/);
});
