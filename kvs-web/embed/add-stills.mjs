// Gives each <kvs-zoo> of a built book its poster: node kvs/add-stills.mjs FOLDER
//
// Readers see the poster until the element is loaded, in print, and if scripts are off. kvs-lesson/src/poster draws it.
import { createHash } from "node:crypto";
import { existsSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { dirname, join, posix, sep } from "node:path";
import { findTags } from "../package/html-tags.js";
import { FileElsewhere, startOfTag } from "../package/tag-start.js";

/** An error message quotes at most this many characters of a tag, which may contain a whole schedule. */
const QUOTED_TAG_LENGTH = 200;
/** Matches a page of Docusaurus, Gatsby or Next.js. React would find a poster that it doesn't know, and start over. */
const HYDRATED_PAGE = /<div id="?(__docusaurus|___gatsby)\b|<script [^>]*\/_next\/static\//;

const [folder, ...others] = process.argv.slice(2);
if (!folder || others.length > 0 || !existsSync(folder)) {
  fail("usage: node add-stills.mjs FOLDER, where FOLDER contains the built book");
}

const program = await loadProgram();
/** Caches posters by the options of their run, because pages such as mdBook's print.html repeat elements. */
const posters = new Map();
const styleSheet = writeStyleSheet();
const counts = { played: 0, unplayed: 0 };
for (const page of readdirSync(folder, { recursive: true })) {
  if (/\.html?$/i.test(page)) addStills(page.replaceAll(sep, "/"));
}
console.log(`tags played: ${counts.played}${counts.unplayed > 0 ? `; tags not played: ${counts.unplayed}` : ""}`);

/** Plays each element of a page, and rewrites the page so that each has a picture. */
function addStills(page) {
  const html = readFileSync(join(folder, page), "utf8");
  if (!/<k[vs]/i.test(html)) return;
  if (HYDRATED_PAGE.test(html)) {
    fail(`${page}: React renders this page, and would remove the posters. Use \`kvs\` blocks, which bring their own.`);
  }

  let withStills = "";
  let copiedUpTo = 0;
  for (const tag of findTags(html)) {
    const poster = play(page, tag);
    const hasPicture = /<(img|picture|svg)\b/i.test(tag.content);
    if (hasPicture || poster === "") continue;

    // A poster can't be in a paragraph: it would end that, and with it the element. So the paragraph ends earlier.
    if (tag.isInParagraph && html.startsWith("</p>", tag.contentStart)) {
      fail(`${page}:${tag.line}: Markdown has ended this tag before its caption: put the tag into a <div>`);
    }
    const paragraphEnd = tag.isInParagraph ? "</p>" : "";
    withStills += html.slice(copiedUpTo, tag.contentStart - tag.text.length) + paragraphEnd + tag.text + poster;
    copiedUpTo = tag.contentStart;
  }
  withStills += html.slice(copiedUpTo);
  if (withStills === html) return;

  const link = `<link rel="stylesheet" href="${posix.relative(dirname(page), styleSheet)}">`;
  // A page doesn't have to spell out its head.
  const withLink = withStills.replace(/<\/head>|<div class="kvs-poster"/i, (tag) => link + tag);
  writeFileSync(join(folder, page), withLink);
}

/** Copies the styles of posters into the book, and returns the file's name. */
function writeStyleSheet() {
  const css = readFileSync(new URL("poster.css", import.meta.url));
  const name = `kvs-poster-${createHash("sha256").update(css).digest("hex").slice(0, 12)}.css`;
  writeFileSync(join(folder, name), css);
  return name;
}

function fail(message) {
  console.error(message);
  process.exit(1);
}

/** Starts the WebAssembly program that is beside this script, and returns its module. */
async function loadProgram() {
  // The folder may also hold earlier releases, so take the current checksum from playground.js. In the npm package,
  // names have no checksum.
  const script = readFileSync(new URL("playground.js", import.meta.url));
  const [release] = /playground-[0-9a-f]{16}/.exec(script) ?? ["playground"];
  const read = (ending) => readFileSync(new URL(release + ending, import.meta.url));

  // Node treats a `data:` URL as an ES module, whatever the nearest package.json says.
  const program = await import(`data:text/javascript;base64,${read(".js").toString("base64")}`);
  await program.default({ module_or_path: read("_bg.wasm") });
  return program;
}

/** Plays a tag, and returns its poster. That is empty if the tag's file is on another site. */
function play(page, tag) {
  const place = `${page}: ${tag.text.slice(0, QUOTED_TAG_LENGTH)}`;
  if (tag.mistake) fail(`${place}: ${tag.mistake}`);
  try {
    const { start } = startOfTag(program, tag.attributes, [folder, join(folder, dirname(page))]);
    const poster = posterOf(start);
    counts.played += 1;
    return poster;
  } catch (error) {
    if (!(error instanceof FileElsewhere)) fail(`${place}: ${error.message}`);
    console.warn(`${page}: ${error.message}`);
    counts.unplayed += 1;
    return "";
  }
}

function posterOf(start) {
  const key = JSON.stringify(start);
  if (!posters.has(key)) {
    const run = new program.Run(start);
    posters.set(key, run.poster());
    run.free();
  }
  return posters.get(key);
}
