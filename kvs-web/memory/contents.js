// Shows the reader's progress in the sidebar and in the overview on the page "Start here".
import pages from "book-pages";
import { createElement } from "../dom.js";
import { controls } from "./controls.js";
import { addressOf, linkToPlace, pageAt, showCount } from "./progress.js";
import { isSolved, watch } from "./storage.js";

export function showContents() {
  showInSidebar(document.querySelector("#mdbook-sidebar .chapter"));
  const overview = document.getElementById("progress");
  if (overview) showOverview(overview);
}

function showInSidebar(list) {
  const links = [...list.querySelectorAll("a")].filter((link) => !link.hash && pageAt(link));
  list.before(continueLinkBox());
  watch(() => links.forEach((link) => showCount(link, pageAt(link).scenes)));
}

function showOverview(overview) {
  const list = createElement("ul");
  document.querySelector("main h1").after(continueLinkBox());
  overview.append(list, ...controls());
  watch(() => {
    const startedPages = pages.filter((page) => page.scenes.some(isSolved));
    list.replaceChildren(...startedPages.map(overviewRow));
  });
}

/** Returns a container that keeps the link "Continue where you left off" up to date. */
function continueLinkBox() {
  const box = createElement("div");
  watch(() => box.replaceChildren(linkToPlace()));
  return box;
}

function overviewRow(page) {
  const item = createElement("li", {}, createElement("a", { href: addressOf(page) }, page.title));
  showCount(item, page.scenes);
  return item;
}
