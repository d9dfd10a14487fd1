import fs from "node:fs";
import js from "@eslint/js";
import ts from "typescript-eslint";

// The scripts of the status page, which "build check" copies into page/, share one scope. Each may use what the others declare.
const scripts = fs.globSync("page/*.js");

const browser = ["AbortSignal", "NodeFilter", "Range", "URLSearchParams", "clearTimeout", "document", "fetch", "getSelection", "history",
  "location", "scrollTo", "setInterval", "setTimeout", "window"];

function globalsFor(script) {
  const others = scripts.filter((file) => file !== script).map((file) => fs.readFileSync(file, "utf8")).join("\n");
  const declared = [...others.matchAll(/^(let|const|class|function|async function) ([\w$]+)/gm)];
  return Object.fromEntries([
    ...browser.map((name) => [name, "readonly"]),
    ...declared.map(([, keyword, name]) => [name, keyword === "let" ? "writable" : "readonly"]),
  ]);
}

export default [
  js.configs.recommended,
  { rules: { eqeqeq: "error" } },
  ...[...ts.configs.strict, { rules: { "@typescript-eslint/explicit-module-boundary-types": "error" } }]
    .map((config) => ({ ...config, ignores: scripts })),
  ...scripts.map((script) => ({
    files: [script],
    languageOptions: { sourceType: "script", globals: globalsFor(script) },
    rules: { "no-unused-vars": ["error", { vars: "local" }], "no-var": "error", strict: ["error", "global"] },
  })),
];
