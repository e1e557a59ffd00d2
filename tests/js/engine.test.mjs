// The engine that runs users' programs, alone: without the simulator, which only passes lines on.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { after, test } from "node:test";
import { pathToFileURL } from "node:url";

// The time zone of this computer must make no difference.
process.env.TZ = "Asia/Tokyo";
const folder = resolve(process.env.KVS_ZOO_PACKAGE ?? "target/package");
const { fromModule, startEngine } = await import(pathToFileURL(`${folder}/playground_engine.js`));
const compiled = await WebAssembly.compile(await readFile(`${folder}/playground_engine.wasm`));
const [quiet, open] = [await startEngine(false, compiled), await startEngine(true, compiled)];

let states = 1_000n;

/** A server, as the simulator keeps it: all inputs, and a number for each state. */
class Server {
  constructor(program, engine = quiet, first = (states += 1n)) {
    Object.assign(this, { program, engine, inputs: [], states: [first] });
  }
  read(line, ms = 5_000, random = 7) {
    const after = (states += 1n);
    const input = `${ms * 1_000} ${ms * 1_000} ${random} ${line}`;
    const step = () => this.engine.step(this.states.at(-1), after, input);
    let done = step();
    if (done === undefined) {
      this.engine.recall(this.program, BigUint64Array.from(this.states), this.inputs);
      done = step();
    }
    this.inputs.push(input);
    this.states.push(after);
    // Only the last timer counts.
    return done
      .split("\n")
      .filter(
        (line, place, lines) =>
          line && !lines.slice(place + 1).some((later) => /^wake/.test(line) && /^wake/.test(later)),
      );
  }
}
const onLine = (body) => `require("readline").createInterface({ input: process.stdin }).on("line", ${body});`;
const first = (program, engine) => new Server(program, engine).read("{}");

test("a program prints messages and text, and a timer wakes it", () => {
  assert.deepEqual(
    first(
      onLine('(line) => { console.log(line, [1, "a"], new Map([["x", { y: null }]])); console.error("one\\ntwo"); }'),
    ),
    ['out {} [1, "a"] {x: {y: null}}', "log one", "log two", "wake -"],
  );
  const server = new Server(
    'setTimeout(() => console.log("late", Date.now()), 100); setInterval(() => console.log("often"), 40);',
  );
  assert.deepEqual(server.read("{}", 0), ["wake 40000"]);
  assert.deepEqual(server.read("", 40), ["out often", "wake 80000"]);
  assert.deepEqual(server.read("", 100), ["out often", "out late 100", "wake 120000"]);
});

test("promises, loops over lines, modules and the clock work as in Node.js", () => {
  const programs = {
    '(async () => { for await (const line of require("readline").createInterface({})) console.log("got", line); })();':
      "got {}",
    "#!/usr/bin/env node\nconsole.log(new Date(2026, 0, 1, 5).toISOString(), new Date().getHours());":
      "2026-01-01T05:00:00.000Z 0",
    'process.stdout.write("a"); process.stdout.write("b\\n");': "ab",
    'new (require("events"))().on("x", (value) => console.log(value)).emit("x", 3);': "3",
  };
  for (const [program, printed] of Object.entries(programs)) assert.equal(first(program)[0], `out ${printed}`, program);
  const sleeper = new Server(
    'import { setTimeout as sleep } from "node:timers/promises"; (async () => { await sleep(0); console.log("awake"); })();',
  );
  assert.deepEqual(sleeper.read("{}"), ["wake 5001000"]);
  assert.deepEqual(sleeper.read("", 5_001), ["out awake", "wake -"]);
});

test("random numbers and the clock differ between servers while a program loads", () => {
  const program = `const [luck, id, start] = [Math.random(), require("crypto").randomUUID(), Date.now()];
    ${onLine("() => console.log(luck, id, start, luck === Math.random())")}`;
  const [one, other, again] = [11, 3_000_000_019, 11].map((random) =>
    new Server(program, quiet, 5n).read("{}", 5_000, random)[0].split(" "),
  );
  for (const place of [1, 2, 3]) assert.notEqual(one[place], other[place]);
  assert.equal(one[4], "false", "loading doesn't use the numbers of the first step");
  assert.deepEqual(one, again);
});

test("globals of Node.js give the same results as there", () => {
  const texts = ["aß€😀", "", "a", "ab", "\u{d800}x", "?>~"];
  const program = `const texts = ${JSON.stringify(texts)};
    const all = texts.flatMap((text) => [
      Array.from(new TextEncoder().encode(text)), new TextDecoder().decode(new TextEncoder().encode(text)),
      Buffer.byteLength(text), Buffer.from(text).toString("hex"), Buffer.from(Buffer.from(text).toString("hex"), "hex").toString(),
      ...["base64", "base64url"].flatMap((name) => [Buffer.from(text).toString(name), Buffer.from(Buffer.from(text).toString(name), name).toString()]),
    ]);
    all.push(new TextDecoder().decode(Uint8Array.from([0xe2, 0x82, 0x41, 0xff])), Buffer.concat([Buffer.from("a"), Buffer.alloc(2, 98)]).toString());
    all.push(Buffer.isBuffer(Buffer.from([1])), Buffer.from("abc").subarray(1).toString(), btoa("abcd"), atob("YWJjZA=="), JSON.stringify(Buffer.from("a")));
    all.push(crypto.randomUUID().length, crypto.getRandomValues(new Uint32Array(3)).length, require("crypto").randomBytes(4).toString("hex").length);`;
  const expected = new Function("require", `${program} return JSON.stringify(all);`)(createRequire(import.meta.url));
  assert.equal(first(`${program} console.log(JSON.stringify(all));`)[0], `out ${expected}`);
});

