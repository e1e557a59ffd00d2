// Each download of the setup ends, and a failed one says why.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:net";
import { test } from "node:test";
import { promisify } from "node:util";
import { root } from "../../scripts/build/tools.mjs";
import { Machine, TOOLS } from "./machine.mjs";

/** A program that reports a version, and otherwise never ends. */
const HANGING = `[ "$1" = --version ] && echo 99.0 && exit
  exec "${process.execPath}" -e "setInterval(() => {}, 1000)"`;

/** Has the real npm install the page's packages through a proxy that treats each connection with `serve`. */
async function installThroughProxy(context, serve, seconds) {
  const proxy = createServer((socket) => serve(socket.on("error", () => {})));
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  context.after(() => proxy.close());

  const env = {
    PATH: process.env.PATH,
    HOME: new Machine().path(""),
    npm_config_registry: "https://registry.invalid",
    npm_config_https_proxy: `http://127.0.0.1:${proxy.address().port}`,
    npm_config_update_notifier: "false",
    KVS_ZOO_DOWNLOAD_SECONDS: seconds,
  };
  await promisify(execFile)(TOOLS, ["packages"], { cwd: root, env });
}

test("npm shows the error of a proxy that refuses", async (context) => {
  const refuse = (socket) => socket.once("data", () => socket.end("HTTP/1.1 403 Forbidden\r\n\r\n"));

  await assert.rejects(installThroughProxy(context, refuse, 120), /403 Forbidden.*npm has failed/s);
});

test("npm is stopped if a proxy never answers", async (context) => {
  const ignore = (socket) => socket.resume();

  await assert.rejects(installThroughProxy(context, ignore, 2), /npm hasn't finished in 2 s.*KVS_ZOO_DOWNLOAD_SECONDS/);
});

test("a tool comes from the next source if a download doesn't end", () => {
  const machine = new Machine();
  for (const program of ["curl", "micromamba"]) machine.addProgram(`first/${program}`, HANGING);

  const output = machine.run("KVS_ZOO_DOWNLOAD_SECONDS=1 scripts/setup serve");

  assert.match(output, /because curl hasn't finished.*\n.*because micromamba hasn't finished/);
  assert.equal(machine.run("trunk"), "0.21.14");
});

test("the download of Deno is stopped", () => {
  const machine = new Machine();
  machine.addProgram("first/node", "exit 127");
  machine.addProgram("first/npm-utils", HANGING);

  assert.throws(() => machine.run("KVS_ZOO_DOWNLOAD_SECONDS=1 cargo tools prepare"), /npm-utils hasn't finished/);
});

test("the packages of the tests have a time limit, too", () => {
  const machine = new Machine();
  machine.run("cargo tools prepare && cargo tools install wasm-opt");
  machine.addProgram("first/npm", HANGING);

  assert.throws(() => machine.run("KVS_ZOO_DOWNLOAD_SECONDS=1 scripts/setup"), /npm hasn't finished/);
});

test("apt is stopped", { skip: process.platform !== "linux" }, () => {
  const machine = new Machine();
  machine.run("rm ~/last/cc ~/last/timeout; ln -s /usr/bin/timeout ~/last");
  machine.addProgram("first/apt-get", HANGING);

  assert.throws(() => machine.run("KVS_ZOO_DOWNLOAD_SECONDS=1 scripts/setup serve"), /apt-get hasn't finished/);
});

test("the errors of micromamba are shown", () => {
  const machine = new Machine();
  // The real one prints nothing at all with `--quiet`.
  const failing = "case $* in --version) echo 2.0 ;; *--quiet*) exit 1 ;; *) echo no connection >&2; exit 1 ;; esac";
  machine.addProgram("first/micromamba", failing);

  assert.match(machine.run("scripts/setup serve"), /no connection/);
});

test("a time limit must be a number", () => {
  assert.throws(() => new Machine().run("KVS_ZOO_DOWNLOAD_SECONDS=5min cargo tools prepare"), /number of seconds/);
});
