import { report } from "./job.js";

import cron from "node-cron";
import { once } from "tenure-client";

const calls = new Set();

cron.schedule("* * * * * *", async () => {
  const call = once("report", "* * * * * *", report);
  calls.add(call);
  await call.finally(() => calls.delete(call));
});

async function shutDown() {
  for (const task of cron.getTasks().values()) task.stop();
  await Promise.allSettled(calls); // waits for a running job
  process.exit(0);
}

process.on("SIGTERM", shutDown).on("SIGINT", shutDown);
