// The shared agent, and the calls that the first agent lacked. TENURE_BIN names the real command.

import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once as event } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { Worker } from "node:worker_threads";
import { lead, once, start } from "tenure-client";
import { aborted, HOUR, manual, script, sqlite, tempDir } from "./agent.js";

/** Options whose agents write down their PIDs. */
function watched() {
  const file = join(tempDir(), "pids");
  const program = script(`echo $$ >>'${file}'; exec '${process.env.TENURE_BIN}' "$@"`);
  return { options: { program, store: sqlite(), ttlMs: 60_000 }, pids: () => readFileSync(file, "utf8").trim().split("\n").map(Number) };
}

async function until(condition) {
  while (!condition()) await sleep(10); // The condition has no event. The test's timeout is the limit.
}

/** The state and the parent of a process, or nothing if it is gone. */
function stat(pid) {
  try {
    const [state, parent] = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ")[1].split(" ");
    return { state, parent: Number(parent) };
  } catch {
    return {};
  }
}
const linux = { skip: !existsSync("/proc/self/stat") && "needs /proc" };

test("tries, jobs and campaigns share one agent", async (t) => {
  const { options, pids } = watched();
  const tryOnce = () => lead("nightly", (term) => term.token, { ...options, timeoutMs: 0 });
  assert.ok((await tryOnce()) < (await tryOnce()));

  const first = start("nightly", { ...options, id: "first", endpoint: "web-1:80" });
  t.after(first.stop);
  await until(first.held);
  await assert.rejects(tryOnce(), { code: "taken", message: /first/ });
  await assert.rejects(lead("nightly", assert.fail, { ...options, timeoutMs: 200 }), { code: "taken" });
  const second = start("nightly", options);
  t.after(second.stop);
  await until(second.leader);
  assert.deepEqual([second.held(), second.leader()], [false, first.leader()]);
  await first.stop();
  await until(second.held);

  const results = await Promise.all([1, 2, 3].map(() => once("report", 24 * HOUR, (term) => term.at, options)));
  const runs = results.filter(({ here }) => here);
  assert.ok(runs.length > 0 && results.every(({ state }) => state === "done"));
  assert.equal(runs.length, new Set(results.map(({ at }) => +at)).size); // Midnight can come between the calls.
  assert.deepEqual(runs[0].value, runs[0].at);
  assert.equal(pids().length, 1);
});

test("a call that has returned leaves its seat and its ID free", async () => {
  const options = { store: sqlite(), ttlMs: 60_000, id: "web-1" };
  const tryToLead = () => lead("nightly", () => {}, { ...options, timeoutMs: 0 });
  for (let i = 0; i < 5; i++) {
    await lead("nightly", () => {}, options);
    await lead("nightly", () => {}, options);
    await tryToLead();
  }
});

test("a shared agent that dies is replaced", async () => {
  const { options, pids } = watched();
  const { work, started } = manual();
  const rejected = assert.rejects(once("report", HOUR, work, { ...options, onError() {} }), { code: "unreachable" });
  const first = await started();
  process.kill(pids()[0], "SIGKILL");
  await aborted(first.term.signal);
  first.resolve();
  await rejected;
  assert.equal(await lead("nightly", () => "second", options), "second");
});

test("a call has its own agent if the socket cannot be made", async () => {
  const program = script(`TMPDIR=/dev/null XDG_RUNTIME_DIR=/dev/null exec '${process.env.TENURE_BIN}' "$@"`);
  assert.equal(await lead("nightly", (term) => term.held(), { program, store: sqlite(), ttlMs: 60_000 }), true);
});

