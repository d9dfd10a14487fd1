// The program through which the shared cases in ../cases.json test this client. ../README.md specifies its behavior.

import { createInterface } from "node:readline";
import { lead, once, shards, TenureError } from "tenure-client";

const [mode, name, argument] = process.argv.slice(2);
const quit = new AbortController();
/** @type {Map<string, {term: import("tenure-client").Term & {epoch?: number}, finish: () => void, fail: (error: Error) => void}>} */
const terms = new Map();

/** @param {import("tenure-client").Term & {shard?: string}} term */
async function work(term) {
  const key = `${term.token} ${term.shard ?? "-"}`;
  const ended = () => console.log(`ended ${key} ${term.cause}`);
  term.signal.addEventListener("abort", ended);
  console.log(`start ${key}`);
  try {
    await new Promise((resolve, fail) => terms.set(key, { term, finish: () => resolve(undefined), fail }));
  } finally {
    term.signal.removeEventListener("abort", ended);
  }
}

const input = createInterface({ input: process.stdin });
input.on("close", () => process.exit());
input.on("line", (line) => {
  const [command, ...words] = line.split(" ");
  const key = words.slice(-2).join(" ");
  if (command === "quit") quit.abort();
  if (command === "finish") terms.get(key)?.finish();
  if (command === "fail") terms.get(key)?.fail(Object.assign(new Error("broken"), { name: "RuntimeError" }));
  if (command === "epoch") console.log(`epoch ${key} ${terms.get(key)?.term.epoch}`);
  if (command === "block") Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, Number(words[0]));
  if (command === "block" || command === "held") console.log(`held ${key} ${terms.get(key)?.term.held()}`);
});

/** @param {unknown} error */
function onError(error) {
  const trouble = error instanceof TenureError && error.name === "TenureWarning" && !["overdue", "lost"].includes(error.code);
  if (trouble) console.log(`trouble ${error.message}`);
  else console.error(error);
}

try {
  const options = { signal: quit.signal, onError, neverExit: true };
  if (mode === "shards") await shards(name, Number(argument), work, options);
  else if (mode === "once") await once(name, argument, work, options).then(({ state, here }) => console.log(`finished ${state} ${here}`));
  else await lead(name, work, { ...options, ...(mode === "try" ? { timeoutMs: 0 } : { requeue: true }) });
} catch (error) {
  if (mode === "try" && error instanceof TenureError && ["taken", "unreachable"].includes(error.code)) console.log(error.code);
  else if (error !== quit.signal.reason) console.log(`error ${error instanceof Error ? error.message : error}`);
}
input.close();
