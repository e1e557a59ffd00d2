// Restores the reader's place after a reload, after the Back button, and when they continue in a later visit.
//
// The browser restores only a pixel offset, and does so before the scenes have their final heights. So this module
// anchors a place to a block of text instead. A place has the `id` and the title (`section`) of a heading, the block's
// `offset` from that heading in blocks, and the block's distance from the `top` of the window in pixels.
import { CONTINUE_FRAGMENT, pageAt } from "./progress.js";
import { load, notifyWatchers, save } from "./storage.js";

/** The place is saved when the page hasn't scrolled for this long. */
const REST_MS = 300;
/** The layout counts as settled when it hasn't changed for this long. */
const SETTLE_MS = 1000;
/** A block that has moved by at most this many pixels counts as still in place. */
const TOLERANCE_PX = 2;

const main = document.querySelector("main");
const blocks = () => [...main.querySelectorAll(":scope > :not(kvs-zoo), details.answer > :not(summary)")];
const closedDetailsAround = (block) => block.parentElement.closest("details:not([open])");
const topOf = (block) => block.getBoundingClientRect().top;

export function keepPlace() {
  // Each tab keeps a place per page, for reloads and Back. All tabs share one more place, for the next visit.
  const page = pageAt(location);
  const nameInTab = `place${location.pathname}`;
  addEventListener("pagehide", () => save(nameInTab, currentPlace(), "sessionStorage"));
  if (page) saveAfterScrolling(page);

  if (location.hash === CONTINUE_FRAGMENT) {
    const place = load("place");
    const isThisPage = place?.file === page?.file;
    // The page follows a link to a section that has moved to another page, so this makes the address such a link.
    const hasMoved = isThisPage && place?.id && !document.getElementById(place.id);
    history.replaceState(null, "", location.pathname + (hasMoved ? `#${place.id}` : ""));
    if (isThisPage) goTo(place);
  } else if (performance.getEntriesByType("navigation")[0]?.type !== "navigate") {
    goTo(load(nameInTab, "sessionStorage"));
  }
}

function saveAfterScrolling({ file }) {
  let timer;
  const remember = () => {
    timer = undefined;
    save("place", { file, ...currentPlace() });
    notifyWatchers();
  };
  // Save only if a save is pending: closing a tab that the reader hasn't scrolled must not overwrite the place.
  addEventListener("pagehide", () => {
    if (timer) remember();
  });
  document.addEventListener("scroll", () => {
    clearTimeout(timer);
    timer = setTimeout(remember, REST_MS);
  });
}

/** Returns the place that the window shows, or null at the top of the page. */
function currentPlace() {
  const all = blocks();
  const visible = all.filter((block) => !closedDetailsAround(block) && block.offsetHeight > 0);
  const heading = visible.findLast((block) => block.matches("h2, h3") && topOf(block) < innerHeight / 2);

  // Prefer the heading as the anchor. The lines above it may wrap differently next time, if the web font arrived too
  // late for this visit.
  const block = [heading, ...visible].find((block) => block && topOf(block) >= 0) ?? visible.at(-1);
  if (!block || scrollY === 0) return null;

  const offset = all.indexOf(block) - all.indexOf(heading);
  return { id: heading?.id, section: heading?.textContent, offset, top: topOf(block) };
}

function goTo(place) {
  if (!Number.isInteger(place?.offset) || !Number.isFinite(place.top)) return;

  // Above the first heading, a place has no `id`. Its offset then counts from index -1, as in `currentPlace`.
  const headingIndex = blocks().findIndex((block) => block.id === place.id);
  // The section may have been removed from the book since the place was saved.
  if (place.id && headingIndex < 0) return;

  const block = blocks()[headingIndex + place.offset];
  if (block) pin(closedDetailsAround(block) ?? block, place.top);
}

/**
 * Keeps a block `top` pixels below the top of the window until the reader acts, even if the layout changes or the
 * browser restores its own scroll position.
 */
function pin(block, top) {
  const controller = new AbortController();
  const release = () => controller.abort();
  const scrollBack = () => scrollBy({ top: topOf(block) - top, behavior: "instant" });
  let changedAt = performance.now();
  let height;

  function onLayoutChange() {
    changedAt = performance.now();
    scrollBack();
  }

  // Dragging the scroll bar may fire no input event, so once the layout has settled, any scrolling is the reader's.
  function onScroll() {
    const isQuiet = document.readyState === "complete" && performance.now() > changedAt + SETTLE_MS;
    const isSettled = isQuiet && main.offsetHeight === height;
    if (isSettled && Math.abs(topOf(block) - top) > TOLERANCE_PX) release();
    else scrollBack();
  }

  const observer = new ResizeObserver(() => {
    height = main.offsetHeight;
    onLayoutChange();
  });
  observer.observe(main);
  controller.signal.onabort = () => observer.disconnect();

  const options = { capture: true, passive: true, signal: controller.signal };
  addEventListener("load", onLayoutChange, options);
  document.addEventListener("scroll", onScroll, options);
  for (const type of ["wheel", "pointerdown", "keydown", "hashchange"]) addEventListener(type, release, options);
}
