// The webpack loader for a fenced `kvs` block or a <kvs-zoo> tag that refers to other files.
//
// A remark plugin can't declare that a page depends on those files, so a cached page would miss changes to them. A
// loader can, which is why remark.js hands such blocks and tags to this one.
import { dirname, join } from "node:path";
import { compile } from "./block.js";
import { namedFiles } from "./playground.js";
import { loadProgram } from "./program.js";
import { playTag } from "./tag.js";

/** Returns a module that exports the compiled block. The query holds the block or tag as Base64-encoded JSON. */
export default async function blockLoader() {
  const { block, tag } = JSON.parse(Buffer.from(this.query.slice(1), "base64url"));
  if (tag) {
    for (const path of await playTag(tag)) this.addDependency(path);
    return "";
  }

  await loadProgram();
  for (const path of namedFiles(block.schedule)) this.addDependency(join(dirname(block.page), path));
  return `export default ${JSON.stringify(await compile(block))};`;
}
