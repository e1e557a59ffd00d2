// `kvs-zoo offline`: inlines the playground into an HTML page, so that the page needs neither a server nor a network.
import { readFileSync } from "node:fs";
import { extname } from "node:path";
import { fileURLToPath } from "node:url";
import { UsageError } from "./error.js";

const MIME_TYPES = { ".wasm": "application/wasm", ".css": "text/css", ".json": "application/json" };
const SCRIPT_TAG = /<script\b[^>]*\bsrc=["'][^"']*kvs-zoo\.js["'][^>]*>\s*<\/script>/;
/** Matches `new URL("./NAME", import.meta.url)`, by which a script refers to a file beside it. Captures the name. */
const ASSET_URL = /new URL\(\s*["'](?:\.\/)?([\w-]+\.\w+)["'],\s*import\.meta\.url\s*\)/g;

const packageFile = (name) => new URL(name, import.meta.url);
const dataUrl = (name) => `data:${MIME_TYPES[extname(name)]};base64,${readFileSync(packageFile(name), "base64")}`;

/** An esbuild plugin that embeds the files that a script refers to as `data:` URLs. */
const inlineAssets = {
  name: "inline",
  setup({ onLoad }) {
    onLoad({ filter: /\.js$/ }, ({ path }) => {
      const script = readFileSync(path, "utf8");
      return { contents: script.replace(ASSET_URL, (_match, name) => `new URL("${dataUrl(name)}")`) };
    });
  },
};

/** Returns the page at this path with the playground in it. */
export async function offline(path) {
  const page = readFileSync(path, "utf8");
  if (!SCRIPT_TAG.test(page)) throw new UsageError(`${path} has no <script> with the address of kvs-zoo.js`);

  // esbuild is an optional dependency, because only this command needs it.
  const { build } = await import("esbuild").catch(() => {
    throw new UsageError("offline needs esbuild: npm install esbuild");
  });
  const { outputFiles } = await build({
    entryPoints: [fileURLToPath(packageFile("kvs-zoo.js"))],
    bundle: true,
    write: false,
    format: "esm",
    minify: true,
    plugins: [inlineAssets],
    logLevel: "silent",
  });

  // A literal "</script" would end the inline script early.
  const script = outputFiles[0].text.replaceAll("</script", "<\\/script");
  return page.replace(SCRIPT_TAG, () => `<script type="module">${script}</script>`);
}
