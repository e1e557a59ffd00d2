// Tools are downloaded if their checksum is right, and otherwise compiled. A server on this machine stands in for
// GitHub.
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { arch, tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { after, before, test } from "node:test";

const root = resolve(import.meta.dirname, "../..");
const folder = mkdtempSync(join(tmpdir(), "kvs-zoo-tools-"));
const system = execFileSync("sh", ["-c", "echo $(uname -s)-$(uname -m)"]).toString().trim();
const archives = new Map();
const server = createServer((request, response) => {
  const archive = archives.get(request.url);
  response.writeHead(archive ? 200 : 404).end(archive);
});

before(() => new Promise((listening) => server.listen(0, "127.0.0.1", listening)));
after(() => {
  server.close();
  rmSync(folder, { recursive: true });
});

/** Puts an archive with a program on the server, as releases have it: in a folder of its own. */
function release(path, script) {
  const content = join(folder, "content");
  mkdirSync(join(content, "gizmo-1.2.3"), { recursive: true });
  writeFileSync(join(content, "gizmo-1.2.3", "gizmo"), script);
  const archive = execFileSync("tar", ["-cz", "-C", content, "gizmo-1.2.3"]);
  archives.set(`/${path}`, archive);
  return { path, checksum: createHash("sha256").update(archive).digest("hex") };
}

/** Installs `gizmo@1.2.3`, given one official build in the table of downloads. Compiling only prints its arguments. */
async function install({ version = "1.2.3", platform = system, checksum, path }) {
  const home = mkdtempSync(join(folder, "home-"));
  writeFileSync(join(folder, "prebuilt.txt"), `# a comment\ngizmo@${version} ${platform} ${checksum} ${path}\n`);
  const script = `. scripts/lib/common.sh; . scripts/lib/tools.sh
    cache=${home} prebuilt=${folder}/prebuilt.txt releases=http://127.0.0.1:${server.address().port}
    compile_tool() { echo "compile $*"; }
    install_tool gizmo@1.2.3 --locked`;
  const child = spawn("bash", ["-c", script], {
    cwd: root,
    stdio: ["ignore", "pipe", "inherit"],
  });
  let output = "";
  for await (const piece of child.stdout) output += piece;
  return { output, program: join(home, "bin", "gizmo") };
}

const WORKING_PROGRAM = "#!/bin/sh\necho gizmo 1.2.3\n";
const FAILING_PROGRAM = "#!/bin/sh\nexit 1\n";
const COMPILES = /compile --locked gizmo@1\.2\.3/;

const working = release("working", WORKING_PROGRAM);

test("an official build with the right checksum is installed", async () => {
  const { output, program } = await install(working);

  assert.doesNotMatch(output, /compile/);
  assert.equal(execFileSync(program).toString(), "gizmo 1.2.3\n");
});

test("a tool is compiled with a warning if its build has the wrong checksum", async () => {
  const { output, program } = await install({ ...working, checksum: "0".repeat(64) });

  assert.match(output, /another checksum/);
  assert.match(output, COMPILES);
  assert.equal(existsSync(program), false);
});

const unusableBuilds = {
  "is missing": { ...working, path: "missing" },
  "doesn't run": release("failing", FAILING_PROGRAM),
  "is for another platform": { ...working, platform: `Plan9-${arch()}` },
  "has another version": { ...working, version: "1.2.2" },
};

for (const [problem, build] of Object.entries(unusableBuilds)) {
  test(`a tool is compiled if its build ${problem}`, async () => {
    const { output, program } = await install(build);

    assert.match(output, COMPILES);
    assert.equal(existsSync(program), false);
  });
}
