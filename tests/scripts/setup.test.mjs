// The setup leaves the user's programs alone. Each test runs it in a new home folder, with stubs for all installers.
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, readdirSync } from "node:fs";
import { realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join, resolve } from "node:path";
import { after, test } from "node:test";

const root = resolve(import.meta.dirname, "../..");
const folder = realpathSync(mkdtempSync(join(tmpdir(), "kvs-zoo-setup-")));
after(() => rmSync(folder, { recursive: true }));

/** The only real programs on the PATH. */
const UTILITIES = "awk bash chmod cksum cp cut dirname env grep head install ln mkdir mktemp readlink rm sed sort tail";
const utilities = execFileSync("bash", ["-c", `type -P ${UTILITIES}`], { encoding: "utf8" }).match(/.+/g);

const STUBS = {
  cc: "",
  node: "",
  chromium: "echo 1",
  chromedriver: "echo 1",
  "fc-list": "echo a font",
  id: "echo 0",
  uname: "echo Linux",
  rustc: "echo 1.999",
  // create FILE VERSION: writes a program that prints its version.
  create: `mkdir -p "$(dirname "$1")"; printf '#!/bin/sh\\necho %s\\n' "$2" >"$1"; chmod +x "$1"`,
  cargo: `[ "$1" = install ] || exit 0
    into=$HOME/.cargo
    for word; do [ "$last" != --root ] || into=$word; last=$word; done
    case $last in
    scripts/wasm-bindgen) create "$into/bin/wasm-bindgen" "$(cut -s -d '"' -f 2 Cargo.lock | tail -n 1)" ;;
    *) create "$into/bin/\${last%@*}" "\${last#*@}" ;;
    esac`,
  npm: `[ "$1" != install ] || { mkdir -p "$3"; cd "$3"; }
    case $* in
    ci*) create node_modules/.bin/esbuild ;;
    *binaryen@*) create node_modules/.bin/wasm-opt 132 ;;
    *axe-core@*) create node_modules/axe-core/axe.min.js ;;
    *prettier@*) create node_modules/.bin/prettier ;;
    esac`,
};

/** A home folder with a checkout. Its PATH has the folders `first`, `.cargo/bin` and `last`. */
class Machine {
  #home = mkdtempSync(join(folder, "a home "));

  constructor() {
    for (const file of ["setup", "serve", "lib", "wasm-bindgen"]) this.#checkOut(`scripts/${file}`);
    for (const file of ["Cargo.toml", "kvs-web/package.json", "kvs-web/package-lock.json"]) this.#checkOut(file);
    writeFileSync(this.path("zoo/Trunk.toml"), 'wasm_opt = "version_132"\n');
    this.lockBindgen("0.2.1");
    for (const [name, script] of Object.entries(STUBS)) this.addProgram(`last/${name}`, script);
    for (const utility of utilities) symlinkSync(utility, this.path(`last/${basename(utility)}`));
  }

  #checkOut(file) {
    cpSync(join(root, file), this.path(`zoo/${file}`), { recursive: true });
  }

  path(file) {
    return join(this.#home, file);
  }

  lockBindgen(version) {
    writeFileSync(this.path("zoo/Cargo.lock"), `name = "wasm-bindgen"\nversion = "${version}"\n`);
  }

  addProgram(file, script) {
    mkdirSync(dirname(this.path(file)), { recursive: true });
    writeFileSync(this.path(file), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  }

  /** Runs a command in the checkout, and returns its output. Throws its error output if it fails. */
  run(command) {
    const PATH = ["first", ".cargo/bin", "last"].map((name) => this.path(name)).join(":");
    const options = { cwd: this.path("zoo"), env: { HOME: this.#home, PATH }, encoding: "utf8" };
    const { status, stdout, stderr } = spawnSync("/bin/sh", ["-c", command], options);
    if (status !== 0) throw new Error(stderr);
    return (stdout + stderr).trim().replaceAll(this.#home, "~");
  }
}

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
  test(`older programs in ${place} are neither replaced nor shadowed, and builds find ours`, () => {
    const machine = new Machine();
    const names = ["trunk", "mdbook", "wasm-pack", "wasm-opt", "wasm-bindgen", "wasm-bindgen-test-runner"];
    for (const name of names) machine.addProgram(`${place}/${name}`, "echo 0.1");

    const said = machine.run("scripts/serve --release");

    for (const name of names) assert.equal(machine.run(name), "0.1", name);
    assert.match(said, /to type our trunk by hand/);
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
  machine.addProgram("first/rustc", "exit 1");
  machine.addProgram("first/rustup", `[ "$*" = "override list" ] && printf '%s  \\tmine  \\n' "$PWD"`);

  assert.throws(() => machine.run("scripts/setup serve"), /your toolchain 'mine' .* 'rustup override unset'/);
});

test("apt doesn't upgrade the user's browser to fit a driver", () => {
  const machine = new Machine();
  rmSync(machine.path("last/chromedriver"));
  machine.addProgram("last/apt-get", 'echo "$@" >>"$HOME/apt.log"; echo "Inst chromium [1] (2 Debian [amd64])"');

  assert.throws(() => machine.run("scripts/setup"), /apt would upgrade your chromium/);
  assert.doesNotMatch(readFileSync(machine.path("apt.log"), "utf8"), /install -y/);
});
