// Marks the scenes that the reader has solved, and opens their answers: each <details class="answer"> belongs to the
// last scene above it.
import { precedes } from "../dom.js";
import { isSolved, load, notifyWatchers, remove, save, watch } from "./storage.js";

/** If only this many pixels at the bottom of a scene are still visible, the reader has scrolled past the scene. */
const CAPTION_HEIGHT = 80;

const queryAll = (selector) => [...document.querySelector("main").querySelectorAll(selector)];
const sceneOf = (answer) => queryAll("kvs-zoo").findLast((scene) => precedes(scene, answer));
const nameOf = (scene) => scene.getAttribute("src");

/** The solved scenes that the browser has refused to save. */
const unsaved = new Set();

export function followScenes() {
  for (const scene of queryAll("kvs-zoo[src]")) {
    const answers = queryAll("details.answer").filter((answer) => sceneOf(answer) === scene);
    watch(() => showStatus(scene, answers));
    scene.addEventListener("kvs-zoo:solved", ({ detail }) => {
      record(scene, detail);
      answers.forEach(openAnswer);
    });
    scene.addEventListener("kvs-zoo:refuted", () => takeBack(scene));
    for (const answer of answers) answer.querySelector("summary").onclick = (event) => skipToAnswer(event, answer);
  }
}

/** Saves that a scene is finished. `solver` is "reader", or "author" if the reader was shown the solution. */
function record(scene, solver) {
  if (solver === "author") save(`seen/${nameOf(scene)}`, true);
  else if (!save(`solved/${nameOf(scene)}`, true)) unsaved.add(scene);
  notifyWatchers();
}

/** Saves that a scene isn't solved after all. Its answer stays open for now, because the reader may be reading it. */
function takeBack(scene) {
  remove(`solved/${nameOf(scene)}`);
  unsaved.delete(scene);
  notifyWatchers();
}

function showStatus(scene, answers) {
  if (isSolved(nameOf(scene))) scene.dataset.solved = "✓ Solved";
  else if (unsaved.has(scene)) scene.dataset.solved = "✓ Solved, but this browser can't save your progress";
  else delete scene.dataset.solved;
  if (scene.dataset.solved || load(`seen/${nameOf(scene)}`) === true) answers.forEach(openAnswer);
}

/** Opens an answer that the reader has asked for without solving its scene. */
function skipToAnswer(click, answer) {
  click.preventDefault();
  answer.open = true;
  // An open answer hides its summary, so move the focus to the answer before it is lost.
  answer.tabIndex = -1;
  answer.focus({ preventScroll: true });
  record(sceneOf(answer), "author");
}

/**
 * Opens an answer. If the reader has already scrolled past its scene, the text that they are reading stays in place.
 */
function openAnswer(answer) {
  if (answer.open) return;
  const bottomOf = (block) => block.getBoundingClientRect().bottom;
  const isPast = bottomOf(sceneOf(answer)) < CAPTION_HEIGHT;
  const below = answer.nextElementSibling ?? answer;
  const oldBottom = bottomOf(below);
  answer.open = true;
  if (isPast) scrollBy({ top: bottomOf(below) - oldBottom, behavior: "instant" });
}
