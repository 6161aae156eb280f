import js from "@eslint/js";
import globals from "globals";

const files = ["labctl/web/frontend/**/*.js", "tests/labctl/web/frontend/**/*.js"];

export default [
  { ignores: ["*", "!labctl/", "labctl/*", "!labctl/web/", "labctl/web/*", "!labctl/web/frontend/", "labctl/web/frontend/workers/offline.js", "!tests/", "tests/*", "!tests/labctl/", "tests/labctl/*", "!tests/labctl/web/", "tests/labctl/web/*", "!tests/labctl/web/frontend/"] },
  {
    files,
    languageOptions: { globals: globals.browser },
    rules: { ...js.configs.recommended.rules, eqeqeq: "error", "no-var": "error", "prefer-const": "error" },
  },
];
