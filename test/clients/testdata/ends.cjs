// The program of TestEnds: ends.cjs RUNTIME KIND FUNCTION PROGRAM. ends_test.go has the words.

const { execSync } = require("node:child_process");
const { once: event } = require("node:events");
const { existsSync, writeSync } = require("node:fs");
const { setTimeout: sleep } = require("node:timers/promises");
const { lead, once, start } = require(process.env.CLIENT);

const [kind, does, program] = process.argv.slice(3);
const stop = new AbortController();
const options = { ttlMs: 1000 * process.env.TTL, signal: stop.signal };
if (process.env.RETRY && kind === "job") options.retry = process.env.RETRY;
const say = (word) => writeSync(1, `${word}\n`);

async function work(term) {
  if (program === "exits inside") await process.on("SIGTERM", onTerm);
  say("begun");
  if (does === "subscribes") return event(term.signal, "abort");
  if (does === "raises its cancellation") return sleep(600_000, undefined, { signal: term.signal });
  if (does === "blocks") return execSync("until [ -e go ]; do sleep 0.05; done"), say("unblocked"), term.held();
  while (does === "polls" ? term.held() : !existsSync("go")) await sleep(20);
  if (does === "throws") throw new Error("broken");
  if (does === "throws in a timer") await new Promise(() => setTimeout(() => JSON.parse("")));
  if (does === "gives up") term.giveUp();
  if (does.startsWith("exits")) process.exit(Number(does.at(-1)));
}

/** Ends the program as the last words say. */
function quit(words) {
  if (words.endsWith("dies")) process.kill(process.pid, "SIGKILL");
  else if (words.endsWith("throws")) queueMicrotask(() => JSON.parse(""));
  else process.exit(Number(words.at(-1)));
}

let running;

function job(term) {
  if (does.startsWith("returns no promise")) return say("begun"), queueMicrotask(() => quit(does));
  running = work(term);
  if (program.startsWith("awaits first")) awaitAndQuit();
  return running;
}

function awaitAndQuit() {
  const end = () => quit(program);
  running.then(end, end);
}

function onTerm() {
  if (program.startsWith("awaits and")) awaitAndQuit();
  say("signalled");
  if (program.startsWith("exits")) process.exit(0);
  if (program.includes("cancels")) stop.abort();
  if (program === "signals itself" && process.listenerCount("SIGTERM") === 1) process.off("SIGTERM", onTerm).kill(process.pid);
}

async function main() {
  if (kind === "job") return say((await once("e", "@yearly", job, options)).state);
  if (kind === "leader") return lead("e", work, options);
  const handle = start("e", options);
  while (!handle.held()) await sleep(20);
  await work(handle);
  await handle.stop();
}

if (program && program !== "exits inside") process.on("SIGTERM", onTerm);
main();
