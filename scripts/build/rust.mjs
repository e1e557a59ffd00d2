// The files that are made from Rust: the programs of the page and of its workers, and the excerpts of their source.
//
// Trunk could make the programs, but it runs wasm-bindgen again after each edit of a chapter. That takes 3 s of
// processor time, and all other steps together take 1 s.
import { existsSync, mkdirSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { crate, crateOptions, isOurCrate, readFiles, root, run } from "./tools.mjs";

/** For each binary of the crate, how the names of its files begin. */
const PROGRAMS = { page: "playground", worker: "playground_work" };
/** The folders with the code that the page can show. */
const SOURCES = [...new Set(["kvs-core/src", "book/code/src", relative(root, join(crate, "src"))])];

/** Returns what wasm-bindgen writes for both programs, and `excerpts.js`. */
export async function fromRust(isRelease) {
  const messages = await run(
    "cargo",
    ...["build", ...crateOptions, "--bin=page", "--bin=worker", "--target=wasm32-unknown-unknown"],
    ...(isOurCrate ? [] : ["--config=scripts/build/profiles.toml"]),
    ...[`--profile=${isRelease ? "web" : "dev"}`, "--message-format=json-render-diagnostics"],
  );
  const binaries = messages
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line))
    .filter(({ executable }) => executable);
  const cache = join(dirname(binaries[0].executable), "page");
  const programs = binaries.map(({ executable, target }) =>
    cached(join(cache, target.name), [executable], (folder) =>
      bind(executable, PROGRAMS[target.name], folder, isRelease),
    ),
  );
  const excerpted = cached(join(cache, "excerpts"), [...SOURCES, "scripts/excerpts"].flatMap(below), async (folder) =>
    writeFileSync(join(folder, "excerpts.js"), await excerpts()),
  );
  return new Map((await Promise.all([...programs, excerpted])).flatMap((files) => [...files]));
}

/** Returns the text of a module with the functions that the page can show. */
export const excerpts = () => run("cargo", "run", "--quiet", "--package=kvs-excerpts", ...SOURCES);

async function bind(binary, name, folder, isRelease) {
  await run("wasm-bindgen", binary, "--target=web", `--out-dir=${folder}`, `--out-name=${name}`);
  const program = join(folder, `${name}_bg.wasm`);
  // `-Oz` gives a shorter file, but one that compresses worse, and it takes twice as long.
  // In the order of their names, the copies of a generic function are neighbours, and compress better.
  const passes = ["-O1", "--reorder-functions-by-name", "--strip-producers"];
  if (isRelease) await run("wasm-opt", ...passes, program, "--output", program);
}

/** Returns the files that `make` writes into a folder. Calls it only if an input has changed since the last time. */
async function cached(folder, inputs, make) {
  const stamp = `${folder}.stamp`;
  const times = [fileURLToPath(import.meta.url), ...inputs]
    .map((path) => `${path} ${statSync(path).mtimeMs}`)
    .join("\n");
  if (!existsSync(stamp) || readFileSync(stamp, "utf8") !== times) {
    for (const path of [stamp, folder]) rmSync(path, { recursive: true, force: true });
    mkdirSync(folder, { recursive: true });
    await make(folder);
    writeFileSync(stamp, times);
  }
  return readFiles(folder);
}

const below = (folder) => readdirSync(join(root, folder), { recursive: true }).map((path) => join(root, folder, path));
