import assert from "node:assert/strict";
import { test } from "node:test";
import { lead } from "tenure-client";
import { listen } from "./agent.js";

test("lead sends its heartbeat", async (t) => {
  const { socket, accept } = await listen(t);
  const call = lead("nightly", () => {}, { socket, ttlMs: 120_000, heartbeatMs: 3000, signal: t.signal });
  call.catch(() => {}); // The end of the test aborts it.
  const agent = await accept();
  await agent.elect(7);
  assert.equal(agent.request.heartbeat_ms, 3000);
  await call;
});

for (const [ops, options, ignored] of [
  [[], {}, []],
  [["heartbeat", "peers"], { heartbeatMs: 3000, peerListen: "127.0.0.1" }, []],
  [["peers"], { heartbeatMs: 3000, peerListen: "127.0.0.1" }, ["heartbeat"]],
  [["heartbeat"], { heartbeatMs: 3000, peerTimeoutMs: 500 }, ["peers"]],
  [[], { heartbeatMs: 3000, peerListen: "127.0.0.1" }, []], // Each warning comes once.
]) {
  test(`an agent with [${ops}] and the options [${Object.keys(options)}] bring warnings of [${ignored}]`, async (t) => {
    const { socket, accept } = await listen(t);
    const warned = [];
    const onError = (error) => warned.push(/options for (\w+)/.exec(error.message)?.[1]);
    const call = lead("nightly", () => {}, { socket, onError, signal: t.signal, ...options });
    call.catch(() => {}); // The end of the test aborts it.
    await (await accept(ops)).elect(7);
    await call;
    assert.deepEqual(warned, ignored);
  });
}
