// A CommonJS user of the package's types, as NestJS makes one. It is compiled, and never run.

import { lead, once, start, type Election } from "tenure-client";

export const election: Election = start("nightly", { endpoint: "web-1:80" });
export const endpoint: string | undefined = election.leader()?.endpoint;
export const tried: Promise<number> = lead("nightly", (term) => term.token, { timeoutMs: 0 });
export const at: Promise<Date | undefined> = once("report", "0 3 * * *", async (term) => term.at).then(({ value }) => value);

// @ts-expect-error A job has no endpoint.
void once("report", 60_000, () => {}, { endpoint: "web-1:80" });
