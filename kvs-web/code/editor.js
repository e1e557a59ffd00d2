// The editor for a listing, or for its hole. A page loads this module when a reader first wants to type.
import { minimalSetup } from "codemirror";
import { bracketMatching, indentOnInput, indentService, indentUnit } from "@codemirror/language";
import { setDiagnostics } from "@codemirror/lint";
import { EditorState } from "@codemirror/state";
import { Decoration, EditorView, keymap, lineNumbers } from "@codemirror/view";
import { indentOf } from "./listing.js";
import { colorOf, tokens } from "./rust.js";

const INDENT = "    ";

/** Gives tokens the colors that they have in a listing. The page's styles reach them as parts. */
const colors = EditorView.decorations.compute(["doc"], ({ doc }) => {
  const marks = [];
  let from = 0;
  for (const token of tokens(doc.toString())) {
    const part = colorOf(token);
    if (part) marks.push(Decoration.mark({ attributes: { part } }).range(from, from + token.text.length));
    from += token.text.length;
  }
  return Decoration.set(marks);
});

/** Indents a line like the one above it: more after an opening brace, and less before a closing one. */
const indentation = indentService.of((context, position) => {
  const above = context.state.sliceDoc(0, position).trimEnd().split("\n").at(-1);
  const steps = Number(above.endsWith("{")) - Number(context.textAfterPos(position).trimStart().startsWith("}"));
  return Math.max(indentOf(above) + steps * INDENT.length, 0);
});

const theme = EditorView.theme({
  "&": { maxHeight: "min(480px, 60vh)" },
  "&.cm-focused": { outline: "none" },
  ".cm-scroller": { font: "inherit" },
  ".cm-content, .cm-line": { padding: "0" },
  ".cm-cursor": { borderLeftColor: "var(--fg)" },
  ".cm-gutters": { marginRight: "1ch", border: "0", background: "none", color: "var(--muted)" },
  "&.cm-focused > .cm-scroller > .cm-selectionLayer .cm-selectionBackground, .cm-selectionBackground": {
    backgroundColor: "color-mix(in srgb, var(--accent) 25%, transparent)",
  },
  ".cm-tooltip": { backgroundColor: "var(--panel)", color: "var(--fg)", borderColor: "var(--strong-line)" },
});

export class RustEditor {
  #view;

  /** Calls `onChange` with the text after each edit of the reader, and `onRun` at Ctrl+Enter. */
  constructor(place, doc, { isFile, onChange, onRun }) {
    // In a shadow root, the editor's styles need no `<style>`, which strict pages forbid.
    const root = place.attachShadow({ mode: "open" });
    const extensions = [
      keymap.of([{ key: "Mod-Enter", run: () => (onRun(), true) }]),
      [minimalSetup, bracketMatching(), EditorView.lineWrapping, isFile ? lineNumbers() : [], colors, theme],
      [indentation, indentUnit.of(INDENT), indentOnInput()],
      EditorState.languageData.of(() => [{ indentOnInput: /^\s*\}$/, commentTokens: { line: "//" } }]),
      EditorView.contentAttributes.of({ "aria-label": isFile ? "The whole file" : "Your code", tabindex: "0" }),
      EditorView.updateListener.of(({ docChanged, state, transactions }) => {
        if (docChanged && !transactions[0].isUserEvent("page")) onChange(state.doc.toString());
      }),
    ];
    this.#view = new EditorView({ doc, extensions, parent: root, root });
    // The page has keys of its own, such as the space bar.
    for (const event of ["keydown", "keyup", "keypress"]) place.addEventListener(event, (key) => key.stopPropagation());
  }

  /** Shows another text. Only the part that differs is replaced, so that the view stays where it is. */
  setText(text) {
    const old = this.#view.state.doc.toString();
    if (old === text) return;
    let [from, tail] = [0, 0];
    while (old[from] === text[from]) from += 1;
    while (from + tail < Math.min(old.length, text.length) && old.at(-1 - tail) === text.at(-1 - tail)) tail += 1;
    const changes = { from, to: old.length - tail, insert: text.slice(from, text.length - tail) };
    this.#view.dispatch({ changes, userEvent: "page" });
  }

  /** Puts the cursor at a point of the window, or else at the end of a line. */
  focus({ point, line = Infinity }) {
    const { doc } = this.#view.state;
    const anchor = (point && this.#view.posAtCoords(point)) ?? doc.line(Math.min(line, doc.lines)).to;
    this.#view.dispatch({ selection: { anchor } });
    this.#view.focus();
    if (line !== Infinity) this.#view.dispatch({ effects: EditorView.scrollIntoView(anchor, { yMargin: 180 }) });
  }

  /** Underlines the word at which an error is, or else the rest of its line. Without an error, removes that. */
  mark(error) {
    const { state } = this.#view;
    const marks = [];
    if (error?.line >= 1 && error.line <= state.doc.lines) {
      const line = state.doc.line(error.line);
      const column = Math.min(Math.max(error.column - 1, indentOf(line.text)), line.length);
      const word = column === error.column - 1 ? state.wordAt(line.from + column) : undefined;
      marks.push({ from: line.from + column, to: (word ?? line).to, severity: "error", message: error.message });
    }
    this.#view.dispatch(setDiagnostics(state, marks));
  }

  close() {
    this.#view.destroy();
  }
}
