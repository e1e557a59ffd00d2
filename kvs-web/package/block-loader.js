// The webpack loader for a block that names files.
//
// A remark plugin can't say which files a page depends on, so a cached page would keep their old texts. A loader can.
import { dirname, join } from "node:path";
import { compile } from "./block.js";
import { namedFiles } from "./playground.js";
import { loadProgram } from "./program.js";

/** Its query is the block as JSON in Base64. Returns a module that exports the compiled block. */
export default async function blockLoader() {
  const block = JSON.parse(Buffer.from(this.query.slice(1), "base64url"));
  await loadProgram();
  for (const path of namedFiles(block.schedule)) this.addDependency(join(dirname(block.page), path));
  return `export default ${JSON.stringify(await compile(block))};`;
}
