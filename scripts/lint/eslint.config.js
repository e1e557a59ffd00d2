// @ts-check
import js from "@eslint/js";
import globals from "globals";

const IN_BROWSERS = ["book/**", "kvs-web/{code,embed,search}/**/*.js", "tests/e2e/**"];

export default [
  js.configs.recommended,
  { rules: { eqeqeq: "error", "no-var": "error", "prefer-const": "error" } },
  { files: IN_BROWSERS, languageOptions: { globals: globals.browser } },
  { ignores: IN_BROWSERS, languageOptions: { globals: globals.nodeBuiltin } },
  // These send some of their functions to a browser.
  { files: ["tests/speed/*.mjs"], languageOptions: { globals: globals.browser } },
];
