// Helpers that the command `kvs-zoo` and the remark plugin share: they load the WebAssembly program in Node.js, and
// copy the files of the element <kvs-zoo> into a site.
import { copyFileSync, existsSync, mkdirSync, readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { UsageError } from "./error.js";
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
  const names = readdirSync(packageFile(".")).filter((name) => ELEMENT_FILES.test(name));
  const existing = names.filter((name) => existsSync(join(folder, name)));
  if (existing.length > 0 && !existing.includes("kvs-zoo.js")) {
    throw new UsageError(`the element would overwrite ${join(folder, existing[0])}: give it a folder of its own`);
  }

  mkdirSync(folder, { recursive: true });
  for (const name of names) copyFileSync(packageFile(name), join(folder, name));
}

/** Reads the files that a schedule names, relative to `folder`. Returns their texts by path. */
export function readNamedFiles(schedule, folder) {
  const read = (path) => decode(path, readFileSync(join(folder, path)));
  return Object.fromEntries(namedFiles(schedule).map((path) => [path, read(path)]));
}
