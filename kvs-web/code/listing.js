// Finds the functions and the rules in the text of a listing. It goes by indentation, as rustfmt leaves it.

import { tokens } from "./rust.js";

export const indentOf = (line) => line.length - line.trimStart().length;

/** Returns the index of the line that closes the block which a line opens. */
function endOfBlock(lines, start) {
  const closes = (line) => line.trimStart().startsWith("}") && indentOf(line) <= indentOf(lines[start]);
  const end = lines.findIndex((line, index) => index > start && closes(line));
  return end < 0 ? lines.length - 1 : end;
}

/** Returns the functions and structs of a file, each with its doc comment and the number of its first line. */
export function functionsOf(file) {
  const lines = file.split("\n");
  return lines.flatMap((line, start) => {
    const code = line.split("//")[0].trimEnd();
    const [, name] = /\bfn (\w+)[(<]/.exec(code) ?? /\bstruct (\w+) \{$/.exec(code) ?? [];
    if (!name) return [];
    const end = code.endsWith("}") ? start : endOfBlock(lines, start);
    while (lines[start - 1]?.trimStart().startsWith("///")) start -= 1;
    return { name, first: start + 1, text: lines.slice(start, end + 1).join("\n") };
  });
}

/** Returns the first of them with this name. Undefined if none. */
export const functionOf = (file, name) => functionsOf(file).find((each) => each.name === name);

/** Returns the `files` and the `rules` of an author's file, as scripts/excerpts does for the compiled stores. */
export function excerptsOf(path, file) {
  const calls = rulesIn(file);
  const rules = [...file.matchAll(/\b([A-Z]\w*)\s*=\s*\(\s*"([\w-]+)"/g)].map(([, ident, name]) => {
    const places = calls.filter((call) => call.ident === ident).map(({ index }) => `${path}:${index + 1}`);
    return { name, ident, help: "", places };
  });
  return { files: { [path]: functionsOf(file) }, rules };
}

/**
 * Returns the calls of `cx.rule` in a function: the rule's variant, the index of its line, and the indices of the lines
 * that run only if the call returns true.
 */
export function rulesIn(text) {
  const lines = text.split("\n");
  return lines.flatMap((line, index) => {
    const words = tokens(line).flatMap(({ kind, text }) => (kind === "space" || kind === "comment" ? [] : [text]));
    const starts = [...words.keys()].filter((start) =>
      /^\w+\.rule\(\w+::$/.test(words.slice(start, start + 7).join("")),
    );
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
