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
