// Tells a <kvs-zoo> whether a reader can see it, so that it only plays then.

/**
 * An element that reaches only into this bottom fraction of the window still counts as out of sight. That keeps a scene
 * from starting before the reader can see its stage.
 */
const BOTTOM_FRACTION = 0.25;
/** No event says that an ancestor has faded in or out, as a slide does. So that is checked at this interval. */
const CHECK_MS = 250;

/** For each watched element: its `listener`, and while it is in the window, the `timer` of its checks. */
const watches = new WeakMap();

const observer = new IntersectionObserver(
  (entries) => {
    for (const { isIntersecting, target } of entries) {
      const watch = watches.get(target);
      if (!watch) continue;
      clearInterval(watch.timer);
      if (isIntersecting) watch.timer = reportOpacity(target, watch.listener);
      else watch.listener(false);
    }
  },
  { rootMargin: `0px 0px -${BOTTOM_FRACTION * 100}%` },
);

/** Calls `listener` soon with whether the element is in sight, and again whenever that changes. */
export function watchSight(element, listener) {
  unwatchSight(element);
  watches.set(element, { listener });
  observer.observe(element);
}

export function unwatchSight(element) {
  clearInterval(watches.get(element)?.timer);
  watches.delete(element);
  observer.unobserve(element);
}

/** Returns whether any part of an element is in sight now. */
export function isInSight(element) {
  const box = element.getBoundingClientRect();
  return box.bottom > 0 && box.top < innerHeight * (1 - BOTTOM_FRACTION) && isShown(element);
}

/** Reports whether an element is shown, now and on each change. Returns the timer that does so. */
function reportOpacity(element, listener) {
  let wasShown = isShown(element);
  listener(wasShown);
  return setInterval(() => {
    if (isShown(element) === wasShown) return;
    wasShown = !wasShown;
    listener(wasShown);
  }, CHECK_MS);
}

function isShown(element) {
  return element.checkVisibility?.({ opacityProperty: true, visibilityProperty: true }) ?? true;
}
