import js from "@eslint/js";

const globals = ["AbortController", "AbortSignal", "clearTimeout", "console", "performance", "process", "setTimeout", "URL"];

export default [
  js.configs.recommended,
  {
    languageOptions: { globals: Object.fromEntries(globals.map((name) => [name, "readonly"])) },
    rules: { eqeqeq: "error", "no-var": "error", "prefer-const": "error" },
  },
  { files: ["lib/*.js"], languageOptions: { sourceType: "commonjs" } },
];
