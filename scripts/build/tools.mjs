// Helpers that the steps of the build share. Steps pass files around as a Map from file names to contents.
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";

export const root = fileURLToPath(new URL("../..", import.meta.url));
/** The `node_modules` folder, which is outside the repository. Trunk's hook passes it, and other callers ask for it. */
export const packages =
  process.env.KVS_ZOO_PACKAGES ?? execFileSync("cargo", ["tools", "packages"], { cwd: root, encoding: "utf8" }).trim();
export const requirePackage = createRequire(packages);
export const esbuild = requirePackage("esbuild");
export const lightningcss = requirePackage("lightningcss");

/** Returns the text of a file of the repository. */
export const read = (path) => readFileSync(join(root, path), "utf8");

/** Runs the text of a script, and returns it as a module. */
export const importText = (script) => import(`data:text/javascript;base64,${Buffer.from(script).toString("base64")}`);

/** Reads the files of a folder, but not of its subfolders. */
export function readFiles(folder) {
  const files = readdirSync(folder, { withFileTypes: true }).filter((entry) => entry.isFile());
  return new Map(files.map(({ name }) => [name, readFileSync(join(folder, name))]));
}

export function writeFiles(folder, files) {
  for (const [name, contents] of files) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), contents);
  }
}

/** Runs a command in the repository, and returns its standard output. Its standard error is passed through. */
export async function run(command, ...args) {
  const child = spawn(command, args, { cwd: root, stdio: ["ignore", "pipe", "inherit"] });
  const [output, [status]] = await Promise.all([text(child.stdout), once(child, "close")]);
  if (status !== 0) throw new Error(`${command} has failed: the lines above say why.`);
  return output;
}
