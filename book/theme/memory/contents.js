// Shows the reader's progress in the sidebar and on "Start here".
import pages from "book-pages";
import { controls } from "./controls.js";
import { addressOf, element, linkToPlace, pageAt, showCount } from "./progress.js";
import { isSolved, watch } from "./storage.js";

export function showContents() {
  showInSidebar(document.querySelector("#mdbook-sidebar .chapter"));
  const overview = document.getElementById("progress");
  if (overview) showOverview(overview);
}

function showInSidebar(list) {
  const links = [...list.querySelectorAll("a")].filter((link) => !link.hash && pageAt(link));
  list.before(offer());
  watch(() => links.forEach((link) => showCount(link, pageAt(link).scenes)));
}

function showOverview(overview) {
  const list = element("ul");
  document.querySelector("main h1").after(offer());
  overview.append(list, ...controls());
  watch(() => list.replaceChildren(...pages.filter((page) => page.scenes.some(isSolved)).map(row)));
}

function offer() {
  const box = element("div");
  watch(() => box.replaceChildren(linkToPlace()));
  return box;
}

function row(page) {
  const item = element("li", {}, element("a", { href: addressOf(page) }, page.title));
  showCount(item, page.scenes);
  return item;
}
