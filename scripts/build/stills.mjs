// Draws SVG pictures during the build, by running the WebAssembly program in Node.js: the stills that <kvs-zoo> shows
// while it loads, and the pictures of the book's gallery.
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { importText, read, root } from "./tools.mjs";

export const GALLERY = "book/src/reference/gallery";

/** The widths of still pictures: a phone, and the column of a book. An element shows the closer one. */
const WIDTHS = [350, 690];
/** The stage's height in kvs-web/styles/embed.css. */
const STAGE_HEIGHT = 420;
/** The pixels that the borders on two opposite sides take up together. */
const BORDERS = 2;
/** The widths in pixels at which `kvs-zoo draw` draws a schedule. */
const GALLERY_WIDTHS = { wide: 720, narrow: 375 };

/** Starts the program from the contents of its two files, and returns its module. */
export async function startProgram(script, wasm) {
  const module = await importText(script);
  await module.default({ module_or_path: wasm });
  return module;
}

/** Returns the files that `kvs-zoo draw` writes for the schedules of the gallery. */
export function gallery({ Run }) {
  const files = new Map();
  for (const name of readdirSync(join(root, GALLERY)).filter((name) => name.endsWith(".kvs"))) {
    const run = new Run({ schedule: read(`${GALLERY}/${name}`) });
    files.set(name.replace(".kvs", ".svg"), run.storySvg(GALLERY_WIDTHS.wide));
    files.set(name.replace(".kvs", "-narrow.svg"), run.storySvg(GALLERY_WIDTHS.narrow));
  }
  return files;
}

/** Returns a picture of each store's initial state in several widths, as `{ [store]: { [width]: svg } }`. */
export function stills({ Run, stores }) {
  const byStore = {};
  for (const { name } of stores()) {
    const run = new Run({ store: name });
    byStore[name] = Object.fromEntries(WIDTHS.map((width) => [width, drawStill(run, width)]));
  }
  return byStore;
}

function drawStill(run, width) {
  const svg = minify(run.svg(width - BORDERS, STAGE_HEIGHT - BORDERS));
  // Let the picture stretch, because an element is rarely exactly this wide.
  return svg.replace("<svg", '<svg preserveAspectRatio="none"');
}

/** Removes what a still doesn't need: it isn't interactive, and the element already has the styles. */
function minify(svg) {
  const styles = /<style>.*?<\/style>/gs;
  const clickTargets = /<(path|circle|rect) class="reach"[^>]*><\/\1>/g;
  const invisibleAttributes = / (role|tabindex|xmlns|aria-[a-z]+|data-[a-z]+)="[^"]*"/g;
  const stripped = svg.replace(styles, "").replace(clickTargets, "").replace(invisibleAttributes, "");

  // Whole pixels compress better, and are precise enough for a picture that shows for a few seconds.
  return stripped.replace(/(?<=[" (])-?\d+\.\d(?=[" )])/g, (number) => Math.round(number));
}
