// Gives each <kvs-zoo> of a built book a still picture of its run: node kvs/add-stills.mjs FOLDER
//
// Readers see it without scripts, on paper, and until the element is loaded. The pictures go into FOLDER/stills.
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { dirname, join, posix } from "node:path";

/** The size that pictures are drawn for, in pixels. A figure with many rows is higher. */
const [WIDTH, HEIGHT] = [720, 280];
const ELEMENT = /(<kvs-zoo\b(?:"[^"]*"|[^">])*>)(.*?<\/kvs-zoo>)/gs;
const ENTITIES = { quot: '"', lt: "<", gt: ">", amp: "&", "#39": "'" };

const [folder] = process.argv.slice(2);
if (!folder || !existsSync(folder)) fail("usage: node add-stills.mjs FOLDER, where FOLDER has the built book");

const program = await loadProgram();
/** The picture for each start of a run. Pages such as mdBook's print.html repeat the elements of others. */
const pictures = new Map();
mkdirSync(join(folder, "stills"), { recursive: true });
for (const page of readdirSync(folder, { recursive: true }).filter((name) => name.endsWith(".html"))) {
  const html = readFileSync(join(folder, page), "utf8");
  const withStills = html.replace(ELEMENT, (element, tag, rest) => {
    try {
      return /<(img|picture|svg)\b/.test(rest) ? element : tag + image(page, attributesOf(tag)) + rest;
    } catch (error) {
      fail(`${page}: ${tag}: ${error.message}`);
    }
  });
  if (withStills !== html) writeFileSync(join(folder, page), withStills);
}

function fail(message) {
  console.error(message);
  process.exit(1);
}

async function loadProgram() {
  const here = new URL(".", import.meta.url);
  const read = (pattern) =>
    readFileSync(
      new URL(
        readdirSync(here).find((name) => pattern.test(name)),
        here,
      ),
    );
  // As a `data:` URL it is a module, whatever the folder around the file says.
  const module = await import(`data:text/javascript;base64,${read(/^playground-[0-9a-f]+\.js$/).toString("base64")}`);
  await module.default({ module_or_path: read(/^playground-[0-9a-f]+_bg\.wasm$/) });
  module.provideTexts(String(read(/_texts\.txt$/)));
  return module;
}

function attributesOf(tag) {
  const decode = (text) => text.replace(/&(quot|lt|gt|amp|#39);/g, (_, name) => ENTITIES[name]);
  const pairs = [...tag.matchAll(/\s([\w-]+)(?:="([^"]*)")?/g)];
  return Object.fromEntries(pairs.map(([, name, value = ""]) => [name, decode(value)]));
}

/** Returns the tag of an element's picture. Users' programs get none, because they need an engine. */
function image(page, { src, ...attributes }) {
  if ("editor" in attributes || attributes.store === "own" || /\.([cm]?js|wasm)$/.test(src)) return "";
  const start = Object.fromEntries(Object.entries(attributes).filter(([name]) => program.attributes().includes(name)));
  if (src)
    start.schedule = readFileSync(
      [join(folder, src), join(folder, dirname(page), src)].find(existsSync) ?? src,
      "utf8",
    );
  // The end of a lesson tells its story, but would give away the answers of one that the reader plays.
  if (attributes.controls === "slider") start.half ??= "1";
  const key = JSON.stringify(start);
  if (!pictures.has(key)) pictures.set(key, draw(start));
  const { file, height, label } = pictures.get(key);
  const address = posix.relative(dirname(page), file);
  return `<img src="${address}" alt="${label}" width="${WIDTH}" height="${height}">`;
}

function draw(start) {
  const run = new program.Run(start);
  const svg = run.svg(WIDTH, HEIGHT);
  run.free();
  const file = `stills/still-${createHash("sha256").update(svg).digest("hex").slice(0, 12)}.svg`;
  writeFileSync(join(folder, file), svg);
  const [, height] = /viewBox="0 0 \S+ ([\d.]+)"/.exec(svg);
  return { file, height: Math.ceil(height), label: /aria-label="([^"]*)"/.exec(svg)[1] };
}
