// The entry point of the site's build. `cargo tools build` runs it, with Node.js or Deno, after Trunk has compiled the
// WebAssembly program and written index.html. It adds the playground's scripts and styles, builds the book, and creates
// the search index and the pictures.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, copyFileSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { completeBook } from "./book.mjs";
import { collect, excerpts, serviceWorker, withChecksum } from "./files.mjs";
import { licenses } from "./licenses.mjs";
import { crateFolder, pathsBelow, withoutVerbatimPrefix } from "./paths.mjs";
import { previews, withPreview } from "./previews.mjs";
import { withReportAddress } from "./reports.mjs";
import { searchIndex } from "./search.mjs";
import { gallery, startProgram, stills } from "./stills.mjs";
import { readFiles, root, run, writeFiles } from "./tools.mjs";

const dist = withoutVerbatimPrefix(process.env.TRUNK_STAGING_DIR);
const isRelease = process.env.TRUNK_PROFILE === "release";
/** The address at which the site is published, if that is known. */
const site = process.env.KVS_ZOO_SITE;
const built = readFiles(dist);
const index = String(built.get("index.html"));

// Find the crate that Trunk has built. Authors can name their own in index.html: see book/src/reference/api.md.
const source = readFileSync(withoutVerbatimPrefix(process.env.TRUNK_HTML_FILE), "utf8");
const [link] = /<link\b[^>]*\brel="rust"[^>]*>/.exec(source);
const attribute = (name) => new RegExp(`\\s${name}="(.*?)"`).exec(link)?.[1] ?? "";
const crate = crateFolder(root, process.env.TRUNK_SOURCE_DIR, attribute("href"));
const isOurCrate = crate === "kvs-web";

try {
  await buildSite();
} catch (error) {
  console.error(error.message);
  process.exitCode = 1;
}

async function buildSite() {
  const [program] = await Promise.all([buildPlayground(), buildBook()]);

  // Index the pages first: `completeBook` wraps their titles in headers, where the indexer wouldn't find them.
  writeFileSync(join(dist, "book/search.json"), await searchIndex(dist, program.stores()));
  completeBook(dist, site);

  if (isRelease) writeFiles(dist, await previews());
  if (isOurCrate) writeFiles(join(dist, "book/reference/gallery"), gallery(program));
  // Some hosts look for the error page in the root folder, and others in the nearest folder.
  for (const folder of ["", "book"]) copyFileSync(join(root, "kvs-web/embed/404.html"), join(dist, folder, "404.html"));
  // An author's crate may lack the stores that the book's scenes need.
  if (isRelease && isOurCrate) await run(process.execPath, join(dist, "add-stills.mjs"), join(dist, "book"));
}

/**
 * Writes the playground's files, and returns the module of the running program. A development build skips the stores'
 * pictures and the licenses, which take several seconds.
 */
async function buildPlayground() {
  built.set("excerpts.js", await excerpts(isOurCrate ? "book/code" : crate));
  const files = await collect(built);
  files.set("index.html", withReportAddress(withPreview(index, "index.html", site)));

  const program = await startProgram(built.get("playground.js"), built.get("playground_bg.wasm"));
  files.set("stills.json", JSON.stringify(isRelease ? stills(program) : {}));
  if (isRelease) files.set("licenses.txt", await licenses(crate, attribute("data-cargo-features")));

  const renamed = withChecksum(files);
  // Cache nothing during development, or the browser would store the files of every build.
  renamed.set("sw.js", await serviceWorker(isRelease ? ["./", ...renamed.keys()] : []));
  writeFiles(dist, renamed);
  rmSync(join(dist, "playground_bg.wasm"));
  return program;
}

/** Runs mdBook. Warnings count as errors, because mdBook only logs a listing that it can't include, and continues. */
async function buildBook() {
  const options = { cwd: root, env: { ...process.env, MDBOOK_LOG: "warn" }, stdio: ["ignore", "inherit", "pipe"] };
  const mdbook = spawn("mdbook", ["build", "book", "--dest-dir", join(dist, "book")], options);
  const [problems, [status]] = await Promise.all([text(mdbook.stderr), once(mdbook, "close")]);
  if (problems || status !== 0) throw new Error(`mdbook has failed.\n${problems}`);

  // `trunk serve` adds a script to index.html that reloads it after each build. Copy it into the book.
  const [reloadScript] = /<script>.*?<\/script>/s.exec(index) ?? [];
  if (!reloadScript) return;
  for (const page of pathsBelow(join(dist, "book"))) {
    if (page.endsWith(".html")) appendFileSync(join(dist, "book", page), reloadScript);
  }
}
