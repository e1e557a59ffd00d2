// Generates licenses.txt, which has the licenses of all third-party code and fonts in the playground.
import { readFileSync, readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { packages as modules, run } from "./tools.mjs";

const DIVIDER = "-".repeat(80);

/** Returns the text of licenses.txt for the crate in this folder, built with these features. */
export async function licenses(folder, features) {
  const dependencies = [...(await rustDependencies(folder, features)), ...npmDependencies()];

  // Many packages have the same license text, which is printed only once.
  const namesByText = new Map();
  for (const dependency of dependencies) {
    for (const text of licenseTexts(dependency)) {
      if (!namesByText.has(text)) namesByText.set(text, []);
      namesByText.get(text).push(`${dependency.name} ${dependency.version}`);
    }
  }

  const sections = [...namesByText].map(([text, names]) => `\n${DIVIDER}\n${names.join(", ")}\n\n${text}\n`);
  return `The program contains code and fonts from these packages.\n${sections.join("")}`;
}

/** Returns the third-party crates that end up in the program, which excludes macros and build dependencies. */
async function rustDependencies(folder, features) {
  const options = ["--format-version=1", "--locked", "--filter-platform=wasm32-unknown-unknown"];
  const crateOptions = [`--manifest-path=${join(folder, "Cargo.toml")}`, `--features=${features}`];
  const { packages, resolve } = JSON.parse(await run("cargo", "metadata", ...options, ...crateOptions));
  const crates = new Map(packages.map((crate) => [crate.id, crate]));
  const nodes = new Map(resolve.nodes.map((node) => [node.id, node]));

  const dependencies = [];
  const visited = new Set();
  function visit(id) {
    const { name, version, license, source, targets, manifest_path } = crates.get(id);
    const isMacro = targets.some(({ kind }) => kind.includes("proc-macro"));
    if (visited.has(id) || isMacro) return;
    visited.add(id);

    // Local crates have no `source`.
    if (source) {
      dependencies.push({ name, version, license: license ?? "see its repository", folder: dirname(manifest_path) });
    }
    for (const { pkg, dep_kinds } of nodes.get(id).deps) {
      const isNormalDependency = dep_kinds.some(({ kind }) => kind === null);
      if (isNormalDependency) visit(pkg);
    }
  }
  visit(resolve.root);
  return dependencies;
}

/** Returns the npm packages, except for the build tools. */
function npmDependencies() {
  const { packages } = JSON.parse(readFileSync(join(modules, "../package-lock.json"), "utf8"));
  const dependencies = [];
  for (const [path, { dev, version, license }] of Object.entries(packages)) {
    // The lock file lists our own package under an empty path.
    const name = path.replace(/^node_modules\//, "");
    if (name && !dev) dependencies.push({ name, version, license, folder: join(modules, name) });
  }
  return dependencies;
}

/** Returns the texts of a dependency's license files, or only the license's name if there are no such files. */
function licenseTexts({ license, folder }) {
  const files = readdirSync(folder).filter((file) => /^(licen[sc]e|copying|notice)/i.test(file));
  if (files.length === 0) return [`License: ${license}`];

  // If a package offers several licenses, choose MIT, which is the shortest.
  const mitFiles = files.filter((file) => /mit/i.test(file));
  const offersMit = /\bMIT\b/.test(license) && mitFiles.length > 0;
  const chosen = offersMit ? mitFiles : files;
  return chosen.map((file) => readFileSync(join(folder, file), "utf8").trim());
}
