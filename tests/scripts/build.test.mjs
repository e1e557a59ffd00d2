// The build puts checksums into file names, so that a browser's cache never mixes two builds.
import assert from "node:assert/strict";
import { test } from "node:test";
import { collect, serviceWorker, withChecksum } from "../../scripts/build/files.mjs";
import { read } from "../../scripts/build/tools.mjs";

const HAS_CHECKSUM = /-[0-9a-f]{8,}[._]/;

/** A stand-in for the script that wasm-bindgen writes. */
const SCRIPT = `export default () => new URL("playground_bg.wasm", import.meta.url);
  export const imports = { "./playground_bg.js": {} };`;

/** Collects the real sources, and small stand-ins for all that is made from Rust. */
async function sources() {
  const rust = {
    "playground.js": SCRIPT,
    "playground_bg.wasm": "the program",
    "playground.d.ts": "export const program: URL;",
    "excerpts.js": "export const rules = [], files = {};",
  };
  const files = await collect(new Map(Object.entries(rust)));
  return files.set("index.html", read("index.html")).set("stills.json", "{}");
}

const files = await sources();
const build = withChecksum(files);

/** For each source file, the build in which only that file has changed. */
const rebuilds = [...files].map(([changed, contents]) => ({
  changed,
  rebuild: withChecksum(new Map(files).set(changed, `${contents}\n`)),
}));

/** Returns the file names that the build's scripts, pages and styles mention. */
function references() {
  const quotedFile = /(?:["'`]|url\()(?:\.\/)?([\w-]+\.(?:js|json|css|wasm|woff2))["'`)]/g;
  const found = [];
  for (const [from, text] of build) {
    if (!/\.(js|html|css)$/.test(from)) continue;
    for (const [, to] of String(text).matchAll(quotedFile)) found.push({ from, to });
  }
  return found;
}

function needsChecksum(file) {
  // Browsers look for a new service worker under its old name.
  if (file === "sw.js") return false;
  // The page writes this file, and never fetches it.
  if (file === "kvs-zoo-progress.json") return false;
  // The name by which a program imports from its script.
  return !file.endsWith("_bg.js");
}

test("the same sources give the same build", async () => {
  assert.deepEqual(withChecksum(await sources()), build);
});

test("a name with a checksum is never reused for other contents", () => {
  const names = [...build.keys()].filter((name) => HAS_CHECKSUM.test(name));
  assert.notEqual(names.length, 0);

  for (const { changed, rebuild } of rebuilds) {
    const reused = names.filter((name) => rebuild.has(name));
    for (const name of reused)
      assert.deepEqual(rebuild.get(name), build.get(name), `${name} after a change of ${changed}`);
  }
});

test("a change of any source gives a new service worker", async () => {
  const worker = await serviceWorker([...build.keys()]);

  for (const { changed, rebuild } of rebuilds)
    assert.notEqual(await serviceWorker([...rebuild.keys()]), worker, `after a change of ${changed}`);
});

test("files refer to each other only by names with checksums", () => {
  const checked = references().filter(({ to }) => needsChecksum(to));
  assert.ok(checked.length > 15, `only ${checked.length} references were found`);

  for (const { from, to } of checked) {
    assert.match(to, HAS_CHECKSUM, `${from} refers to ${to}, which has no checksum`);
    assert.ok(build.has(to), `${from} refers to ${to}, which doesn't exist`);
  }
});

test("the files that the program loads later share its checksum", () => {
  const program = [...build.keys()].find((name) => /^playground-[0-9a-f]+\.js$/.test(name));

  for (const part of ["code.js", "attacks.txt", "worker.js"]) {
    const name = program.replace(".js", `_${part}`);
    assert.ok(build.has(name), `${name} is missing`);
  }
});
