// @ts-check
// Keeps the taps on a poster while the program loads, and repeats them on the live scene.
//
// The poster names each part that can be tapped by the label of its live counterpart: see kvs-lesson/src/poster. A
// label describes the state of its part, too, so a tap is only repeated where it still means the same.

/** The most frames to wait for a part of the live scene, once it has reached its first moment. */
const FRAMES_MAX = 60;

export class EarlyTaps {
  /**
   * The labels of the tapped parts, in order. An impatient reader may tap one several times, and means it once.
   *
   * @type {Set<string>}
   */
  #labels = new Set();

  /** @param {HTMLSlotElement} posterSlot */
  constructor(posterSlot) {
    posterSlot.addEventListener("click", ({ target }) => {
      const part = target instanceof Element ? target.closest("[data-tap]") : null;
      if (!(part instanceof SVGElement) || !part.dataset.tap) return;
      part.classList.add("kvs-tapped");
      this.#labels.add(part.dataset.tap);
    });
  }

  /** @param {HTMLElement} root The container of the live scene. */
  async repeatIn(root) {
    for (const label of this.#labels) {
      this.#labels.delete(label);
      const part = await findPart(root, label);
      // With a count of 0, the click would come from the keyboard.
      part?.dispatchEvent(new MouseEvent("click", { bubbles: true, composed: true, detail: 1 }));
    }
  }
}

/**
 * @param {HTMLElement} root
 * @param {string} label
 */
async function findPart(root, label) {
  let frames = 0;
  while (frames < FRAMES_MAX) {
    await new Promise(requestAnimationFrame);
    const part = root.querySelector(`svg [aria-label="${CSS.escape(label)}"]`);
    if (part) return part;
    if (!root.querySelector("[data-testid=seek-progress]")) frames += 1;
  }
  return null;
}
