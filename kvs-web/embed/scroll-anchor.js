// Scroll anchoring for browsers that lack it, such as Safari.
//
// A <kvs-zoo> grows when it is defined, and a little when it loads. If that happens above the window, the text in the
// window must stay where it is. Otherwise, a link to a heading would miss it by the heights of all elements before it.

/** An element counts as above the window if it ends within this top fraction, which a site's bar often covers. */
const TOP_FRACTION = 0.25;

/** The last known height of each element, in pixels. */
const heights = new WeakMap();

const observer = new ResizeObserver((entries) => {
  // The entries are in the order of the document, so each element is measured after the ones above it are made up for.
  for (const { target } of entries) {
    const { top, height } = target.getBoundingClientRect();
    const heightBefore = heights.get(target);
    heights.set(target, height);

    const wasAbove = top < 0 && top + heightBefore < innerHeight * TOP_FRACTION;
    if (wasAbove) scrollBy({ top: height - heightBefore, behavior: "instant" });
  }
});

/** Makes up for all later changes of an element's height above the window, unless the browser does that itself. */
export function anchorScrolling(element) {
  if (getComputedStyle(element).overflowAnchor === "auto") return;
  heights.set(element, element.getBoundingClientRect().height);
  observer.observe(element);
}
