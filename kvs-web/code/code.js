// The element <kvs-code>, which shows the function around a line of Rust. The page loads this module when it first
// shows code, and sets these attributes:
//
// place    FILE:LINE
// says     what the line has done
// rules    the safety rules that are off, each in a line: `option=value`, a space, and the option's help
// playing  present while the run plays

// scripts/excerpts makes this when the page is built.
import { files, rules } from "excerpts";
import { functionOf, holeOf, rulesIn } from "./listing.js";
import { around, colorOf, tokens } from "./rust.js";

function element(name, className, ...children) {
  const made = Object.assign(document.createElement(name), { className });
  made.append(...children);
  return made;
}

/** Returns an element for each line of a function. A line that wraps stays indented. */
function linesOf({ first, text }) {
  const indents = text.split("\n").map((line) => /^\s*/.exec(line.replaceAll("\t", "    "))[0].length);
  const lines = indents.map((indent, index) => {
    const line = element("div", "line");
    line.dataset.line = first + index;
    line.style.setProperty("--indent", Math.max(indent - indents[0], 0));
    return line;
  });
  for (const token of tokens(text.replace(/^[ \t]+/gm, ""))) {
    const color = colorOf(token);
    // Without this, a long chain of calls wraps in the middle of a name.
    if (token.text === ".") lines[token.line - 1].append(element("wbr", ""));
    for (const [index, part] of token.text.split("\n").entries())
      lines[token.line - 1 + index].append(color ? element("span", `rust-${color}`, part) : part);
  }
  return lines;
}

/** Parses the attribute `rules`. Stores can have different options of one name, but their help differs. */
function rulesOff(text) {
  return [...text.matchAll(/^(([\w-]+)=\S*) (.*)$/gm)].flatMap(([, setting, name, help]) => {
    const named = rules.filter((rule) => rule.name === name);
    const { places } = named.find((rule) => help.startsWith(rule.help)) ?? named[0] ?? {};
    return places?.length ? [{ setting, help, places }] : [];
  });
}

/** Returns the path and the functions of a file. The compiler names it relative to the workspace that it builds. */
function fileOf(name) {
  const compiled = `/${name.replaceAll("\\", "/")}`;
  // An author's files come last.
  const path = Object.keys(files).findLast((path) => compiled.endsWith(`/${path}`) || path.endsWith(compiled));
  return path ? { path, functions: files[path] } : { missing: "The page was built without the text of this file." };
}

class KvsCode extends HTMLElement {
  static observedAttributes = ["place", "says", "rules"];

  #says = element("p", "says");
  #file = element("p", "file");
  #rules = element("div", "rules");
  #source = element("div", "source");
  /** The setting of the rule that the user looks at in place of the run. */
  #rule;
  /** Counts updates, so that only the last one is shown. */
  #updates = 0;
  /** Identifies what `#source` shows, which stays as the user has scrolled it. */
  #shown;
  #sizes = new ResizeObserver(() => this.#scroll());

