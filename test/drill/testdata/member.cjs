// A service whose function fails after 20 s while the file $BROKEN exists.
const { existsSync } = require("node:fs");
const { setTimeout: sleep } = require("node:timers/promises");
const { lead } = require("../../../clients/node/lib/index.js");

async function work(term) {
  console.log("the work begins");
  while (term.held()) {
    await sleep(20_000, undefined, { signal: term.signal });
    if (existsSync(process.env.BROKEN)) throw new Error("no broker");
  }
}

lead("work", work, { ttlMs: 30_000 });
