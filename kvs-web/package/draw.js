// `kvs-zoo draw`: from a schedule to its pictures, and the HTML that shows them.
//
// That HTML is valid MDX, too: each tag is closed, and none has a `style`.
import { existsSync, fstatSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { UsageError } from "./error.js";
import { Run } from "./playground.js";
import { copyElement, loadProgram, readNamedFiles } from "./program.js";
import { decode } from "./text.js";

/** The width of the picture for a column of text, in pixels. */
const COLUMN_WIDTH = 720;
/** The width of the picture for phones, in pixels. */
const PHONE_WIDTH = 375;
/** A picture's alt text gets more sentences only while it stays within this many characters. */
const ALT_MAX = 500;
/** Matches an empty file, and the beginning of a picture that this command has written. */
const OWN_PICTURE = /^$|^<svg viewBox="[^"]*" width="[^"]*" height="[^"]*" role="img" aria-label="[^"]*" xmlns=/;

/**
 * Writes the pictures of a schedule beside it: one for a column of text, and one for phones. With `isLive`, also copies
 * the element there. Returns the `html` for a page in that folder, and the `paths` that the page needs.
 */
export async function draw(path, isLive) {
  const stem = path.replace(/\.kvs$/, "");
  const wide = `${stem}.svg`;
  const narrow = `${stem}-narrow.svg`;
  if (existsSync(wide) && isStdout(wide)) throw new UsageError(`draw writes ${wide} itself: leave out ">${wide}"`);
  for (const picture of [wide, narrow]) {
    if (existsSync(picture) && !OWN_PICTURE.test(readFileSync(picture, "utf8"))) {
      throw new UsageError(`draw would overwrite ${picture}, which it hasn't drawn: rename or delete that file`);
    }
  }

  const { run, namedPaths } = await runSchedule(path);
  const svg = run.storySvg(COLUMN_WIDTH);
  writeFileSync(wide, svg);
  writeFileSync(narrow, run.storySvg(PHONE_WIDTH));

  const picture = [
    "<picture>",
    `  <source media="(max-width: 540px)" srcSet="${addressOf(narrow)}" />`,
    `  <img src="${addressOf(wide)}" width="100%" alt="${altOf(svg)}" />`,
    "</picture>",
  ].join("\n");
  if (!isLive) return { html: withCaption(picture, svg), paths: [wide, narrow] };

  const folder = join(dirname(path), "kvs");
  copyElement(folder);
  // The `<div>` makes Markdown treat these lines as a block of HTML.
  const element = `<div><kvs-zoo src="${addressOf(path)}"><noscript>\n${picture}\n</noscript></kvs-zoo></div>`;
  const html = `<script type="module" src="kvs/kvs-zoo.js"></script>\n${element}`;
  return { html, paths: [path, ...namedPaths, wide, narrow, folder] };
}

/** Returns the `run` of a schedule file, and the paths of the files it names. Throws if it is invalid or fails. */
async function runSchedule(path) {
  await loadProgram();
  try {
    const schedule = decode(basename(path), readFileSync(path));
    const folder = dirname(path);
    const files = readNamedFiles(schedule, folder);
    return { run: new Run({ schedule, files }), namedPaths: Object.keys(files).map((name) => join(folder, name)) };
  } catch (error) {
    const isFailedExpectation = /: expected .*, found /.test(error.message);
    const advice = isFailedExpectation ? " To see what happens, leave out that `expect`." : "";
    throw new UsageError(`${path}: ${error.message}${advice}`);
  }
}

/** Whether the standard output goes to this file. */
function isStdout(path) {
  const file = statSync(path);
  const output = fstatSync(process.stdout.fd);
  return output.isFile() && file.ino === output.ino && file.dev === output.dev;
}

const addressOf = (path) => encodeURIComponent(basename(path));

/** Puts the title of a picture below it, if it has one. */
function withCaption(picture, svg) {
  const title = /<svg[^>]*><title>([^<]*)</.exec(svg)?.[1];
  if (!title) return picture;
  // MDX reads Markdown even between tags, and a brace begins an expression.
  const caption = title.replace(/[{}[\]*_`~\\]/g, (sign) => `&#${sign.charCodeAt(0)};`);
  return `<figure>\n${picture}\n<figcaption>${caption}</figcaption>\n</figure>`;
}

/** Returns the first sentences of a picture's description, escaped for an attribute. */
function altOf(svg) {
  const [, description] = /aria-label="([^"]*)"/.exec(svg);
  const [first, ...sentences] = description.split(/(?<=\.)\s+/);
  let alt = first;
  for (const sentence of sentences) {
    if (alt.length + sentence.length >= ALT_MAX) break;
    alt += ` ${sentence}`;
  }
  return alt;
}
