// <kvs-progress> on the playground's front page offers to go on, and adds a count to the card of each chapter.
import pages from "book-pages";
import { linkToPlace, pageAt, showCount } from "./progress.js";
import { watch } from "./storage.js";

function show() {
  document.querySelector("kvs-progress")?.replaceChildren(linkToPlace());
  for (const card of document.querySelectorAll(".tracks a")) {
    const scenes = pages.filter(({ chapter }) => chapter === pageAt(card)?.file).flatMap((page) => page.scenes);
    showCount(card, scenes);
  }
}

class Progress extends HTMLElement {
  /** The program is rendering the front page anew, with its cards. */
  connectedCallback() {
    queueMicrotask(show);
  }
}

customElements.define("kvs-progress", Progress);
watch(show);
