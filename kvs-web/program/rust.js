// Reads Rust as far as showing it needs: its tokens, and where its functions begin and end.
// This runs in the browser, for colors and for the files in a user's module. scripts/excerpts reads kvs-core.

/** The kinds of tokens, in the order in which they are tried. */
const KINDS = Object.entries({
  space: /\s+/y,
  comment: /\/\/.*|\/\*/y,
  string: /[bc]?r(#*)"[^]*?"\1|[bc]?"(?:[^"\\]|\\[^])*"|b?'(?:[^'\\]|\\u\{\w+\}|\\x..|\\.)'/uy,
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

/** Returns where a block comment ends. It can contain others. */
function endOfComment(source, start) {
  let depth = 0;
  for (const { 0: sign, index } of source.slice(start).matchAll(/\/\*|\*\//g)) {
    depth += sign === "/*" ? 1 : -1;
    if (depth === 0) return start + index + 2;
  }
  return source.length;
}

const DEPTHS = { "(": 1, "[": 1, "{": 1, ")": -1, "]": -1, "}": -1 };

/**
 * Returns the functions that have a body, outer ones before those within them. Each has its `name`, the number of its
 * `first` line, and its `text` with its doc comment.
 */
export function functions(source) {
  const lines = source.split(/\r?\n/);
  const code = tokens(source).filter(({ kind }) => kind !== "space" && kind !== "comment");
  return code.flatMap(({ text, line }, start) => {
    // `fn(u32)` is a type.
    if (text !== "fn" || code[start + 1]?.kind !== "word") return [];
    let [end, depth] = [start, 0];
    for (; end < code.length; end++) {
      if (code[end].kind === "sign") depth += DEPTHS[code[end].text] ?? 0;
      if (depth <= 0 && ["}", ";"].includes(code[end].text)) break;
    }
    if (code[end]?.text !== "}") return [];
    let first = line;
    while (/^\s*(\/\/\/|#\[.*\]$)/.test(lines[first - 2] ?? "")) first--;
    const whole = lines.slice(first - 1, code[end].line).join("\n");
    return [{ name: code[start + 1].text, first, text: whole }];
  });
}

/** Returns the innermost of these functions that contains a line. */
export const around = (functions, line) =>
  functions.findLast(({ first, text }) => first <= line && line < first + text.split("\n").length);
