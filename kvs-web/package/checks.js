// @ts-check
// Checks and draws scenes, each only once. A site's development server compiles a whole page again after each edit.
import { readFileSync } from "node:fs";
import { Run, checkScene } from "./playground.js";

/** @typedef {Record<string, string>} Files The texts of the files that a scene names, by their paths. */

/** The book's scenes that turn an option off. They serve as attacks on the code that fills a hole. */
const ATTACKS = readFileSync(new URL("playground_attacks.txt", import.meta.url), "utf8").split("\f");

/** Returns the first mistake of a scene, if it has one. The program must be loaded. */
export const firstMistake = remembering(
  /**
   * @param {string} schedule
   * @param {Files} files
   * @param {boolean} testsSuggestions
   */
  (schedule, files, testsSuggestions) => checkScene(schedule, files, testsSuggestions ? ATTACKS : undefined).at(0),
);

/** Returns the poster of a scene, as HTML. The program must be loaded. */
export const posterOf = remembering(
  /**
   * @param {string} schedule
   * @param {Files} files
   * @param {Parameters<Run["poster"]>[0]} kind
   */
  (schedule, files, kind) => {
    const run = new Run({ schedule, files });
    try {
      return run.poster(kind);
    } finally {
      run.free();
    }
  },
);

/**
 * Returns a function that calls `compute` only for arguments that it hasn't had before.
 *
 * @template {unknown[]} Arguments
 * @template Result
 * @param {(...given: Arguments) => Result} compute
 * @returns {(...given: Arguments) => Result}
 */
function remembering(compute) {
  const results = new Map();
  return (...given) => {
    const key = JSON.stringify(given);
    if (!results.has(key)) results.set(key, compute(...given));
    return results.get(key);
  };
}
