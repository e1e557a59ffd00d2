// Prints how much a user's browser fetches of the built page, by Brotli: node scripts/lib/budgets.mjs DIST. Exits with 1 if it is too much.
import { readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { brotliCompressSync } from "node:zlib";

const dist = process.argv[2];
/**
 * In KB. A store in a chapter fetches the program, its scripts and its styles; the page has more styles. The goal for the program is 600.
 * book/src/reference/benchmarks.md says what it consists of. Until the goal is reached, this limit only stops growth.
 */
const MOST = 903;
/** A chapter also fetches the element and its still pictures. */
const MOST_OF_CHAPTER = 911;
/** The page fetches this after its first picture, when it needs a worker. */
const MOST_OF_WORKER = 640;

const files = readdirSync(dist)
  .filter((name) => name !== "book")
  .map((name) => ({
    name,
    kb: brotliCompressSync(readFileSync(join(dist, name))).length / 1024,
  }));
const weigh = (what, most, isFetched) => {
  const fetched = files.filter(({ name }) => isFetched(name)).sort((one, other) => other.kb - one.kb);
  const sum = fetched.reduce((sum, { kb }) => sum + kb, 0);
  console.log(`${what}: ${sum.toFixed(1)} KB of ${most}`);
  for (const { name, kb } of fetched) console.log(`  ${kb.toFixed(1).padStart(6)}  ${name}`);
  return sum <= most;
};
const isProgram = (name) => /^kvs-web-[0-9a-f]+(\.js|_bg\.wasm)$/.test(name);
const fits = [
  weigh(
    "the first store of a chapter",
    MOST_OF_CHAPTER,
    (name) =>
      isProgram(name) ||
      /^(kvs-zoo(-[0-9a-f]+\.css|\.js)|(crash|slider)-[0-9a-f]+\.js|stills-[0-9a-f]+\.json)$/.test(name),
  ),
  weigh(
    "the page",
    MOST,
    (name) =>
      isProgram(name) ||
      name === "index.html" ||
      (/^(?!kvs-zoo|embed|slider).*-[0-9a-f]+\.(css|js)$/.test(name) && !name.startsWith("kvs-web")),
  ),
  weigh(
    "the first background worker",
    MOST_OF_WORKER,
    (name) => /_work(er\.js|\.js|_bg\.wasm)$/.test(name) && !name.includes("engine"),
  ),
];
if (fits.includes(false)) {
  console.error("That is more than a reader should wait for.");
  process.exit(1);
}