  connectedCallback() {
    Object.assign(this.#source, { tabIndex: 0, role: "group", ariaLabel: "Source code", translate: false });
    this.replaceChildren(element("div", "about-code", this.#says, this.#file), this.#source, this.#rules);
    this.#sizes.observe(this.#source);
    this.#update();
  }

  disconnectedCallback() {
    this.#sizes.disconnect();
  }

  attributeChangedCallback(name) {
    if (name === "says" && !this.hasAttribute("playing")) this.#rule = undefined;
    this.#update();
  }

  async #update() {
    const update = ++this.#updates;
    // Attributes that change together count as one change.
    await undefined;
    if (update !== this.#updates) return;
    const off = rulesOff(this.getAttribute("rules") ?? "");
    const rule = off.find(({ setting }) => setting === this.#rule);
    const place = rule?.places[0] ?? this.getAttribute("place");
    const [, name, line] = /^(.*):(\d+)$/.exec(place) ?? [];
    const file = name ? fileOf(name) : { missing: "Send a request. The code that the servers run appears here." };
    this.#says.textContent = this.#says.title = rule?.help ?? this.getAttribute("says") ?? "";
    const excerpt = around(file.functions ?? [], Number(line));
    this.#file.textContent = excerpt ? `fn ${excerpt.name} · ${file.path}:${line}` : "";
    this.#showRules(off, rule);
    this.#showSource(file, excerpt, Number(line), off);
  }

  #showRules(off, shown) {
    const settings = off.map(({ setting }) => setting);
    const buttons = () => [...this.#rules.querySelectorAll("button")];
    if (`${buttons().map((button) => button.textContent)}` !== `${settings}`) {
      const button = (setting) =>
        Object.assign(element("button", "", setting), { onclick: () => this.#toggle(setting) });
      this.#rules.replaceChildren(...(off.length ? ["Show the rule that is off:", ...settings.map(button)] : []));
    }
    for (const button of buttons()) button.ariaPressed = button.textContent === shown?.setting;
  }

  #toggle(setting) {
    this.#rule = this.#rule === setting ? undefined : setting;
    this.#update();
  }

  #showSource({ path, missing }, excerpt, number, off) {
    const shown = JSON.stringify([excerpt?.text, number, missing, off]);
    if (shown === this.#shown) return;
    this.#shown = shown;
    if (!excerpt) return this.#source.replaceChildren(element("p", "hint", missing ?? "This line is in no function."));
    const lines = linesOf(excerpt);
    Object.assign(lines[number - excerpt.first], { className: "line marked", ariaCurrent: "true" });
    for (const line of lines) {
      const rule = off.find(({ places }) => places.includes(`${path}:${line.dataset.line}`));
      if (rule) line.append(" ", element("span", "off", rule.setting));
    }
    this.#source.replaceChildren(...lines);
    this.#scroll();
  }

  /** Shows the marked line, and as much as possible of what leads to it. */
  #scroll() {
    const [source, marked] = [this.#source, this.#source.querySelector(".marked")];
    if (!marked) return;
    const least = marked.offsetTop + marked.offsetHeight - source.clientHeight * 0.85;
    const top = [...source.children].find((line) => line === marked || line.offsetTop >= least);
    source.scrollTop = top.previousSibling ? top.offsetTop : 0;
  }
}

/** The page gets a text when the reader hasn't typed for this long. */
const PAUSE_MS = 700;

/**
 * The element <kvs-listing>, which shows functions with a switch at each rule, and lets the reader edit their hole or
 * their whole file. A switch is a checkbox with the rule's name. After an edit, the element itself sends `change`, and
 * its `value` is the file. The page sets these attributes:
 *
 * file, functions  the end of the file's path, and the names of the functions
 * rules            the store's rules, each in a line: `name=1` or `name=0`, a space, and its label
 * text             the file, if it can be edited
 * changes          how many changes an idea has made outside the hole
 * error            `LINE:COLUMN`, a space, and a sentence
 * line             the number of the line that has just run
 */
class KvsListing extends HTMLElement {
  static observedAttributes = ["file", "functions", "rules", "text", "changes", "error", "line"];

  value = "";
  #path = element("span", "");
  #toggle = element("button", "quiet");
  #above = element("div", "");
  /** Has the hole or the whole file. Until the reader wants to type, it only shows the hole's code. */
  #place = element("div", "");
  #error = element("p", "error");
  #below = element("div", "");
  #editor;
  #isWhole = false;
  /** Is set while the page lacks the last edit. */
  #timer;

  connectedCallback() {
    this.translate = false;
    this.#error.role = "status";
    this.#toggle.onclick = () => this.#edit(!this.#isWhole);
    const head = element("p", "file", this.#path, this.#toggle);
    this.replaceChildren(head, this.#above, this.#place, this.#error, this.#below);
    // Any button must act on what the reader has typed.
    for (const type of ["click", "pagehide"]) addEventListener(type, this.#send, true);
    this.#show();
  }

  disconnectedCallback() {
    for (const type of ["click", "pagehide"]) removeEventListener(type, this.#send, true);
    this.#close();
  }

  attributeChangedCallback(name, _, value) {
    // The page returns each text a moment after it got it. That must not undo what the reader has typed since.
    if (name === "text" && !this.#timer) this.value = value ?? "";
    if (!this.hasChildNodes()) return;
    if (name === "line") this.#mark();
    else this.#show();
  }

  #send = () => {
    if (!this.#timer) return;
    this.#timer = clearTimeout(this.#timer);
    this.dispatchEvent(new Event("change", { bubbles: true }));
  };

  /** Opens the editor for the whole file or for the hole, with its cursor at a point of the window. */
  async #edit(isWhole, point) {
    const { RustEditor } = await import("./playground_editor.js").catch(() => ({}));
    if (!RustEditor) return this.#error.replaceChildren("The editor could not be loaded. Try to reload the page.");
    this.#close();
    this.#isWhole = isWhole;
    const hole = holeOf(this.value);
    if (!isWhole && !hole) return this.#show();
    const onChange = (text) => {
      this.value = isWhole ? text : (holeOf(this.value) ?? hole).fill(text);
      clearTimeout(this.#timer);
      this.#timer = setTimeout(this.#send, PAUSE_MS);
    };
    const onRun = () => this.closest(".scene-search").querySelector(".scene-result > button").click();
    this.#editor = new RustEditor(this.#place, isWhole ? this.value : hole.code, { isFile: isWhole, onChange, onRun });
    this.#show();
    const line = this.#parseError()?.line ?? hole?.above ?? this.#functions()[0].first ?? 1;
    this.#editor.focus(isWhole ? { line } : { point });
  }

  /** Closes the editor. Its element is replaced, because a shadow root can't be removed. */
  #close() {
    this.#editor?.close();
    const place = element("div", "");
    this.#place.replaceWith(place);
    [this.#editor, this.#place, this.#isWhole] = [undefined, place, false];
  }

  /** Returns the functions to show. One that the file lacks has only a name. */
  #functions() {
    const { functions = [] } = fileOf(this.getAttribute("file"));
    const find = (name) =>
      this.hasAttribute("text") ? functionOf(this.value, name) : functions.find((each) => each.name === name);
    const names = this.getAttribute("functions").split(" ");
    return names.map((name) => find(name) ?? { name });
  }

  #parseError() {
    const [, line, column, message] = /^(\d+):(\d+) (.*)$/s.exec(this.getAttribute("error")) ?? [];
    return message && { line: Number(line), column: Number(column), message };
  }

  #show() {
    const { path, missing } = fileOf(this.getAttribute("file"));
    const [hole, changes] = [holeOf(this.value), Number(this.getAttribute("changes"))];
    this.#path.textContent = missing ?? `${path}: this code runs in the servers.`;
    this.#toggle.hidden = !this.hasAttribute("text");
    this.#toggle.textContent = this.#isWhole ? "Close the file" : hole ? "Whole file" : "Edit the file";
    if (changes && !this.#isWhole) this.#toggle.append(` · ${changes} more change${changes > 1 ? "s" : ""}`);

    const focused = this.querySelector("input:focus")?.name;
    const lines = this.#isWhole ? [] : this.#functions().flatMap((each) => this.#linesOf(each));
    const indexOf = (number) => lines.findIndex((line) => Number(line.dataset.line) === number);
    const [start, end] = [indexOf(hole?.above), indexOf(hole?.below)];
    const hasHole = start >= 0 && end >= 0;
    this.#above.replaceChildren(...(hasHole ? lines.slice(0, start) : lines));
    this.#below.replaceChildren(...(hasHole ? lines.slice(end + 1) : []));
    this.querySelector(`[name="${focused}"]`)?.focus();

    this.#place.className = this.#isWhole ? "whole" : "hole";
    this.#place.hidden = !this.#isWhole && !hasHole;
    if (hasHole) this.#showHole(hole, lines[start]);
    if (this.#isWhole) this.#editor.setText(this.value);
    this.#showError(hasHole ? hole : undefined);
    this.#mark();
  }

  /** Shows the code of the hole, with the indentation and the number of the line that it replaces. */
  #showHole({ code }, { style, dataset }) {
    this.#place.style.cssText = style.cssText;
    this.#place.dataset.line = dataset.line;
    if (this.#editor) return this.#editor.setText(code);
    const colored = tokens(code).map((token) => element("span", `rust-${colorOf(token) || "plain"}`, token.text));
    const button = element("button", "", ...(code ? colored : [element("i", "", "Type your code here.")]));
    button.title = "Edit this code";
    // A click by a key has no point.
    button.onclick = ({ detail, clientX: x, clientY: y }) => this.#edit(false, detail ? { x, y } : undefined);
    this.#place.replaceChildren(button);
  }

  #showError(hole) {
    const error = this.#parseError();
    const isInHole = hole?.above < error?.line && error.line < hole.below;
    const words = !error ? "" : isInHole ? error.message : `Line ${error.line} of the file: ${error.message}`;
    if (this.#error.textContent !== words) this.#error.textContent = words;
    const { above = 0, indent = 0 } = hole ?? {};
    this.#editor?.mark(error && { ...error, line: error.line - above, column: error.column - indent });
  }

  #linesOf(excerpt) {
    if (!excerpt.text) return [element("p", "file lacking", `It has no function ${excerpt.name}.`)];
    const listed = [...this.getAttribute("rules").matchAll(/^([\w-]+)=(\d) (.*)$/gm)];
    const switches = new Map(listed.map(([, name, state, label]) => [name, { isOn: state === "1", label }]));
    const lines = linesOf(excerpt);
    for (const { ident, index, guarded } of rulesIn(excerpt.text)) {
      const { name } = rules.find((rule) => rule.ident === ident && switches.has(rule.name)) ?? {};
      if (!name) continue;
      const { isOn, label } = switches.get(name);
      const box = { type: "checkbox", role: "switch", name, checked: isOn, ariaLabel: label, title: label };
      lines[index].prepend(Object.assign(element("input", ""), box));
      if (isOn) continue;
      lines[index].append(" ", element("span", "off", "off: the call is false"));
      for (const skipped of guarded) lines[skipped].replaceChildren(element("s", "", ...lines[skipped].childNodes));
    }
    return lines;
  }

  #mark() {
    for (const line of this.querySelectorAll("[data-line]"))
      line.classList.toggle("marked", line.dataset.line === this.getAttribute("line"));
  }
}

// A page may load the playground from two addresses.
if (!customElements.get("kvs-code")) {
  customElements.define("kvs-listing", KvsListing);
  customElements.define("kvs-code", KvsCode);
}
