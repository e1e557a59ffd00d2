// Wins the puzzle of a scene by its hints.
import { TaskSolver } from "./tasks.js";

const { rendered, appears } = window.clock;

/** Wins a puzzle by clicking the moves that its hints mark. `afterMove` is called in each position. */
export async function* followHints(scene, afterMove = () => {}) {
  while (await scene.press("previous")) afterMove();
  while (await scene.press("next")) afterMove();
  if (scene.hasWon()) throw new Error("doing nothing wins");
  while (!scene.hasWon()) {
    await scene.press("hint");
    const marked = () => scene.find(".f-hinted, .hinted");
    if (!(await appears(marked))) throw new Error(scene.find("[data-testid=scene-head]").textContent);
    let before;
    do {
      const { x, y, width, height } = marked().getBoundingClientRect();
      // A click is repeated only if the page has moved under the mouse.
      if (y === before) throw new Error(`a click on the marked move, at ${x} and ${y}, does nothing`);
      before = y;
      // The right end of a message would bring its answer, too.
      yield [[Math.round(x + width / 3), Math.round(y + height / 2)]];
      await rendered();
    } while (!(await appears(() => !marked())));
    afterMove();
  }
  // An ending plays by itself, in real time.
  for (const start = Date.now(); !scene.find("[data-testid=scene-done]"); await rendered())
    if (Date.now() - start > 10_000) throw new Error("the ending doesn't play to its end");
  afterMove();
}

/** Wins the puzzle of a lattice by clicking the moves that its hints mark. Calls `afterMove` in each position. */
export async function* climb(scene, afterMove = () => {}) {
  const words = () => scene.find("[data-testid=scene-head]").textContent;
  for (let move = 1; await scene.press("hint"); move++) {
    // A worker finds the move, and then computes its result.
    while (!scene.find(".hinted")) await rendered();
    afterMove();
    yield [new TaskSolver(scene).pointOn(".hinted")];
    for (
      const start = Date.now();
      !words().includes(`Move ${move}:`) && !words().includes("You did it");
      await rendered()
    )
      if (Date.now() - start > 10_000) throw new Error("a click on the marked move does nothing");
    afterMove();
  }
}

/** Replays the moves of a puzzle with its rule on, or with the book's code. Returns false if it has neither. */
export async function repair(scene) {
  const control = scene.find(".board-people [role=switch]") ?? scene.find("[data-testid=show-code]");
  control?.click();
  await rendered();
  return Boolean(control);
}
