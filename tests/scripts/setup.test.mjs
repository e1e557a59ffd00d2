// `scripts/setup` and Trunk's hooks install tools without disturbing the user's own programs.
// Each test runs it in a new home folder, with stubs for all installers.
// The PATH has the folders `first`, `.cargo/bin` and `last`.
import assert from "node:assert/strict";
import { existsSync, readFileSync, readdirSync, rmSync } from "node:fs";
import { test } from "node:test";
import { BINDGEN_VERSION, Machine } from "./machine.mjs";

test("a new machine gets only Trunk, wasm-pack and their tools on its PATH", () => {
  const machine = new Machine();

  machine.run("scripts/setup");

  assert.deepEqual(readdirSync(machine.path(".cargo/bin")), [
    "trunk",
    "wasm-bindgen",
    "wasm-bindgen-test-runner",
    "wasm-opt",
    "wasm-pack",
  ]);
  assert.equal(machine.run("trunk"), machine.run("~/.cache/kvs-zoo/bin/trunk"));
});

test("the setup says what it installs, and where", () => {
  const output = new Machine().run("scripts/setup");

  for (const tool of ["wasm-bindgen", "trunk", "mdbook", "wasm-pack", "binaryen", "axe-core", "prettier"])
    assert.match(output, new RegExp(`installing ${tool}\\S* into ~/.cache/kvs-zoo`));
  assert.match(output, /adding the link ~\/.cargo\/bin\/trunk/);
});

test("scripts/serve adds only Trunk", () => {
  const machine = new Machine();

  machine.run("scripts/serve");

  assert.deepEqual(readdirSync(machine.path(".cache/kvs-zoo/bin")), ["trunk"]);
});

test("the setup is silent if nothing is missing", () => {
  const machine = new Machine();
  machine.addProgram("first/trunk", "echo 0.1");
  machine.run("scripts/setup");

  assert.equal(machine.run("scripts/setup"), "");
});

for (const place of ["first", ".cargo/bin", "last"]) {
  test(`our tools coexist with the user's older ones in ${place}`, () => {
    const machine = new Machine();
    const names = ["trunk", "mdbook", "wasm-pack", "wasm-opt", "wasm-bindgen", "wasm-bindgen-test-runner"];
    for (const name of names) machine.addProgram(`${place}/${name}`, "echo 0.1");

    machine.run("scripts/setup");

    // The user's commands are neither replaced nor shadowed.
    for (const name of names) assert.equal(machine.run(name), "0.1", name);

    // Builds find our versions.
    machine.addProgram("first/node", "case $1 in --version) echo v20.0.0 ;; *) mdbook ;; esac");
    assert.match(machine.run("cargo tools build"), /^0\.5/);
    assert.equal(machine.run("~/.cache/trunk/wasm-bindgen-*/wasm-bindgen"), BINDGEN_VERSION);
    assert.equal(machine.run("~/.cache/trunk/wasm-opt-version_132/bin/wasm-opt"), "132");
    assert.equal(machine.run("~/.cache/.wasm-pack/wasm-bindgen-cargo-install-*/wasm-bindgen"), BINDGEN_VERSION);
  });
}

// With `--offline`, Trunk looks for its tools only there.
test("a build puts the tools that its profile needs on the PATH", () => {
  const machine = new Machine();

  machine.run("cargo tools prepare");
  assert.equal(machine.run("wasm-bindgen --version"), BINDGEN_VERSION);
  assert.throws(() => machine.run("wasm-opt --version"), /not found/);

  machine.run("TRUNK_PROFILE=release cargo tools prepare");
  assert.equal(machine.run("wasm-opt --version"), "132");
});

test("our link to an older wasm-bindgen is replaced", () => {
  const machine = new Machine();
  machine.addProgram(".cache/kvs-zoo/wasm-bindgen-0.1/bin/wasm-bindgen", "echo 0.1");
  machine.run("mkdir -p ~/.cargo/bin; ln -s ~/.cache/kvs-zoo/wasm-bindgen-0.1/bin/wasm-bindgen ~/.cargo/bin");

  machine.run("cargo tools prepare");

  assert.equal(machine.run("wasm-bindgen --version"), BINDGEN_VERSION);
});

test("programs in the right version aren't installed again", () => {
  const machine = new Machine();
  machine.addProgram("last/trunk", "echo 99.0");
  machine.addProgram("last/wasm-bindgen", `echo ${BINDGEN_VERSION}`);

  assert.doesNotMatch(machine.run("scripts/setup"), /installing (trunk|wasm-bindgen)/);
});

