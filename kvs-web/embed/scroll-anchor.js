// Keeps the target of a link at the top of the window, in browsers without scroll anchoring, such as Safari.
//
// Each <kvs-zoo> grows when it is defined, and changes a little when it loads. Without this, a link to a heading would
// miss it by the heights of all elements before it.

/** The reader's first action ends the anchoring. Dragging the scroll bar has no event, so there is a time limit. */
const READER_EVENTS = ["wheel", "touchstart", "pointerdown", "keydown"];
const ANCHORING_MS = 10_000;

/** Anchors the target of the page's URL, and those of later links within the page. Call it before elements grow. */
export function anchorLinkTargets() {
  if (hasScrollAnchoring()) return;
  addEventListener("hashchange", anchorTarget);
  // After a reload or the Back button, readers expect their last scroll position instead.
  if (isNewVisit()) anchorTarget();
}

export function isNewVisit() {
  return performance.getEntriesByType("navigation")[0]?.type === "navigate";
}

/**
 * Keeps an element from shrinking until a frame has been drawn with its styles. In WebKit, posters collapse for a
 * moment when the boxes around them change, and a page that gets too short loses its scroll position.
 */
export async function holdHeight(element, stylesLoaded) {
  if (hasScrollAnchoring()) return;
  // An animation leaves the element's attributes alone, which belong to the page.
  const hold = element.animate({ minHeight: `${element.offsetHeight}px` }, { fill: "forwards" });
  await stylesLoaded;
  requestAnimationFrame(() => requestAnimationFrame(() => hold.cancel()));
}

function hasScrollAnchoring() {
  return getComputedStyle(document.documentElement).overflowAnchor === "auto";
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
