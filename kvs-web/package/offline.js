// Puts a page with stores and the playground into one file, which needs neither a server nor a network: `kvs-zoo
// offline page.html`.
import { readFileSync } from "node:fs";
import { extname } from "node:path";
import { fileURLToPath } from "node:url";
import { UsageError } from "./error.js";

const TYPES = { ".wasm": "application/wasm", ".css": "text/css", ".json": "application/json" };
const beside = (name) => new URL(name, import.meta.url);
const SCRIPT = /<script\b[^>]*\bsrc=["'][^"']*kvs-zoo\.js["'][^>]*>\s*<\/script>/;

/** Replaces the addresses of files beside a script by the files themselves. */
const inline = {
  name: "inline",
  setup: ({ onLoad }) =>
    onLoad({ filter: /\.js$/ }, ({ path }) => {
      const address = /new URL\(\s*["'](?:\.\/)?([\w-]+\.\w+)["'],\s*import\.meta\.url\s*\)/g;
      const data = (_, name) =>
        `new URL("data:${TYPES[extname(name)]};base64,${readFileSync(beside(name), "base64")}")`;
      return { contents: readFileSync(path, "utf8").replace(address, data) };
    }),
};

/** Returns the page at this path with the playground in it. */
export async function offline(path) {
  const page = readFileSync(path, "utf8");
  if (!SCRIPT.test(page)) throw new UsageError(`${path} has no <script> with the address of kvs-zoo.js`);
  // An optional dependency, because nothing else needs it.
  const { build } = await import("esbuild").catch(() => {
    throw new UsageError("offline needs esbuild: npm install esbuild");
  });
  const options = { bundle: true, write: false, format: "esm", minify: true, plugins: [inline], logLevel: "silent" };
  const { outputFiles } = await build({ ...options, entryPoints: [fileURLToPath(beside("kvs-zoo.js"))] });
  const script = outputFiles[0].text.replaceAll("</script", "<\\/script");
  return page.replace(SCRIPT, () => `<script type="module">${script}</script>`);
}
