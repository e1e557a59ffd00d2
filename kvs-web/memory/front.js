// The element <kvs-progress> on the playground's front page. It links to where the reader stopped reading, and adds the
// number of solved scenes to each chapter's card.
import pages from "book-pages";
import { linkToPlace, pageAt, showCount } from "./progress.js";
import { watch } from "./storage.js";

function showProgress() {
  document.querySelector("kvs-progress")?.replaceChildren(linkToPlace());
  for (const card of document.querySelectorAll(".tracks a")) {
    const scenes = pages.filter(({ chapter }) => chapter === pageAt(card)?.file).flatMap((page) => page.scenes);
    showCount(card, scenes);
  }
}

class Progress extends HTMLElement {
  /** Runs while the playground renders its front page, so it waits until the cards are in place, too. */
  connectedCallback() {
    queueMicrotask(showProgress);
  }
}

customElements.define("kvs-progress", Progress);
watch(showProgress);
