// Rust support for the editor: highlighting, automatic indentation, and the underlining of errors.
import { indentOnInput, indentService, indentUnit } from "@codemirror/language";
import { EditorState } from "@codemirror/state";
import { Decoration, EditorView } from "@codemirror/view";
import { hole, scope } from "./hole.js";
import { indentOf } from "./listing.js";
import { colorOf, tokens } from "./rust.js";

const INDENT = "    ";
/** A wrapped line keeps at most this many columns of its indentation. */
const HANGING_INDENT_MAX = 40;

/** Colors the tokens, and frames the hole: the lines that the reader fills in. */
export const highlighting = EditorView.decorations.compute(["doc", scope], (state) =>
  Decoration.set([...tokenDecorations(state.doc), ...lineDecorations(state)], true),
);

function* tokenDecorations(doc) {
  let from = 0;
  for (const token of tokens(doc.toString())) {
    const to = from + token.text.length;
    // The attribute `part` lets a style sheet outside the editor's shadow DOM color the token.
    const part = colorOf(token);
    if (part) yield Decoration.mark({ attributes: { part } }).range(from, to);
    from = to;
  }
}

/** Gives each line the classes and the CSS variable `--indent` that theme.js uses. */
function* lineDecorations(state) {
  const { hasHole } = state.field(scope);
  for (let number = 1; number <= state.doc.lines; number += 1) {
    const line = state.doc.line(number);
    const classes = hasHole ? holeClasses(line, state.field(hole)) : [];
    const indent = Math.min(indentOf(line.text), HANGING_INDENT_MAX);
    yield Decoration.line({ class: classes.join(" "), attributes: { style: `--indent: ${indent}` } }).range(line.from);
    if (indent > 0) yield Decoration.mark({ class: "indent" }).range(line.from, line.from + indent);
  }
}

function holeClasses(line, holeRange) {
  const isFirst = line.from === holeRange.from;
  const isLast = line.to === holeRange.to;

  const classes = [];
  if (holeRange.from <= line.from && line.to <= holeRange.to) classes.push("hole");
  if (isFirst) classes.push("first");
  if (isLast) classes.push("last");
  if (isFirst && isLast && line.text.trim() === "") classes.push("empty");
  return classes;
}

/** Indents lines as the reader types, and tells CodeMirror's commands how to comment out a line. */
export const rustEditing = [
  indentService.of(indentationAt),
  indentUnit.of(INDENT),
  indentOnInput(),
  EditorState.languageData.of(() => [{ indentOnInput: /^\s*\}$/, commentTokens: { line: "//" } }]),
];

/** Indents a line like the line above it, but more after an opening brace, and less before a closing brace. */
function indentationAt(context, position) {
  const lineAbove = context.state.sliceDoc(0, position).trimEnd().split("\n").at(-1);
  let columns = indentOf(lineAbove);
  if (lineAbove.endsWith("{")) columns += INDENT.length;
  if (context.textAfterPos(position).trimStart().startsWith("}")) columns -= INDENT.length;
  return Math.max(columns, 0);
}

/**
 * Converts an error of the interpreter, and the `further` errors attached to it, to CodeMirror diagnostics. Each
 * underlines the word at the error's position, or else the rest of the line.
 */
export function diagnostics(state, firstError) {
  if (!firstError) return [];
  return [firstError, ...firstError.further]
    .filter((error) => error.line >= 1 && error.line <= state.doc.lines)
    .map((error) => {
      const line = state.doc.line(error.line);
      const column = Math.max(error.column - 1, indentOf(line.text));
      const from = line.from + Math.min(column, line.length);
      const { to } = state.wordAt(from) ?? line;
      return { from, to, severity: "error", message: error.message };
    });
}
