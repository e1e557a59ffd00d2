// Checks and draws one fenced block of a page in MDX. It does what `kvs mdbook` does, without a native program.
import { readFileSync, readdirSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { Run, checkScene } from "./playground.js";
import { altOf, loadProgram, readNamedFiles } from "./program.js";

/** The width that pictures are drawn for, in pixels. */
const WIDTH = 720;
/** For each kind of block (`kvs`, `kvs still`, `kvs steps`), which moments of the run its picture shows. */
const MOMENTS = { "": "end", still: undefined, steps: "steps" };
const ENTITIES = { "&quot;": '"', "&lt;": "<", "&gt;": ">", "&amp;": "&" };

/**
 * @typedef {object} Block
 * @property {string} schedule The text between the fences.
 * @property {string} kind The word after `kvs`. Empty for a scene.
 * @property {string} page The path of its page.
 * @property {number} line The line of its opening fence.
 * @property {boolean} quick Whether to skip testing the suggested answers of a coding exercise.
 */

/**
 * Returns the `src` and the `alt` of a block's picture, and the `files` that it names as JSON. Throws if the block
 * has a mistake.
 *
 * @param {Block} block
 */
export async function compile({ schedule, kind, page, line, quick }) {
  const fail = (message, lineInBlock = 0) => {
    throw new Error(`kvs-zoo: ${basename(page)}:${line + lineInBlock}: ${message}`);
  };
  if (!Object.hasOwn(MOMENTS, kind)) fail(`expected \`kvs\`, \`kvs still\` or \`kvs steps\`, not \`kvs ${kind}\``);

  await loadProgram();
  let files;
  try {
    files = readNamedFiles(schedule, dirname(page));
  } catch (error) {
    fail(`there is no file ${error.path}; paths in a scene are relative to your page's folder`);
  }

  const testsSuggestions = kind === "" && !quick;
  const [mistake] = checkScene(schedule, files, testsSuggestions ? attacksOfBook() : undefined);
  if (mistake?.file) fail(`${mistake.file}:${mistake.line}:${mistake.column}: ${mistake.message}`);
  if (mistake) fail(mistake.message, mistake.line);

  const run = new Run({ schedule, files });
  const svg = run.storySvg(WIDTH, MOMENTS[kind]);
  run.free();
  return {
    src: `data:image/svg+xml,${encodeURIComponent(svg)}`,
    alt: altOf(svg).replace(/&\w+;/g, (entity) => ENTITIES[entity] ?? entity),
    files: JSON.stringify(files),
  };
}

let attacks;
/** Returns the book's scenes that turn an option off. They serve as attacks on the code that fills a hole. */
function attacksOfBook() {
  const folder = fileURLToPath(new URL("scenes", import.meta.url));
  attacks ??= readdirSync(folder, { recursive: true })
    .filter((name) => name.endsWith(".kvs"))
    .map((name) => readFileSync(join(folder, name), "utf8"))
    .filter((text) => /^zoo .*=off/m.test(text));
  return attacks;
}
