// Work that outlives its term, in whole programs, with an agent that the test plays.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createRequire } from "node:module";
import { test } from "node:test";
import { HOUR, listen } from "./agent.js";

const LOST = { cause: "expired", lost: true };
const CLEAN = { cause: "drained", lost: false };
const PRELUDE = `
  const { lead, once, shards, start } = require(${JSON.stringify(createRequire(import.meta.url).resolve("tenure-client"))});
  const { setTimeout: sleep } = require("node:timers/promises");
  const begin = () => require("node:fs").writeSync(1, "begun");
  const block = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
  async function waits() { begin(); await sleep(600_000); }
  function spins() { begin(); for (;;); }
  function reads() { begin(); require("node:child_process").execSync("cat", { stdio: ["inherit", "ignore", "ignore"] }); }
  async function lingers(term) { begin(); while (term.held()) await sleep(10); await sleep(600); process.exit(0); }
`;

/** Grants a term. Once the work has begun, it sends stop, or hangs up if that is null. */
async function play(t, program, stop, { left = HOUR, ...elected } = {}) {
  const { socket, accept } = await listen(t);
  const child = spawn(process.execPath, ["--input-type=commonjs", "-e", PRELUDE + program], { env: { ...process.env, TENURE_AGENT: socket } });
  t.after(() => child.kill("SIGKILL"));
  let errors = "";
  child.stderr.on("data", (text) => (errors += text));
  const closed = once(child, "close");
  const agent = await accept();
  agent.conn.on("error", () => {}); // The program may exit with unread lines.
  const term = { token: 7, shard: agent.request.shards && "0" };
  agent.send({ ev: "elected", ...term, stop_ms: 400, ...elected });
  await agent.next();
  agent.send({ ev: "valid", token: 7, left_ms: left });
  await once(child.stdout, "data");
  if (stop) agent.send({ ev: "stop", ...term, ...stop });
  else if (stop === null) agent.conn.destroy();
  const [code, signal] = await closed;
  return { end: code ?? signal, errors, last: errors.trimEnd().split("\n").at(-1) };
}

for (const [name, program, stop, options, what] of [
  ["a leader", 'lead("e", waits)', LOST, {}, 'waits for "e"'],
  ["a handle's work", 'start("e", waits)', LOST, {}, "waits"],
  ["a shard", 'shards("e", 1, waits)', LOST, {}, 'waits for shard 0 of "e"'],
  ["a job", 'once("e", 60_000, waits)', LOST, {}, "waits"],
  ["a hung leader", 'lead("e", waits)', CLEAN, { hung_ms: 1 }, "waits"],
  ["a blocked leader without an agent", 'lead("e", spins)', null, { left: 2000 }, "spins"],
  ["a blocked job without an agent", 'once("e", 60_000, spins)', null, { left: 2000 }, "spins"],
  ["a blocked job that is lost", 'once("e", 60_000, spins)', LOST, { left: 2000 }, "spins"],
  ["a native call", 'lead("e", reads)', undefined, { left: 2000 }, "reads"],
]) {
  test(`${name} ends the process`, async (t) => {
    const { end, errors, last } = await play(t, program, stop, options);
    // On a busy machine, the last resort can come first.
    assert.ok(end === 1 || end === "SIGKILL", errors);
    assert.match(last, new RegExp(`process exits.*${what}.*neverExit`));
    if (what === "spins" && end === 1) assert.match(errors, /at spins/);
  });
}

for (const [name, program, stop, options] of [
  ["neverExit", 'lead("e", lingers, { neverExit: true })', LOST],
  ["an old agent", 'lead("e", lingers)', LOST, { stop_ms: undefined }],
  ["work that returns in time", 'lead("e", lingers)', LOST, { stop_ms: HOUR }],
  ["a shard after a clean stop", 'shards("e", 1, lingers)', CLEAN],
  ["a deposed leader before its deadline", 'lead("e", lingers)', { cause: "deposed", lost: true }],
  ["a disconnected leader before its deadline", 'lead("e", lingers)', null],
  ["a handle", 'const e = start("e"); setInterval(() => e.held() && (begin(), block(3000), process.exit(0)), 10)', undefined, { left: 2000 }],
  ["work that has returned", 'lead("e", begin).then(() => block(3000))', undefined, { left: 2000 }],
  ["a blocked job", 'once("e", 60_000, () => (begin(), block(3000), process.exit(0)))', undefined, { left: 2000 }],
  [
    "a blocked job, which still gets the lines that the watchdog has read",
    'once("e", 60_000, (term) => (begin(), block(3000), process.exit(term.cause === "drained" ? 0 : 3)))',
    CLEAN,
    { left: 2000 },
  ],
]) {
  test(`the process lives on with ${name}`, async (t) => {
    const { end, errors } = await play(t, program, stop, options);
    assert.equal(end, 0, errors);
  });
}
