// The job. It logs its start and its end for the test.
const { appendFileSync } = require("node:fs");
const { setTimeout: sleep } = require("node:timers/promises");

exports.report = async (term) => {
  const log = (event) => appendFileSync("runs.log", `${event} ${term.at.toISOString()} ${process.pid}\n`);
  log("start");
  await sleep(300);
  log(term.held() ? "end" : "lost");
};
