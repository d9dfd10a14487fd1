// Exits the process if work is still running when another member is about to lead.
//
// A member that has lost the store cannot ask its successor to wait, and nothing can interrupt a promise. So each running function has an
// exit time, which moves forward with every answer of the agent. A timer of the main thread enforces it. In case its event loop is
// blocked, or the work runs in another thread, a worker thread keeps a copy of that time, and acts a moment later.
//
// A worker cannot exit the process. So it interrupts the main thread through the inspector, which also yields the stack. That does not work
// in a native call such as execSync, so its last resort is to kill the process.
//
// A job may block past its deadline while the agent holds its lease, so it has no exit time until the run is lost. To learn of the loss,
// the worker reads the job's connection once the deadline has passed. It leaves the bytes in a Tap, for the job's own thread.

"use strict";

const { Buffer } = require("node:buffer");
const { writeSync } = require("node:fs");
const { performance } = require("node:perf_hooks");
const { clearTimeout, setTimeout } = require("node:timers");
const { isMainThread, Worker } = require("node:worker_threads");

const MAX_TIMER_MS = 2 ** 31 - 1;
/** The time between polls for a blocked job, and between the steps of an exit. */
const STEP_MS = 50;
/** A tap's memory begins with two integers: its state, and the number of bytes that follow. */
const [OPEN, BUSY, CLOSED] = [0, 1, 2];
const HEADER = 8;

// The worker's code is a string, because bundlers would drop a file, and rewrite a function.
const WORKER = String.raw`
const { readSync, writeSync } = require("node:fs");
const { performance } = require("node:perf_hooks");
const { parentPort, receiveMessageOnPort } = require("node:worker_threads");
const watches = new Map();
let timer;

function receive(watch, queuedMs = 0) {
  const sent = performance.now() - queuedMs;
  if (!watch.line) watches.delete(watch.id);
  else if (!watches.get(watch.id)?.lost) watches.set(watch.id, { ...watch, exitAt: sent + watch.exitMs, lapsesAt: sent + watch.lapsesMs });
}

function drain(queuedMs = () => 0) {
  for (let next; (next = receiveMessageOnPort(parentPort)); ) receive(next.message, queuedMs(next.message));
}

function isLost({ fd, memory }) {
  const [header, bytes] = [new Int32Array(memory, 0, 2), Buffer.from(memory, ${HEADER})];
  if (header[1] === bytes.length || Atomics.compareExchange(header, 0, ${OPEN}, ${BUSY}) !== ${OPEN}) return false;
  try {
    const count = readSync(fd, bytes, header[1], bytes.length - header[1], null);
    header[1] += count;
    return count === 0 || /"lost":true|"ev":"error"/.test(bytes.toString("latin1", 0, header[1]));
  } catch (error) {
    return error.code === "ECONNRESET";
  } finally {
    Atomics.store(header, 0, ${OPEN});
  }
}

function exit({ line, stepMs }) {
  try {
    const session = new (require("node:inspector").Session)();
    session.connectToMainThread();
    session.post("Runtime.evaluate", { includeCommandLineAPI: true, expression: "(" + exitMain + ")(require, " + JSON.stringify(line) + ")" });
  } catch {}
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2 * stepMs);
  try {
    writeSync(2, line);
  } finally {
    process.kill(process.pid, "SIGKILL");
    // Process 1 of a container survives any signal that it sends itself, but not a trap.
    require("node:v8").setFlagsFromString("--allow-natives-syntax");
    new Function("%SystemBreak()")();
  }
}

// Runs in the main thread, on top of the stack that blocks it. Closing the descriptor hides Node's line about a debugger.
function exitMain(require, line) {
  try {
    Error.stackTraceLimit = 32;
    const frames = String(new Error().stack).split("\n").slice(3);
    require("node:fs").writeSync(2, (frames.length ? ["Stack of the blocked main thread:", ...frames, line] : [line]).join("\n"));
    require("node:fs").closeSync(2);
  } finally {
    process.reallyExit(1);
  }
}

function check() {
  drain();
  let next = Infinity;
  for (const watch of watches.values()) {
    const now = performance.now();
    if (watch.tap && now >= watch.lapsesAt && isLost(watch.tap)) {
      // This time is final: the job's own thread learns of the loss later.
      Object.assign(watch, { lost: true, tap: undefined, exitAt: now + watch.stopMs - watch.stepMs });
    }
    if (now >= watch.exitAt + watch.stepMs) return exit(watch);
    next = Math.min(next, watch.exitAt + watch.stepMs, watch.tap ? Math.max(watch.lapsesAt, now + watch.stepMs) : Infinity);
  }
  clearTimeout(timer);
  if (next < Infinity) timer = setTimeout(check, Math.min(Math.max(next - performance.now(), 1), ${MAX_TIMER_MS}));
}

// The first messages have waited for this thread to start.
drain(({ sentAt }) => Math.min(Math.max(performance.timeOrigin + performance.now() - sentAt, 0), 2000));
parentPort.on("message", (watch) => (receive(watch), check()));
check();
`;

