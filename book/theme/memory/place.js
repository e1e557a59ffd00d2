// Restores the reader's place after a reload, after Back, and when she goes on in a later visit. The browser remembers
// only a number of pixels, and the scenes get their heights later than that. So a place is a block of text, counted
// from its heading, and its distance from the top.
import { GO_ON, pageAt } from "./progress.js";
import { announce, load, save } from "./storage.js";

/** The place is saved when the page hasn't scrolled for this long. */
const REST_MS = 300;
/** The layout counts as settled when it hasn't changed for this long. */
const SETTLE_MS = 1000;

const main = document.querySelector("main");
const blocks = () => [...main.querySelectorAll(":scope > :not(kvs-zoo), details.answer > :not(summary)")];
const foldAround = (block) => block.parentElement.closest("details:not([open])");
const topOf = (block) => block.getBoundingClientRect().top;

export function keepPlace() {
  const [page, nameInTab] = [pageAt(location), `place${location.pathname}`];
  addEventListener("pagehide", () => save(nameInTab, presentPlace(), "sessionStorage"));
  if (page) saveAfterScrolling(page);

  if (location.hash === GO_ON) {
    history.replaceState(null, "", location.pathname);
    const place = load("place");
    if (place?.file === page?.file) goTo(place);
  } else if (performance.getEntriesByType("navigation")[0]?.type !== "navigate") {
    goTo(load(nameInTab, "sessionStorage"));
  }
}

function saveAfterScrolling({ file }) {
  let timer;
  const remember = () => {
    timer = undefined;
    save("place", { file, ...presentPlace() });
    announce();
  };
  // Closing a tab in which she hasn't read must not move her place.
  addEventListener("pagehide", () => timer && remember());
  document.addEventListener("scroll", () => {
    clearTimeout(timer);
    timer = setTimeout(remember, REST_MS);
  });
}

/** Returns null at the top of the page. */
function presentPlace() {
  const all = blocks();
  const shown = all.filter((block) => !foldAround(block) && block.offsetHeight > 0);
  const heading = shown.findLast((block) => block.matches("h2, h3") && topOf(block) < innerHeight / 2);
  // The lines above a heading may wrap differently next time, if the font came too late for this page.
  const block = [heading, ...shown].find((block) => block && topOf(block) >= 0) ?? shown.at(-1);
  if (!block || scrollY === 0) return null;
  const offset = all.indexOf(block) - all.indexOf(heading);
  return { id: heading?.id, section: heading?.textContent, offset, top: topOf(block) };
}

function goTo(place) {
  if (!Number.isInteger(place?.offset) || !Number.isFinite(place.top)) return;
  const heading = blocks().findIndex((block) => block.id === place.id);
  const block = blocks()[heading + place.offset];
  // A new release may lack the section.
  if (block && (heading >= 0 || !place.id)) hold(foldAround(block) ?? block, place.top);
}

/**
 * Keeps a block in place until the reader acts, also when the browser restores its pixels. A drag of the scroll bar may
 * have no event, so scrolling is undone only for a moment after the last change of the layout.
 */
function hold(block, top) {
  const holding = new AbortController();
  let changedAt = performance.now();
  const scrollBack = () => scrollBy({ top: topOf(block) - top, behavior: "instant" });
  const onChange = () => ((changedAt = performance.now()), scrollBack());
  const onScroll = () => {
    const isSettled = document.readyState === "complete" && performance.now() > changedAt + SETTLE_MS;
    if (isSettled && main.offsetHeight === height && Math.abs(topOf(block) - top) > 2) holding.abort();
    else scrollBack();
  };
  let height;
  const observer = new ResizeObserver(() => ((height = main.offsetHeight), onChange()));
  observer.observe(main);
  holding.signal.onabort = () => observer.disconnect();
  const options = { capture: true, passive: true, signal: holding.signal };
  addEventListener("load", onChange, options);
  document.addEventListener("scroll", onScroll, options);
  for (const type of ["wheel", "pointerdown", "keydown", "hashchange"])
    addEventListener(type, () => holding.abort(), options);
}
