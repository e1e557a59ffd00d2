// Finds the functions in a Rust file, and its safety rules: the checks `cx.rule(Rule::Name, condition)` that readers
// can turn off. Instead of parsing, it relies on the indentation that rustfmt produces.

import { tokens } from "./rust.js";

/** Matches the declaration of a rule, such as `VoteOnce = ("vote-once"`, and captures both names. */
const RULE_DECLARATION = /\b([A-Z]\w*)\s*=\s*\(\s*"([\w-]+)"/g;
/** Matches the start of a rule's check, up to the variant: `cx.rule(Rule::`. */
const RULE_CALL = /^\w+\.rule\(\w+::$/;
/** The number of tokens in `cx.rule(`. */
const TOKENS_BEFORE_ARGUMENTS = 4;
/** The number of tokens in `cx.rule(Rule::`. */
const TOKENS_BEFORE_VARIANT = 7;

export const indentOf = (line) => line.length - line.trimStart().length;

/** Returns the index of the line that closes the block opened by `lines[start]`. */
function endOfBlock(lines, start) {
  const closes = (line) => line.trimStart().startsWith("}") && indentOf(line) <= indentOf(lines[start]);
  const end = lines.findIndex((line, index) => index > start && closes(line));
  return end < 0 ? lines.length - 1 : end;
}

/** Returns the functions and structs of a file, each with its doc comment and the number of its first line. */
function functionsOf(file) {
  const lines = file.split("\n");
  return lines.flatMap((line, start) => {
    const code = line.split("//")[0].trimEnd();
    const [, name] = /\bfn (\w+)[(<]/.exec(code) ?? /\bstruct (\w+) \{$/.exec(code) ?? [];
    if (!name) return [];

    const end = code.endsWith("}") ? start : endOfBlock(lines, start);
    let docStart = start;
    while (lines[docStart - 1]?.trimStart().startsWith("///")) docStart -= 1;
    return [{ name, first: docStart + 1, text: lines.slice(docStart, end + 1).join("\n") }];
  });
}

/** Returns the first function or struct with this name, or undefined. */
export const functionOf = (file, name) => functionsOf(file).find((excerpt) => excerpt.name === name);

/** Returns the innermost of these functions that contains the line with this number, or undefined. */
export function functionAround(functions, line) {
  return functions.findLast(({ first, text }) => first <= line && line < first + text.split("\n").length);
}

/** Returns the `files` and the `rules` of an author's file, as scripts/excerpts does for the compiled stores. */
export function excerptsOf(path, file) {
  const calls = rulesIn(file);
  const rules = [...file.matchAll(RULE_DECLARATION)].map(([, ident, name]) => {
    const places = calls.filter((call) => call.ident === ident).map(({ index }) => `${path}:${index + 1}`);
    return { name, ident, help: "", places };
  });
  return { files: { [path]: functionsOf(file) }, rules };
}

/**
 * Returns the calls of `cx.rule` in a text. Each has the rule's variant as `ident`, the `index` of its line, and the
 * indices of the `guarded` lines, which run only if the call returns true.
 */
export function rulesIn(text) {
  const lines = text.split("\n");
  const calls = [];
  for (const [index, line] of lines.entries()) {
    const words = tokens(line)
      .filter(({ kind }) => kind !== "space" && kind !== "comment")
      .map((token) => token.text);
    for (const start of words.keys()) {
      const variantIndex = start + TOKENS_BEFORE_VARIANT;
      if (!RULE_CALL.test(words.slice(start, variantIndex).join(""))) continue;

      const end = endOfArguments(words, start + TOKENS_BEFORE_ARGUMENTS);
      const isWholeCondition = words[start - 1] === "if" && words.slice(end).join("") === "{";
      const guarded = isWholeCondition ? [...lines.keys()].slice(index + 1, endOfBlock(lines, index)) : [];
      calls.push({ ident: words[variantIndex], index, guarded });
    }
  }
  return calls;
}

/** Returns the index after the closing parenthesis of the call whose arguments begin at `words[start]`. */
function endOfArguments(words, start) {
  let depth = 1;
  for (let index = start; index < words.length; index += 1) {
    if (words[index] === "(") depth += 1;
    if (words[index] === ")") depth -= 1;
    if (depth === 0) return index + 1;
  }
  return words.length;
}