// As process 1, the program takes its agent with it. So the seat must be free before the last listener of "exit" runs.
test("process.exit() ends the term, and waits for the agent", linux, async (t) => {
  const { options, pids } = watched();
  const code = `require("tenure-client").lead("nightly", (term) => {
    const began = Date.now();
    process.on("exit", () => {
      require("node:fs").writeSync(1, JSON.stringify({ held: term.held(), ms: Date.now() - began }));
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
    });
    process.exit();
  }, ${JSON.stringify(options)})`;
  const child = spawn(process.execPath, ["--input-type=commonjs", "-e", code], { stdio: ["ignore", "pipe", "inherit"] });
  t.after(() => child.kill("SIGKILL"));
  const { held, ms } = JSON.parse((await event(child.stdout, "data"))[0]);
  assert.equal(held, false);
  if (ms >= 2000) return t.skip("the machine has stalled, so the client may have stopped waiting");
  if (stat(pids()[0]).state !== "Z") process.kill(pids()[0], "SIGKILL");
  assert.equal(await lead("nightly", () => "free", { ...options, timeoutMs: 0 }), "free");
});

test("a terminated worker frees its seat, and leaves no zombie", linux, async () => {
  const { options, pids } = watched();
  const code = `const { parentPort, workerData } = require("node:worker_threads");
    require(workerData.client).lead("nightly", () => new Promise(() => parentPort.postMessage("leads")), workerData.options);`;
  const client = createRequire(import.meta.url).resolve("tenure-client");
  const worker = new Worker(code, { eval: true, workerData: { client, options } });
  await event(worker, "message");
  await worker.terminate();
  await until(() => [undefined, "Z"].includes(stat(pids()[0]).state));
  assert.notEqual(stat(pids()[0]).parent, process.pid);
  assert.equal(await lead("nightly", () => "free", options), "free");
});

test("a worker leads under the permission model, which hides /bin/sh", () => {
  const client = createRequire(import.meta.url).resolve("tenure-client");
  const work = `require(${JSON.stringify(client)}).lead("nightly", () => console.log("leads"))`;
  const code = `new (require("node:worker_threads").Worker)(${JSON.stringify(work)}, { eval: true })`;
  const model = process.allowedNodeEnvironmentFlags.has("--permission") ? "--permission" : "--experimental-permission";
  const flags = [model, `--allow-fs-read=${dirname(dirname(client))}`, "--allow-child-process", "--allow-worker", "--no-warnings"];
  const env = { ...process.env, TENURE_STORE: sqlite() };
  assert.equal(execFileSync(process.execPath, [...flags, "-e", code], { env, encoding: "utf8" }), "leads\n");
});

for (const [end, failed] of [["null", false], ["process.exit(0)", false], ["process.exit(1)", true], ["process.kill(process.pid, 9)", true]]) {
  test(`a leader that ends with ${end} leaves ${failed ? "an" : "no"} outage`, async () => {
    const env = { ...process.env, TENURE_STORE: sqlite() };
    const client = JSON.stringify(createRequire(import.meta.url).resolve("tenure-client"));
    // The agent shares the program's stderr, so "close" also waits for the agent.
    const child = spawn(process.execPath, ["-e", `require(${client}).lead("nightly", () => ${end}, { ttlMs: 600_000 })`], { env });
    child.stderr.resume();
    await event(child, "close");
    const status = execFileSync(process.env.TENURE_BIN, ["status", "nightly"], { env, encoding: "utf8", stdio: "pipe" });
    assert.equal(status.includes("outage:"), failed, status);
  });
}

for (const [call, change, agents] of [["job", "", 1], ["job", "process.env.PGPASSWORD = 'new'", 2], ["term", "", 2]]) {
  test(`two ${call}s a day apart need ${agents} agents${change && " if the environment changes"}`, () => {
    const { options, pids } = watched();
    const code = `const timers = require("node:timers");
      let becomeIdle;
      timers.setTimeout = (f, ms, ...args) => (ms === 90_000 && (becomeIdle = f), setTimeout(f, ms, ...args));
      const { lead, once } = require("tenure-client");
      const options = ${JSON.stringify(options)};
      const job = () => once("report", ${HOUR}, () => {}, options);
      const term = () => lead("nightly", () => {}, options);
      ${call}().then(() => { becomeIdle(); ${change} }).then(${call});`;
    execFileSync(process.execPath, ["-e", code]);
    assert.equal(pids().length, agents);
  });
}
