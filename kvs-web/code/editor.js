// The element <kvs-editor>, in which a reader writes the hole of a file, or edits all of it. The page loads this module
// with its first workbench. `ui/panels/workbench/editor.rs` has the argument of `show`, and the events `action`.
import { acceptCompletion, autocompletion } from "@codemirror/autocomplete";
import { defaultKeymap, history, historyKeymap } from "@codemirror/commands";
import { bracketMatching, indentOnInput, indentService, indentUnit } from "@codemirror/language";
import { setDiagnostics } from "@codemirror/lint";
import { EditorState } from "@codemirror/state";
import { Decoration, EditorView, highlightSpecialChars, keymap, lineNumbers } from "@codemirror/view";
import { draftOf, hole, scope, setScope, withHole } from "./hole.js";
import { indentOf } from "./listing.js";
import { colorOf, tokens } from "./rust.js";
import { theme } from "./theme.js";
import { busiest, showValues, withValues } from "./values.js";

const INDENT = "    ";
/** The most characters and lines of a file. */
const [LENGTH_MAX, LINES_MAX] = [60_000, 2_000];

/** Colors the tokens, frames the hole, and tells each line its indentation. */
const looks = EditorView.decorations.compute(["doc", scope], (state) => {
  const [marks, own] = [[], state.field(scope).hasHole ? state.field(hole) : {}];
  let from = 0;
  for (const token of tokens(state.doc.toString())) {
    const part = colorOf(token);
    if (part) marks.push(Decoration.mark({ attributes: { part } }).range(from, from + token.text.length));
    from += token.text.length;
  }
  for (let number = 1; number <= state.doc.lines; number += 1) {
    const { from, to, text } = state.doc.line(number);
    const [first, last, indent] = [from === own.from, to === own.to, Math.min(indentOf(text), 40)];
    const classes = { hole: own.from <= from && to <= own.to, first, last, empty: first && last && !text.trim() };
    const names = Object.keys(classes).filter((name) => classes[name]);
    marks.push(Decoration.line({ class: names.join(" "), attributes: { style: `--indent: ${indent}` } }).range(from));
    if (indent > 0) marks.push(Decoration.mark({ class: "indent" }).range(from, from + indent));
  }
  return Decoration.set(marks, true);
});

/** Indents a line like the one above it: more after an opening brace, and less before a closing one. */
const indentation = indentService.of((context, position) => {
  const above = context.state.sliceDoc(0, position).trimEnd().split("\n").at(-1);
  const steps = Number(above.endsWith("{")) - Number(context.textAfterPos(position).trimStart().startsWith("}"));
  return Math.max(indentOf(above) + steps * INDENT.length, 0);
});

/** Brings a line to the top without scrolling the page, as the editor would. */
const scrolling = EditorView.scrollHandler.of((view, { head }, { y }) => {
  if (y === "start") view.scrollDOM.scrollTop = view.lineBlockAt(head).top;
  return y === "start";
});

/** Returns the marks for an error and its further ones: each under its word, or else under the rest of its line. */
function diagnostics(state, first) {
  const errors = first ? [first, ...first.further] : [];
  return errors
    .filter((error) => error.line >= 1 && error.line <= state.doc.lines)
    .map((error) => {
      const line = state.doc.line(error.line);
      const from = line.from + Math.min(Math.max(error.column - 1, indentOf(line.text)), line.length);
      return { from, to: (state.wordAt(from) ?? line).to, severity: "error", message: error.message };
    });
}

class KvsEditor extends HTMLElement {
  #view;
  #shown = {};
  /** The text before the word that is being completed, and the function that takes the page's answer. */
  #completing;
  #sizes = new ResizeObserver(() => this.#revealHole());

  constructor() {
    super();
    // In a shadow root, the editor's styles need no `<style>`, which strict pages forbid.
    this.attachShadow({ mode: "open" });
    // The page has keys of its own, such as the space bar.
    for (const type of ["keydown", "keyup", "keypress"]) this.addEventListener(type, (key) => key.stopPropagation());
  }

  connectedCallback() {
    this.translate = false;
    this.#view = new EditorView({ parent: this.shadowRoot, root: this.shadowRoot, state: this.#view?.state });
    this.#sizes.observe(this);
  }

  disconnectedCallback() {
    this.#sizes.disconnect();
    this.#view.destroy();
  }

