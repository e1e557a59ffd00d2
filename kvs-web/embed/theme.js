// @ts-check
// Gives a <kvs-zoo> the theme of the page around it.
//
// Many dark pages declare no `color-scheme`, and some light pages declare `light dark`. So the page's colors decide.
// embed.css reads the two attributes that this module sets.

/** Text is light above this Oklab lightness, which goes from 0 to 1. The gray text of a light page stays below it. */
const LIGHT_TEXT = 0.7;
/** A background is dark below this lightness. */
const DARK_BACKGROUND = 0.5;
/** A background hides what is behind it above this opacity. */
const OPAQUE = 0.5;

export class ThemeFollower {
  /** An empty element for the shadow root. It inherits the color of the page's text. */
  probe = document.createElement("span");
  #element;

  /** @param {HTMLElement} element */
  constructor(element) {
    this.#element = element;
    // No event says that a page has switched its theme, but a transition of the inherited color does.
    this.probe.style.cssText = "position: absolute; transition: color 1ms";
    this.probe.addEventListener("transitionend", () => this.update());
  }

  update() {
    const element = this.#element;
    if (!element.isConnected) return;

    const pageTheme = this.#isPageDark() ? "dark" : "light";
    const chosenTheme = element.getAttribute("theme") ?? declaredTheme(element);
    if (chosenTheme) delete element.dataset.pageTheme;
    else element.dataset.pageTheme = pageTheme;

    // Some text has no box around it, so it needs a backdrop on a page of the other theme.
    element.toggleAttribute("data-backdrop", (chosenTheme ?? pageTheme) !== pageTheme);
  }

  #isPageDark() {
    if (this.#measure(getComputedStyle(this.#element).color).lightness > LIGHT_TEXT) return true;

    // A page may give its color only to paragraphs, which the element doesn't inherit from.
    for (const box of selfAndAncestors(this.#element)) {
      const { lightness, opacity } = this.#measure(getComputedStyle(box).backgroundColor);
      if (opacity > OPAQUE) return lightness < DARK_BACKGROUND;
    }
    return false;
  }

  /**
   * Lets the browser convert a color of any color space to `oklab(L a b / opacity)`.
   *
   * @param {string} color
   */
  #measure(color) {
    this.probe.style.backgroundColor = `color-mix(in oklab, ${color}, ${color})`;
    const [components, opacity = "1"] = getComputedStyle(this.probe).backgroundColor.slice("oklab(".length).split("/");
    return { lightness: parseFloat(components), opacity: parseFloat(opacity) };
  }
}

/**
 * Returns the theme that an element's `color-scheme` names, unless it names both or none.
 *
 * @param {Element} element
 */
function declaredTheme(element) {
  const themes = getComputedStyle(element).colorScheme.match(/light|dark/g);
  return themes?.length === 1 ? themes[0] : undefined;
}

/**
 * Yields an element and the elements that it is rendered in, also across shadow roots.
 *
 * @param {Element} element
 * @returns {Generator<Element>}
 */
function* selfAndAncestors(element) {
  yield element;
  const parent = element.assignedSlot ?? element.parentNode;
  if (parent instanceof ShadowRoot) yield* selfAndAncestors(parent.host);
  if (parent instanceof Element) yield* selfAndAncestors(parent);
}
