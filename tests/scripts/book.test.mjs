// The build post-processes each page that mdBook has written.
import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { PEOPLE, completePage } from "../../scripts/build/book.mjs";
import { previews, withPreview } from "../../scripts/build/previews.mjs";
import { withReportAddress } from "../../scripts/build/reports.mjs";
import { read, root } from "../../scripts/build/tools.mjs";

const page = (main) => `<head><title>A page</title></head><main>${main}</main>`;
const openGraph = (html, property) => new RegExp(`"og:${property}" content="(.*?)"`).exec(html)[1];

/** The file names of the chapters, without their extension. */
const CHAPTERS = read("book/src/SUMMARY.md").match(/(?<=^- .*\()[\w-]+(?=\.md)/gm);

/** Post-processes a page that has only the heading of a chapter. */
function completeChapter(name) {
  const [title] = /(?<=^# ).*/.exec(read(`book/src/${name}.md`).replaceAll("'", "’"));
  return completePage(page(`<h1><a>${title}</a></h1>`), `book/${name}.html`);
}

/** Returns each declaration such as `C2=Bob` in the scenes, the book's interactive runs. */
function namedClientsOfScenes() {
  const paths = readdirSync(join(root, "book/src/scenes"), { recursive: true }).filter((path) => path.endsWith(".kvs"));
  return paths.flatMap((path) => {
    const declarations = [...read(`book/src/scenes/${path}`).matchAll(/\bC(\d)=(\w+)/g)];
    return declarations.map(([, number, name]) => ({ path, name, number: Number(number) }));
  });
}

test("each chapter shows its number", () => {
  for (const [index, name] of CHAPTERS.entries())
    assert.match(completeChapter(name), new RegExp(`>Chapter ${index + 1}<`));
});

test("each chapter has its own picture for link previews", async () => {
  const pictures = await previews();

  for (const name of CHAPTERS) {
    assert.equal(openGraph(completeChapter(name), "image"), `previews/${name}.png`);
    assert.ok(pictures.has(`book/previews/${name}.png`), `the picture of ${name} is not generated`);
  }
});

test("other pages use the cover for link previews", () => {
  const html = withPreview(page(""), "book/reference/cli.html");

  assert.equal(openGraph(html, "image"), "../previews/index.png");
});

test("a link preview has an absolute address if that of the site is known", () => {
  for (const site of ["https://example.org/kvs", "https://example.org/kvs/"]) {
    const html = withPreview(page(""), "book/reference/cli.html", site);

    assert.equal(openGraph(html, "image"), "https://example.org/kvs/book/previews/index.png", site);
  }
});

test("a description is whole sentences without markup", () => {
  const long = `It ${"waits and ".repeat(12)}fails.`;

  const html = completePage(page(`<p>Bob\nsends <code>"$&amp;"</code>. ${long} And so on.</p>`), "book/index.html");

  assert.equal(openGraph(html, "description"), `Bob sends &quot;$&amp;&quot;. ${long}`);
});

test("a person's name is colored only in plain text", () => {
  const others = '<code>Bob</code> <a href="#">Bob</a> <kvs-zoo schedule="get x -> S1; Bob: get x"></kvs-zoo> Anna';

  const html = completePage(page(`Bob ${others}`), "book/index.html");

  assert.ok(html.includes(`<span class="person client-2">Bob</span> ${others}`), html);
});

test("a person has the same color in the text as in each scene", () => {
  const clients = namedClientsOfScenes().filter(({ name }) => name in PEOPLE);
  assert.notEqual(clients.length, 0);

  // The number of a client determines its color.
  for (const { path, name, number } of clients) assert.equal(number, PEOPLE[name], `${name} in ${path}`);
});

test("a page is unchanged if the site has no address for problem reports", () => {
  assert.equal(withReportAddress(page(""), ""), page(""));
});

test("a page gets the escaped address for problem reports", () => {
  const html = withReportAddress(page(""), "mailto:a@example.org?subject={title}&body={body}");

  assert.ok(html.includes('"kvs-zoo-report" content="mailto:a@example.org?subject={title}&amp;body={body}">'), html);
});

test("an address for problem reports needs a placeholder for the body", () => {
  assert.throws(() => withReportAddress(page(""), "https://example.org/issues"), /KVS_ZOO_REPORT.*\{body\}/);
});
