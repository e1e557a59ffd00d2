// Helpers that the command `kvs-zoo` and the remark plugin share: they load the WebAssembly program in Node.js, and
// copy the files of the element <kvs-zoo> into a site.
import { copyFileSync, mkdirSync, readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import init, { namedFiles } from "./playground.js";
import { decode } from "./text.js";

/** The files that the element loads. */
const ELEMENT_FILES = /^(kvs-zoo\.(js|css)|playground.*\.(js|wasm|txt)|stills\.json|licenses\.txt)$/;

const packageFile = (name) => new URL(name, import.meta.url);

let loading;
/** Loads the program, once. */
export function loadProgram() {
  loading ??= init({ module_or_path: readFileSync(packageFile("playground_bg.wasm")) });
  return loading;
}

/** Copies the element with its program into a folder. */
export function copyElement(folder) {
  mkdirSync(folder, { recursive: true });
  for (const name of readdirSync(packageFile("."))) {
    if (ELEMENT_FILES.test(name)) copyFileSync(packageFile(name), join(folder, name));
  }
}

/** Reads the files that a schedule names, relative to `folder`. Returns their texts by path. */
export function readNamedFiles(schedule, folder) {
  const read = (path) => decode(path, readFileSync(join(folder, path)));
  return Object.fromEntries(namedFiles(schedule).map((path) => [path, read(path)]));
}
