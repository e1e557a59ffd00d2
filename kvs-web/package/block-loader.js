// The webpack loader for a fenced `kvs` block whose schedule refers to other files.
//
// A remark plugin can't declare that a page depends on those files, so a cached page would miss changes to them. A
// loader can, which is why remark.js hands such blocks to this one.
import { dirname, join } from "node:path";
import { compile } from "./block.js";
import { namedFiles } from "./playground.js";
import { loadProgram } from "./program.js";

/** Returns a module that exports the compiled block. The loader's query holds the block as Base64-encoded JSON. */
export default async function blockLoader() {
  const block = JSON.parse(Buffer.from(this.query.slice(1), "base64url"));
  await loadProgram();
  for (const path of namedFiles(block.schedule)) this.addDependency(join(dirname(block.page), path));
  return `export default ${JSON.stringify(await compile(block))};`;
}
