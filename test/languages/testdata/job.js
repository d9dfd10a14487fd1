// The job. It logs its start and its end for the test, which can prolong it with the script "hold". The file "fail" makes it fail.
const { execFile } = require("node:child_process");
const { appendFileSync, existsSync } = require("node:fs");
const { setTimeout: sleep } = require("node:timers/promises");
const { promisify } = require("node:util");

exports.report = async (term, job = "report") => {
  const log = (event) => appendFileSync("runs.log", `${event} ${term.at.toISOString()} ${process.pid} ${job}\n`);
  if (existsSync("fail")) throw new Error("out_of_order");
  log("start");
  await sleep(300);
  if (existsSync("hold")) await promisify(execFile)("sh", ["hold"]);
  log(term.held() ? "end" : "lost");
};
