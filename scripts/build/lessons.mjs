// The files that are made from the lessons: the texts that the program fetches, and still pictures of the stores.
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { read, root } from "./tools.mjs";

/** Returns the name and the text of each lesson in a folder. Fails unless its `order.txt` lists exactly these. */
function inOrder(folder) {
  const lines = read(`${folder}/order.txt`).split("\n");
  const names = lines.map((line) => line.trim()).filter((line) => line && !line.startsWith("#"));
  const files = readdirSync(join(root, folder)).flatMap((file) => (file.endsWith(".kvs") ? file.slice(0, -4) : []));
  for (const name of names)
    if (!files.includes(name)) throw new Error(`${folder}/order.txt lists \`${name}\`, but there is no ${name}.kvs.`);
  for (const file of files) if (!names.includes(file)) throw new Error(`Add \`${file}\` to ${folder}/order.txt.`);
  return names.map((name) => [name, read(`${folder}/${name}.kvs`)]);
}

const shelves = () => ({ lessons: inOrder("book/lessons"), levels: inOrder("book/lessons/levels") });

/** Returns all texts in the format that kvs-web/src/model/texts.rs describes. */
export function texts() {
  const all = [
    ["order", read("book/lessons/order.txt")],
    ...["surveyed", "uses"].map((name) => [name, read(`kvs-web/src/ui/front/${name}.txt`)]),
    ...Object.entries(shelves()).flatMap(([shelf, files]) => files.map(([name, text]) => [`${shelf}/${name}`, text])),
  ];
  return all.map(([name, text]) => `\n=== ${name}\n${text.trimEnd()}`).join("");
}

/** The widths of still pictures: phones, and the columns of common books. An element shows the closest one. */
const WIDTHS = [350, 480, 620, 690, 750];
/** Width and height inside the border, as kvs-web/styles/embed.css has them. */
const sizeOf = (width) => [width - 2, Math.min(Math.max(260, 0.62 * width), 420) - 2];

/**
 * Returns the still pictures that <kvs-zoo> shows until the program is loaded: for each store its first moment in
 * several widths, and for each lesson its store. The program draws them itself.
 */
export async function stills(script, program) {
  const { default: init, Run, stores } = await import(`data:text/javascript;base64,${script.toString("base64")}`);
  await init({ module_or_path: program });
  const draw = (run) => Object.fromEntries(WIDTHS.map((width) => [width, shortened(run.svg(...sizeOf(width)))]));
  const all = {};
  for (const [name, text] of Object.values(shelves()).flat()) all[name] = /^zoo ([\w-]+)/m.exec(text)[1];
  for (const store of stores()) all[store] = draw(new Run({ store }));
  return all;
}

/** What only clicks and screen readers need, and the styles, which the element has. */
const UNSEEN =
  /<style>.*?<\/style>|<(line|circle) class="reach"[^>]*><\/\1>| (role|tabindex|xmlns|aria-[a-z]+|data-[a-z]+)="[^"]*"/gs;

const shortened = (svg) =>
  svg
    .replace(UNSEEN, "")
    // Whole pixels are exact enough for some seconds, and compress better.
    .replace(/(?<=[" (])-?\d+\.\d(?=[" )])/g, (number) => Math.round(number))
    .replace("<svg", '<svg preserveAspectRatio="none"');
