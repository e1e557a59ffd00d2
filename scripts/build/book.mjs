// Post-processes the HTML that mdBook has written: adds metadata and chapter headers, and colors the names of people.
// Doing this in the build keeps the Markdown plain, and works for readers without JavaScript.
import { readFileSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { chapters } from "./chapters.mjs";
import { CHECKSUM } from "./files.mjs";
import { pathsBelow } from "./paths.mjs";
import { withPreview } from "./previews.mjs";
import { withReportAddress } from "./reports.mjs";

/** The client number that each person has in the scenes, which determines the color of the person's name. */
export const PEOPLE = { Alice: 1, Ann: 1, Bob: 2, Carol: 3 };
/** The parts of a page in which names stay as they are: some elements, and all tags. */
const SKIPPED = String.raw`<(a|button|code|h\d|script|svg)\b.*?</\1>|<(?:"[^"]*"|[^">])*>`;
/** Captures a name. It matches the skipped parts first, so that names inside them are never captured. */
const NAME = new RegExp(String.raw`${SKIPPED}|\b(${Object.keys(PEOPLE).join("|")})\b(?:’s)?`, "gs");
/** A description ends with the sentence that reaches this many characters. */
const DESCRIPTION_LENGTH = 110;
/** Matches the name of a script or style sheet that a page loads from the folder above the book. */
const ASSET_NAME = /(?<=<(?:link|script) [^>]*\.\.\/)[\w.]+(?=")/g;

/** Post-processes all pages in `dist`/book. `site` is the URL at which the site is published, if known. */
export function completeBook(dist, site) {
  const assets = readdirSync(dist).filter((name) => CHECKSUM.test(name));
  const namesWithChecksum = new Map(assets.map((name) => [name.replace(CHECKSUM, ""), name]));
  for (const page of pathsBelow(join(dist, "book"))) {
    if (!page.endsWith(".html") || page === "toc.html") continue;

    const path = `book/${page}`;
    const completed = completePage(readFileSync(join(dist, path), "utf8"), path, site);
    const html = withProgramPreloaded(completed, path).replace(
      ASSET_NAME,
      (name) => namesWithChecksum.get(name) ?? name,
    );
    writeFileSync(join(dist, path), html);
  }
}

/** Adds the description, the link preview, the chapter headers and the colors of names to the page at this path. */
export function completePage(html, path, site) {
  const [main] = /<main>.*<\/main>/s.exec(html);
  const completed = html
    .replace(main, () => withChapterHeaders(withColoredNames(main)))
    .replace("</title>", (end) => `${end}\n<meta name="description" content="${description(main)}">`);
  return withReportAddress(withPreview(completed, path, site));
}

/** Makes a page with a scene ask for the program at once, and not only after its pictures and mdBook's scripts. */
function withProgramPreloaded(html, path) {
  if (!html.includes("<kvs-zoo")) return html;
  const folder = "../".repeat(path.split("/").length - 1);
  const links = [
    `<link rel="modulepreload" href="${folder}kvs-zoo.js">`,
    `<link rel="modulepreload" href="${folder}playground.js">`,
    `<link rel="preload" href="${folder}playground_bg.wasm" as="fetch" type="application/wasm" crossorigin>`,
  ];
  return html.replace("</title>", (end) => [end, ...links].join("\n"));
}

/** Returns the first sentences of the first paragraph, as the value of an attribute. */
function description(main) {
  const [paragraph] = /<p>.*?<\/p>/s.exec(main) ?? [""];
  const text = paragraph.replace(/<.*?>/gs, "").replace(/\s+/g, " ").replace(/:$/, ".");
  const [sentences] = new RegExp(`^.{${DESCRIPTION_LENGTH},}?[.?!](?= )`).exec(text) ?? [text];
  return sentences.replaceAll('"', "&quot;");
}

function withColoredNames(main) {
  return main.replace(NAME, (match, _skippedTag, name) => {
    if (!name) return match;
    return `<span class="person client-${PEOPLE[name]}">${match}</span>`;
  });
}

/** Wraps each chapter's title in a header with its number, subtitle and emblem. */
function withChapterHeaders(main) {
  return main.replace(/<h1.*?<\/h1>/g, (heading) => {
    // Look the chapter up by title instead of by path, because print.html contains all chapters.
    const chapter = chapters.find(({ title }) => heading.includes(`>${title}<`));
    if (!chapter) return heading;
    return `<header class="opening emblems"><p class="number">Chapter ${chapter.number}</p>${heading}
      <p class="subtitle">${chapter.subtitle}</p>${chapter.emblem}</header>`;
  });
}
