// The element <kvs-code>, which shows the function around the line of Rust that has just run. For each safety rule that
// is turned off, a button shows the line that checks the rule instead. The playground sets these attributes:
//
// place       the line to show, as FILE:LINE
// says        a caption that describes what the line has done
// rules       the safety rules that are off, one per line: `option=value`, a space, and the option's help
// playing     set while the run plays
// file, text  the path and the text of the store's file, if an author's page provides the store
import { createElement } from "../dom.js";
import { renderLines } from "./lines.js";
import { functionAround } from "./listing.js";
import { findFile, sourcesOf } from "./sources.js";

/** The marked line ends at most this far down, as a fraction of the visible height. */
const MARKED_LINE_POSITION = 0.85;

export class KvsCode extends HTMLElement {
  static observedAttributes = ["place", "says", "rules", "file", "text"];

  #caption = createElement("p", { className: "says" });
  #location = createElement("p", { className: "file" });
  #ruleBar = createElement("div", { className: "rules" });
  #codeView = createElement("div", { className: "source" });
  #sizeObserver = new ResizeObserver(() => this.#scrollToMarkedLine());

  /** Caches the result of `sourcesOf`. */
  #sources;
  /** The `option=value` of the rule whose button is pressed, if any. */
  #selectedSetting;
  /** Counts updates, so that an update can tell whether a newer one has superseded it. */
  #updates = 0;
  /** Identifies the contents of `#codeView`. Rendering them again would lose the reader's scroll position. */
  #renderedKey;

  connectedCallback() {
    Object.assign(this.#codeView, { tabIndex: 0, role: "group", ariaLabel: "Source code", translate: false });
    const header = createElement("div", { className: "about-code" }, this.#caption, this.#location);
    this.replaceChildren(header, this.#codeView, this.#ruleBar);
    this.#sizeObserver.observe(this.#codeView);
    this.#scheduleRender();
  }

  disconnectedCallback() {
    this.#sizeObserver.disconnect();
  }

  attributeChangedCallback(name) {
    if (name === "file" || name === "text") this.#sources = undefined;
    // When the reader steps through a paused run, go back to following the run.
    if (name === "says" && !this.hasAttribute("playing")) this.#selectedSetting = undefined;
    this.#scheduleRender();
  }

  /** Renders in a microtask, so that attributes that change together cause only one render. */
  async #scheduleRender() {
    const update = ++this.#updates;
    await Promise.resolve();
    if (update === this.#updates) this.#render();
  }

  #render() {
    this.#sources ??= sourcesOf(this);
    const disabledRules = parseDisabledRules(this.getAttribute("rules") ?? "", this.#sources);
    const selectedRule = disabledRules.find(({ setting }) => setting === this.#selectedSetting);

    const place = selectedRule?.places[0] ?? this.getAttribute("place");
    const [, fileName, line] = /^(.*):(\d+)$/.exec(place) ?? [];
    const file = fileName
      ? findFile(fileName, this.#sources)
      : { missing: "Send a request. The code that the servers run appears here." };
    const excerpt = functionAround(file.functions ?? [], Number(line));

    const caption = selectedRule?.help ?? this.getAttribute("says") ?? "";
    this.#caption.title = caption;
    this.#caption.textContent = caption;
    this.#location.textContent = excerpt ? `fn ${excerpt.name} · ${file.path}:${line}` : "";
    this.#renderRuleBar(disabledRules, selectedRule);
    this.#renderCode(file, excerpt, Number(line), disabledRules);
  }

  #renderRuleBar(disabledRules, selectedRule) {
    const settings = disabledRules.map(({ setting }) => setting);
    let buttons = [...this.#ruleBar.querySelectorAll("button")];
    const labels = buttons.map((button) => button.textContent);

    // Keep the buttons if possible, because one of them may have the focus.
    if (labels.join() !== settings.join()) {
      buttons = settings.map((setting) => createElement("button", { onclick: () => this.#toggle(setting) }, setting));
      this.#ruleBar.replaceChildren(...buttons);
      if (buttons.length > 0) this.#ruleBar.prepend("Show the rule that is off:");
    }
    for (const button of buttons) button.ariaPressed = button.textContent === selectedRule?.setting;
  }

  #toggle(setting) {
    this.#selectedSetting = this.#selectedSetting === setting ? undefined : setting;
    this.#scheduleRender();
  }

  #renderCode({ path, missing }, excerpt, lineNumber, disabledRules) {
    const key = JSON.stringify([excerpt?.text, lineNumber, missing, disabledRules]);
    if (key === this.#renderedKey) return;
    this.#renderedKey = key;

    if (!excerpt) {
      const hint = missing ?? "This line is not inside a function.";
      this.#codeView.replaceChildren(createElement("p", { className: "hint" }, hint));
      return;
    }

    const lines = renderLines(excerpt);
    const marked = lines[lineNumber - excerpt.first];
    marked.classList.add("marked");
    marked.ariaCurrent = "true";
    for (const line of lines) {
      const rule = disabledRules.find(({ places }) => places.includes(`${path}:${line.dataset.line}`));
      if (rule) line.append(" ", createElement("span", { className: "off" }, rule.setting));
    }
    this.#codeView.replaceChildren(...lines);
    this.#scrollToMarkedLine();
  }

  /** Shows the marked line, with as much as possible of the code above it. */
  #scrollToMarkedLine() {
    const view = this.#codeView;
    const marked = view.querySelector(".marked");
    if (!marked) return;

    const minScrollTop = marked.offsetTop + marked.offsetHeight - view.clientHeight * MARKED_LINE_POSITION;
    // Scroll to the start of a line, so that the top line isn't cut in half.
    const topLine = [...view.children].find((line) => line === marked || line.offsetTop >= minScrollTop);
    view.scrollTop = topLine.previousSibling ? topLine.offsetTop : 0;
  }
}

/** Parses the attribute `rules`. Leaves out any rule for which no line of code is known. */
function parseDisabledRules(text, { rules }) {
  const disabledRules = [];
  for (const [, setting, name, help] of text.matchAll(/^(([\w-]+)=\S*) (.*)$/gm)) {
    // Several stores can have a rule of the same name. The help text tells them apart.
    const candidates = rules.filter((rule) => rule.name === name);
    const rule = candidates.find((candidate) => help.startsWith(candidate.help)) ?? candidates[0];
    if (rule?.places.length > 0) disabledRules.push({ setting, help, places: rule.places });
  }
  return disabledRules;
}
