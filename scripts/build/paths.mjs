// @ts-check
// Turns the paths that the build gets from Trunk and from the file system into those that it can compare and publish.
// They differ only on Windows.
import { readdirSync } from "node:fs";
import path from "node:path";

/**
 * Turns `\\?\C:\zoo` into `C:\zoo`, and `\\?\UNC\host\zoo` into `\\host\zoo`. Trunk gives its hooks such verbatim
 * paths. To Node.js, they are on another drive than the same paths without the prefix.
 *
 * @param {string} absolute
 */
export const withoutVerbatimPrefix = (absolute) =>
  absolute.replace(/^\\\\\?\\UNC\\/, "\\\\").replace(/^\\\\\?\\(?=[a-z]:)/i, "");

/** @param {string} relative */
const withSlashes = (relative) => relative.replaceAll(path.sep, "/");

/**
 * Returns the folder of the crate that Trunk has built, relative to the repository.
 *
 * @param {string} root The folder of the repository.
 * @param {string} htmlFolder The folder of the HTML file, as Trunk names it.
 * @param {string} href The crate's folder or manifest, as the HTML file names it.
 */
export function crateFolder(root, htmlFolder, href) {
  const folder = path.resolve(withoutVerbatimPrefix(htmlFolder), href.replace(/Cargo\.toml$/, ""));
  return withSlashes(path.relative(root, folder));
}

/**
 * Returns the paths of all files and folders below a folder, relative to it, and with slashes.
 *
 * @param {string} folder
 */
export const pathsBelow = (folder) => readdirSync(folder, { recursive: true, encoding: "utf8" }).map(withSlashes);
