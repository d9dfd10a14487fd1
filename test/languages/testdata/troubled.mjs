// Gives work a clean-up that the script "hold" prolongs. The file "fail" makes either of them fail.
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { promisify } from "node:util";

function check() {
  if (existsSync("fail")) throw new DOMException("out_of_order", "TimeoutError");
}

export const troubled = (work) => async (term) => {
  check();
  try {
    await work(term);
  } finally {
    await promisify(execFile)("sh", ["hold"]);
    console.log("cleaned up");
    check();
  }
};
