// A reader of the book's scenes. book.rs imports this into each page, and moves the mouse for it.
//
// `solve`, `look` and `fail` are generators. They yield the points of each click or stroke, and return their findings.
import { flawsOf } from "./layout.js";
import { climb, followHints, repair } from "./puzzles.js";
import { Scene } from "./scene.js";
import { parse } from "./schedule.js";
import { TaskSolver } from "./tasks.js";

const { PATIENCE_MS, FRAME_MS, LONG_FRAME_MS, requested, appears, observed, watch } = window.clock;

/** For how long doing nothing must not win a task. */
const IDLE_MS = 20_000;

/** Runs a check on each scene whose file has one of these words. Returns their number, and the findings. */
async function* each(words, check) {
  const scenes = [...document.querySelectorAll("kvs-zoo[data-scene][src]")];
  const chosen = scenes.filter(({ src }) => words.some((word) => src.includes(word)));
  const findings = [];
  // One that loads above a chosen scene would move it.
  for (const element of scenes) if (!chosen.includes(element)) element.remove();
  for (const element of chosen) {
    try {
      for (const finding of (yield* check(element)) ?? []) findings.push(`${element.src}: ${finding}`);
    } catch (error) {
      findings.push(`${element.src}: ${error.message}`);
    }
    // It must not play on beside the next one.
    element.remove();
    yield [];
  }
  return [chosen.length, findings];
}

async function* solveScene(element) {
  const text = await (await fetch(element.src)).text();
  if (/^puzzle /m.test(text)) {
    const scene = await Scene.open(element);
    yield* followHints(scene);
    if ((await repair(scene)) && !(await appears(() => scene.find("[data-testid=scene-repelled]"))))
      throw new Error("the rule doesn't help");
    return;
  }
  if (/^break /m.test(text)) return yield* climb(await Scene.open(element));
  const script = parse(text);
  if (!script.solutions.length) return;
  const scene = await Scene.open(element);
  for (const solution of script.solutions) {
    await scene.readUpToTask();
    if (await watch(IDLE_MS, scene.hasWon, LONG_FRAME_MS)) throw new Error("doing nothing wins");
    await scene.press("again");
    await scene.readUpToTask();
    yield* new TaskSolver(scene).solve(script, solution);
    await scene.press("next");
  }
}

/** Plays a scene to its end. `check` is called at each stop. */
async function* play(scene, check) {
  const isOpen = () => scene.phase() === "turn" && !scene.find("[data-success]");
  check();
  if (scene.find(".ending")) return;
  if (scene.find("[data-testid=replica]")) return yield* climb(scene, check);
  if (scene.find(".scene-board")) {
    yield* followHints(scene, check);
    if (await repair(scene)) check();
    return;
  }
  while (scene.find("[data-point]"))
    for (const button of ["show", "next"]) {
      check();
      await scene.press(button);
    }
  do {
    await scene.skip();
    check();
  } while ((await scene.press("answer")) || (await scene.press(isOpen() ? "show" : "next")));
}

async function* lookAtScene(element) {
  const scene = await Scene.open(element);
  const flaws = new Set();
  const check = () => flawsOf(scene).forEach((flaw) => flaws.add(flaw));
  yield* play(scene, check);
  await scene.visit("[data-pane], .workbench > header > button", check);
  return flaws;
}

/** Looks at the failure that the test of a hole finds, or the search of a listing without its rules. */
async function* failScene(element) {
  const scene = await Scene.open(element);
  const flaws = new Set();
  const check = () => flawsOf(scene).forEach((flaw) => flaws.add(flaw));
  for (const { name } of scene.all("kvs-listing input")) await scene.visit(`[name=${name}]:checked`, check);
  await scene.visit("[data-testid=fix-it], [data-testid=scene-search]", check);
  await scene.visit("[data-testid=show-attack]", check);
  for (const end = Date.now() + 2 * PATIENCE_MS; !scene.find("[data-verdict=fails], [data-testid=failure] svg");) {
    if (Date.now() > end) throw new Error("nothing fails");
    await new Promise((done) => setTimeout(done, FRAME_MS));
    yield [];
  }
  check();
  await scene.visit("[data-testid=code-tab]", check);
  await scene.visit("[data-testid=suggestions]", check);
  await scene.visit("[data-pane], .bench-tabs > button", check);
  return flaws;
}

export const solve = (words) => each(words, solveScene);
export const look = (words) => each(words, lookAtScene);
export const fail = (words) => each(words, failScene);

/** Returns after how many screens the first picture is half shown, and whether it plays in and out of sight. */
export async function first() {
  const scene = await Scene.open(document.querySelector("kvs-zoo:not(details *)"));
  const { top, height } = scene.find(".scene-panes, .stage").getBoundingClientRect();
  const screensFromTop = (scrollY + top + height / 2) / innerHeight;
  if (!(await scene.press("show"))) await scene.press("answer");
  await watch(FRAME_MS);
  const playsInView = requested.size > 0;
  const room = document.querySelector("main").appendChild(document.createElement("div"));
  room.style.height = "300vh";
  room.scrollIntoView({ behavior: "instant", block: "end" });
  await observed();
  return { screensFromTop, playsInView, playsOutOfView: requested.size > 0 };
}