test("programs can read their input in several ways", () => {
  for (const program of [
    'process.stdin.addListener("data", (text) => console.log("got", text.toString().trim()));',
    'require("readline").createInterface({ input: process.stdin }).once("line", (line) => queueMicrotask(() => console.log("got", line)));',
    '(async () => { for await (const text of process.stdin) console.log("got", text.toString().trim()); })();',
  ])
    assert.equal(first(program)[0], "out got {}", program);
});

test("text without a newline is reported once", () => {
  const server = new Server(onLine("(line) => process.stdout.write(line)"));
  assert.deepEqual(server.read("{}"), ["rest {}", "wake -"]);
  assert.deepEqual(server.read("", 5_001), ["wake -"]);
});

test("the error of a stopped program names its line", () => {
  const programs = [
    ["\n\nlet a =;", /^stop line 3: SyntaxError: /],
    ["\nfoo();", /^stop line 2: ReferenceError: 'foo' is not defined$/],
    [onLine("async () => {\n await 1;\n null.x; }"), /^stop line 3: TypeError: /],
    [onLine("() => {\n for (;;) {} }"), /endless loop/],
    [onLine("() => { const all = []; for (;;) all.push('x'.repeat(1000) + all.length); }"), /more than 8 MB/],
    [onLine("() => { const again = () => again() + 1; again(); }"), /endless recursion/],
    ["throw 5;", /^stop it threw 5$/],
    ["process.exit(1);", /process\.exit\(1\)/],
    ['require("fs");', /there is no module "fs" here; there are readline, /],
    ["for (;;) console.log(1);", /more than 1000 lines/],
  ];
  for (const [program, why] of programs) {
    const done = first(program);
    assert.match(done.at(-1), why, program);
  }
  assert.deepEqual(first(onLine('() => { console.log("before"); throw new Error("x"); }')), [
    "out before",
    "stop line 1: Error: x",
  ]);
  assert.deepEqual(first('console.log("fine");'), ["out fine", "wake -"], "the engine still works");
});

test("a program reaches nothing outside of its engine", () => {
  const names = ["window", "document", "fetch", "WebAssembly", "Deno", "navigator", "importScripts", "postMessage"];
  assert.equal(first(`console.log(${JSON.stringify(names)}.filter((name) => name in globalThis).length);`)[0], "out 0");
});

test("equal inputs give equal steps, in any order and from any state", () => {
  const program =
    onLine('() => { console.log(++count, Math.random(), require("crypto").randomUUID()); }') + " let count = 0;";
  const run = (server, from, until) =>
    Array.from({ length: until - from }, (_, place) => server.read("{}", from + place));
  // More servers than the engine keeps ready, taking turns.
  const servers = Array.from({ length: 12 }, () => new Server(program, quiet, 9n));
  const results = servers.map(() => []);
  for (let round = 0; round < 30; round++)
    servers.forEach((server, place) => results[place].push(...run(server, round, round + 1)));
  results.forEach((result) => assert.deepEqual(result, results[0]));
  // Back to an earlier state, and on from there.
  const back = new Server(program, quiet, 9n);
  Object.assign(back, { inputs: servers[0].inputs.slice(0, 10), states: servers[0].states.slice(0, 11) });
  assert.deepEqual(run(back, 10, 30), results[0].slice(10));
});

const scratch = mkdtempSync(join(tmpdir(), "kvs-zoo-module-"));
after(() => rmSync(scratch, { recursive: true }));

/** Compiles a program in Rust with the command that the example names. */
function compileRust(file) {
  const example = resolve(import.meta.dirname, "module.rs");
  const [, command] = /\/\/! (rustc .*) module\.rs/.exec(readFileSync(example, "utf8"));
  const target = join(scratch, "store.wasm");
  // In this folder, rustup chooses the compiler of the project.
  execFileSync("rustc", [...command.split(" ").slice(1), "-o", target, file ?? example], { cwd: import.meta.dirname });
  return fromModule(readFileSync(target));
}