/** @type {Worker | null | undefined} null if this runtime, or its --permission, allows no worker */
let worker;
let lastId = 0;

/** @param {object} message */
function tellWorker(message) {
  if (worker === undefined) {
    try {
      // Without the program's flags and NODE_OPTIONS, the worker does not run its preloaded modules.
      worker = new Worker(WORKER, { eval: true, execArgv: [], env: {} }).on("error", () => (worker = null));
      worker.unref();
    } catch {
      worker = null;
    }
  }
  worker?.postMessage(message);
}

/** Lets the worker read a connection. Close it before the descriptor, whose number may be reused. */
class Tap {
  memory = new SharedArrayBuffer(HEADER + 64 * 1024);
  #header = new Int32Array(this.memory, 0, 2);

  /** @param {number} fd */
  constructor(fd) {
    this.fd = fd;
  }

  /** Returns what the worker has read since the last call. */
  take(close = false) {
    let state;
    do state = Atomics.compareExchange(this.#header, 0, OPEN, BUSY);
    while (state === BUSY); // The worker's read does not block.
    const text = Buffer.from(this.memory, HEADER, this.#header[1]).toString();
    this.#header[1] = 0;
    Atomics.store(this.#header, 0, close ? CLOSED : state);
    return text;
  }
}

/** Watches one call of the user's function. */
class Watch {
  #id = ++lastId;
  /** @type {NodeJS.Timeout | undefined} */
  #timer;

  /** @param {string} what names the function and its term @param {number} stopMs @param {Tap} [tap] the connection of a patient job */
  constructor(what, stopMs, tap) {
    this.line =
      `tenure: the process exits, because ${what} has ended: make it return when term.signal aborts, and do not block the event loop; ` +
      "if the work is fenced, pass neverExit: true\n";
    this.stopMs = stopMs;
    this.tap = tap;
  }

  /** Sets the exit time and the term's deadline, both by performance.now(). @param {number} exitAt @param {number} deadline */
  set(exitAt, deadline) {
    const { line, stopMs } = this;
    const now = performance.now();
    clearTimeout(this.#timer);
    if (isMainThread && exitAt - now <= MAX_TIMER_MS) this.#timer = setTimeout(() => this.#exit(), Math.max(exitAt - now, 1)).unref();
    const tap = this.tap && exitAt === Infinity ? { fd: this.tap.fd, memory: this.tap.memory } : undefined;
    const times = { sentAt: performance.timeOrigin + now, exitMs: exitAt - now, lapsesMs: deadline - now };
    tellWorker({ id: this.#id, line, tap, stopMs, stepMs: Math.min(STEP_MS, stopMs / 8), ...times });
  }

  end() {
    clearTimeout(this.#timer);
    tellWorker({ id: this.#id });
  }

  #exit() {
    // process.exit would run the program's "exit" listeners, which can take long, and test runners replace it.
    const { reallyExit = process.exit } = /** @type {any} */ (process);
    try {
      writeSync(2, this.line);
    } finally {
      reallyExit.call(process, 1);
    }
  }
}

exports.MAX_TIMER_MS = MAX_TIMER_MS;
exports.Tap = Tap;
exports.Watch = Watch;
