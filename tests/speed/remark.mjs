// Converts chapters with the remark plugin: node remark.mjs PACKAGE FILE…
// Prints the milliseconds for the last one to standard error. For the first, they include the start of Node.js.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { remark } from "remark";

const [folder, ...paths] = process.argv.slice(2);
const { default: kvsZoo } = await import(join(folder, "remark.js"));
const processor = remark().use(kvsZoo());

const ends = [0];
for (const path of paths) {
  console.log(String(await processor.process({ path, value: readFileSync(path) })));
  ends.push(performance.now());
}
console.error(ends.at(-1) - ends.at(-2));
