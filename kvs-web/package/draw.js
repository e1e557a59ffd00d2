// `kvs-zoo draw`: from a schedule to its pictures, and the HTML that shows them.
//
// That HTML is valid MDX, too: each tag is closed, and none has a `style`.
import { existsSync, fstatSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { UsageError } from "./error.js";
import { Run } from "./playground.js";
import { altOf, copyElement, loadProgram, readNamedFiles } from "./program.js";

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
    `  <source media="(max-width: 540px)" srcSet="${addressOf(narrow)}" />`,
    `  <img src="${addressOf(wide)}" width="100%" alt="${altOf(svg)}" />`,
    "</picture>",
  ].join("\n");
  if (!isLive) return { html: withCaption(picture, svg), paths: [wide, narrow] };

  const folder = join(dirname(path), "kvs");
  copyElement(folder);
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
  await loadProgram();
  try {
    const folder = dirname(path);
    const files = readNamedFiles(schedule, folder);
    return { run: new Run({ schedule, files }), named: Object.keys(files).map((name) => join(folder, name)) };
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
  if (!title) return picture;
  // In MDX, a brace begins an expression.
  const caption = title.replaceAll("{", "&#123;").replaceAll("}", "&#125;");
  return `<figure>\n${picture}\n<figcaption>${caption}</figcaption>\n</figure>`;
}
