// The pages of the chapters, and what a reader can solve on each. book/theme/memory imports them as "book-pages".
import { read } from "./tools.mjs";

/** A line of SUMMARY.md. The reference is in a folder, so its lines don't match. */
const ENTRY = /^(?<indent> *)- \[(?<title>.*)\]\((?<name>[\w-]+)\.md\)/gm;
/** A scene with one of these lines sends `kvs-zoo:solved`. */
const SOLVABLE = /^(task|puzzle|ask|order|hole|carry) /m;

/** Returns each page's `file`, `title` and `scenes`, and the file with which its `chapter` begins. */
export function bookPages(source = (path) => read(`book/src/${path}`)) {
  const pages = [];
  for (const { groups } of source("SUMMARY.md").matchAll(ENTRY)) {
    const file = `${groups.name}.html`;
    const scenes = scenesIn(source(`${groups.name}.md`)).filter((path) => SOLVABLE.test(source(path)));
    pages.push({ file, title: groups.title, scenes, chapter: groups.indent ? pages.at(-1).chapter : file });
  }
  return pages;
}

/** Leaves out the scenes that are folded away: a page is finished without them. */
const scenesIn = (text) => text.replace(/<details.*?<\/details>/gs, "").match(/(?<=<kvs-zoo [^>]*src=")[^"]+/g) ?? [];
