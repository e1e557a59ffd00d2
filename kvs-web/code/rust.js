// Splits Rust into tokens, for their colors. scripts/excerpts has cut out the functions.

/** The kinds of tokens, in the order in which they are tried. */
const KINDS = Object.entries({
  space: /\s+/y,
  comment: /\/\/.*|\/\*/y,
  string: /[bc]?r(#*)"[^]*?(?:"\1|$)|[bc]?"(?:[^"\\]|\\[^])*"?|b?'(?:[^'\\]|\\u\{\w+\}|\\x..|\\.)'/uy,
  lifetime: /'\w+/y,
  number: /\d\w*/y,
  word: /(?:r#)?[\p{L}_][\p{L}\d_]*/uy,
  sign: /[^]/uy,
});

/** Splits a text into tokens, each with its kind, its text and the number of its first line. */
export function tokens(source) {
  const all = [];
  for (let [start, line] = [0, 1]; start < source.length;) {
    const [kind, pattern] = KINDS.find(([, pattern]) => Object.assign(pattern, { lastIndex: start }).test(source));
    const end = source.startsWith("/*", start) ? endOfComment(source, start) : pattern.lastIndex;
    const text = source.slice(start, end);
    all.push({ kind, text, line });
    line += text.split("\n").length - 1;
    start = end;
  }
  return all;
}

const KEYWORDS = new Set(
  `as async await break const continue crate dyn else enum false fn for if impl in let loop match move mut pub ref
  return self static struct super trait true type unsafe use where while`.split(/\s+/),
);

/** Returns the class that gives a token its color, if it has one. */
export function colorOf({ kind, text }) {
  if (kind === "word") return KEYWORDS.has(text) ? "keyword" : /^[A-Z]/.test(text) && "type";
  return ["comment", "string", "number"].includes(kind) && kind;
}

/** Returns where a block comment ends. It can contain others. */
function endOfComment(source, start) {
  let depth = 0;
  for (const { 0: sign, index } of source.slice(start).matchAll(/\/\*|\*\//g)) {
    depth += sign === "/*" ? 1 : -1;
    if (depth === 0) return start + index + 2;
  }
  return source.length;
}

/** Returns the innermost of these functions that contains a line. */
export const around = (functions, line) =>
  functions.findLast(({ first, text }) => first <= line && line < first + text.split("\n").length);
