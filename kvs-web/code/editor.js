// The element <kvs-editor>, a CodeMirror editor in which the reader fills in the hole of a file, or edits all of it.
//
// The playground loads this module with its first workbench. It updates the editor by calling `show`, and the editor
// reports back with `action` events. kvs-web/src/ui/panels/workbench/editor.rs defines the data of both.
import { acceptCompletion, autocompletion } from "@codemirror/autocomplete";
import { defaultKeymap, history, historyKeymap } from "@codemirror/commands";
import { bracketMatching } from "@codemirror/language";
import { setDiagnostics } from "@codemirror/lint";
import { EditorState } from "@codemirror/state";
import { EditorView, highlightSpecialChars, keymap, lineNumbers, tooltips } from "@codemirror/view";
import { keepOwnKeys } from "../dom.js";
import { draftOf, hole, setScope, withHole } from "./hole.js";
import { diagnostics, highlighting, rustEditing } from "./language.js";
import { theme } from "./theme.js";
import { bestLineForValues, showValues, withValues } from "./values.js";

const FILE_CHARACTERS_MAX = 60_000;
const FILE_LINES_MAX = 2_000;
/** How many lines stay visible above a line that the editor scrolls to. */
const CONTEXT_LINES = 2;
/** When the editor scrolls to the hole, this fraction of the remaining height goes to the code above the hole. */
const SPACE_ABOVE_HOLE = 0.8;
/** The kinds of completions that are ranked above the others. */
const PREFERRED_COMPLETIONS = ["Field", "Variable", "Variant"];

/** Handles requests to scroll a line to the top. CodeMirror's default would scroll the surrounding page, too. */
const scrollOnlyEditor = EditorView.scrollHandler.of((view, { head }, { y }) => {
  if (y !== "start") return false;
  view.scrollDOM.scrollTop = view.lineBlockAt(head).top / view.scaleY;
  return true;
});

class KvsEditor extends HTMLElement {
  /** Undefined while the editor is out of the document. */
  #view;
  /** The text, the cursor and the undo history that the next view starts with. */
  #keptState;
  /** The argument of the last call of `show`. */
  #props = {};
  /** The argument of the last call of `show`, if the editor was out of the document then. */
  #pendingProps;
  /** The last request for completions: the text `before` the word, and the function to `resolve` the request. */
  #completionRequest;
  #sizeObserver = new ResizeObserver(() => this.#revealHole());

  constructor() {
    super();
    // In a shadow root, CodeMirror needs no `<style>` tag, which a strict Content Security Policy would block.
    this.attachShadow({ mode: "open" });
    // The playground has shortcuts of its own, such as the space bar.
    keepOwnKeys(this);
  }

