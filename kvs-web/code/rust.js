// A small Rust tokenizer for syntax highlighting. It accepts any text, including code that is only half typed.

/** The kinds of tokens, in the order in which they are tried. */
const KINDS = Object.entries({
  space: /\s+/y,
  // Of a block comment, this matches only the start. `endOfComment` finds the end.
  comment: /\/\/.*|\/\*/y,
  // A raw string, an ordinary string, or a character. An unclosed string runs to the end of the text.
  string: /[bc]?r(#*)"[^]*?(?:"\1|$)|[bc]?"(?:[^"\\]|\\[^])*"?|b?'(?:[^'\\]|\\u\{\w+\}|\\x..|\\.)'/uy,
  lifetime: /'\w+/y,
  number: /\d\w*/y,
  word: /(?:r#)?[\p{L}_][\p{L}\d_]*/uy,
  sign: /[^]/uy,
});

const KEYWORDS = new Set(
  `as async await break const continue crate dyn else enum false fn for if impl in let loop match move mut pub ref
  return self static struct super trait true type unsafe use where while`.split(/\s+/),
);

/** Splits a text into tokens, each with its kind, its text and the number of its first line. */
export function tokens(source) {
  const all = [];
  let start = 0;
  let line = 1;
  while (start < source.length) {
    const { kind, end } = matchToken(source, start);
    const text = source.slice(start, end);
    all.push({ kind, text, line });
    line += text.split("\n").length - 1;
    start = end;
  }
  return all;
}

/** Returns the `kind` and the `end` of the token at `start`. There always is one, as `sign` matches any character. */
function matchToken(source, start) {
  for (const [kind, pattern] of KINDS) {
    pattern.lastIndex = start;
    if (!pattern.test(source)) continue;
    const end = source.startsWith("/*", start) ? endOfComment(source, start) : pattern.lastIndex;
    return { kind, end };
  }
}

/** Returns the position after the block comment at `start`. In Rust, block comments can be nested. */
function endOfComment(source, start) {
  let depth = 0;
  for (const match of source.slice(start).matchAll(/\/\*|\*\//g)) {
    depth += match[0] === "/*" ? 1 : -1;
    if (depth === 0) return start + match.index + match[0].length;
  }
  return source.length;
}

/** Returns the name under which the style sheet colors a token, or undefined for plain text. */
export function colorOf({ kind, text }) {
  if (["comment", "string", "number"].includes(kind)) return kind;
  if (kind !== "word") return undefined;
  if (KEYWORDS.has(text)) return "keyword";
  return /^[A-Z]/.test(text) ? "type" : undefined;
}
