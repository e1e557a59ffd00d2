// `add-stills.mjs` gives each <kvs-zoo> element of a site a poster: a picture that is shown until the element loads.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { after, test } from "node:test";
import { Run } from "./program.mjs";

const dist = resolve(process.env.KVS_ZOO_DIST ?? "dist");
const book = mkdtempSync(join(tmpdir(), "kvs-zoo-stills-"));
after(() => rmSync(book, { recursive: true }));

const SCHEDULE = "zoo local\nput x=1 expect ok";
writeFileSync(join(book, "mine.kvs"), SCHEDULE);
writeFileSync(join(book, "utf16.kvs"), `\ufeff${SCHEDULE}`, "utf16le");
writeFileSync(join(book, "latin1.kvs"), "put x=é", "latin1");

/** Runs the command on a page that has one element for each of these lists of attributes. */
function addStills(...tags) {
  return addStillsTo(tags.map((tag) => `<kvs-zoo ${tag}></kvs-zoo>`).join("\n"));
}

function addStillsTo(text) {
  const page = join(book, "page.html");
  writeFileSync(page, text);
  const { status, stdout, stderr } = spawnSync(process.execPath, [join(dist, "add-stills.mjs"), book], {
    encoding: "utf8",
  });
  const html = readFileSync(page, "utf8");
  return { status, stdout, stderr, html, posters: html.match(/<div class="kvs-poster".*(?=<\/kvs-zoo>)/g) ?? [] };
}

test("a poster shows the run of its element, however the attributes are written", () => {
  const mine = new Run({ store: "local" });
  mine.input("put x=mine expect ok; run 1s");
  const cases = [
    { tag: `run="${mine.link.replaceAll("&", "&amp;")}"`, settings: { run: mine.link } },
    {
      tag: `run='https://example.org/#${mine.link.replaceAll("&", "&#x26;")}' src=none.kvs`,
      settings: { run: mine.link },
    },
    { tag: 'src="mine.kvs?v=2" at="1s"', settings: { schedule: SCHEDULE, at: "1s" } },
    { tag: 'src="utf16.kvs"', settings: { schedule: SCHEDULE } },
    { tag: 'src="mine.kvs"', settings: { schedule: SCHEDULE } },
    { tag: `schedule="${SCHEDULE.replace("\n", "&#10;")}"`, settings: { schedule: SCHEDULE } },
    { tag: `src="given.kvs" files='${JSON.stringify({ "given.kvs": SCHEDULE })}'`, settings: { schedule: SCHEDULE } },
    { tag: 'class="ignored"', settings: {} },
    { tag: "STORE = raft seed='7' at=2s", settings: { store: "raft", seed: 7, at: "2s" } },
  ];

  const { stderr, posters } = addStills(...cases.map(({ tag }) => tag));

  assert.equal(stderr, "");
  assert.match(posters[0], /mine/);
  for (const [index, { tag, settings }] of cases.entries())
    assert.equal(posters[index], new Run(settings).poster(), tag);
});

test("a page with posters gets their style sheet once", () => {
  const { html } = addStills('src="mine.kvs"', 'store="raft"');

  const links = [...html.matchAll(/<link rel="stylesheet" href="(.*?)">/g)].map(([, href]) => href);
  assert.equal(links.length, 1);
  assert.match(readFileSync(join(book, links[0]), "utf8"), /\.kvs-cover/);
});

test("an element with a mistake is refused", () => {
  for (const [tag, error] of [
    ['src="none.kvs"', /^page.html: .*There is no file none\.kvs.*\n$/],
    ['src="mine.kvs" schedule="run 1s"', /^page.html: .*only one schedule.*\n$/],
    ['stroe="raft"', /did you mean `store`/],
    ['theme="drak"', /`light` or `dark`, not `drak`/],
    ['src="latin1.kvs"', /latin1\.kvs is not in UTF-8/],
    ["store=raft store=abd", /the same attribute twice/],
    ['store="raft" /', /doesn't close this tag/],
    ['store="rafft"><img src="own-picture.png"', /`rafft`/],
  ]) {
    const { status, stderr, posters } = addStills(tag);

    assert.equal(status, 1, tag);
    assert.deepEqual(posters, [], tag);
    assert.match(stderr, error);
  }
});

test("an element whose file is on another site is named as not played", () => {
  const { status, stdout, stderr, posters } = addStills('src="https://example.org/far.kvs"', 'store="raft"');

  assert.equal(status, 0);
  assert.equal(posters.length, 1);
  assert.match(stderr, /far\.kvs isn't a file of this site/);
  assert.equal(stdout, "tags played: 1; tags not played: 1\n");
});

test("a paragraph ends before an element that gets a poster, which would otherwise end both", () => {
  for (const caption of ["Mine", "<p>Mine</p>"]) {
    const { html } = addStillsTo(`<head></head><p><kvs-zoo src="mine.kvs">${caption}</kvs-zoo></p>`);

    assert.match(html, /<p><\/p><kvs-zoo src="mine.kvs"><div class="kvs-poster"/);
    assert.ok(html.endsWith(`</div>${caption}</kvs-zoo></p>`), html.slice(-100));
  }
});

test("a page that a poster would break is refused, and stays as it is", () => {
  for (const [page, error] of [
    ["<p><kvs-zoo></p>\n<p>Mine</p>\n<p></kvs-zoo></p>", /page\.html:1: .*put the tag into a <div>/],
    ['<div id="__docusaurus"><kvs-zoo></kvs-zoo></div>', /React renders this page/],
    ['<script src="/_next/static/main.js"></script><kvs-zoo></kvs-zoo>', /React renders this page/],
  ]) {
    const { status, stderr, html } = addStillsTo(page);

    assert.equal(status, 1, page);
    assert.match(stderr, error);
    assert.equal(html, page);
  }
});
