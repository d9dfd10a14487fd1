// Asking who leads, and the fields that name a leader or a try. TENURE_BIN names the real command.

import assert from "node:assert/strict";
import { test } from "node:test";
import { lead, leader, once, start } from "tenure-client";
import { listen, manual, sqlite } from "./agent.js";

test("leader, a refused try and a handle name the same term", async (t) => {
  const store = sqlite();
  assert.equal(await leader("nightly", { store }), undefined);
  const { work, started } = manual();
  const election = start("nightly", work, { store, id: "a", endpoint: "a:80", ttlMs: 60_000 });
  const { term, resolve } = await started();
  t.after(() => (resolve(), election.stop()));
  const want = { member: "a", endpoint: "a:80", token: term.token };
  assert.deepEqual(await leader("nightly", { store }), want);
  for (const timeoutMs of [0, 200]) await assert.rejects(lead("nightly", assert.fail, { store, timeoutMs }), { code: "taken", leader: want });
  await assert.rejects(leader("", { store }), { code: "invalid" });
  assert.equal(election.term(), term);
  void election.stop();
  assert.equal(election.term(), undefined);
});

test("a burst of questions needs one connection", async (t) => {
  const { socket, accept } = await listen(t);
  const calls = Array.from({ length: 100 }, () => leader("nightly", { socket }));
  const agent = await accept();
  assert.deepEqual(agent.request, { op: "leader", v: 1, election: "nightly" });
  agent.send({ ev: "leader", member: "a", token: 7 });
  for (const found of await Promise.all(calls)) assert.equal(found.member, "a");
});

test("a job knows the number of its try", async () => {
  const seen = [];
  const work = (term) => assert.equal(seen.push(term.attempt), 2);
  await once("report", "@yearly", work, { store: sqlite(), retries: 1, retryDelayMs: 1, onError() {} });
  assert.deepEqual(seen, [1, 2]);
});

test("a nested lead says what it waits for", async () => {
  const options = { store: sqlite(), ttlMs: 60_000 };
  const inner = () => lead("nested", assert.fail, { ...options, onError: assert.fail });
  await assert.rejects(lead("nested", inner, options), { code: "nested", message: /"nested".*this process/ });
});