  show(shown) {
    const [view, old] = [this.#view, this.#shown];
    if (!view) return;
    const has = (name) => shown.revision !== old.revision || JSON.stringify(shown[name]) !== JSON.stringify(old[name]);
    this.#shown = shown;
    if (has("revision")) view.setState(this.#stateOf(shown.draft));
    if (has("isWhole"))
      view.dispatch({
        effects: setScope.of(shown),
        selection: { anchor: shown.hasHole ? view.state.field(hole).to : 0 },
      });
    if (has("values")) view.dispatch({ effects: showValues(view.state.doc, shown.values) });
    if (has("error")) view.dispatch(setDiagnostics(view.state, diagnostics(view.state, shown.error)));
    const isNewStep = has("values") && !has("draft");
    if (shown.hasHole && (has("isWhole") || isNewStep)) this.#revealHole(has("isWhole"));
    if (!shown.hasHole && (has("revision") || isNewStep)) this.#revealLine(has("revision") ? 1 : busiest(shown.values));
    if (!shown.hasHole && has("error") && !view.hasFocus) this.#revealLine(shown.error?.line);
    if (shown.isWhole === !old.isWhole && !has("revision")) view.focus();
    this.#offer();
  }

  #tell(detail) {
    // The page may answer at once, and the editor takes no update during another.
    queueMicrotask(() => this.dispatchEvent(new CustomEvent("action", { detail })));
  }

  #stateOf({ before, code, after }) {
    const lengthOf = (text) => EditorState.create({ doc: text }).doc.length;
    const keys = [
      { key: "Mod-Enter", run: () => (this.#tell("Test"), true) },
      { key: "Tab", run: acceptCompletion },
    ];
    const extensions = [
      keymap.of([...keys, ...defaultKeymap, ...historyKeymap]),
      [history(), highlightSpecialChars(), bracketMatching(), lineNumbers(), EditorView.lineWrapping, theme],
      [withHole(lengthOf(before), lengthOf(before + code)), withValues, looks, scrolling],
      [indentation, indentUnit.of(INDENT), indentOnInput()],
      autocompletion({ override: [(context) => this.#complete(context)], icons: false }),
      EditorState.languageData.of(() => [{ indentOnInput: /^\s*\}$/, commentTokens: { line: "//" } }]),
      EditorView.contentAttributes.of({ "aria-label": "Your code", tabindex: "0" }),
      EditorState.changeFilter.of(({ newDoc, startState }) => {
        const fits = newDoc.length <= LENGTH_MAX && newDoc.lines <= LINES_MAX;
        if (fits || newDoc.length <= startState.doc.length) return true;
        this.#tell("TooLong");
        return false;
      }),
      EditorView.updateListener.of(({ docChanged, state }) => docChanged && this.#tell({ Edit: draftOf(state) })),
    ];
    return EditorState.create({ doc: `${before}${code}\n${after}`, extensions });
  }

  /** Asks the page for the words at the cursor: after `.` and `::`, or at Ctrl+Space. */
  async #complete(context) {
    const { from } = context.matchBefore(/\w*/);
    const [before, after] = [context.state.sliceDoc(0, from), context.state.sliceDoc(from)];
    if (!context.explicit && (!/([^.]\.|::)$/.test(before) || context.matchBefore(/\/\/.*/))) return null;
    const words = await new Promise((done) => {
      this.#completing?.done([]);
      this.#completing = { before, done };
      this.#tell({ Complete: [before, after] });
      this.#offer();
    });
    const isData = (kind) => ["Field", "Variable", "Variant"].includes(kind);
    const options = words.map(({ label, detail, kind }) => ({ label, detail, boost: Number(isData(kind)) }));
    return { from, options, validFor: /^\w*$/ };
  }

  #offer() {
    const [before, words] = this.#shown.completions;
    if (this.#completing?.before === before) this.#completing.done(words);
  }

  /** Scrolls a line near the top. */
  #revealLine(number) {
    if (!(number >= 1)) return;
    const { doc } = this.#view.state;
    const { from } = doc.line(Math.min(Math.max(number - 2, 1), doc.lines));
    this.#view.dispatch({ effects: EditorView.scrollIntoView(from, { y: "start" }) });
  }

  /** Scrolls the hole into sight, but never the page. In the whole file, the reader may be at work elsewhere. */
  #revealHole(isForced = false) {
    const read = (view) => {
      const own = view.state.field(hole, false);
      if (!own || (this.#shown.isWhole && !isForced)) return undefined;
      const [{ top }, { bottom }] = [view.lineBlockAt(own.from), view.lineBlockAt(own.to)];
      const spare = view.scrollDOM.clientHeight - (bottom - top);
      return spare > 0 ? top - 0.8 * spare : view.hasFocus ? undefined : top;
    };
    this.#view.requestMeasure({ read, write: (top, view) => top === undefined || view.scrollDOM.scrollTo({ top }) });
  }
}

// A page may load the playground from two addresses.
if (!customElements.get("kvs-editor")) customElements.define("kvs-editor", KvsEditor);
