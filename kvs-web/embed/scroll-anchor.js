// Keeps the target of a link at the top of the window, in browsers without scroll anchoring, such as Safari.
//
// Each <kvs-zoo> grows when it is defined, and changes a little when it loads. Without this, a link to a heading would
// miss it by the heights of all elements before it.

/** The reader's first action ends the anchoring. Dragging the scroll bar has no event, so there is a time limit. */
const READER_EVENTS = ["wheel", "touchstart", "pointerdown", "keydown"];
const ANCHORING_MS = 10_000;

/** Anchors the target of the page's URL, and those of later links within the page. Call it before elements grow. */
export function anchorLinkTargets() {
  if (getComputedStyle(document.documentElement).overflowAnchor === "auto") return;
  addEventListener("hashchange", anchorTarget);
  // After a reload or the Back button, readers expect their last scroll position instead.
  if (isNewVisit()) anchorTarget();
}

export function isNewVisit() {
  return performance.getEntriesByType("navigation")[0]?.type === "navigate";
}

function anchorTarget() {
  const target = document.querySelector(":target");
  const hasReaderLeft = scrollY > 0 && Math.abs(target?.getBoundingClientRect().top) > innerHeight;
  if (!target || hasReaderLeft) return;

  const observer = new ResizeObserver(() => target.scrollIntoView({ behavior: "instant" }));
  for (let ancestor = target; ancestor; ancestor = ancestor.parentElement) observer.observe(ancestor);

  const stop = () => observer.disconnect();
  for (const type of [...READER_EVENTS, "hashchange"]) addEventListener(type, stop, { once: true, capture: true });
  setTimeout(stop, ANCHORING_MS);
}
