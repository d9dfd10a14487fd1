// An agent that a test plays by hand.

import assert from "node:assert/strict";
import { EventEmitter, on, once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";

export const HOUR = 3_600_000;

// A shared agent outlives its test, so its store goes last, after the client's own listener has ended the agent.
const root = mkdtempSync(join(tmpdir(), "tenure-"));
process.once("beforeExit", () => process.on("exit", () => rmSync(root, { recursive: true, force: true, maxRetries: 10 })));

export const tempDir = () => mkdtempSync(join(root, "d"));

/** Listens on a socket. accept() greets the next client and reads its first line. */
export async function listen(t) {
  const socket = join(tempDir(), "a.sock");
  const server = createServer({ allowHalfOpen: true }).listen(socket);
  const connections = on(server, "connection");
  t.after(() => server.close());
  await once(server, "listening");

  async function accept(ops = ["due"]) {
    const [conn] = (await connections.next()).value;
    t.after(() => conn.destroy());
    const lines = createInterface({ input: conn })[Symbol.asyncIterator]();
    const agent = {
      conn,
      send: (...events) => conn.write(events.map((event) => JSON.stringify(event) + "\n").join("")),
      /** The client's next line, or "closed". */
      async next() {
        const { done, value } = await lines.next();
        return done ? "closed" : JSON.parse(value);
      },
      async elect(token, shard) {
        agent.send({ ev: "elected", token, shard });
        const ask = await agent.next();
        assert.equal(ask.op, "ask");
        agent.send({ ev: "valid", token: ask.token, left_ms: HOUR });
      },
    };
    agent.send({ ev: "hello", v: 1, ops });
    agent.request = await agent.next();
    return agent;
  }
  return { socket, accept };
}

/** Work that a test ends by hand. started() gives the next call's term, resolve and reject. */
export function manual() {
  const target = new EventEmitter();
  const calls = [];
  return {
    calls,
    work: (term) =>
      new Promise((resolve, reject) => {
        calls.push({ term, resolve, reject });
        target.emit("call");
      }),
    async started() {
      if (calls.length === 0) await once(target, "call");
      return calls.shift();
    },
  };
}

export const sqlite = () => `sqlite:${join(tempDir(), "tenure.db")}`;

export function script(text) {
  const path = join(tempDir(), "tenure");
  writeFileSync(path, `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  return path;
}

export const aborted = (signal) => signal.aborted || once(signal, "abort");
