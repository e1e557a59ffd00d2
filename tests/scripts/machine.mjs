// A stand-in for a user's machine, on which `scripts/setup` and Trunk's hooks can run without installing anything.
import { execFileSync, spawnSync } from "node:child_process";
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join, resolve } from "node:path";
import { after } from "node:test";

const root = resolve(import.meta.dirname, "../..");
const folder = realpathSync(mkdtempSync(join(tmpdir(), "kvs-zoo-setup-")));
after(() => rmSync(folder, { recursive: true }));

// Compiles the program of `cargo tools`, which the stub of cargo starts.
execFileSync("cargo", ["tools", "install"], { cwd: root });
export const TOOLS = join(root, "target/tools/debug/kvs-tools");
export const [, BINDGEN_VERSION] = /^version = "(.*)"/m.exec(
  readFileSync(join(root, "scripts/wasm-bindgen/Cargo.toml")),
);

/** The only real programs on the PATH. */
const UTILITIES = "awk bash chmod cut dirname env grep head ln mkdir mktemp readlink rm sed";
const utilities = execFileSync("bash", ["-c", `type -P ${UTILITIES}`], { encoding: "utf8" }).match(/.+/g);

/** Shell scripts that stand in for all other programs. */
const STUBS = {
  cc: "",
  node: "echo v20.0.0",
  chromium: "echo 1",
  chromedriver: "echo 1",
  "fc-list": "echo a font",
  id: "echo 0",
  uname: "echo Linux",
  // macOS has no such program.
  timeout: 'shift 2; exec "$@"',
  rustc: "echo 1.999",
  // create FILE VERSION: writes a program that prints its version.
  create: `mkdir -p "$(dirname "$1")"; printf '#!/bin/sh\\necho %s\\n' "$2" >"$1"; chmod +x "$1"`,
  // `cargo install --root FOLDER NAME@VERSION` creates such a program.
  cargo: `if [ "$1" = tools ]; then shift; exec "${TOOLS}" "$@"; fi
    [ "$1" = install ] || exit 0
    for word; do [ "$last" != --root ] || into=$word; last=$word; done
    case $* in
    *scripts/wasm-bindgen*) create "$into/bin/wasm-bindgen" ${BINDGEN_VERSION} ;;
    *) create "$into/bin/\${last%@*}" "\${last#*@}" ;;
    esac`,
  npm: `[ "$1" != install ] || { mkdir -p "$3"; cd "$3"; create package-lock.json; }
    case $* in
    --version) echo 10.0.0 ;;
    ci*) create node_modules/esbuild/package.json ;;
    *binaryen@*) create node_modules/.bin/wasm-opt 132 ;;
    *axe-core@*) create node_modules/axe-core/axe.min.js ;;
    *prettier@*) create node_modules/.bin/prettier ;;
    esac`,
};

/** A home folder with a checkout. Its PATH has the folders `first`, `.cargo/bin` and `last`. */
export class Machine {
  #home = mkdtempSync(join(folder, "a home "));

  constructor() {
    for (const file of ["setup", "serve", "lib", "wasm-bindgen"]) this.#checkOut(`scripts/${file}`);
    for (const file of ["kvs-web/package.json", "kvs-web/package-lock.json"]) this.#checkOut(file);
    for (const [name, script] of Object.entries(STUBS)) this.addProgram(`last/${name}`, script);
    for (const utility of utilities) symlinkSync(utility, this.path(`last/${basename(utility)}`));
  }

  #checkOut(file) {
    cpSync(join(root, file), this.path(`zoo/${file}`), { recursive: true });
  }

  path(file) {
    return join(this.#home, file);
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
