// The progress indicators that the book and the playground's front page share: the link to where the reader stopped
// reading, and the counts of solved scenes.
import pages from "book-pages";
import { createElement } from "../dom.js";
import { BOOK, isSolved, load } from "./storage.js";

/** A page that is opened with this fragment goes to the saved place. */
export const CONTINUE_FRAGMENT = "#go-on";

export const addressOf = (page) => new URL(page.file, BOOK).href;

/** Returns the page that a link or a location points to. Some hosts serve pages without the ending `.html`. */
export const pageAt = ({ pathname }) =>
  pages.find(({ file }) => [pathname, `${pathname}.html`].includes(BOOK.pathname + file));

/** Returns a link to where the reader stopped, or an empty string if that place is unknown or on the current page. */
export function linkToPlace() {
  const place = load("place");
  const page = pages.find(({ file }) => file === place?.file);
  if (!page || page === pageAt(location)) return "";

  const where = typeof place.section === "string" ? `${page.title} › ${place.section}` : page.title;
  const properties = { className: "go-on", href: addressOf(page) + CONTINUE_FRAGMENT };
  return createElement(
    "a",
    properties,
    createElement("b", {}, "Continue where you left off"),
    " ",
    createElement("span", {}, where),
  );
}

/** Appends a count such as "2 of 5 solved" to a link, unless none of these scenes is solved. */
export function showCount(link, scenes) {
  link.querySelector(".solved-count")?.remove();
  const solved = scenes.filter(isSolved).length;
  if (solved === 0) return;
  const label = solved === scenes.length ? " ✓ all solved" : ` ${solved} of ${scenes.length} solved`;
  link.append(createElement("small", { className: "solved-count" }, label));
}
