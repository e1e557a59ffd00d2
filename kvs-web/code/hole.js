// The hole of the editor's file: where it is, which other lines are shown, and how the reader is kept inside it.
import { EditorSelection, EditorState, StateEffect, StateField } from "@codemirror/state";
import { Decoration, EditorView, WidgetType } from "@codemirror/view";
import { functionOf } from "./listing.js";

/** Returns a field that has the value of its last effect, and that effect. `map` adapts the value to an edit. */
export function settable(first, map = (value) => value) {
  const set = StateEffect.define();
  const update = (value, change) => change.effects.find((effect) => effect.is(set))?.value ?? map(value, change);
  return [StateField.define({ create: () => first, update }), set];
}

/** The start of the hole's first line, and the end of its last one. */
export const [hole] = settable(undefined, ({ from, to }, { changes, newDoc }) => ({
  from: newDoc.lineAt(changes.mapPos(from, -1)).from,
  to: newDoc.lineAt(changes.mapPos(to, 1)).to,
}));

/** `functions` are shown, unless `isWhole`. Each of the `folds` is a text and its label. */
export const [scope, setScope] = settable({ functions: [], folds: [], isWhole: false });
const [openFolds, setOpenFolds] = settable([]);

/** Returns the file in its three parts, as `Draft` in `model/workbench/exercise.rs` has them. */
export function draftOf(state) {
  const { from, to } = state.field(hole);
  return { before: state.sliceDoc(0, from), code: state.sliceDoc(from, to), after: state.sliceDoc(to + 1) };
}

class Fold extends WidgetType {
  constructor(label) {
    super();
    this.label = label;
  }

  eq(other) {
    return other.label === this.label;
  }

  toDOM(view) {
    const onclick = () => view.dispatch({ effects: setOpenFolds.of([...view.state.field(openFolds), this.label]) });
    const textContent = `▸ ${this.label}`;
    return Object.assign(document.createElement("span"), { className: "fold", title: "Show it", textContent, onclick });
  }
}

/** Hides all but the listed functions, and folds other rules. */
const hidden = EditorView.decorations.compute(["doc", scope, openFolds], (state) => {
  const [{ doc }, { functions, folds, isWhole }] = [state, state.field(scope)];
  if (isWhole) return Decoration.none;
  // The reader's braces and words must not change what is shown around them.
  const { before, code, after } = draftOf(state);
  const text = `${before}${code.replace(/[^\n]/g, " ")}\n${after}`;
  const shown = functions.flatMap((name) => functionOf(text, name) ?? []);
  const ranges = shown.map(({ first, text }) => ({ from: doc.line(first).from, length: text.length }));
  ranges.push({ from: before.length, length: code.length }, { from: doc.length + 1, length: 0 });

  const decorations = [];
  let next = 0;
  for (const { from, length } of ranges.sort((one, other) => one.from - other.from)) {
    if (from > next + 1) decorations.push(Decoration.replace({ block: true }).range(next, from - 1));
    if (from > next + 1 && next > 0 && length > 0) decorations.push(Decoration.line({ class: "apart" }).range(from));
    next = Math.max(next, from + length + 1);
  }
  for (const [lines, label] of folds) {
    const from = text.indexOf(lines);
    if (from >= 0 && !state.field(openFolds).includes(label))
      decorations.push(Decoration.replace({ widget: new Fold(label) }).range(from, from + lines.length));
  }
  return Decoration.set(decorations, true);
});

/** Keeps the cursor and all edits in the hole. Undo passes, because it skips filters. */
const fence = EditorState.transactionFilter.of((change) => {
  if (change.startState.field(scope).isWhole) return change;
  const { from, to } = change.startState.field(hole);
  let isInside = true;
  change.changes.iterChangedRanges((start, end) => (isInside &&= from <= start && end <= to));
  if (!isInside) return [];
  const clamp = (position) => Math.min(Math.max(position, from), change.changes.mapPos(to, 1));
  const { anchor, head } = change.newSelection.main;
  if (clamp(anchor) === anchor && clamp(head) === head) return change;
  // The cursor stands after the indentation, so that the first line keeps that when all is replaced.
  const start = from + /^ */.exec(change.newDoc.lineAt(from).text)[0].length;
  const [newAnchor, newHead] = [anchor, head].map((position) => (position < from ? start : clamp(position)));
  return [change, { selection: EditorSelection.single(newAnchor, newHead), sequential: true }];
});

/** A browser inserts several lines as it likes, and the editor may read that as a change beyond the hole. */
const insertion = EditorView.domEventHandlers({
  beforeinput({ inputType, data }, view) {
    if (inputType !== "insertText" || !data?.includes("\n")) return false;
    view.dispatch(view.state.replaceSelection(data), { userEvent: "input.paste" });
    return true;
  },
});

/** Returns the extensions for a file whose hole is between these positions. */
export const withHole = (from, to) => [hole.init(() => ({ from, to })), scope, openFolds, hidden, fence, insertion];
