// The features of the command, the Rust API and the plugins. Each is timed as a whole process, by GNU time.
import { spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { chapter, edited, history, requests, transactions } from "./inputs.mjs";

const PROGRAMS = resolve("target/peers/release");
const PACKAGE = resolve("tests/speed/node_modules/kvs-zoo");
const FOLDER = resolve("target/speed");

/** Runs a command, which must succeed. Returns its time, the peak of its resident memory, and its standard error. */
function run(command, input = "") {
  const report = join(FOLDER, "time.txt");
  const options = { cwd: FOLDER, input, encoding: "utf8", stdio: ["pipe", "ignore", "pipe"] };
  const start = performance.now();
  const { status, stderr, error } = spawnSync("time", ["--format=%M", `--output=${report}`, ...command], options);
  const ms = performance.now() - start;
  if (status !== 0) throw new Error(`${command.join(" ")}: ${error ?? stderr}`);
  return { ms, bytes: 1024 * Number(readFileSync(report, "utf8")), stderr };
}

function write(name, text) {
  writeFileSync(join(FOLDER, name), text);
  return name;
}

const kvs = (words, input) => run([join(PROGRAMS, "kvs"), ...words.split(" ")], input);
const api = (feature) => (size) => run([join(PROGRAMS, "api"), feature, String(size)]);

function buildWithMdbook(content) {
  rmSync(join(FOLDER, ".kvs-cache"), { recursive: true, force: true });
  return preprocess(content);
}

function rebuildWithMdbook(content) {
  preprocess(content);
  return preprocess(edited(content));
}

/** Passes a book of one chapter to the preprocessor, as mdBook does. */
function preprocess(content) {
  const context = { root: FOLDER, config: { preprocessor: { kvs: { script: "", after: ["links"] } } } };
  const book = { items: [{ Chapter: { content, path: "chapter.md", sub_items: [] } }] };
  return kvs("mdbook", JSON.stringify([context, book]));
}

/** Converts the versions of a chapter in one process, as a development server does. Only the last one is timed. */
function remark(...versions) {
  const files = versions.map((content, number) => write(`chapter${number}.md`, content));
  const { bytes, stderr } = run(["node", resolve("tests/speed/remark.mjs"), PACKAGE, ...files]);
  return { bytes, ms: Number(stderr) };
}

function drawWithNode(schedule) {
  return run(["node", join(PACKAGE, "command.js"), "draw", write("story.kvs", schedule)]);
}

/** Each has its label, in which N stands for the size, a usual size, and the function that measures one run. */
export function processFeatures() {
  mkdirSync(FOLDER, { recursive: true });
  const appends = ["put", "append", "append", "append"];
  return [
    ["`kvs check`: N puts and gets, some unknown", 20_000, (size) => kvs("check -", history(size, ["put"]))],
    ["`kvs check`: N operations with appends, some unknown", 20_000, (size) => kvs("check -", history(size, appends))],
    ["`kvs check`: N transactions", 10_000, (size) => kvs("check -", transactions(size))],
    ["`kvs run`: N requests to Raft", 1_000, (size) => kvs("run -", requests("raft", size))],
    ["`kvs run`: N requests to shards", 1_000, (size) => kvs("run -", requests("sharded", size))],
    ["`kvs run`: N s of traffic", 20, (size) => kvs("run -", `zoo linearizable\ntraffic every 100ms\nrun ${size}s`)],
    ["`kvs draw --steps`: N requests", 60, (size) => kvs("draw - --steps", requests("raft", size, true))],
    ["`kvs draw`: a timeline of N requests", 60, (size) => kvs("draw - --show time", requests("abd", size))],
    ["`kvs hunt raft`: N runs", 20, (size) => kvs(`hunt raft --runs ${size}`)],
    ["`Cluster`: N requests to Paxos", 1_000, api("paxos")],
    ["`Cluster`: gossip N keys", 200, api("gossip")],
    ["`Cluster`: N idle seconds", 1_000, api("idle")],
    ["`hunt`: N runs of the book's Raft", 20, api("hunt")],
    ["`Database`: write and read N keys", 100_000, api("database")],
    ["mdBook: build N scenes", 10, (size) => buildWithMdbook(chapter(size))],
    ["mdBook: rebuild them after an edit of one", 10, (size) => rebuildWithMdbook(chapter(size))],
    ["remark: build N scenes", 10, (size) => remark(chapter(size))],
    ["remark: rebuild them after an edit of one", 10, (size) => remark(chapter(size), edited(chapter(size)))],
    ["`kvs-zoo draw`: N requests", 20, (size) => drawWithNode(requests("raft", size, true))],
  ];
}
