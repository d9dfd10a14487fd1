// A user of the package's types. It is compiled, and never run.

import { lead, leader, once, shards, TenureError } from "tenure-client";

export const token: number = await lead("nightly", async (term) => term.token, { signal: AbortSignal.timeout(1000) });
export const endpoint: string | undefined = (await leader("nightly"))?.endpoint;
export const code = (error: unknown): string => (error instanceof TenureError ? error.code : "");
await lead("nightly", () => {}, { store: process.env.STORE, ttlMs: undefined, onError: undefined });
export const previous: Date | undefined = (await once("invoices", "@monthly", (term) => term.previous, { inOrder: true })).value;

// @ts-expect-error An election's term has no shard.
await lead("nightly", (term) => term.shard);
// @ts-expect-error Shards have no priority.
await shards("orders", 64, (term) => term.index, { priority: 1 });
