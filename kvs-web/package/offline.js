// `kvs-zoo offline`: inlines the playground into an HTML page, so that the page needs neither a server nor a network.
//
// The element's files are compressed, and unpack.js gives each a URL in `kvsZooFiles`. The scripts and the program
// (kvs-web/src/ui/fetch.rs) look them up there.
import { isUtf8 } from "node:buffer";
import { readFileSync } from "node:fs";
import { dirname, extname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { gzipSync } from "node:zlib";
import { UsageError } from "./error.js";
import { findTags } from "./html-tags.js";
import * as program from "./playground.js";
import { loadProgram } from "./program.js";
import { FileElsewhere, startOfTag } from "./tag-start.js";

/** The files that the element loads, apart from the worker's script. */
const PACKED = [
  "playground_bg.wasm",
  "playground_code.js",
  "playground_editor.js",
  "playground_attacks.txt",
  "kvs-zoo.css",
  "stills.json",
];
const WORKER = "playground_worker.js";
const MIME_TYPES = {
  ".wasm": "application/wasm",
  ".js": "text/javascript",
  ".txt": "text/plain",
  ".css": "text/css",
  ".json": "application/json",
};
/** Captures the address of the element's script. */
const SCRIPT_TAG = /<script\b[^>]*\bsrc=["']?([^"'\s>]*kvs-zoo\.js)[^>]*>\s*<\/script>/;
/** Matches `new URL("./NAME", import.meta.url)`, by which a script refers to a file beside it. Captures the name. */
const ASSET_URL = /new URL\(\s*["'](?:\.\/)?([\w-]+\.\w+)["'],\s*import\.meta\.url\s*\)/g;
/** Matches the import of a script that the program also loads itself. Captures the name. */
const LAZY_IMPORT = /import\("\.\/(playground_\w+\.js)"\)/g;

const packageFile = (name) => new URL(name, import.meta.url);

/** An esbuild plugin that makes a script use the unpacked files. */
const useUnpackedFiles = {
  name: "unpacked",
  setup({ onLoad }) {
    onLoad({ filter: /\.js$/ }, ({ path }) => {
      const contents = readFileSync(path, "utf8")
        .replace(ASSET_URL, 'new URL(kvsZooFiles["$1"])')
        .replace(LAZY_IMPORT, 'import(kvsZooFiles["$1"])');
      return { contents };
    });
  },
};

/** Returns the page at this path with the playground in it, and with the files that its elements name. */
export async function offline(path) {
  let page = readPage(path);
  const [, scriptAddress] = SCRIPT_TAG.exec(page) ?? [];
  if (!scriptAddress) throw new UsageError(`${path} has no <script> with the address of kvs-zoo.js`);

  // As in a browser, paths are relative to the folder that contains `kvs`, or else to the page.
  const folders = [join(dirname(path), dirname(scriptAddress), ".."), dirname(path)];
  await loadProgram();
  // From the last tag to the first, so that an edit moves no tag that is still to come.
  for (const tag of findTags(page).reverse()) {
    // Of two attributes with the same name, the first one counts.
    const afterName = tag.contentStart - tag.text.length + "<kvs-zoo".length;
    page = page.slice(0, afterName) + filesAttribute(playTag(tag, folders, path)) + page.slice(afterName);
  }

  const script = await packedScript();
  return page.replace(SCRIPT_TAG, () => `<script type="module">${script}</script>`);
}

function readPage(path) {
  const bytes = readFileSync(path);
  if (bytes.length === 0) throw new UsageError(`${path} is empty; a shell empties the file after ">" at once`);
  if (!isUtf8(bytes)) throw new UsageError(`${path} is not in UTF-8: save it in that encoding`);
  return String(bytes);
}

/** Plays a tag, and returns the texts of the files that it names, by path. */
function playTag({ attributes, line, mistake }, folders, path) {
  try {
    if (mistake) throw new Error(mistake);
    const { start } = startOfTag(program, attributes, folders);
    new program.Run(start).free();
    return attributes.src ? { ...start.files, [attributes.src]: start.schedule } : { ...start.files };
  } catch (error) {
    const advice = error instanceof FileElsewhere ? ". Copy it beside the page, and name the copy" : "";
    throw new UsageError(`${path}:${line}: ${error.message}${advice}`);
  }
}

function filesAttribute(files) {
  if (Object.keys(files).length === 0) return "";
  // With JSON's own escapes, the text needs no entities, and is the same whatever encoding the page declares.
  const toEscape = (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
  return ` files='${JSON.stringify(files).replace(/[&'<\u007f-\uffff]/g, toEscape)}'`;
}

/** Returns a script that unpacks the element's files, and then defines the element. */
async function packedScript() {
  // A page that is opened from a file can't start a module as a worker.
  const worker = await bundle(`import "./${WORKER}";`, "iife");
  const files = [...PACKED.map((name) => pack(name, readFileSync(packageFile(name)))), pack(WORKER, worker)];

  const entry = `import { unpack } from "./unpack.js";
    globalThis.kvsZooFiles = await unpack(${JSON.stringify(files)});
    await import("./kvs-zoo.js");`;
  // A literal "</script" would end the inline script early.
  return (await bundle(entry, "esm")).replaceAll("</script", "<\\/script");
}

function pack(name, contents) {
  return { name, type: MIME_TYPES[extname(name)], gzip: gzipSync(contents, { level: 9 }).toString("base64") };
}

/** Bundles a script with the files of the package that it imports. */
async function bundle(contents, format) {
  // esbuild is an optional dependency, because only this command needs it.
  const { build } = await import("esbuild").catch(() => {
    throw new UsageError("offline needs esbuild: npm install esbuild");
  });
  const { outputFiles } = await build({
    stdin: { contents, resolveDir: fileURLToPath(packageFile(".")) },
    bundle: true,
    write: false,
    format,
    minify: true,
    ignoreAnnotations: true,
    plugins: [useUnpackedFiles],
    logLevel: "silent",
  });
  return outputFiles[0].text;
}
