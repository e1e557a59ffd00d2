// The editor extensions for a hole: the lines of a file that the reader fills in.
//
// The editor always holds the whole file. Unless the reader asks to see all of it, these extensions hide everything but
// a few functions, and keep the cursor and all edits inside the hole.
import { EditorSelection, EditorState, StateField } from "@codemirror/state";
import { Decoration, EditorView, WidgetType } from "@codemirror/view";
import { createElement } from "../dom.js";
import { settableField } from "./field.js";
import { functionOf } from "./listing.js";

/** The hole, `from` the start of its first line `to` the end of its last line. `withHole` initializes it. */
export const hole = StateField.define({
  create: () => undefined,
  update: ({ from, to }, { changes, newDoc }) => ({
    from: newDoc.lineAt(changes.mapPos(from, -1)).from,
    to: newDoc.lineAt(changes.mapPos(to, 1)).to,
  }),
});

/**
 * Which code is visible: the whole file if `isWhole`, or else the named `functions`. Each of the `folds` is a pair of
 * some code to collapse and the label to show in its place. `hasHole` is false if the reader writes the whole file.
 */
export const [scope, setScope] = settableField({ functions: [], folds: [], isWhole: false, hasHole: false });
/** The labels of the folds that the reader has expanded. */
const [openFolds, setOpenFolds] = settableField([]);

/** Splits the file at the edges of the hole. The result is a `Draft` of kvs-lesson/src/workbench/exercise.rs. */
export function draftOf(state) {
  const { from, to } = state.field(hole);
  return { before: state.sliceDoc(0, from), code: state.sliceDoc(from, to), after: state.sliceDoc(to + 1) };
}

/** The label that stands for collapsed code. A click expands the code. */
class FoldWidget extends WidgetType {
  constructor(label) {
    super();
    this.label = label;
  }

  eq(other) {
    return other.label === this.label;
  }

  toDOM(view) {
    const onclick = () => view.dispatch({ effects: setOpenFolds.of([...view.state.field(openFolds), this.label]) });
    return createElement("span", { className: "fold", title: "Show it", onclick }, `▸ ${this.label}`);
  }
}

/** Hides the code that is outside the scope, and collapses the folds. */
const hiddenCode = EditorView.decorations.compute(["doc", scope, openFolds], (state) => {
  const { functions, folds, isWhole } = state.field(scope);
  if (isWhole) return Decoration.none;

  // Blank out the reader's code, so that a stray brace in it can't change where the functions seem to end.
  const { before, code, after } = draftOf(state);
  const file = `${before}${code.replace(/[^\n]/g, " ")}\n${after}`;
  const excerpts = functions.map((name) => functionOf(file, name)).filter(Boolean);
  const visibleRanges = excerpts.map(({ first, text }) => ({ from: state.doc.line(first).from, length: text.length }));
  visibleRanges.push({ from: before.length, length: code.length });
  const decorations = hideAllExcept(visibleRanges, state.doc);

  for (const [foldedCode, label] of folds) {
    const from = file.indexOf(foldedCode);
    if (from < 0 || state.field(openFolds).includes(label)) continue;
    decorations.push(Decoration.replace({ widget: new FoldWidget(label) }).range(from, from + foldedCode.length));
  }
  return Decoration.set(decorations, true);
});

/** Returns decorations that hide the gaps around these ranges, and draw a divider where a gap separates two ranges. */
function hideAllExcept(visibleRanges, doc) {
  // With an empty range after the end, the rest of the file is a gap like any other.
  const ranges = [...visibleRanges, { from: doc.length + 1, length: 0 }];
  ranges.sort((left, right) => left.from - right.from);

  const decorations = [];
  let gapStart = 0;
  for (const { from, length } of ranges) {
    const gapEnd = from - 1;
    if (gapEnd > gapStart) {
      decorations.push(Decoration.replace({ block: true }).range(gapStart, gapEnd));
      const isBetweenRanges = gapStart > 0 && length > 0;
      if (isBetweenRanges) decorations.push(Decoration.line({ class: "apart" }).range(from));
    }
    gapStart = Math.max(gapStart, from + length + 1);
  }
  return decorations;
}

/** Keeps the cursor and all edits inside the hole. Undo isn't affected, because it bypasses transaction filters. */
const confineToHole = EditorState.transactionFilter.of((transaction) => {
  const { startState, changes } = transaction;
  if (startState.field(scope).isWhole) return transaction;

  const { from, to } = startState.field(hole);
  let editsOutside = false;
  changes.iterChangedRanges((start, end) => {
    if (start < from || end > to) editsOutside = true;
  });
  if (editsOutside) return [];

  const newTo = changes.mapPos(to, 1);
  const isInside = (position) => from <= position && position <= newTo;
  const { anchor, head } = transaction.newSelection.main;
  if (isInside(anchor) && isInside(head)) return transaction;

  // Start the selection after the indentation, so that the first line stays indented if the reader replaces everything.
  const [indent] = /^ */.exec(transaction.newDoc.lineAt(from).text);
  const moveInside = (position) => (position < from ? from + indent.length : Math.min(position, newTo));
  const selection = EditorSelection.single(moveInside(anchor), moveInside(head));
  return [transaction, { selection, sequential: true }];
});

/**
 * Inserts text with line breaks directly. If the browser did it, CodeMirror could read the changed DOM as an edit that
 * reaches outside the hole, which `confineToHole` would reject.
 */
const multilineInput = EditorView.domEventHandlers({
  beforeinput({ inputType, data }, view) {
    if (inputType !== "insertText" || !data?.includes("\n")) return false;
    view.dispatch(view.state.replaceSelection(data), { userEvent: "input.paste" });
    return true;
  },
});

/** Returns the extensions for a file whose hole is between these positions. */
export function withHole(from, to) {
  return [hole.init(() => ({ from, to })), scope, openFolds, hiddenCode, confineToHole, multilineInput];
}
