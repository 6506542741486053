import js from "@eslint/js";

export default [
  js.configs.recommended,
  {
    rules: {
      // The type checker does this, and knows the browser's globals.
      "no-undef": "off",

      curly: ["error", "multi-line"],
      eqeqeq: "error",
      "max-lines": ["error", 500],
      "max-lines-per-function": ["error", 70],
      "no-multi-assign": "error",
      "no-nested-ternary": "error",
      "no-return-assign": ["error", "always"],
      "no-sequences": "error",
      "no-shadow": "error",
      "no-unused-expressions": "error",
      "no-var": "error",
      "prefer-const": "error",
    },
  },
  // WebDriver runs these as the body of a function.
  { files: ["tests/**/*.js"], languageOptions: { sourceType: "script" } },
];
