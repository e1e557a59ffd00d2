// What the tests of programs in each language share. Those that need a further compiler are in `tests/languages`.
import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { after } from "node:test";
import { pathToFileURL } from "node:url";
import { kvsZoo, package_ } from "./command.mjs";

export const templates = resolve(import.meta.dirname, "../../examples/echo");
export const folder = mkdtempSync(join(tmpdir(), "kvs-zoo-sources-"));
after(() => rmSync(folder, { recursive: true }));

export function write(name, text) {
  mkdirSync(join(folder, name, ".."), { recursive: true });
  writeFileSync(join(folder, name), text);
}

/** Asserts that a template solves the first challenge. */
export function assertEchoes(template) {
  const found = kvsZoo(templates, "judge", template, "--challenge", "echo", "--seeds", "20");
  assert.deepEqual(found, { status: 0, stdout: "passed\n", stderr: "" });
}

/** Loads a module into an engine. Returns a function that executes a step. */
export async function started(bytes) {
  const { fromModule, startEngine } = await import(pathToFileURL(join(package_, "playground_engine.js")));
  const engine = await startEngine(
    false,
    new WebAssembly.Module(readFileSync(join(package_, "playground_engine.wasm"))),
  );
  let state = 1n;
  engine.recall(fromModule(bytes), [state], []);
  return (input) => engine.step(state, ++state, input);
}
