// Lists the book's pages with the scenes that a reader can solve on each. The scripts in kvs-web/memory import this
// list as "book-pages", to show the reader's progress.
import { read } from "./tools.mjs";

/** Matches an entry of SUMMARY.md. Paths with a folder don't match, which leaves out the reference pages. */
const ENTRY = /^(?<indent> *)- \[(?<title>.*)\]\((?<name>[\w-]+)\.md\)/gm;
/** Matches the statements that give the reader something to solve. Such a scene sends the event `kvs-zoo:solved`. */
const SOLVABLE = /^(task|puzzle|ask|order|hole|carry) /m;

/** Returns each page's `file`, `title` and `scenes`, and the file with which its `chapter` begins. */
export function bookPages(readSource = (path) => read(`book/src/${path}`)) {
  const pages = [];
  for (const { groups } of readSource("SUMMARY.md").matchAll(ENTRY)) {
    const file = `${groups.name}.html`;
    const scenes = scenesIn(readSource(`${groups.name}.md`)).filter((path) => SOLVABLE.test(readSource(path)));
    // An indented entry continues the chapter above it.
    const chapter = groups.indent ? pages.at(-1).chapter : file;
    pages.push({ file, title: groups.title, scenes, chapter });
  }
  return pages;
}

/** Returns the paths of a page's scenes. Scenes inside <details> are optional, so they don't count as progress. */
function scenesIn(markdown) {
  const required = markdown.replace(/<details.*?<\/details>/gs, "");
  return required.match(/(?<=<kvs-zoo [^>]*src=")[^"]+/g) ?? [];
}
