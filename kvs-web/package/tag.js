// @ts-check
// Plays one handwritten <kvs-zoo> tag of a page in Markdown or MDX, as block.js does for a fenced block.
import { basename } from "node:path";
import { firstMistake } from "./checks.js";
import * as program from "./playground.js";
import { loadProgram } from "./program.js";
import { FileElsewhere, startOfTag } from "./tag-start.js";

/** With one of these attributes, readers don't get the scene that the schedule describes. */
const OTHER_SCENE_ATTRIBUTES = ["at", "options", "run", "seed", "versus"];

/**
 * @typedef {object} Tag
 * @property {Record<string, string>} attributes The values by name.
 * @property {string} [mistake] What is wrong with the way in which the tag is written.
 * @property {string[]} computed The names of the attributes whose values the page computes when it is shown.
 * @property {string} page The path of its page.
 * @property {number} line The line in which it begins.
 * @property {string} staticFolder The folder that has the files for `src`.
 * @property {boolean} quick Whether to skip testing the suggested answers of a coding exercise.
 */

/**
 * Returns the paths of the files that a tag needs. Throws if it has a mistake, and warns if it can't be played.
 *
 * @param {Tag} tag
 * @returns {Promise<string[]>}
 */
export async function playTag(tag) {
  await loadProgram();
  const place = `kvs-zoo: ${basename(tag.page)}:${tag.line}`;
  try {
    program.checkAttributeNames(tag.computed);
    const unknown = tag.computed.find((name) => ["...", "src", "files", ...program.attributes()].includes(name));
    if (!unknown) return play(tag);
    program.checkAttributeNames(Object.keys(tag.attributes));
    console.warn(`${place}: the page computes \`${unknown}\`, so this tag was not played`);
  } catch (cause) {
    const { message } = /** @type {Error} */ (cause);
    if (!(cause instanceof FileElsewhere)) throw new Error(`${place}: ${message}`, { cause });
    console.warn(`${place}: ${message}`);
  }
  return [];
}

/** @param {Tag} tag */
function play({ attributes, mistake, staticFolder, quick }) {
  if (mistake) throw new Error(mistake);
  const { start, paths } = startOfTag(program, attributes, [staticFolder]);
  new program.Run(start).free();

  const isOtherScene = OTHER_SCENE_ATTRIBUTES.some((name) => name in attributes);
  if (start.schedule === undefined || isOtherScene) return paths;
  const first = firstMistake(start.schedule, start.files ?? {}, !quick);
  if (first) throw new Error(`${first.file ?? attributes.src ?? "schedule"}:${first.line}: ${first.message}`);
  return paths;
}
