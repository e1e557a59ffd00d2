// Creates the index of the site's search from the pages that mdBook has written, and from the program's stores.
import { readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { bundle } from "./files.mjs";
import { importText, read, requirePackage } from "./tools.mjs";

const { parse } = requirePackage("node-html-parser");

const GLOSSARY = "book/reference/glossary.html";
/** A comment in a section can list other words under which readers look for it. */
const KEYWORDS = /<!-- search:(.*?)-->/gs;
/** The maximum length of a result's summary, in characters. */
const SUMMARY_LENGTH = 150;
/**
 * Lowers the scores of some entries, so that the section that teaches a topic ranks first. The first pattern that
 * matches an entry's address applies.
 */
const WEIGHTS = [
  // These pages and sections mention many topics in passing.
  {
    pattern: /options\.html|origins\.html|#(exercises|more-to-try|find-an-answer|the-whole-|your-(raft|paxos))/,
    weight: 0.4,
  },
  // A store's entry is so short that each of its words would count too much.
  { pattern: /^#/, weight: 0.7 },
  { pattern: /reference\//, weight: 0.8 },
];

const weightOf = (address) => WEIGHTS.find(({ pattern }) => pattern.test(address))?.weight ?? 1;
const textOf = (element) => element.textContent.replace(/\s+/g, " ").trim();

/** Imports the search engine. It has to be bundled first, because its npm packages are outside the repository. */
async function importEngine() {
  const files = await bundle(["kvs-web/search/engine.js"]);
  return importText(files.get("engine.js"));
}

/** Returns the index for the site in the folder `dist`, as JSON. Each store has a `name`, `title` and `summary`. */
export async function searchIndex(dist, stores) {
  const mainOf = (page) => {
    // The parser drops comments, so turn the keyword comments into elements.
    const html = readFileSync(join(dist, page), "utf8").replace(KEYWORDS, "<keywords>$1</keywords>");
    return parse(html).querySelector("main");
  };
  const names = read("book/src/SUMMARY.md").match(/(?<=\]\().*(?=\.md\))/g);
  const pages = names.map((name) => `book/${name}.html`).filter((page) => page !== GLOSSARY);

  const terms = termsOf(mainOf(GLOSSARY));
  const sections = pages.flatMap((page) => sectionsOf(page, mainOf(page)));
  // A section is also found by the glossary terms that link to it.
  for (const { title, text, address } of terms) {
    const section = sections.find((section) => section.address === address);
    if (section) section.topics += ` ${title} ${text}`;
  }

  const entries = [...sections, ...terms, ...stores.map(storeEntry)];
  const { createIndex } = await importEngine();
  return createIndex(entries.map((entry) => ({ ...entry, weight: weightOf(entry.address) })));
}

/** Splits a page at its headings, and returns an index entry for each section. Code listings are left out. */
function sectionsOf(page, main) {
  for (const listing of main.querySelectorAll("pre")) listing.remove();
  // Keep the words of adjacent cells from running together.
  for (const cell of main.querySelectorAll("th, td")) cell.append(" ");

  const place = textOf(main.querySelector("h1"));
  const sections = [];
  for (const block of main.children) {
    if (/^H[123]$/.test(block.tagName)) {
      const address = block.tagName === "H1" ? page : `${page}#${block.id}`;
      sections.push({ title: textOf(block), place, address, summary: "", topics: "", text: "" });
      continue;
    }

    const section = sections.at(-1);
    const field = block.tagName === "KEYWORDS" ? "topics" : "text";
    section[field] += ` ${textOf(block)}`;
    // Captions and folded answers are searched, but never shown: they would give away a solution.
    if (block.tagName === "P") section.summary ||= shortened(textOf(block));
  }
  return sections;
}

/** Reads the glossary. Each term is a bold link at the start of the paragraph that defines it. */
function termsOf(main) {
  return main.querySelectorAll("p > strong:first-child > a").map((link) => {
    const text = textOf(link.closest("p")).slice(textOf(link.parentNode).length).trim();
    const address = posix.join(posix.dirname(GLOSSARY), link.getAttribute("href"));
    return { title: textOf(link), place: "Glossary", address, summary: shortened(text), text };
  });
}

function storeEntry({ name, title, summary }) {
  return { title, topics: name, place: "Zoo", address: `#${name}`, summary, text: summary };
}

function shortened(text) {
  if (text.length <= SUMMARY_LENGTH) return text;
  return `${text.slice(0, text.lastIndexOf(" ", SUMMARY_LENGTH))} …`;
}
