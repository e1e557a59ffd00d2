// Makes the package for JavaScript from the built page: see scripts/package.
import { readdirSync } from "node:fs";
import { basename, join } from "node:path";
import { bundle } from "./files.mjs";
import { GALLERY } from "./stills.mjs";
import { esbuild, read, readFiles, root, run, writeFiles } from "./tools.mjs";

const FROM_PAGE = /^(playground|kvs-zoo\.(css|d\.ts)|add-stills\.mjs|stills\.json|licenses\.txt)/;
const COPIED = [
  ...["LICENSE-MIT", "LICENSE-APACHE"],
  ...["README.md", "command.js", "draw.js", "error.js", "offline.js"].map((name) => `kvs-web/package/${name}`),
  ...["kvs-sim/src/schedule/language.md", "book/src/reference/options.md"],
];

const [dist, folder] = process.argv.slice(2);
const files = await bundle(["kvs-web/embed/kvs-zoo.js"], { define: { HAS_PAGE: "false" } });
for (const path of COPIED) files.set(basename(path), read(path));
for (const name of readdirSync(join(root, GALLERY))) files.set(`gallery/${name}`, read(`${GALLERY}/${name}`));

// The names in a package have no checksum, because npm's versions tell releases apart.
const page = readFiles(dist);
page.delete("playground.js");
const [checksum] = /-[0-9a-f]{16}/.exec([...page.keys()].join());
for (const [named, contents] of page) {
  const name = named.replace(checksum, "");
  if (FROM_PAGE.test(name))
    files.set(name, name.endsWith(".js") ? String(contents).replaceAll(checksum, "") : contents);
}

const { packages: crates } = JSON.parse(await run("cargo", "metadata", "--format-version=1", "--no-deps"));
const manifest = {
  ...JSON.parse(read("kvs-web/package/package.json")),
  version: crates.find(({ name }) => name === "kvs-web").version,
  optionalDependencies: { esbuild: esbuild.version },
};
files.set("package.json", `${JSON.stringify(manifest, null, 2)}\n`);
writeFiles(folder, files);
