// The workspace's features cause no needless compilation.
// Cargo compiles a crate again if it, or one of its dependencies, gets other features. See scripts/workspace-hack.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { resolve } from "node:path";
import { test } from "node:test";

const cwd = resolve(import.meta.dirname, "../..");
const cargo = (command) => execFileSync("cargo", command.split(" "), { cwd, encoding: "utf8", maxBuffer: 1e8 });

/** Returns a line for each crate that these packages need, with its features. */
function crates(selection) {
  const tree = cargo(`tree --locked --prefix none --format {p}:{f} ${selection}`);
  return new Set(tree.split("\n").map((line) => line.replace(" (*)", "")));
}

function assertSameFeatures(selection, all) {
  const others = [...crates(selection)].filter((line) => !all.has(line));
  assert.deepEqual(others, [], `with \`${selection}\`, these crates get other features`);
}

const workspace = crates("--workspace");

test("the tests of one package need no other features than those of the workspace", () => {
  const { packages } = JSON.parse(cargo("metadata --no-deps --format-version 1"));

  // The first page waits for these, which therefore have few features. They use none of our crates.
  const buildTools = ["kvs-excerpts", "kvs-tools"];
  for (const { name } of packages) if (!buildTools.includes(name)) assertSameFeatures(`--package ${name}`, workspace);
});

test("the command kvs needs no other features than the tests", () => {
  assertSameFeatures("--package kvs-cli --edges no-dev", workspace);
});

test("the page needs no other features than the tests of wasm-pack", () => {
  const target = "--target wasm32-unknown-unknown";
  // Only the page's own crate gets one more feature, which adds the book's stores.
  const page = `--package kvs-web --features playground --edges no-dev --prune kvs-book ${target}`;
  const ownCrate = crates(`${page} --depth 0`);

  assertSameFeatures(page, new Set([...crates(target), ...ownCrate]));
});

test("native tests don't compile Yew", () => {
  const names = [...workspace].map((line) => line.split(" ")[0]);

  assert.ok(names.includes("kvs-web"), `the crate that uses Yew is not among ${names}`);
  assert.ok(!names.includes("yew"), "Yew is a native dependency");
});
