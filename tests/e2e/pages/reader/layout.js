// Finds the flaws in the layout of a scene, as it is at one moment.
import { barHeight, isShown } from "./scene.js";

/** The least height that the texts of a frame must leave to its picture or its code. */
const PICTURE_MIN = 200;
/** The same for a stage that is as high as its content, such as a client beside its server. */
const ROW_MIN = 110;
/** The least and the most height of a stage that may outgrow the window, and the most of the rest of its frame. */
const HIGH_STAGE_MIN = 360;
const STAGE_MAX = 700;
const AROUND_STAGE = 400;
/** No type on a stage is smaller, in pixels. */
const FONT_SIZE_MIN = 13;
/** The outer box of a scene. */
const FRAME = ".scene > :is(.scene-box, .scene-trial, .workbench)";
/** The parts of a frame that may scroll. */
const SCROLLING = ".figure-box, .scene-listing, .source, kvs-editor, .lattice-timeline, .bench-checks, .bench-drawer";

/** Returns the controls and texts that reach out of the frame, or out of a part of it that hides them. */
function outOfSight(scene) {
  const isOutside = (part, around) => {
    const [inner, outer] = [part.getBoundingClientRect(), around.getBoundingClientRect()];
    return (
      ["top", "left"].some((side) => inner[side] < outer[side] - 2) ||
      ["bottom", "right"].some((side) => inner[side] > outer[side] + 2)
    );
  };
  const boxes = [".scene", FRAME, ".scene-box", ".scene-words", ".scene-board > .board"];
  return scene
    .all("button, input:not([data-testid=scene-seek]), summary, .f-target, .scene-said p")
    .filter((part) => isShown(part) && !part.closest(`${SCROLLING}, .scene-board .scene-said`))
    .filter((part) => boxes.some((box) => isOutside(part, part.closest(box) ?? part)));
}

/** Returns what doesn't fit on the screen, what a listing lacks, and the texts that overlap or are cut off. */
export function flawsOf(scene) {
  // Labels may cross on their way.
  for (const animation of scene.element.shadowRoot.getAnimations()) animation.cancel();
  const flaws = outOfSight(scene).map((part) => `“${part.ariaLabel ?? part.textContent}” is out of sight`);
  const frame = scene.find(".root").getBoundingClientRect();
  // The row of links may be below the window.
  const excess = scene.find(FRAME).getBoundingClientRect().bottom - frame.top + barHeight() - innerHeight;
  // A stage doesn't shrink. If it needs more than the window, its frame may add only its words and controls.
  const stage = parseFloat(getComputedStyle(scene.find(".scene")).getPropertyValue("--stage"));
  const isDueToStage =
    stage > HIGH_STAGE_MIN && stage <= STAGE_MAX && scene.find(FRAME).offsetHeight <= stage + AROUND_STAGE;
  if (excess > 0 && !isDueToStage) flaws.push(`it is ${Math.ceil(excess)} px too high`);
  if (frame.left < 0 || frame.right > innerWidth) flaws.push("it is too wide");
  const panes = scene.all(".canvas, .bench-picture, kvs-editor").filter(isShown);
  const least = scene.find("[data-size=content]") ? ROW_MIN : PICTURE_MIN;
  for (const { clientHeight, className, localName } of panes)
    if (clientHeight < least) flaws.push(`its ${className || localName} is only ${clientHeight} px high`);
  for (const { scrollHeight, clientHeight, textContent } of scene
    .all(".scene-box:not(.scene-board) .scene-said")
    .filter(isShown))
    if (scrollHeight > clientHeight + 8) flaws.push(`“${textContent}” is cut off`);
  for (const { textContent } of scene.all("kvs-listing .lacking")) flaws.push(textContent);
  for (const picture of scene.all(".canvas > svg, .figure-box > svg, .board > svg, [data-testid=lattice] > svg")) {
    const whole = picture.getBoundingClientRect();
    const texts = [...picture.querySelectorAll("text")].filter((text) => text.textContent.trim()).map(inkOf);
    for (const [index, text] of texts.entries()) {
      const { words, left, right, top, bottom } = text;
      const isOutside = left < whole.left || right > whole.right || top < whole.top || bottom > whole.bottom;
      if (text.size < FONT_SIZE_MIN - 0.05 && picture.matches(".cluster")) flaws.push(`“${words}” is too small`);
      if (isOutside || /(?<!waits)…/.test(words)) flaws.push(`“${words}” is cut off`);
      for (const other of texts.slice(index + 1))
        if (left < other.right && other.left < right && top < other.bottom && other.top < bottom)
          flaws.push(`“${words}” overlaps “${other.words}”`);
    }
  }
  return flaws;
}

/** Returns the box of a text without the font's empty room around its letters. */
function inkOf(text) {
  const { left, right, top, bottom, height } = text.getBoundingClientRect();
  const words = text.textContent.replace(/[\u2066-\u2069]/g, "");
  const size = parseFloat(getComputedStyle(text).fontSize) * text.getScreenCTM().a;
  return { words, size, left: left + 1, right: right - 1, top: top + height / 5, bottom: bottom - height / 5 };
}
