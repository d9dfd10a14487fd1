// The agent that the client starts. TENURE_BIN names the real command.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { test } from "node:test";
import { lead, shards } from "tenure-client";
import { aborted, manual, script, sqlite, tempDir } from "./agent.js";

test("a missing or too old tenure gives an error that says what to install", async () => {
  for (const [program, message] of [
    [join(tempDir(), "none"), /cannot start .*ENOENT.*go install/],
    [script("exit 2"), /too old.*go install/],
    [script("echo usage; exec sleep 600"), /too old.*go install/],
    [script(`echo '{"ev":"hello","v":0}'`), /too old.*go install/],
  ]) {
    await assert.rejects(lead("nightly", assert.fail, { program }), { code: "install", message });
  }
});

test("a missing socket gives an error that says what to start", async () => {
  const socket = join(tempDir(), "none");
  await assert.rejects(lead("nightly", assert.fail, { socket }), { code: "unreachable", message: /tenure agent --socket/ });
});

test("the agent's refusals reach the caller", async () => {
  await assert.rejects(lead("", assert.fail, { store: sqlite() }), { code: "invalid" });
  await assert.rejects(lead("nightly", assert.fail, { store: "nothing://" }), { code: "store" });
});

test("a program leads with TENURE_STORE alone, and then exits by itself", async () => {
  const code = `import { lead } from "tenure-client"; process.exitCode = await lead("nightly", (term) => term.held() && 42);`;
  const env = { ...process.env, TENURE_STORE: sqlite() };
  const child = spawn(process.execPath, ["--input-type=module", "-e", code], { env, stdio: ["ignore", "ignore", "pipe"] });
  child.stderr.pipe(process.stderr);
  // The agent shares the pipe, so "close" also shows that the agent has exited.
  assert.deepEqual(await once(child, "close"), [42, null]);
});

test("the next candidate leads with a greater token", async () => {
  const options = { store: sqlite(), ttlMs: 60_000 };
  const { work, started } = manual();
  const calls = [lead("nightly", work, options), lead("nightly", work, options)];
  const first = await started();
  first.resolve();
  const second = await started();
  assert.deepEqual([first.term.held(), second.term.held()], [false, true]);
  assert.ok(second.term.token > first.term.token);
  second.resolve();
  await Promise.all(calls);
});

test("a single member gets all shards", async () => {
  const stop = new AbortController();
  const seen = new Set();
  const work = (term) => {
    if (seen.add(`${term.index}/${term.count}`).size === 3) stop.abort();
    return aborted(term.signal);
  };
  await assert.rejects(shards("orders", 3, work, { store: sqlite(), ttlMs: 60_000, signal: stop.signal }), { name: "AbortError" });
  assert.deepEqual([...seen].sort(), ["0/3", "1/3", "2/3"]);
});
