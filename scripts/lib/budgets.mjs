// Prints how much a user's browser fetches of the built page, by Brotli: node scripts/lib/budgets.mjs DIST. Exits with
// 1 if it is too much.
import { readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { brotliCompressSync } from "node:zlib";

const dist = process.argv[2];
/** In KB, with the first worker. It returns to 2,100 once all pictures are laid out by kvs-layout. */
const MOST = 2250;

const [checksum] = /-[0-9a-f]{16}/.exec(readdirSync(dist).join());
const sizes = new Map();
/** Returns the KB of a file. A star in its name stands for the checksum. */
function sizeOf(name) {
  const compressed = () => brotliCompressSync(readFileSync(join(dist, name.replace("*", checksum))));
  if (!sizes.has(name)) sizes.set(name, compressed().length / 1024);
  return sizes.get(name);
}

function weigh(what, names) {
  const sum = names.reduce((sum, name) => sum + sizeOf(name), 0);
  console.log(`${what}: ${sum.toFixed(1)} KB of ${MOST}`);
  for (const name of names) console.log(`  ${sizeOf(name).toFixed(1).padStart(6)}  ${name}`);
  return sum <= MOST;
}

const PROGRAM = ["playground*_bg.wasm", "playground*.js", "playground*_worker.js"];
const fits = [
  weigh("a chapter and its worker", [...PROGRAM, "kvs-zoo.js", "kvs-zoo*.css", "stills*.json"]),
  weigh("the page and its worker", [...PROGRAM, "index.html", "page*.js", "page*.css"]),
];
if (fits.includes(false)) {
  console.error("That is more than a reader should wait for.");
  process.exit(1);
}
