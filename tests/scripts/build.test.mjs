// The names of the page's files identify their contents, and the files with known names refer to one build only.
import assert from "node:assert/strict";
import { test } from "node:test";
import { collect, serviceWorker, withChecksum } from "../../scripts/build/files.mjs";
import { read } from "../../scripts/build/tools.mjs";

const IS_FIXED = /-[0-9a-f]{8,}[._]/;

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
const first = withChecksum(files);

test("two builds have files of the same name only if their contents are the same", async () => {
  assert.deepEqual(withChecksum(await sources()), first);
  const worker = await serviceWorker([...first.keys()]);
  for (const [changed, contents] of files) {
    const other = withChecksum(new Map(files).set(changed, `${contents}\n`));
    for (const [name, text] of other)
      if (IS_FIXED.test(name) && first.has(name))
        assert.deepEqual(text, first.get(name), `${name} after a change of ${changed}`);
    assert.notEqual(
      await serviceWorker([...other.keys()]),
      worker,
      `after a change of ${changed}, service workers fetch all files again`,
    );
  }
});

test("every file refers only to files whose names identify their contents", () => {
  const reference = /(?:["'`]|url\()(?:\.\/)?([\w-]+\.(?:js|json|css|wasm|woff2))["'`)]/g;
  let count = 0;
  for (const [name, text] of first) {
    if (!/\.(js|html|css)$/.test(name)) continue;
    for (const [, file] of String(text).matchAll(reference)) {
      // Browsers look for a new service worker under its old name.
      if (file === "sw.js") continue;
      // The page writes this file, and never fetches it.
      if (file === "kvs-zoo-progress.json") continue;
      // The name by which a program imports from its script.
      if (file.endsWith("_bg.js")) continue;
      assert.ok(IS_FIXED.test(file) && first.has(file), `${name} refers to ${file}`);
      count += 1;
    }
  }
  assert.ok(count > 15);
});

test("the program finds its parts by its own name", () => {
  const program = [...first.keys()].find((name) => /^playground-[0-9a-f]+\.js$/.test(name));
  for (const part of ["code.js", "attacks.txt", "worker.js"])
    assert.ok(first.has(program.replace(".js", `_${part}`)), part);
});
