// <kvs-search> is the search field in the bar of the playground and of the book. It downloads the engine and the index
// when the reader first uses it. Queries never leave the browser.
import { createElement } from "../dom.js";
import { offerReloadIfOutdated } from "../embed/release.js";

/** The site's root folder, which is where the build puts all scripts. */
const SITE = new URL(".", import.meta.url);

const field = createElement("input", {
  type: "search",
  ariaLabel: "Search the book and the stores",
  ariaKeyShortcuts: "/",
  placeholder: "Search, or ask a question",
  autocomplete: "off",
  maxLength: 200,
});
const results = createElement("div", { className: "results", ariaLive: "polite", tabIndex: -1 });
const links = () => [...results.querySelectorAll("a")];

/** Resolves with a function that answers queries. It is unset after a failure, so that the next query tries again. */
let loading;

async function load() {
  const [engine, response] = await Promise.all([import("./search.js"), fetch(new URL("book/search.json", SITE))]);
  const index = await engine.loadIndex(await response.text());
  return (query) => engine.search(index, query);
}

const showMessage = (textContent) => results.replaceChildren(createElement("p", { textContent }));
const closeResults = () => results.replaceChildren();

async function showResults() {
  if (field.value.trim() && !results.hasChildNodes()) showMessage("Searching…");

  let search;
  try {
    loading ??= load();
    search = await loading;
  } catch {
    loading = undefined;
    offerReloadIfOutdated();
    return showMessage("The search couldn't be loaded. Check your connection, and try again.");
  }

  // The reader may have cleared or left the field during the download.
  if (!field.value.trim() || document.activeElement !== field) return closeResults();
  const found = search(field.value);
  if (found.length === 0) return showMessage("Nothing found. Try other words.");
  results.replaceChildren(...found.map(linkTo));
}

function linkTo({ title, place, summary, address }) {
  const link = createElement("a", { href: new URL(address, SITE) });
  link.append(
    createElement("b", { textContent: title }),
    " ",
    createElement("small", { textContent: place === title ? "" : place }),
    createElement("span", { textContent: summary }),
  );
  return link;
}

async function onKeyDown(event) {
  // Otherwise, the book would turn its pages, and the playground would run its shortcuts.
  event.stopPropagation();
  if (event.key === "ArrowDown" || event.key === "ArrowUp") {
    event.preventDefault();
    const focusOrder = [field, ...links()];
    const step = event.key === "ArrowDown" ? 1 : -1;
    focusOrder[focusOrder.indexOf(event.target) + step]?.focus();
  } else if (event.key === "Escape") {
    field.value = "";
    field.focus();
    closeResults();
  } else if (event.key === "Enter" && event.target === field) {
    await showResults();
    links()[0]?.click();
  }
}

field.addEventListener("focus", showResults);
field.addEventListener("input", showResults);
field.addEventListener("keydown", onKeyDown);
results.addEventListener("keydown", onKeyDown);
results.addEventListener("click", ({ target }) => {
  if (!target.closest("a")) return;
  field.value = "";
  field.blur();
  closeResults();
});

/** Whether the reader's last click or focus was in the search. */
let isInUse = false;
for (const type of ["pointerdown", "focusin"]) {
  addEventListener(type, ({ target }) => {
    isInUse = target === field || results.contains(target);
    if (!isInUse) closeResults();
  });
}

// The key "/" focuses the search field from anywhere on the page.
addEventListener("keydown", (event) => {
  const [target] = event.composedPath();
  const isTyping = target.isContentEditable || target.matches?.("input, textarea, select");
  if (event.key !== "/" || isTyping || event.ctrlKey || event.metaKey) return;
  event.preventDefault();
  field.focus();
});

class SiteSearch extends HTMLElement {
  /**
   * The playground replaces this element once its program has loaded. All instances share one field, so a query that
   * the reader has begun to type survives.
   */
  connectedCallback() {
    this.role = "search";
    this.append(field, results);
    if (isInUse && field.value) field.focus();
  }
}

customElements.define("kvs-search", SiteSearch);
