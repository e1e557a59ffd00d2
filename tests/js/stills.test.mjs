// add-stills.mjs of the built page: each picture shows the run that its element starts, or the command refuses.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { after, test } from "node:test";
import { pathToFileURL } from "node:url";

const dist = resolve(process.env.KVS_ZOO_DIST ?? "dist");
const package_ = resolve(process.env.KVS_ZOO_PACKAGE ?? "target/package");
const { default: init, Run } = await import(pathToFileURL(join(package_, "playground.js")));
await init({ module_or_path: readFileSync(join(package_, "playground_bg.wasm")) });
const book = mkdtempSync(join(tmpdir(), "kvs-zoo-stills-"));
after(() => rmSync(book, { recursive: true }));

const SCHEDULE = "zoo local\nput x=1 expect ok";
writeFileSync(join(book, "mine.kvs"), SCHEDULE);

/** Runs the command on a page. Returns the pictures in the order of their elements, and the error. */
function addStills(...tags) {
  const page = join(book, "page.html");
  writeFileSync(page, tags.map((tag) => `<kvs-zoo ${tag}></kvs-zoo>`).join("\n"));
  const { status, stderr } = spawnSync(process.execPath, [join(dist, "add-stills.mjs"), book], { encoding: "utf8" });
  const html = readFileSync(page, "utf8");
  return { status, stderr, html, pictures: html.match(/<div class="kvs-poster".*(?=<\/kvs-zoo>)/g) ?? [] };
}

test("a picture shows the run of its element, however that is written", () => {
  const mine = new Run({ store: "local" });
  mine.input("put x=mine expect ok; run 1s");
  const cases = [
    [`run="${mine.link.replaceAll("&", "&amp;")}"`, { run: mine.link }],
    [`run='https://example.org/#${mine.link.replaceAll("&", "&#x26;")}' src=none.kvs`, { run: mine.link }],
    ['src="mine.kvs?v=2" at="1s"', { schedule: SCHEDULE, at: "1s" }],
    ['src="mine.kvs"', { schedule: SCHEDULE }],
    [`schedule="${SCHEDULE.replace("\n", "&#10;")}"`, { schedule: SCHEDULE }],
    ['class="ignored"', {}],
    ["STORE = raft store=abd seed='7' at=2s", { store: "raft", seed: 7, at: "2s" }],
  ];
  const { stderr, pictures } = addStills(...cases.map(([tag]) => tag));
  assert.equal(stderr, "");
  assert.match(pictures[0], /mine/);
  for (const [index, [tag, start]] of cases.entries()) assert.ok(pictures[index] === new Run(start).poster(), tag);
});

test("a page with posters gets their style sheet once", () => {
  const { html } = addStills('src="mine.kvs"', 'store="raft"');

  const links = [...html.matchAll(/<link rel="stylesheet" href="(.*?)">/g)];
  assert.equal(links.length, 1);
  assert.match(readFileSync(join(book, links[0][1]), "utf8"), /\.kvs-cover/);
});

test("an element without its file, or with two schedules, is refused", () => {
  for (const [tag, why] of [
    ['src="none.kvs"', /^page.html: .*There is no file none\.kvs.*\n$/],
    ['src="mine.kvs" schedule="run 1s"', /^page.html: .*only one schedule.*\n$/],
  ]) {
    const { status, stderr, pictures } = addStills(tag);
    assert.deepEqual([status, pictures], [1, []]);
    assert.match(stderr, why);
  }
});
