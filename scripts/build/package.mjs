// Assembles the npm package from a built playground and the sources in kvs-web/package. scripts/package runs this.
import { readdirSync } from "node:fs";
import { basename, join } from "node:path";
import { CHECKSUM, bundle } from "./files.mjs";
import { pathsBelow } from "./paths.mjs";
import { GALLERY, startProgram } from "./stills.mjs";
import { esbuild, read, readFiles, root, run, writeFiles } from "./tools.mjs";

/** The files that the package takes from the built playground. */
const FROM_DIST = /^(playground|kvs-zoo\.(css|d\.ts)|add-stills\.mjs|poster\.css|stills\.json|licenses\.txt)/;
const SCENES = "book/src/scenes";
const LATTICES = "book/code/src/lattices";
const COPIED = [
  "LICENSE-MIT",
  "LICENSE-APACHE",
  ...readdirSync(join(root, "kvs-web/package")).map((name) => `kvs-web/package/${name}`),
  "crates/kvs-sim/src/schedule/language.md",
  "book/src/reference/options.md",
];

const [dist, folder] = process.argv.slice(2);
const files = await bundle(["kvs-web/embed/kvs-zoo.js"], { define: { HAS_PAGE: "false" } });
for (const path of COPIED) files.set(basename(path), read(path));
for (const name of readdirSync(join(root, GALLERY))) files.set(`gallery/${name}`, read(`${GALLERY}/${name}`));
addBuiltFiles(files, dist);
await addExamples(files);
files.set("package.json", await manifest());
writeFiles(folder, files);

/** Adds the built files without the checksum in their names: in npm, the version tells releases apart. */
function addBuiltFiles(files, dist) {
  const built = readFiles(dist);
  // This file only re-exports the real script, which is about to take its name.
  built.delete("playground.js");

  const [checksum] = CHECKSUM.exec([...built.keys()].join());
  for (const [builtName, contents] of built) {
    const name = builtName.replace(checksum, "");
    if (!FROM_DIST.test(name)) continue;
    files.set(name, name.endsWith(".js") ? String(contents).replaceAll(checksum, "") : contents);
  }
}

/** Adds the book's scenes and stores, for authors to adapt. `files` must already contain the program. */
async function addExamples(files) {
  for (const name of pathsBelow(join(root, SCENES))) {
    if (/\.(kvs|rs)$/.test(name)) files.set(`scenes/${name}`, read(`${SCENES}/${name}`));
  }
  for (const [name, contents] of readFiles(join(root, LATTICES))) files.set(`stores/lattices/${name}`, contents);

  // The program provides the source of each of the book's stores as a single file.
  const program = await startProgram(files.get("playground.js"), files.get("playground_bg.wasm"));
  for (const [name, text] of program.programs()) files.set(`stores/${name}`, text);
}

/** Returns the text of package.json, with the version of the crate kvs-web. */
async function manifest() {
  const { packages: crates } = JSON.parse(await run("cargo", "metadata", "--format-version=1", "--no-deps"));
  const fields = {
    ...JSON.parse(read("kvs-web/package/package.json")),
    version: crates.find(({ name }) => name === "kvs-web").version,
    optionalDependencies: { esbuild: esbuild.version },
  };
  return `${JSON.stringify(fields, null, 2)}\n`;
}
