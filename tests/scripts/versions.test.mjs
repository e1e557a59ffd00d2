// The version of a build tool is the same in all files that name it.
import assert from "node:assert/strict";
import { test } from "node:test";
import { read } from "../../scripts/build/tools.mjs";

const [, bindgenVersion] = /name = "wasm-bindgen"\nversion = "(.*)"/.exec(read("Cargo.lock"));

function versionInTools(tool) {
  const [, version] = new RegExp(`name: "${tool}",\\s+version: "(.*)"`).exec(read("scripts/tools/src/tool.rs"));
  return version;
}

test("our own wasm-bindgen command has the version of the library", () => {
  const manifest = read("scripts/wasm-bindgen/Cargo.toml");

  for (const line of [`version = "${bindgenVersion}"`, `wasm-bindgen-cli-support = "=${bindgenVersion}"`])
    assert.ok(manifest.includes(`\n${line}\n`), `scripts/wasm-bindgen/Cargo.toml needs the line ${line}`);
  assert.ok(read("scripts/tools/src/bindgen.rs").includes(`const VERSION: &str = "${bindgenVersion}";`));
});

test("our wasm-opt has the version that Trunk asks for", () => {
  const [, version] = /^wasm_opt = "version_(.*)"/m.exec(read("Trunk.toml"));

  assert.ok(read("scripts/tools/src/wasm_opt.rs").includes(`const VERSION: &str = "${version}";`));
  assert.ok(read("scripts/tools/prebuilt.txt").includes(`\nbinaryen@${version} linux-x86_64 `));
});

test("the table of downloads has the versions that the scripts ask for", () => {
  const table = read("scripts/tools/prebuilt.txt");
  const tools = ["trunk", "wasm-pack", "mdbook", "cargo-nextest"].map((name) => `${name}@${versionInTools(name)}`);

  for (const tool of [...tools, `wasm-bindgen@${bindgenVersion}`])
    assert.ok(table.includes(`\n${tool} linux-x86_64 `), `add the checksums of ${tool} to scripts/tools/prebuilt.txt`);
});