test("a WebAssembly module runs as a server, and continues from any state", () => {
  const module = compileRust();
  const message = (type, key, value, id) =>
    JSON.stringify({ src: "c1", dest: "n0", body: { type, key, value, msg_id: id } });
  const write = (server, count) => server.read(message("write", "x", `${count}`.repeat(100), count)).at(-1);
  const servers = Array.from({ length: 12 }, () => new Server(module, quiet, 9_999n));
  const results = servers.map(() => []);
  for (let round = 0; round < 30; round++)
    servers.forEach((server, place) => results[place].push(write(server, round)));
  results.forEach((result) => assert.deepEqual(result, results[0]));
  assert.equal(results[0][7], `row x = ${"7".repeat(100)}`);
  const back = new Server(module, quiet, 9_999n);
  Object.assign(back, { inputs: servers[0].inputs.slice(0, 10), states: servers[0].states.slice(0, 11) });
  assert.match(
    back.read(message("read", "x", undefined, 5))[0],
    /^out .*"type":"read_ok".*"value":"9{100}".*"in_reply_to":5/,
  );
});

test("a stopped module has a clear error", () => {
  writeFileSync(
    join(scratch, "wrong.rs"),
    `
    #[link(wasm_import_module = "env")] unsafe extern "C" { fn now() -> usize; }
    #[unsafe(no_mangle)] pub extern "C" fn boot() -> Box<[u8; 131072]> { Box::new([0; 131072]) }
    fn again(number: u64) -> u64 { if number == 0 { 0 } else { again(std::hint::black_box(number + 1)) + number } }
    fn branch(depth: u32) -> u32 { if depth == 0 { 1 } else { branch(std::hint::black_box(depth - 1)) ^ branch(std::hint::black_box(depth - 1)) } }
    #[unsafe(no_mangle)] pub extern "C" fn step(buffer: &mut [u8; 131072], length: usize) -> usize {
      match buffer[length - 1] {
        b'p' => panic!(),
        b'm' => loop { std::mem::forget(std::hint::black_box(vec![1u8; 100_000])) },
        b'r' => again(1) as usize,
        b'i' => unsafe { now() },
        b'e' => loop { std::hint::black_box(length); },
        b'c' => loop { buffer.copy_within(1.., 0) },
        b'b' => branch(40) as usize,
        b'l' => { buffer.fill(b'\\n'); buffer[0] = b'a'; buffer.iter_mut().step_by(2).for_each(|byte| *byte = b'a'); 131072 },
        _ => 1 << 20,
      }
    }`,
  );
  const module = compileRust(join(scratch, "wrong.rs"));
  for (const [line, why] of [
    ["p", /^stop it panicked \(unreachable\)$/],
    ["m", /more than 8 MB/],
    ["r", /endless recursion|trapped/],
    ["l", /more than 1000 lines/],
    ["i", /it called the function "now"/],
    ["e", /endless loop/],
    ["c", /endless loop/],
    ["b", /endless loop/],
    ["x", /1048576 bytes/],
  ]) {
    assert.match(new Server(module).read(line).at(-1), why);
  }
  writeFileSync(
    join(scratch, "wide.rs"),
    `
    #[unsafe(no_mangle)] pub extern "C" fn boot() -> Box<[u8; 131072]> { Box::new([0; 131072]) }
    #[unsafe(no_mangle)] pub extern "C" fn step(_: usize, length: u64) -> u64 { length }`,
  );
  assert.match(first(compileRust(join(scratch, "wide.rs"))).at(-1), /integers of 32 bits/);
  const header = [0, 97, 115, 109, 1, 0, 0, 0];
  const imports = [2, 12, 1, 3, ...Buffer.from("env"), 3, ...Buffer.from("now"), 3, 127, 0];
  for (const [program, why] of [
    [fromModule(Uint8Array.from(header)), /^stop the module must export a memory named "memory"$/],
    [
      fromModule(Uint8Array.from([...header, ...imports])),
      /^stop the module must not import a global, but it imports "now"$/,
    ],
    [fromModule(Uint8Array.from(Buffer.from("hello"))), /^stop it is not a valid WebAssembly module: /],
    ["wasm:?", /^stop it is not a valid WebAssembly module: /],
    ["wasm:AAAA", /^stop it is not a valid WebAssembly module: /],
  ])
    assert.match(first(program).at(-1), why);
});

test("the page gets the variables, and the entries of the store", () => {
  const shown = first(
    'const stored = new Map([["x", { version: 1 }]]);\nlet me = "n1", others;\nconst on = { read() {} };',
    open,
  );
  assert.deepEqual(shown, [
    "wake -",
    "var stored {x: {version: 1}}",
    "row x = {version: 1}",
    'var me "n1"',
    "var on {read: [function read]}",
  ]);
});

test("a service shows what it stores, and nothing else", () => {
  const program = readFileSync(resolve(import.meta.dirname, "../../kvs-maelstrom/src/service.js"), "utf8");
  const service = new Server(program, open);
  const rows = (dest, body) =>
    service.read(JSON.stringify({ src: "n0", dest, body })).filter((line) => line.startsWith("row "));
  assert.deepEqual(rows("seq-kv", { type: "read", key: "sum" }), []);
  assert.deepEqual(rows("seq-kv", { type: "write", key: "sum", value: 3 }), ["row sum = 3"]);
  assert.deepEqual(rows("seq-kv", { type: "cas", key: "sum", from: 4, to: 5 }), ["row sum = 3"]);
  assert.deepEqual(rows("lin-kv", { type: "write", key: 1, value: [2] }), ["row sum = 3", "row 1 in lin-kv = [2]"]);
});
