// Produces the files of the playground. `collect` bundles the scripts and gathers the styles and fonts, `withChecksum`
// renames them for caching, and `serviceWorker` makes them available offline.
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { bookPages } from "./contents.mjs";
import { pathsBelow } from "./paths.mjs";
import { styles } from "./styles.mjs";
import { esbuild, packages, read, root, run } from "./tools.mjs";

/** The entry point of each bundle. The program derives the URLs of the `playground_` bundles from its own URL. */
const SCRIPTS = {
  page: "kvs-web/embed/page.js",
  memory: "kvs-web/memory/main.js",
  search: "kvs-web/search/engine.js",
  embed: "kvs-web/embed/embed.js",
  "kvs-zoo": "kvs-web/embed/kvs-zoo.js",
  playground_worker: "kvs-web/embed/worker.js",
  playground_editor: "kvs-web/code/editor.js",
  playground_code: "kvs-web/code/code.js",
};
/** The files of kvs-web/embed that are published without bundling. */
const COPIED = ["embed.html", "kvs-zoo-frame.js", "kvs-zoo.d.ts"];
const FONTS = {
  "font_text.woff2": "@fontsource/source-serif-4/files/source-serif-4-latin-400-normal.woff2",
  "font_bold.woff2": "@fontsource/source-serif-4/files/source-serif-4-latin-600-normal.woff2",
  "font_italic.woff2": "@fontsource/source-serif-4/files/source-serif-4-latin-400-italic.woff2",
  "font_code.woff2": "@fontsource/source-code-pro/files/source-code-pro-latin-400-normal.woff2",
};

export const fonts = () =>
  new Map(Object.entries(FONTS).map(([name, path]) => [name, readFileSync(join(packages, path))]));

const SCRIPT_OPTIONS = { format: "esm", target: "es2022", minify: true, charset: "utf8", legalComments: "none" };

/** Bundles scripts with all that they import, except for imports of files that are published separately. */
export async function bundle(entryPoints, options) {
  const { outputFiles } = await esbuild.build({
    ...SCRIPT_OPTIONS,
    entryPoints,
    bundle: true,
    external: ["./playground*", "./kvs-zoo*", "./search.js"],
    absWorkingDir: root,
    nodePaths: [packages],
    conditions: ["browser"],
    outdir: "dist",
    write: false,
    ...options,
  });
  return new Map(outputFiles.map(({ path, text }) => [basename(path), text]));
}

/** Returns an esbuild plugin that resolves imports of `path` to a module with these contents. */
const virtualModule = (path, contents) => ({
  name: path,
  setup({ onResolve, onLoad }) {
    onResolve({ filter: new RegExp(`^${path}$`) }, () => ({ path, namespace: path }));
    onLoad({ filter: /^/, namespace: path }, () => ({ contents }));
  },
});

/**
 * Returns the scenes that turn an option off, separated by form feeds. They serve as attacks on a reader's code, unless
 * a comment says otherwise.
 */
function attacks() {
  const paths = pathsBelow(join(root, "book/src/scenes")).filter((path) => path.endsWith(".kvs"));
  const scenes = paths.sort().map((path) => read(`book/src/scenes/${path}`));
  return scenes.filter((scene) => /^zoo .*=off/m.test(scene) && !scene.includes("# no attack:")).join("\f");
}

/** Returns a JavaScript module with the Rust functions that the playground can show, from our crates and `crate`. */
export function excerpts(crate) {
  const folders = new Set(["crates/kvs-process", "kvs-core", "book/code", crate].map((folder) => join(folder, "src")));
  return run("cargo", "run", "--quiet", "--package=kvs-excerpts", "--target-dir=target/tools", ...folders);
}

/**
 * Returns the files that both development and release builds have, still without checksums in their names. `rust` holds
 * the files that are generated from Rust: Trunk's output and `excerpts.js`.
 */
export async function collect(rust) {
  const plugins = [
    virtualModule("excerpts", rust.get("excerpts.js")),
    virtualModule("book-pages", `export default ${JSON.stringify(bookPages())}`),
  ];
  return new Map([
    ...(await bundle(SCRIPTS, { plugins, define: { HAS_PAGE: "true" } })),
    ...(await bundle(["kvs-web/embed/add-stills.mjs"], { platform: "node", outExtension: { ".js": ".mjs" } })),
    ...styles(),
    ...fonts(),
    ...COPIED.map((name) => [name, read(`kvs-web/embed/${name}`)]),
    ["playground_attacks.txt", attacks()],
    ["playground.js", (await esbuild.transform(rust.get("playground.js"), SCRIPT_OPTIONS)).code],
    ["playground_bg.wasm", rust.get("playground_bg.wasm")],
    // The types use `Symbol.dispose`, which TypeScript declares only in this library.
    ["playground.d.ts", `/// <reference lib="esnext.disposable" />\n${rust.get("playground.d.ts")}`],
  ]);
}

/** The files that keep their names in all releases, because authors and readers link to them. */
const STABLE_NAMES = ["index.html", ...COPIED, "add-stills.mjs", "playground.d.ts", "poster.css", "licenses.txt"];
const CHECKSUM_DIGITS = 16;
/** Matches the part of a file name that `withChecksum` has inserted. */
export const CHECKSUM = new RegExp(`-[0-9a-f]{${CHECKSUM_DIGITS}}`);
/** Matches a file name in quotes or in a CSS `url()`. */
const FILE_REFERENCE = /(?<=["'](?:\.\/)?|url\()[\w-]+\.\w+(?=["')])/g;

/**
 * Puts a checksum of all files into their names, so that browsers can cache them forever: `playground_bg.wasm` becomes
 * `playground-CHECKSUM_bg.wasm`. References between the files are updated, so a page never mixes two releases.
 */
export function withChecksum(files) {
  const checksum = checksumOf(files);
  const rename = (name) => {
    if (!files.has(name) || STABLE_NAMES.includes(name)) return name;
    return name.replace(/[._]/, `-${checksum}$&`);
  };

  const renamed = new Map();
  for (const [name, contents] of files) {
    const hasReferences = /\.(js|html|css)$/.test(name);
    renamed.set(rename(name), hasReferences ? String(contents).replace(FILE_REFERENCE, rename) : contents);
  }

  // Authors load these two scripts by their plain names. kvs-zoo.js is a full copy, which saves each page a request.
  const program = `"./${rename("playground.js")}"`;
  renamed.set("playground.js", `export * from ${program}; export { default } from ${program};\n`);
  renamed.set("kvs-zoo.js", renamed.get(rename("kvs-zoo.js")));
  return renamed;
}

function checksumOf(files) {
  const hash = createHash("sha256");
  for (const name of [...files.keys()].sort()) hash.update(`\0${name}\0`).update(files.get(name));
  return hash.digest("hex").slice(0, CHECKSUM_DIGITS);
}

/** The files that the playground never fetches. */
const FOR_AUTHORS = /\.d\.ts$|\.mjs$|^licenses|^poster/;

/** Returns a service worker that caches these files. */
export async function serviceWorker(names) {
  const FILES = JSON.stringify(names.filter((name) => !FOR_AUTHORS.test(name)).sort());
  return (await esbuild.transform(read("kvs-web/embed/sw.js"), { minify: true, define: { FILES } })).code;
}
