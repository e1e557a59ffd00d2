// The version of a build tool is the same in all files that name it.
import assert from "node:assert/strict";
import { test } from "node:test";
import { read } from "../../scripts/build/tools.mjs";

const [, bindgenVersion] = /name = "wasm-bindgen"\nversion = "(.*)"/.exec(read("Cargo.lock"));

function versionInScripts(tool) {
  const [, version] = new RegExp(`^${tool}_version=(.*)$`, "m").exec(read("scripts/lib/tools.sh"));
  return version;
}

test("our own wasm-bindgen command has the version of the library", () => {
  const manifest = read("scripts/wasm-bindgen/Cargo.toml");

  for (const line of [`version = "${bindgenVersion}"`, `wasm-bindgen-cli-support = "=${bindgenVersion}"`])
    assert.ok(manifest.includes(`\n${line}\n`), `scripts/wasm-bindgen/Cargo.toml needs the line ${line}`);
});

test("the table of downloads has the versions that the scripts ask for", () => {
  const table = read("scripts/lib/prebuilt.txt");
  const tools = [
    `trunk@${versionInScripts("trunk")}`,
    `wasm-bindgen-cli@${bindgenVersion}`,
    `wasm-pack@${versionInScripts("wasm_pack")}`,
    `mdbook@${versionInScripts("mdbook")}`,
  ];

  for (const tool of tools)
    assert.ok(table.includes(`\n${tool} Linux-x86_64 `), `add the checksums of ${tool} to scripts/lib/prebuilt.txt`);
});
