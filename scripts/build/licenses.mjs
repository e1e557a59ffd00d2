// The licenses of all code from others in the built program.
import { readFileSync, readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { packages as modules, run } from "./tools.mjs";

/** For each text of a license, the packages that have it. */
const texts = new Map();

function add(name, license, folder) {
  const files = readdirSync(folder).filter((file) => /^(licen[sc]e|copying|notice)/i.test(file));
  // With a choice, the MIT license is the shortest.
  const chosen = /\bMIT\b/.test(license) && files.filter((file) => /mit/i.test(file));
  const read = (chosen?.length ? chosen : files).map((file) => readFileSync(join(folder, file), "utf8").trim());
  for (const text of read.length ? read : [`License: ${license}`]) texts.set(text, [...(texts.get(text) ?? []), name]);
}

/** Adds the crates that the page is compiled from. Macros and build scripts don't become part of it. */
async function addCrates(folder, features) {
  const options = ["--format-version=1", "--locked", "--filter-platform=wasm32-unknown-unknown"];
  const crateOptions = [`--manifest-path=${join(folder, "Cargo.toml")}`, `--features=${features}`];
  const { packages, resolve } = JSON.parse(await run("cargo", "metadata", ...options, ...crateOptions));
  const crates = new Map(packages.map((crate) => [crate.id, crate]));
  const nodes = new Map(resolve.nodes.map((node) => [node.id, node]));
  const seen = new Set();
  const visit = (id) => {
    const crate = crates.get(id);
    if (seen.has(id) || crate.targets.some(({ kind }) => kind.includes("proc-macro"))) return;
    seen.add(id);
    if (crate.source)
      add(`${crate.name} ${crate.version}`, crate.license ?? "see its repository", dirname(crate.manifest_path));
    for (const { pkg, dep_kinds } of nodes.get(id).deps) if (dep_kinds.some(({ kind }) => kind === null)) visit(pkg);
  };
  visit(resolve.root);
}

/** Adds the packages from npm, except for the tools of the build. */
function addPackages() {
  const { packages } = JSON.parse(readFileSync(join(modules, "../package-lock.json"), "utf8"));
  for (const [path, { dev, version, license }] of Object.entries(packages)) {
    const name = path.replace(/^node_modules\//, "");
    if (name && !dev) add(`${name} ${version}`, license, join(modules, name));
  }
}

/** Returns the licenses for the program of the crate in this folder, with these features. */
export async function licenses(folder, features) {
  await addCrates(folder, features);
  addPackages();
  const sections = [...texts].map(([text, names]) => `\n${"-".repeat(80)}\n${names.join(", ")}\n\n${text}\n`);
  return `The program contains code and fonts from these packages.\n${sections.join("")}`;
}