test("our own tool is replaced once it is too old", () => {
  const machine = new Machine();
  machine.run("scripts/setup serve");
  const trunkVersion = machine.run("trunk");
  machine.addProgram(".cache/kvs-zoo/bin/trunk", "echo 0.1");

  machine.run("scripts/setup serve");

  assert.equal(machine.run("trunk"), trunkVersion);
});

for (const [lack, program, script] of [
  ["no Node.js", "node", "exit 127"],
  ["an old Node.js", "node", "echo v18.16.1"],
  ["no npm", "npm", "exit 127"],
]) {
  test(`with ${lack}, the build fetches Deno, and says so if it can't`, () => {
    const machine = new Machine();
    machine.addProgram(`first/${program}`, script);
    machine.addProgram("first/npm-utils", '[ "$1" = --version ] && echo 99.0');

    assert.throws(() => machine.run("cargo tools prepare"), /can't download Deno.*\n.*Node.js 18.17 or newer/);
  });
}

test("the build goes on after a failed installation of its packages", () => {
  const machine = new Machine();
  machine.addProgram("first/npm", '[ "$1" = --version ] && echo 10.0.0 && exit; mkdir node_modules; exit 1');
  assert.throws(() => machine.run("cargo tools prepare"), /can't install the page's packages from npm/);
  rmSync(machine.path("first/npm"));

  machine.run("cargo tools prepare");

  assert.ok(existsSync(machine.path(".cache/kvs-zoo/bin/mdbook")));
  machine.run('[ -e "$(cargo tools packages)/esbuild/package.json" ]');
});

test("packages that were deleted from the cache are installed again", () => {
  const machine = new Machine();
  const packages = machine.run("cargo tools packages 2>/dev/null").replace("~", machine.path(""));
  rmSync(`${packages}/esbuild`, { recursive: true });

  machine.run("cargo tools prepare");

  assert.ok(existsSync(`${packages}/esbuild/package.json`));
});

test("a tool is compiled if its download has the wrong checksum", () => {
  const machine = new Machine();
  machine.addProgram("first/curl", 'while [ "$1" != --output ]; do shift; done; echo "not the archive" >"$2"');

  const output = machine.run("scripts/setup serve");

  assert.match(output, /compiling trunk.*another checksum/);
  assert.equal(machine.run("trunk"), "0.21.14");
});

test("the test runner installs itself into our cache", () => {
  const machine = new Machine();
  machine.run("cargo tools prepare");
  // This cargo only prints its arguments, and fails.
  machine.addProgram("first/cargo", 'echo "$@"; exit 1');

  for (const link of ["~/.cache/.wasm-pack/*/wasm-bindgen-test-runner", "wasm-bindgen-test-runner"])
    assert.throws(() => machine.run(link), /--root .*\/.cache\/kvs-zoo\/wasm-bindgen-[\d.]+\//, link);
});

test("removal takes our tools and links, and nothing else", () => {
  const machine = new Machine();
  machine.addProgram(".cargo/bin/wasm-pack", "echo 0.1");
  machine.addProgram(".cache/trunk/wasm-bindgen-0.2.1/wasm-bindgen", "echo downloaded by Trunk");
  machine.run("scripts/setup");

  machine.run("scripts/setup remove");

  assert.ok(!existsSync(machine.path(".cache/kvs-zoo")));
  assert.deepEqual(readdirSync(machine.path(".cargo/bin")), ["wasm-pack"]);
  assert.deepEqual(readdirSync(machine.path(".cache/.wasm-pack")), []);
  assert.deepEqual(readdirSync(machine.path(".cache/trunk/wasm-opt-version_132/bin")), []);
  assert.equal(machine.run("~/.cache/trunk/wasm-bindgen-0.2.1/wasm-bindgen"), "downloaded by Trunk");
});

test("the user's rustup override isn't replaced", () => {
  const machine = new Machine();
  // The checkout has an override to the toolchain `mine`, whose compiler fails.
  machine.addProgram("first/rustc", "exit 1");
  machine.addProgram("first/rustup", `[ "$*" = "override list" ] && printf '%s  \\tmine  \\n' "$PWD"`);

  assert.throws(() => machine.run("scripts/setup serve"), /your toolchain 'mine' .* 'rustup override unset'/);
});

test("apt doesn't upgrade the user's browser to fit a driver", () => {
  const machine = new Machine();
  rmSync(machine.path("last/chromedriver"));
  // This apt-get logs its arguments, and announces an upgrade of Chromium from version 1 to 2.
  machine.addProgram("last/apt-get", 'echo "$@" >>"$HOME/apt.log"; echo "Inst chromium [1] (2 Debian [amd64])"');

  assert.throws(() => machine.run("scripts/setup"), /apt would upgrade your chromium/);
  assert.doesNotMatch(readFileSync(machine.path("apt.log"), "utf8"), /install -y/);
});
