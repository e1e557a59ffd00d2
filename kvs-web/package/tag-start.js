// @ts-check
// Prepares the run of a <kvs-zoo> tag during a build. Reads from disk the files that the element would fetch.
import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { styleError } from "./tag-errors.js";
import { decode } from "./text.js";

/** @typedef {typeof import("./playground.js")} Program */
/** @typedef {import("./playground.js").Start} Start */

/** A tag names a file that the build can't read, but that readers may well be able to fetch. */
export class FileElsewhere extends Error {
  /** @param {string} address */
  constructor(address) {
    super(`${address} isn't a file of this site, so it was not played`);
  }
}

/**
 * Returns the argument for `new Run` that an element with these attributes uses in the browser, and the `paths` of the
 * files that were read for it. Throws if an attribute is unknown, or a file is in none of the `folders`.
 *
 * @param {Program} program
 * @param {Record<string, string>} attributes
 * @param {string[]} folders
 * @returns {{ start: Start, paths: string[] }}
 */
export function startOfTag(program, attributes, folders) {
  program.checkAttributeNames(Object.keys(attributes));
  const error = styleError(attributes);
  if (error) throw error;

  const names = program.attributes().filter((name) => name in attributes);
  /** @type {Start} */
  const start = Object.fromEntries(names.map((name) => [name, attributes[name]]));
  // A link replaces the store and the schedule.
  if ("run" in start) return { start, paths: [] };

  const files = parseFiles(attributes.files ?? "{}");
  const paths = [];
  const { src } = attributes;
  if (src === "") throw new Error("`src` is empty: give it the path of a schedule, or remove it.");
  if (src && "schedule" in start) throw new Error("An element takes only one schedule: remove `src` or `schedule`.");
  if (src && Object.hasOwn(files, src)) {
    start.schedule = files[src];
  } else if (src) {
    const path = findFile(src, folders);
    start.schedule = decode(src, readFileSync(path));
    paths.push(path);
    // Paths in a schedule file are relative to that file.
    folders = [dirname(path)];
  }

  for (const address of program.namedFiles(start.schedule, start.store)) {
    if (Object.hasOwn(files, address)) continue;
    const path = findFile(address, folders);
    files[address] = decode(address, readFileSync(path));
    paths.push(path);
  }
  return { start: { ...start, files }, paths };
}

/**
 * @param {string} json
 * @returns {Record<string, string>}
 */
function parseFiles(json) {
  try {
    return { ...JSON.parse(json) };
  } catch (cause) {
    throw new Error('`files` must be an object in JSON, such as {"mine.rs": "…"}.', { cause });
  }
}

/**
 * Returns the path of a file in the first of these folders that has it.
 *
 * @param {string} address
 * @param {string[]} folders
 */
function findFile(address, folders) {
  if (URL.canParse(address) || address.startsWith("//")) throw new FileElsewhere(address);
  const path = decodeURIComponent(address.replace(/[?#].*/, ""));
  const file = folders.map((folder) => join(folder, path)).find(existsSync);
  if (file) return file;
  // The site may be only a part of what its host serves.
  if (address.startsWith("/")) throw new FileElsewhere(address);
  throw new Error(`There is no file ${path} in ${[...new Set(folders)].join(" or ")}.`);
}
