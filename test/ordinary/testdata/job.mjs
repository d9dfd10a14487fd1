// The job. It reports to the test's ledger, and works until the ledger answers.
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { connect } from "node:net";
import { hostname } from "node:os";

/**
 * @param {string} name
 * @param {{at?: Date}} [term]
 */
export async function work(name, term) {
  const [address, port] = String(process.env.LEDGER).split(":");
  const ledger = connect(Number(port), address);
  ledger.write(`${name} ${hostname()} ${term?.at?.toISOString() ?? ""}\n`);
  await once(ledger, "data");
  try {
    if (name === "minutely") writeFileSync(`result${Date.now()}`, name);
    ledger.write("done\n");
  } finally {
    ledger.end();
  }
  await once(ledger, "finish");
}
