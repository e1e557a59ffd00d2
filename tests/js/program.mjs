// Starts the package's WebAssembly program, without a page. `scripts/test package` builds it.
// In its runs, times are in milliseconds, and R1 to R3 are Berlin, Tokyo and Lima.
import { readFile } from "node:fs/promises";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";

const folder = resolve(process.env.KVS_ZOO_PACKAGE ?? "target/package");
const program = await import(pathToFileURL(`${folder}/playground.js`));
await program.default({ module_or_path: await readFile(`${folder}/playground_bg.wasm`) });

export const { Run, attributes } = program;

/** Long enough for every message to arrive. */
export const SETTLED = 20_000;
