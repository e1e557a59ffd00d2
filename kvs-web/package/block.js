// Checks and draws one fenced block of a page in MDX. It does what `kvs mdbook` does, without a native program.
import { readFileSync } from "node:fs";
import { basename, dirname } from "node:path";
import { firstMistake, posterOf } from "./checks.js";
import { loadProgram, readNamedFiles } from "./program.js";

const STYLES = readFileSync(new URL("poster.css", import.meta.url), "utf8");

/**
 * @typedef {object} Block
 * @property {string} schedule The text between the fences.
 * @property {string} kind The word after `kvs`. Empty for a scene.
 * @property {string} page The path of its page.
 * @property {number} line The line of its opening fence.
 * @property {boolean} quick Whether to skip testing the suggested answers of a coding exercise.
 */

/**
 * Returns a block's `poster` as HTML, and the `files` that it names as JSON. Throws if the block has a mistake.
 *
 * @param {Block} block
 */
export async function compile({ schedule, kind, page, line, quick }) {
  const fail = (message, lineInBlock = 0) => {
    throw new Error(`kvs-zoo: ${basename(page)}:${line + lineInBlock}: ${message}`);
  };

  await loadProgram();
  let files;
  try {
    files = readNamedFiles(schedule, dirname(page));
  } catch (error) {
    if (!error.path) fail(error.message);
    fail(`there is no file ${error.path}; paths in a scene are relative to your page's folder`);
  }

  const mistake = firstMistake(schedule, files, kind === "" && !quick);
  if (mistake?.file) fail(`${mistake.file}:${mistake.line}:${mistake.column}: ${mistake.message}`);
  if (mistake) fail(mistake.message, mistake.line);

  try {
    // Each block brings its styles, because a site may render it alone, for example in a tab.
    return { poster: `<style>${STYLES}</style>${posterOf(schedule, files, kind)}`, files: JSON.stringify(files) };
  } catch (error) {
    fail(error.message);
  }
}