  connectedCallback() {
    this.translate = false;
    this.#view = new EditorView({ parent: this.shadowRoot, root: this.shadowRoot, state: this.#keptState });
    this.#sizeObserver.observe(this);
    if (this.#pendingProps) this.show(this.#pendingProps);
  }

  disconnectedCallback() {
    this.#sizeObserver.disconnect();
    // A view refers to its ancestors, so it would keep a removed <kvs-zoo> from being freed.
    this.#keptState = this.#view.state;
    this.#view.destroy();
    this.#view = undefined;
  }

  /** Applies the properties that have changed since the last call. A new `revision` resets the whole editor. */
  show(props) {
    const view = this.#view;
    this.#pendingProps = view ? undefined : props;
    if (!view) return;
    const previous = this.#props;
    this.#props = props;

    const isReset = props.revision !== previous.revision;
    const hasChanged = (name) => isReset || JSON.stringify(props[name]) !== JSON.stringify(previous[name]);
    const isNewScope = hasChanged("isWhole");

    if (isReset) view.setState(this.#createState(props.draft));
    if (isNewScope) {
      const anchor = props.hasHole ? view.state.field(hole).to : 0;
      view.dispatch({ effects: setScope.of(props), selection: { anchor } });
    }
    if (hasChanged("values")) view.dispatch({ effects: showValues(view.state.doc, props.values) });
    if (hasChanged("error")) view.dispatch(setDiagnostics(view.state, diagnostics(view.state, props.error)));

    // New values for the same code mean that the run has moved to another step.
    const isNewStep = hasChanged("values") && !hasChanged("draft");
    if (props.hasHole) {
      if (isNewScope || isNewStep) this.#revealHole({ evenInWholeFile: isNewScope });
    } else {
      if (isReset) this.#revealLine(1);
      else if (isNewStep) this.#revealLine(bestLineForValues(props.values));
      if (hasChanged("error") && !view.hasFocus) this.#revealLine(props.error?.line);
    }

    if (isNewScope && !isReset) view.focus();
    this.#resolveCompletions();
  }

  #emit(action) {
    // Deferred, because the playground may call `show` right away, and CodeMirror forbids nested updates.
    queueMicrotask(() => this.dispatchEvent(new CustomEvent("action", { detail: action })));
  }

  #createState({ before, code, after }) {
    // CodeMirror counts "\r\n" as one character, so its positions can differ from those in a string.
    const lengthOf = (text) => EditorState.create({ doc: text }).doc.length;
    const runTests = () => {
      this.#emit("Test");
      return true;
    };
    const keys = [
      { key: "Mod-Enter", run: runTests },
      { key: "Tab", run: acceptCompletion },
    ];
    const extensions = [
      keymap.of([...keys, ...defaultKeymap, ...historyKeymap]),
      history(),
      highlightSpecialChars(),
      bracketMatching(),
      lineNumbers(),
      EditorView.lineWrapping,
      theme,
      withHole(lengthOf(before), lengthOf(before + code)),
      withValues,
      highlighting,
      scrollOnlyEditor,
      rustEditing,
      // Fixed tooltips, the default, miss the cursor if the page has a `zoom`.
      tooltips({ position: "absolute" }),
      autocompletion({ override: [(context) => this.#complete(context)], icons: false }),
      EditorView.contentAttributes.of({ "aria-label": "Your code", tabindex: "0" }),
      EditorState.changeFilter.of((transaction) => this.#checkSize(transaction)),
      EditorView.updateListener.of(({ docChanged, state }) => {
        if (docChanged) this.#emit({ Edit: draftOf(state) });
      }),
    ];
    return EditorState.create({ doc: `${before}${code}\n${after}`, extensions });
  }

  /** Returns whether an edit is allowed. A file that is already too long may still shrink. */
  #checkSize({ newDoc, startState }) {
    const fits = newDoc.length <= FILE_CHARACTERS_MAX && newDoc.lines <= FILE_LINES_MAX;
    if (fits || newDoc.length <= startState.doc.length) return true;
    this.#emit("TooLong");
    return false;
  }

  /** Asks the playground how to complete the word at the cursor: after `.` and `::`, or on Ctrl+Space. */
  async #complete(context) {
    const { from } = context.matchBefore(/\w*/);
    const before = context.state.sliceDoc(0, from);
    const after = context.state.sliceDoc(from);
    if (!context.explicit) {
      const followsSeparator = /([^.]\.|::)$/.test(before);
      const isInComment = context.matchBefore(/\/\/.*/) !== null;
      if (!followsSeparator || isInComment) return null;
    }

    const completions = await new Promise((resolve) => {
      // This request replaces any request that is still waiting.
      this.#completionRequest?.resolve([]);
      this.#completionRequest = { before, resolve };
      this.#emit({ Complete: [before, after] });
      this.#resolveCompletions();
    });
    const options = completions.map(({ label, detail, kind }) => ({
      label,
      detail,
      boost: PREFERRED_COMPLETIONS.includes(kind) ? 1 : 0,
    }));
    return { from, options, validFor: /^\w*$/ };
  }

  /** Answers the waiting request, if the playground's latest completions are for the same text. */
  #resolveCompletions() {
    const [before, completions] = this.#props.completions;
    if (this.#completionRequest?.before === before) this.#completionRequest.resolve(completions);
  }

  /** Scrolls so that a line is near the top. Does nothing if its number is undefined or 0. */
  #revealLine(number) {
    if (!number) return;
    const { doc } = this.#view.state;
    const topLine = doc.line(Math.min(Math.max(number - CONTEXT_LINES, 1), doc.lines));
    this.#view.dispatch({ effects: EditorView.scrollIntoView(topLine.from, { y: "start" }) });
  }

  /** Scrolls the editor to the hole, without scrolling the surrounding page. */
  #revealHole({ evenInWholeFile = false } = {}) {
    this.#view.requestMeasure({
      read: (view) => {
        // With the whole file open, the reader may be working somewhere else.
        if (this.#props.isWhole && !evenInWholeFile) return undefined;
        return scrollTopForHole(view);
      },
      write: (top, view) => {
        if (top !== undefined) view.scrollDOM.scrollTo({ top });
      },
    });
  }
}

/** Returns the scroll position that shows the hole, or undefined if the editor should stay where it is. */
function scrollTopForHole(view) {
  // The field doesn't exist until the first call of `show`.
  const range = view.state.field(hole, false);
  if (!range) return undefined;

  // If the page scales the editor, CodeMirror scales the positions of lines, but scroll positions stay as they are.
  const top = view.lineBlockAt(range.from).top / view.scaleY;
  const bottom = view.lineBlockAt(range.to).bottom / view.scaleY;
  const spareHeight = view.scrollDOM.clientHeight - (bottom - top);
  if (spareHeight > 0) return top - SPACE_ABOVE_HOLE * spareHeight;
  // The hole is taller than the editor, so jumping to its top could hide the line that the reader is typing.
  return view.hasFocus ? undefined : top;
}

// A page may load the playground twice, from different URLs, but an element can be defined only once.
if (!customElements.get("kvs-editor")) customElements.define("kvs-editor", KvsEditor);
