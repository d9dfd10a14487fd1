import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { start } from "tenure-client";
import { beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { relay, report } from "./app.js";

vi.setConfig({ testTimeout: 60_000 });
beforeEach(() => {
  vi.stubEnv("TENURE_STORE", `sqlite:${mkdtempSync(`${tmpdir()}/tenure-`)}/tenure.db`);
  vi.stubEnv("TENURE_AGENT", "");
});

test("the report is sent once", async () => {
  const send = vi.fn();
  await Promise.all([report(send), report(send)]); // as on two replicas
  expect(send).toHaveBeenCalledOnce();
});

test("the relay hands over", async () => {
  const sent = [];
  const replicas = [1, 2].map(() => start("relay", (term) => relay(term, (token) => sent.push(token))));
  onTestFinished(() => Promise.all(replicas.map((replica) => replica.stop())));
  await vi.waitUntil(() => sent.length === 1, 30_000);
  await replicas.find((replica) => replica.held()).stop(); // waits until relay has returned
  await vi.waitUntil(() => sent.length === 2, 30_000);
  expect(sent[1]).toBeGreaterThan(sent[0]);
});
