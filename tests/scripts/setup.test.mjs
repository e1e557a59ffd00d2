// `scripts/setup` installs the build tools without disturbing the user's own programs.
// Each test runs it in a new home folder, with stubs for all installers.
// The PATH has the folders `first`, `.cargo/bin` and `last`.
import assert from "node:assert/strict";
import { existsSync, readFileSync, readdirSync, rmSync } from "node:fs";
import { test } from "node:test";
import { Machine } from "./machine.mjs";

test("a new machine gets only trunk and wasm-pack on its PATH", () => {
  const machine = new Machine();

  machine.run("scripts/setup");

  assert.deepEqual(readdirSync(machine.path(".cargo/bin")), ["trunk", "wasm-pack"]);
  assert.equal(machine.run("trunk"), machine.run("~/.cache/kvs-zoo/bin/trunk"));
});

test("the setup first says what it will install, and where", () => {
  const [plan] = new Machine().run("scripts/setup").split("\nsetup: ");

  for (const tool of ["wasm-bindgen", "trunk", "mdbook", "wasm-pack", "wasm-opt", "axe-core", "prettier"])
    assert.match(plan, new RegExp(`install ${tool} into ~/.cache/kvs-zoo`));
  assert.match(plan, /add the link ~\/.cargo\/bin\/trunk/);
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

    const output = machine.run("scripts/serve --release");

    // The user's commands are neither replaced nor shadowed.
    for (const name of names) assert.equal(machine.run(name), "0.1", name);
    assert.match(output, /to type our trunk by hand/);

    // Builds find our versions.
    assert.notEqual(machine.run("scripts/lib/mdbook.sh"), "0.1");
    assert.equal(machine.run("~/.cache/trunk/wasm-bindgen-0.2.1/wasm-bindgen"), "0.2.1");
    assert.equal(machine.run("~/.cache/trunk/wasm-opt-version_132/bin/wasm-opt"), "132");
    assert.equal(machine.run("~/.cache/.wasm-pack/wasm-bindgen-cargo-install-0.2.1/wasm-bindgen"), "0.2.1");
  });
}

test("programs in the right version aren't installed again", () => {
  const machine = new Machine();
  machine.addProgram("last/trunk", "echo 99.0");
  machine.addProgram("last/wasm-bindgen", "echo 0.2.1");

  assert.doesNotMatch(machine.run("scripts/setup serve"), /trunk|wasm-bindgen/);
});

test("our link is removed once it shadows a program of the user", () => {
  const machine = new Machine();
  machine.run("scripts/setup serve");
  machine.addProgram("last/trunk", "echo 0.1");

  machine.run("scripts/setup serve");

  assert.equal(machine.run("trunk"), "0.1");
});

test("after a version bump, each link leads to the right version", () => {
  const machine = new Machine();
  machine.run("scripts/setup serve");
  const trunkVersion = machine.run("trunk");
  machine.addProgram(".cache/kvs-zoo/bin/trunk", "echo 0.1");
  machine.lockBindgen("0.2.2");

  machine.run("scripts/setup serve");

  assert.equal(machine.run("trunk"), trunkVersion);
  for (const version of ["0.2.1", "0.2.2"])
    assert.equal(machine.run(`~/.cache/trunk/wasm-bindgen-${version}/wasm-bindgen`), version);
});

test("the test runner installs itself into our cache", () => {
  const machine = new Machine();
  machine.run("scripts/setup serve");
  // This cargo only prints its arguments, and fails.
  machine.addProgram("first/cargo", 'echo "$@"; exit 1');

  const start = () => machine.run("~/.cache/.wasm-pack/*/wasm-bindgen-test-runner");

  assert.throws(start, /--root .*\/.cache\/kvs-zoo\/wasm-bindgen-0.2.1\//);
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
