// Lists the scenes of the book.
import { readFileSync, readdirSync } from "node:fs";

const FOLDER = new URL("../../book/src/", import.meta.url);
const read = (path) => readFileSync(new URL(path, FOLDER), "utf8");

/** Returns the `name`, the `text` and the `page` of each scene that a chapter shows. */
export function scenesOfBook() {
  const chapters = readdirSync(FOLDER).filter((file) => file.endsWith(".md"));
  return chapters.flatMap((file) => {
    const tags = [...read(file).matchAll(/<kvs-zoo src="scenes\/(.*?)\.kvs"/g)];
    const page = `book/${file.replace(/md$/, "html")}`;
    return tags.map(([, name]) => ({ name, page, text: read(`scenes/${name}.kvs`) }));
  });
}
