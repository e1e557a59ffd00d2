// Opens a scene of the book, and presses the buttons of its frame.
const { PATIENCE_MS, LONG_FRAME_MS, requested, rendered, appears, observed, watch } = window.clock;

export const barHeight = () => document.querySelector("#mdbook-menu-bar").offsetHeight;
export const isShown = (element) => element.checkVisibility({ visibilityProperty: true });

export class Scene {
  static async open(element) {
    element.closest("details")?.setAttribute("open", "");
    await element.load();
    const scene = Object.assign(new Scene(), { element });
    // A listing that grows later could move the scene from under the mouse.
    do await rendered();
    while (!scene.find("[data-testid=embedded]") || scene.find("[data-testid=listing]:not(:has(kvs-listing))"));
    element.scrollIntoView({ behavior: "instant", block: "start" });
    scrollBy({ top: -barHeight(), behavior: "instant" });
    const content = "[data-node], .figure, [data-point], [data-testid=replica], kvs-listing, .ending";
    await observed();
    await scene.arrive();
    while (!scene.find(content)) await rendered();
    await observed();
    return scene;
  }

  find = (selector) => this.element.shadowRoot.querySelector(selector);
  all = (selector) => [...this.element.shadowRoot.querySelectorAll(selector)];
  phase = () => this.find("[data-testid=scene]").dataset.phase;
  hasWon = () => this.find("[data-success=reader]") !== null;

  /** Presses a button of the frame. Returns false if it is missing or disabled. */
  async press(name) {
    const button = this.find(`[data-testid=scene-${name}]:enabled`);
    button?.click();
    await rendered();
    await this.arrive();
    return button !== null;
  }

  /** Gives a long seek the frames that it needs. */
  async arrive() {
    const isThere = () => !this.find("[data-testid=seek-progress]");
    while (!isThere()) await watch(PATIENCE_MS, isThere, 1);
  }

  /** Goes to the end of the passages that play. */
  async skip() {
    while (this.phase() === "playing") {
      if (await this.press("next")) continue;
      await appears(() => requested.size > 0);
      if (!(await watch(PATIENCE_MS, () => this.phase() !== "playing", LONG_FRAME_MS)))
        throw new Error("a passage doesn't end");
    }
  }

  /** Reads up to the task of this part, or of the next one. */
  async readUpToTask() {
    for (await this.skip(); this.phase() !== "turn"; await this.skip())
      if (!(await this.press("answer")) && !(await this.press("next"))) throw new Error("the task never comes");
  }

  /** Presses each of these buttons that is shown, such as tabs. `afterPress` is called after each. */
  async visit(selector, afterPress) {
    for (const button of this.all(selector).filter(isShown)) {
      button.click();
      await rendered();
      afterPress();
    }
  }
}
