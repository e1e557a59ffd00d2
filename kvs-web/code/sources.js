// Looks up the source code that <kvs-code> and <kvs-listing> show. Sources have two parts:
//
// files  for each path, its functions as `{ name, first, text }`, where `first` is the number of the first line
// rules  the safety rules as `{ name, ident, help, places }`, where `ident` is the rule's name in Rust, and `places`
//        lists each `FILE:LINE` that checks the rule

// scripts/excerpts generates this module during the build.
import * as compiledSources from "excerpts";
import { excerptsOf } from "./listing.js";

/** On Windows, the compiler and authors write paths with backslashes. The paths in sources never have any. */
const withSlashes = (path) => path.replaceAll("\\", "/");

/** Returns the sources for an element: an author's file in its attribute `text`, or else the compiled stores. */
export function sourcesOf(element) {
  if (!element.hasAttribute("text")) return compiledSources;
  return excerptsOf(withSlashes(element.getAttribute("file")), element.getAttribute("text"));
}

/** Returns the `path` and the `functions` of a file, or else the message `missing` to show in its place. */
export function findFile(name, { files }) {
  // The compiler names a file relative to the workspace that it builds, so either path may be a suffix of the other.
  const wanted = `/${withSlashes(name)}`;
  // Search from the end to prefer an author's files, which are listed after ours.
  const path = Object.keys(files).findLast((path) => wanted.endsWith(`/${path}`) || path.endsWith(wanted));
  if (!path) return { missing: "The playground was built without this file's source." };
  return { path, functions: files[path] };
}
