// Tools are downloaded if their checksum is right, and otherwise compiled. A server on this machine stands in for
// GitHub.
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { arch, tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { after, before, test } from "node:test";

const root = resolve(import.meta.dirname, "../..");
const folder = mkdtempSync(join(tmpdir(), "kvs-zoo-tools-"));
const system = execFileSync("sh", ["-c", "echo $(uname -s)-$(uname -m)"]).toString().trim();
const archives = new Map();
const server = createServer((request, answer) => {
  const archive = archives.get(request.url);
  answer.writeHead(archive ? 200 : 404).end(archive);
});

before(() => new Promise((listening) => server.listen(0, "127.0.0.1", listening)));
after(() => {
  server.close();
  rmSync(folder, { recursive: true });
});

/** Puts an archive with a program on the server, as releases have it: in a folder of its own. Returns its checksum. */
function release(path, script) {
  const content = join(folder, "content");
  mkdirSync(join(content, "gizmo-1.2.3"), { recursive: true });
  writeFileSync(join(content, "gizmo-1.2.3", "gizmo"), script);
  const archive = execFileSync("tar", ["-cz", "-C", content, "gizmo-1.2.3"]);
  archives.set(path, archive);
  return createHash("sha256").update(archive).digest("hex");
}

/**
 * Installs version 1.2.3 of `gizmo` with this line in the table; cargo only says what it is asked for. Returns what is
 * printed.
 */
async function install(name, line) {
  const home = join(folder, name);
  writeFileSync(join(folder, "prebuilt.txt"), `# a comment\n${line}\n`);
  const script = `. scripts/lib/common.sh; . scripts/lib/tools.sh
    cache=${home} prebuilt=${folder}/prebuilt.txt releases=http://127.0.0.1:${server.address().port}
    compile_tool() { echo "compile $*"; }
    install_tool gizmo@1.2.3 --locked`;
  const child = spawn("bash", ["-c", script], {
    cwd: root,
    stdio: ["ignore", "pipe", "inherit"],
  });
  let said = "";
  for await (const piece of child.stdout) said += piece;
  return { said, program: join(home, "bin", "gizmo") };
}

const RUNS = "#!/bin/sh\necho gizmo 1.2.3\n";

test("an official build with the right checksum is installed", async () => {
  const sum = release("/right", RUNS);
  const { said, program } = await install("right", `gizmo@1.2.3 ${system} ${sum} right`);
  assert.doesNotMatch(said, /compile/);
  assert.equal(execFileSync(program).toString(), "gizmo 1.2.3\n");
});

test("another checksum is refused and the tool compiled", async () => {
  release("/changed", RUNS);
  const { said, program } = await install("changed", `gizmo@1.2.3 ${system} ${"0".repeat(64)} changed`);
  assert.match(said, /another checksum/);
  assert.match(said, /compile --locked gizmo@1\.2\.3/);
  assert.ok(!existsSync(program));
});

test("a tool is compiled if its build is missing, does not run here, or is for other machines", async () => {
  const sum = release("/broken", "#!/bin/sh\nexit 1\n");
  for (const [name, line] of [
    ["missing", `gizmo@1.2.3 ${system} ${sum} missing`],
    ["broken", `gizmo@1.2.3 ${system} ${sum} broken`],
    ["elsewhere", `gizmo@1.2.3 Plan9-${arch()} ${sum} broken`],
    ["older", `gizmo@1.2.2 ${system} ${sum} broken`],
  ]) {
    const { said, program } = await install(name, line);
    assert.match(said, /compile --locked gizmo@1\.2\.3/, name);
    assert.ok(!existsSync(program), name);
  }
});

const bindgen = /name = "wasm-bindgen"\nversion = "(.*)"/.exec(readFileSync(join(root, "Cargo.lock"), "utf8"))[1];

test("our small wasm-bindgen has the version of the library", () => {
  const manifest = readFileSync(join(root, "scripts/wasm-bindgen/Cargo.toml"), "utf8");
  for (const line of [`version = "${bindgen}"`, `wasm-bindgen-cli-support = "=${bindgen}"`])
    assert.ok(manifest.includes(`\n${line}\n`), `scripts/wasm-bindgen/Cargo.toml needs the line ${line}`);
});

test("the table has the versions that the scripts ask for", () => {
  const table = readFileSync(join(root, "scripts/lib/prebuilt.txt"), "utf8");
  const tools = readFileSync(join(root, "scripts/lib/tools.sh"), "utf8");
  const version = (name) => new RegExp(`^${name}_version=(.*)$`, "m").exec(tools)[1];
  for (const tool of [
    `trunk@${version("trunk")}`,
    `wasm-bindgen-cli@${bindgen}`,
    `wasm-pack@${version("wasm_pack")}`,
    `mdbook@${version("mdbook")}`,
  ]) {
    assert.ok(
      table.includes(`\n${tool} Linux-x86_64 `),
      `${tool} is not in scripts/lib/prebuilt.txt; please add its checksums`,
    );
  }
});
