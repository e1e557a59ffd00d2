// `kvs-zoo draw`: from a schedule to its pictures, and the HTML that shows them.
import { copyFileSync, existsSync, fstatSync, mkdirSync, readFileSync, readdirSync } from "node:fs";
import { statSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { UsageError } from "./error.js";
import init, { Run, namedFiles } from "./playground.js";

/** The files that the element loads. */
const OF_ELEMENT = /^(kvs-zoo\.(js|css)|playground.*\.(js|wasm|txt)|stills\.json|licenses\.txt)$/;
/** The most characters of the text that replaces a picture. */
const ALT_MAX = 500;

const here = (name) => new URL(name, import.meta.url);

/**
 * Writes the pictures of a schedule beside it: one for a column of text, and one for phones. With `isLive`, also copies
 * the element there. Returns the `html` for a page in that folder, and the `paths` that the page needs.
 */
export async function draw(path, isLive) {
  const stem = path.replace(/\.kvs$/, "");
  const [wide, narrow] = [`${stem}.svg`, `${stem}-narrow.svg`];
  if (existsSync(wide) && isOutput(wide)) throw new UsageError(`draw writes ${wide} itself: leave out ">${wide}"`);

  const { run, named } = await runOf(path);
  const svg = run.storySvg(720);
  writeFileSync(wide, svg);
  writeFileSync(narrow, run.storySvg(375));
  const picture = [
    "<picture>",
    `  <source media="(max-width: 540px)" srcset="${addressOf(narrow)}">`,
    `  <img src="${addressOf(wide)}" style="max-width: 100%" alt="${altOf(svg)}">`,
    "</picture>",
  ].join("\n");
  if (!isLive) return { html: withCaption(picture, svg), paths: [wide, narrow] };

  const folder = join(dirname(path), "kvs");
  mkdirSync(folder, { recursive: true });
  for (const name of readdirSync(here("."))) if (OF_ELEMENT.test(name)) copyFileSync(here(name), join(folder, name));
  // In Markdown, `<div>` begins a block of HTML.
  const element = `<div><kvs-zoo src="${addressOf(path)}"><noscript>\n${picture}\n</noscript></kvs-zoo></div>`;
  const html = `<script type="module" src="kvs/kvs-zoo.js"></script>\n${element}`;
  return { html, paths: [path, ...named, wide, narrow, folder] };
}

/** Returns the `run` of a schedule, and the files that it has `named`. Throws if it is invalid, or if it fails. */
async function runOf(path) {
  const bytes = readFileSync(path);
  // Windows PowerShell writes UTF-16.
  const schedule = new TextDecoder(bytes[0] === 0xff ? "utf-16le" : "utf-8").decode(bytes);
  await init({ module_or_path: readFileSync(here("playground_bg.wasm")) });
  try {
    const [names, beside] = [namedFiles(schedule), (name) => join(dirname(path), name)];
    const files = Object.fromEntries(names.map((name) => [name, readFileSync(beside(name), "utf8")]));
    return { run: new Run({ schedule, files }), named: names.map(beside) };
  } catch (error) {
    const advice = /: expected .*, found /.test(error.message) ? " To see what happens, leave out that `expect`." : "";
    throw new UsageError(`${path}: ${error.message}${advice}`);
  }
}

/** Whether the standard output goes to this file. */
function isOutput(path) {
  const [file, output] = [statSync(path), fstatSync(process.stdout.fd)];
  return output.isFile() && file.ino === output.ino && file.dev === output.dev;
}

const addressOf = (path) => encodeURIComponent(basename(path));

/** Puts the title of a picture below it, if it has one. */
function withCaption(picture, svg) {
  const title = /<svg[^>]*><title>([^<]*)</.exec(svg)?.[1];
  return title ? `<figure style="margin: 1em 0">\n${picture}\n<figcaption>${title}</figcaption>\n</figure>` : picture;
}

/** Returns the first sentences of a picture's description, escaped for an attribute. */
function altOf(svg) {
  const [first, ...sentences] = /aria-label="([^"]*)"/.exec(svg)[1].split(/(?<=\.)\s+/);
  let alt = first;
  while (sentences.length && alt.length + sentences[0].length < ALT_MAX) alt += ` ${sentences.shift()}`;
  return alt;
}
