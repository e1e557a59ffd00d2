// Finds the functions and the rules in the text of a listing. It goes by indentation, as rustfmt leaves it.

import { tokens } from "./rust.js";

export const indentOf = (line) => line.length - line.trimStart().length;

/** Returns the index of the line that closes the block which a line opens. */
function endOfBlock(lines, start) {
  const closes = (line) => line.trimStart().startsWith("}") && indentOf(line) <= indentOf(lines[start]);
  const end = lines.findIndex((line, index) => index > start && closes(line));
  return end < 0 ? lines.length - 1 : end;
}

/** Returns a function with its doc comment, or a struct, and the number of its first line. Undefined if none. */
export function functionOf(file, name) {
  const lines = file.split("\n");
  let start = lines.findIndex((line) => line.includes(`fn ${name}(`) || line.endsWith(`struct ${name} {`));
  if (start < 0) return undefined;
  const end = endOfBlock(lines, start);
  while (lines[start - 1]?.trimStart().startsWith("///")) start -= 1;
  return { name, first: start + 1, text: lines.slice(start, end + 1).join("\n") };
}

/**
 * Returns the calls of `cx.rule` in a function: the rule's variant, the index of its line, and the indices of the lines
 * that run only if the call returns true.
 */
export function rulesIn(text) {
  const lines = text.split("\n");
  return lines.flatMap((line, index) => {
    const words = tokens(line).flatMap(({ kind, text }) => (kind === "space" || kind === "comment" ? [] : [text]));
    const starts = [...words.keys()].filter((start) => words.slice(start, start + 7).join("") === "cx.rule(Rule::");
    return starts.map((start) => {
      let [end, depth] = [start + 4, 1];
      for (; depth > 0 && end < words.length; end += 1)
        depth += Number(words[end] === "(") - Number(words[end] === ")");
      const isCondition = words[start - 1] === "if" && words.slice(end).join("") === "{";
      const guarded = isCondition ? [...lines.keys()].slice(index + 1, endOfBlock(lines, index)) : [];
      return { ident: words[start + 7], index, guarded };
    });
  });
}
