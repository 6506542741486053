// Highlighting for HCL, which mdBook's build of highlight.js lacks.
hljs.registerLanguage("hcl", () => ({
  keywords: { literal: "true false null" },
  contains: [
    hljs.HASH_COMMENT_MODE,
    hljs.NUMBER_MODE,
    { className: "string", begin: /<<-?[A-Z]+$/, end: /^\s*[A-Z]+$/ },
    { className: "string", begin: /"/, end: /"/, contains: [hljs.BACKSLASH_ESCAPE, { begin: /\$\{/, end: /\}/ }] },
    { className: "keyword", begin: /\b\w+(?=( "[^"\n]*")* \{)/ },
  ],
}));
document.querySelectorAll("code.language-hcl").forEach((block) => hljs.highlightBlock(block));
