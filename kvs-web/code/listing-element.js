// The element <kvs-listing>, which shows some functions of a store, with a switch above each line that checks a safety
// rule. A switch is a checkbox that is named after its rule. The playground sets these attributes:
//
// file       the end of the file's path
// functions  the names of the functions, separated by spaces
// rules      the store's rules, one per line: `name=1` (on) or `name=0` (off), a space, and the switch's label
// line       the number of the line that has just run
// text       the text of the file, if an author's page provides the store
import { createElement } from "../dom.js";
import { renderLines } from "./lines.js";
import { rulesIn } from "./listing.js";
import { findFile, sourcesOf } from "./sources.js";

export class KvsListing extends HTMLElement {
  static observedAttributes = ["file", "functions", "rules", "line", "text"];

  connectedCallback() {
    this.translate = false;
    this.#render();
  }

  attributeChangedCallback(name) {
    if (!this.hasChildNodes()) return;
    if (name === "line") this.#markCurrentLine();
    else this.#render();
  }

  #render() {
    const sources = sourcesOf(this);
    const { path, missing, functions = [] } = findFile(this.getAttribute("file"), sources);
    const rows = [createElement("p", { className: "file" }, missing ?? `${path}: this code runs in the servers.`)];
    for (const name of this.getAttribute("functions").split(" ")) {
      const excerpt = functions.find((candidate) => candidate.name === name);
      if (excerpt) rows.push(...this.#renderFunction(excerpt, sources));
      else rows.push(createElement("p", { className: "file lacking" }, `It has no function ${name}.`));
    }

    // Flipping a switch renders the listing again, so pass the focus on to the switch's replacement.
    const focusedName = this.querySelector("input:focus")?.name;
    this.replaceChildren(...rows);
    this.querySelector(`[name="${focusedName}"]`)?.focus();
    this.#markCurrentLine();
  }

  /** Returns the lines of a function and their switches. Code that a disabled rule skips is struck through. */
  #renderFunction(excerpt, { rules }) {
    const switches = parseSwitches(this.getAttribute("rules"));
    const lines = renderLines(excerpt);
    const switchesAbove = lines.map(() => []);
    for (const { ident, index, guarded } of rulesIn(excerpt.text)) {
      const rule = rules.find((candidate) => candidate.ident === ident && switches.has(candidate.name));
      if (!rule) continue;

      const { isOn, label } = switches.get(rule.name);
      const checkbox = createElement("input", { type: "checkbox", role: "switch", name: rule.name, checked: isOn });
      switchesAbove[index].push(createElement("label", { className: "rule-switch" }, checkbox, label));
      if (isOn) continue;

      lines[index].append(" ", createElement("span", { className: "off" }, "off: the call returns false"));
      for (const skipped of guarded) strikeThrough(lines[skipped]);
    }
    return lines.flatMap((line, index) => [...switchesAbove[index], line]);
  }

  #markCurrentLine() {
    for (const line of this.querySelectorAll("[data-line]")) {
      line.classList.toggle("marked", line.dataset.line === this.getAttribute("line"));
    }
  }
}

/** Parses the attribute `rules` into a map from each rule's name to `{ isOn, label }`. */
function parseSwitches(text) {
  const switches = new Map();
  for (const [, name, state, label] of text.matchAll(/^([\w-]+)=(\d) (.*)$/gm)) {
    switches.set(name, { isOn: state === "1", label });
  }
  return switches;
}

function strikeThrough(line) {
  line.replaceChildren(createElement("s", {}, ...line.childNodes));
}
