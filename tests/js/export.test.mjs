// `export!` in a crate outside of the repository, built by the command that its docs name. That takes minutes, so it
// needs KVS_EFFORT=long.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { kvsZoo, package_ } from "./command.mjs";

const root = resolve(import.meta.dirname, "../..");
const target = join(root, "target/exported");

/** Builds the crate, and returns the path of its module. */
function build(folder) {
  cpSync(join(import.meta.dirname, "exported"), join(folder, "src"), { recursive: true });
  cpSync(join(root, "Cargo.lock"), join(folder, "Cargo.lock"));
  writeFileSync(
    join(folder, "Cargo.toml"),
    `[package]
     name = "eager"
     edition = "2024"
     [dependencies]
     kvs-zoo = { path = ${JSON.stringify(root)} }
     serde = { version = "1", features = ["derive"] }`,
  );
  const [, command] = /\/\/\/ cargo (rustc .*)/.exec(readFileSync(join(root, "src/process/export.rs"), "utf8"));
  const places = ["--manifest-path", join(folder, "Cargo.toml"), "--target-dir", target];
  // In this folder, rustup chooses the compiler of the project.
  execFileSync("cargo", [...command.split(" "), ...places], { cwd: root });
  return join(target, "wasm32-unknown-unknown/release/eager.wasm");
}

test(
  "an exported store has its own names, lines and panics",
  { skip: process.env.KVS_EFFORT !== "long" },
  async (context) => {
    const folder = mkdtempSync(join(tmpdir(), "kvs-zoo-export-"));
    context.after(() => rmSync(folder, { recursive: true }));
    const file = build(folder);
    const { fromModule, sourcesOf, startEngine } = await import(pathToFileURL(`${package_}/playground_engine.js`));
    const program = fromModule(readFileSync(file));
    const sources = sourcesOf(program);
    const own = (name) => [name, readFileSync(join(folder, "src", name), "utf8")];
    assert.deepEqual(sources, ["lib.rs", "copies.rs"].map(own));

    const engine = await startEngine(
      true,
      await WebAssembly.compile(readFileSync(`${package_}/playground_engine.wasm`)),
    );
    let state = 1n;
    engine.recall(program, BigUint64Array.of(state), []);
    const step = (body) => engine.step(state, ++state, `0 0 0 ${JSON.stringify({ src: "c1", dest: "n0", body })}`);
    step({ type: "init", msg_id: 1, node_id: "n0", node_ids: ["n0", "n1"] });
    const output = step({ type: "write", msg_id: 2, key: "x", value: "red" });
    const sent = [...output.matchAll(/^at (\d+) (\d+)\nout (.*)/gm)].map(([, file, line, message]) => [
      JSON.parse(message).body.type,
      sources[file][1].split("\n")[line - 1].trim(),
    ]);
    assert.deepEqual(sent, [
      ["write_ok", "cx.reply(id, KVSResponse::PutOk);"],
      ["Replicate", "cx.broadcast(Message::Replicate { key, value });"],
    ]);
    assert.match(output, /^row writes = 1$/m);
    assert.match(output, /^var data \{"x": "red"\}$/m);
    assert.match(
      step({ type: "write", msg_id: 3, key: "boom", value: "red" }),
      /^stop it panicked at src.lib\.rs:\d+:\d+: this key is reserved$/,
    );

    const { stdout, stderr } = kvsZoo(folder, "judge", file);
    assert.match(stdout, /^failed: run \d+ of eager\.wasm\n[^]*linearizability/, stderr);
  },
);
