// The build copes with the paths and line endings of Windows. These tests imitate them on another system.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import path from "node:path";
import { test } from "node:test";
import { completeBook } from "../../scripts/build/book.mjs";
import { bundle, excerpts } from "../../scripts/build/files.mjs";
import { crateFolder } from "../../scripts/build/paths.mjs";
import { importText, root, writeFiles } from "../../scripts/build/tools.mjs";

/** Calls `action` while `object` has these properties, also for modules that import them by name. */
function withProperties(object, properties, action) {
  const original = Object.fromEntries(Object.keys(properties).map((name) => [name, object[name]]));
  Object.assign(object, properties);
  syncBuiltinESMExports();
  try {
    return action();
  } finally {
    Object.assign(object, original);
    syncBuiltinESMExports();
  }
}

function folderWith(context, files) {
  const folder = fs.mkdtempSync(path.join(tmpdir(), "kvs-zoo-windows-"));
  context.after(() => fs.rmSync(folder, { recursive: true }));
  writeFiles(folder, Object.entries(files));
  return folder;
}

/** Imports the page's module that looks up source code, with this module of excerpts. */
async function importSources(context, module) {
  const alias = { excerpts: path.join(folderWith(context, { "excerpts.js": module }), "excerpts.js") };
  const files = await bundle(["kvs-web/code/sources.js"], { alias });
  return importText(files.get("sources.js"));
}

test("the crate is found from Trunk's verbatim paths", () => {
  const { resolve, relative, sep } = path.win32;
  const find = (...names) => withProperties(path, { resolve, relative, sep }, () => crateFolder(...names));

  assert.equal(find("C:\\my zoo\\", "\\\\?\\C:\\my zoo", "kvs-web/Cargo.toml"), "kvs-web");
  assert.equal(find("c:\\zoo\\", "\\\\?\\C:\\zoo", "../my-stores/Cargo.toml"), "../my-stores");
  assert.equal(find("\\\\host\\share\\zoo\\", "\\\\?\\UNC\\host\\share\\zoo", "kvs-web/Cargo.toml"), "kvs-web");
});

test("a page in a folder of the book gets the addresses for its depth", (context) => {
  const page = "<head><title>A page</title></head><main><kvs-zoo></kvs-zoo></main>";
  const dist = folderWith(context, { "book/reference/cli.html": page });
  const { readdirSync } = fs;
  const withBackslashes = (...given) => readdirSync(...given).map((name) => name.replaceAll("/", "\\"));

  withProperties(path, { sep: "\\" }, () =>
    withProperties(fs, { readdirSync: withBackslashes }, () => completeBook(dist)),
  );

  const html = fs.readFileSync(path.join(dist, "book/reference/cli.html"), "utf8");
  assert.ok(html.includes('href="../../kvs-zoo.js"'), html);
  assert.ok(html.includes('content="../previews/index.png"'), html);
});

test("the page finds a compiled file whose path has backslashes", async (context) => {
  const crate = folderWith(context, { "src/stores\\mine.rs": "fn on_vote() {\r\n}\r\n" });
  const { findFile, sourcesOf } = await importSources(context, await excerpts(crate));

  const { functions } = findFile("src\\stores\\mine.rs", sourcesOf({ hasAttribute: () => false }));

  assert.deepEqual(functions, [{ name: "on_vote", first: 1, text: "fn on_vote() {\n}" }]);
});

test("the page finds an author's file whose path has backslashes", async (context) => {
  const { findFile, sourcesOf } = await importSources(context, "export const rules = [], files = {};");
  const attributes = new Map(Object.entries({ file: "own\\mine.rs", text: "fn on_vote() {\r\n}\r\n" }));
  const element = { hasAttribute: (name) => attributes.has(name), getAttribute: (name) => attributes.get(name) };

  const { functions } = findFile("own\\mine.rs", sourcesOf(element));

  assert.equal(functions[0].name, "on_vote");
});

test("a checkout keeps line feeds under the default of Git for Windows", (context) => {
  const checkout = folderWith(context, {});
  const files = ["scripts/setup", "Cargo.lock", "book/src/SUMMARY.md", "tests/stored/README.md"];

  execFileSync("git", ["-c", "core.autocrlf=true", "checkout-index", `--prefix=${checkout}/`, ...files], { cwd: root });

  for (const file of files) assert.doesNotMatch(fs.readFileSync(path.join(checkout, file), "utf8"), /\r/, file);
});
