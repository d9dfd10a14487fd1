// A program that TENURE_STORE has not reached. TENURE_BIN names the real command.

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { lead } from "tenure-client";
import { tempDir } from "./agent.js";

test("only a named store is used", async () => {
  process.env.XDG_STATE_HOME = tempDir();
  delete process.env.TENURE_STORE;
  const exists = () => existsSync(join(process.env.XDG_STATE_HOME, "tenure/tenure.db"));
  await assert.rejects(lead("nightly", assert.fail), { code: "store", message: /no store is named/ });
  assert.equal(exists(), false);
  assert.equal(await lead("nightly", exists, { store: "local" }), true);
});
