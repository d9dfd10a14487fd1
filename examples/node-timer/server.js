// Every replica serves requests, and one of them runs the timer.

import { createServer } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import pg from "pg";
import { lead } from "tenure-client";

const PERIOD_MS = 1000 * Number(process.env.PERIOD ?? 5);
const FENCE = "UPDATE tenure_fences SET token = $1, writes = writes + 1 WHERE election = 'timer' AND token <= $1";

const pool = new pg.Pool({
  connectionString: process.env.DATABASE_URL,
  connectionTimeoutMillis: 5000,
  query_timeout: 5000,
  // A frozen process must not keep the fence's row locked.
  idle_in_transaction_session_timeout: 5000,
});
pool.on("error", console.error);
pool.on("connect", (db) => db.on("error", () => {})); // the next query reports the error

async function tick(token) {
  const db = await pool.connect();
  try {
    await db.query("BEGIN");
    const { rowCount } = await db.query(FENCE, [token]);
    if (rowCount === 0) throw new Error("a newer leader has written");
    await db.query("INSERT INTO ticks (token, pid) VALUES ($1, $2)", [token, process.pid]);
    await db.query("COMMIT");
    db.release();
  } catch (error) {
    db.release(true); // closing the connection rolls back
    throw error;
  }
}

async function timer(term) {
  for (;;) {
    await sleep(PERIOD_MS, undefined, { signal: term.signal }); // throws when the term ends
    if (term.held()) await tick(term.token).catch(console.error);
  }
}

const server = createServer((request, response) => response.end(`served by ${process.pid}\n`));
server.listen(Number(process.env.PORT ?? 8000), "127.0.0.1");

const stop = new AbortController();
for (const name of ["SIGINT", "SIGTERM"]) process.on(name, () => stop.abort());
try {
  await lead("timer", timer, { signal: stop.signal }); // campaigns again after a loss
} catch (error) {
  if (error !== stop.signal.reason) throw error;
}
server.close();
await pool.end();
