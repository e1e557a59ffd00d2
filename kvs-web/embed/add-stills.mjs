// Gives each <kvs-zoo> of a built book its poster: node kvs/add-stills.mjs FOLDER
//
// Readers see the poster until the element is loaded, in print, and if scripts are off. kvs-lesson/src/poster draws it.
import { createHash } from "node:crypto";
import { existsSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { dirname, join, posix } from "node:path";

/** An error message quotes at most this many characters of a tag, which may contain a whole schedule. */
const QUOTED_TAG_LENGTH = 200;
/**
 * Matches a <kvs-zoo>, and captures its opening tag and the rest. It also matches comments, scripts and text areas, so
 * that tags inside them are skipped.
 */
const ELEMENT =
  /(<kvs-zoo(?=[\s>])(?:"[^"]*"|'[^']*'|[^"'>])*>)(.*?<\/kvs-zoo>)|<!--.*?-->|<(script|textarea)\b.*?<\/\3>/gis;
/** Captures an attribute's name, and its value in double quotes, in single quotes, or without quotes. */
const ATTRIBUTE = /\s([^\s"'=>]+)(?:\s*=\s*(?:"([^"]*)"|'([^']*)'|([^\s>]+)))?/g;
const ENTITIES = { quot: '"', apos: "'", lt: "<", gt: ">", amp: "&" };

const [folder] = process.argv.slice(2);
if (!folder || !existsSync(folder)) fail("usage: node add-stills.mjs FOLDER, where FOLDER contains the built book");

const program = await loadProgram();
/** Caches posters by the options of their run, because pages such as mdBook's print.html repeat elements. */
const posters = new Map();
const styleSheet = writeStyleSheet();
for (const page of readdirSync(folder, { recursive: true })) {
  if (page.endsWith(".html")) addStills(page);
}

/** Rewrites a page so that each of its elements has a picture. */
function addStills(page) {
  const html = readFileSync(join(folder, page), "utf8");
  const withStills = html.replace(ELEMENT, (element, tag, rest) => {
    if (!tag) return element;
    const hasPicture = /<(img|picture|svg)\b/i.test(rest);
    if (hasPicture) return element;
    try {
      return tag + posterOf(page, tag) + rest;
    } catch (error) {
      fail(`${page}: ${tag.slice(0, QUOTED_TAG_LENGTH)}: ${error.message}`);
    }
  });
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

/** Returns the attributes of a tag that describe its run. As in a browser, the first of two equal names wins. */
function parseRunAttributes(tag) {
  const attributes = {};
  for (const [, writtenName, doubleQuoted, singleQuoted, unquoted] of tag.matchAll(ATTRIBUTE)) {
    const name = writtenName.toLowerCase();
    if (isRunAttribute(name)) attributes[name] ??= decodeEntities(doubleQuoted ?? singleQuoted ?? unquoted ?? "");
  }
  return attributes;
}

function decodeEntities(text) {
  return text.replace(/&(?:([a-z]+)|#x([\da-f]+)|#(\d+));/gi, (entity, name, hex, decimal) => {
    if (hex) return String.fromCodePoint(parseInt(hex, 16));
    if (decimal) return String.fromCodePoint(Number(decimal));
    if (Object.hasOwn(ENTITIES, name)) return ENTITIES[name];
    throw new Error(`Write the character itself in place of ${entity}.`);
  });
}

function isRunAttribute(name) {
  return name === "src" || name === "files" || program.attributes().includes(name);
}

/** Returns the argument for `new Run` that an element with these attributes uses in the browser. */
function runOptions(page, attributes) {
  const { src, ...options } = attributes;
  // A link replaces the store and the schedule.
  if ("run" in options) return options;

  let folders = [folder, join(folder, dirname(page))];
  if (src) {
    if ("schedule" in options) throw new Error("An element takes only one schedule: remove `src` or `schedule`.");
    const file = findFile(src, folders);
    options.schedule = readFileSync(file, "utf8");
    // Paths in a schedule file are relative to that file.
    folders = [dirname(file)];
  }

  const files = JSON.parse(options.files ?? "{}");
  for (const path of program.namedFiles(options.schedule, options.store)) {
    files[path] ??= readFileSync(findFile(path, folders), "utf8");
  }
  return { ...options, files };
}

/** Returns the path of a file in the first of these folders that has it. */
function findFile(address, folders) {
  const path = decodeURIComponent(address.replace(/[?#].*/, ""));
  const file = folders.map((folder) => join(folder, path)).find(existsSync);
  if (!file) throw new Error(`There is no file ${path} in ${[...new Set(folders)].join(" or ")}.`);
  return file;
}

function posterOf(page, tag) {
  const options = runOptions(page, parseRunAttributes(tag));
  const key = JSON.stringify(options);
  if (!posters.has(key)) {
    const run = new program.Run(options);
    posters.set(key, run.poster());
    run.free();
  }
  return posters.get(key);
}
