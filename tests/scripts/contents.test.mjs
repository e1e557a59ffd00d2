// The build lists the book's pages with their exercises, by which a reader's progress is counted.
import assert from "node:assert/strict";
import { test } from "node:test";
import { bookPages } from "../../scripts/build/contents.mjs";

const scene = (name) => `<kvs-zoo src="${name}.kvs"></kvs-zoo>`;

const FILES = {
  "SUMMARY.md": `[Start](index.md)
- [Raft](raft.md)
  - [Log](raft-log.md)
- [API](reference/api.md)
`,
  "raft.md": `${scene("story")}${scene("task")}<details>${scene("task")}</details>`,
  "raft-log.md": scene("ending"),
  "story.kvs": 'say "No task here."',
  "task.kvs": ["zoo raft", 'task "Break it."'].join("\n"),
  // A final exercise, which combines the reader's code from the earlier ones.
  "ending.kvs": "carry all",
};
const readFile = (path) => FILES[path];

test("only the pages of chapters are listed, each with its chapter", () => {
  const pages = bookPages(readFile).map(({ scenes, ...page }) => page);

  assert.deepEqual(pages, [
    { file: "raft.html", title: "Raft", chapter: "raft.html" },
    { file: "raft-log.html", title: "Log", chapter: "raft.html" },
  ]);
});

test("only unfolded scenes with something to solve count as exercises", () => {
  const [raft, log] = bookPages(readFile);

  assert.deepEqual(raft.scenes, ["task.kvs"]);
  assert.deepEqual(log.scenes, ["ending.kvs"]);
});
