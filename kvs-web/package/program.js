// The program in Node.js, and the files of the element. The command and the plugin share these.
import { copyFileSync, mkdirSync, readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import init, { namedFiles } from "./playground.js";

/** The files that the element loads. */
const OF_ELEMENT = /^(kvs-zoo\.(js|css)|playground.*\.(js|wasm|txt)|stills\.json|licenses\.txt)$/;
/** The most characters of the text that replaces a picture. */
const ALT_MAX = 500;

const here = (name) => new URL(name, import.meta.url);

let loading;
/** Loads the program, once. */
export function loadProgram() {
  loading ??= init({ module_or_path: readFileSync(here("playground_bg.wasm")) });
  return loading;
}

/** Copies the element with its program into a folder. */
export function copyElement(folder) {
  mkdirSync(folder, { recursive: true });
  for (const name of readdirSync(here("."))) {
    if (OF_ELEMENT.test(name)) copyFileSync(here(name), join(folder, name));
  }
}

/** Reads the files that a schedule names, whose paths begin at `folder`. Returns their texts by these paths. */
export function readNamedFiles(schedule, folder) {
  return Object.fromEntries(namedFiles(schedule).map((path) => [path, readFileSync(join(folder, path), "utf8")]));
}

/** Returns the first sentences of a picture's description, escaped for an attribute. */
export function altOf(svg) {
  const [first, ...sentences] = /aria-label="([^"]*)"/.exec(svg)[1].split(/(?<=\.)\s+/);
  let alt = first;
  while (sentences.length && alt.length + sentences[0].length < ALT_MAX) alt += ` ${sentences.shift()}`;
  return alt;
}
