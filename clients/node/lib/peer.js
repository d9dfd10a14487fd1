// The two transports to an agent: a Unix socket, and the pipes of a child process. A Peer is the agent's end of either.

"use strict";

const { Buffer } = require("node:buffer");
const { spawn, spawnSync } = require("node:child_process");
const { existsSync, readSync } = require("node:fs");
const { connect } = require("node:net");
const { performance } = require("node:perf_hooks");
const { clearTimeout, setTimeout } = require("node:timers");
const { isMainThread } = require("node:worker_threads");
const { forShell, installError, TenureError } = require("./error.js");

/** How long the program waits for an agent to release its leadership. After that, the agent finishes in the background. */
const RELEASE_MS = 2500;
const KILL_MS = 30_000;

/**
 * @typedef {import("node:net").Socket} Socket
 * @typedef {object} Peer
 * @property {string} name
 * @property {Socket} input
 * @property {Socket} output
 * @property {(cause?: Error) => TenureError} absent returns the error for an agent that sent no greeting
 * @property {() => void} unref lets the program end while the peer is open
 * @property {boolean} [records] the agent was sent a job's result; recording that can take very long, so it is never killed
 * @property {(greeted: boolean) => Promise<void>} close
 */

/** @param {string} path @returns {Peer} */
function dial(path) {
  // Without allowHalfOpen, Node would close this side as soon as the agent closes its own.
  const socket = connect({ path, allowHalfOpen: true });
  return {
    name: `the agent at ${path}`,
    input: socket,
    output: socket,
    absent(cause) {
      const why = cause ? ` (${cause.message})` : "";
      return new TenureError("unreachable", `no agent answers at ${path}${why}; start \`tenure agent --socket ${forShell(path)}\``, { cause });
    },
    unref: () => void socket.unref(),
    close: async () => void socket.destroy(),
  };
}

/** @type {Set<Peer>} the agents that this thread started and that are still running */
const running = new Set();

/** Reports whether /bin/sh exists. Under --permission, a program may be allowed to start the shell but not to look at its file. */
function hasShell() {
  try {
    return existsSync("/bin/sh");
  } catch {
    return spawnSync("/bin/sh", ["-c", ":"], { stdio: "ignore" }).status === 0;
  }
}

/** @param {string} program @param {string | undefined} store @returns {Peer} */
function launch(program, store) {
  const args = ["agent", "--stdio", "-q"];
  const settings = {
    // The URL can hold a password, so it stays off the command line.
    env: store ? { ...process.env, TENURE_STORE: store } : process.env,
    detached: true, // Ctrl-C must reach only the client. The agent ends when its input does.
    windowsHide: true,
  };
  // Nobody reaps the children of a terminated worker thread. So a worker starts its agent through a shell that exits immediately, which
  // reparents the agent to process 1. The agent's input is passed as descriptor 3, because Node closes stdin when the shell exits.
  const orphan = !isMainThread && hasShell();
  const child = orphan
    ? spawn("/bin/sh", ["-c", '"$@" <&3 3<&- &', "sh", program, ...args], { ...settings, stdio: ["ignore", "pipe", "inherit", "pipe"] })
    : spawn(program, args, { ...settings, stdio: ["pipe", "pipe", "inherit"] });
  child.on("error", (error) => child.stdout?.destroy(error));
  if (!child.stdout) throw new TenureError("unreachable", `cannot start ${program}: too many open files; raise the limit`);
  const input = /** @type {Socket} */ (child.stdout);
  const output = /** @type {Socket} */ (child.stdio[orphan ? 3 : 0]);
  const ended = new Promise((resolve) => child.on("close", resolve)).then(() => running.delete(peer));

  function kill() {
    try {
      if (child.pid && !peer.records) process.kill(-child.pid, "SIGKILL");
    } catch {
      // The agent has already exited.
    }
  }

  /** @type {Peer} */
  const peer = {
    name: `${program} agent`,
    input,
    output,
    absent(cause) {
      if (cause) return installError(`cannot start ${program} (${cause.message})`, cause);
      return installError(`${program} is ${orphan ? "missing or " : ""}too old: it did not answer as \`tenure agent\``);
    },
    unref: () => [child, input, output].forEach((handle) => handle.unref?.()), // In Bun, the output has no unref.
    async close(greeted) {
      output.destroy();
      // An agent that sent its greeting may hold a leadership, so give it time to release that.
      const killer = setTimeout(kill, greeted ? KILL_MS : 0).unref();
      await new Promise((resolve) => {
        const patience = setTimeout(resolve, RELEASE_MS);
        void ended.then(() => resolve([killer, patience].forEach(clearTimeout)));
      });
      peer.unref();
    },
  };
  running.add(peer);
  return peer;
}

/** Stops this thread's agents, and waits up to RELEASE_MS for them to exit. It blocks, because an exiting program has no event loop. */
function endAgents() {
  for (const { output } of running) output.destroy();
  const deadline = performance.now() + RELEASE_MS;
  for (const { input } of running) {
    while (typeof readNow(input) === "string" && performance.now() < deadline) block(2);
  }
}

/** @param {number} ms */
const block = (ms) => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

/**
 * Reads from a socket or pipe synchronously. Node has no public API to do that, or to wait for a child without the event loop, so this
 * uses the private _handle. That fails in Deno, and for pipes in Bun.
 *
 * @param {any} pipe
 * @returns {string | undefined | null} the available data, undefined at EOF, or null if a synchronous read is not possible
 */
function readNow(pipe) {
  try {
    const buffer = Buffer.allocUnsafe(64 * 1024);
    return buffer.toString("utf8", 0, readSync(pipe._handle.fd, buffer)) || undefined;
  } catch (error) {
    const { code } = /** @type {NodeJS.ErrnoException} */ (error);
    if (code === "EAGAIN") return "";
    return code === "ECONNRESET" ? undefined : null;
  }
}

module.exports = { block, dial, endAgents, launch, readNow, RELEASE_MS };
