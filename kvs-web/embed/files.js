// Fetches the files that a <kvs-zoo> refers to: the schedule in its attribute `src`, and any source files that the
// schedule or the store names.
import { decode } from "../package/text.js";
import { runAttributes } from "./attributes.js";
import { playground } from "./program.js";

export const SCRIPT_FOLDER = new URL(".", import.meta.url);

/** Returns the attributes of an element's run, with `src` replaced by its `schedule` and that file's `addresses`. */
export async function resolveAttributes(element) {
  const { src, ...options } = runAttributes(element);
  if (src === undefined) return options;
  if (src === "") throw new Error("`src` is empty: give it the path of a schedule, or remove it.");
  if ("schedule" in options) throw new Error("An element takes only one schedule: remove `src` or `schedule`.");

  const given = parseFiles(options.files).get(src);
  if (given !== undefined) return { ...options, schedule: given, addresses: candidateAddresses(src) };

  const { text, address } = await fetchFirst(src, candidateAddresses(src));
  return { ...options, schedule: text, addresses: [address] };
}

/**
 * Returns the texts of the files that the store or the schedule names, by path. Fetches each file that the attribute
 * `files` doesn't provide. `options` is the result of `resolveAttributes`.
 */
export async function fetchNamedFiles(element, options) {
  const { store, schedule, files } = options;
  const texts = Object.fromEntries(parseFiles(files));
  const program = await playground();
  for (const path of program.namedFiles(schedule, store)) {
    const addresses = options.addresses?.map((base) => new URL(path, base).href) ?? candidateAddresses(path);
    // Anyone can write a link, so a link may run only code that this site has published.
    if (element.namesInLink && !isPublishedHere(options, addresses)) {
      throw new Error(`A frame runs ${path} only if that file and its schedule are files of this site: use \`src\`.`);
    }
    texts[path] ??= (await fetchFirst(path, addresses)).text;
  }
  return texts;
}

/** Returns whether both a source file and the schedule that names it, if any, come from this script's origin. */
function isPublishedHere({ schedule, addresses, files }, fileAddresses) {
  const isSameOrigin = (url) => url.startsWith(`${SCRIPT_FOLDER.origin}/`);
  if (files) return false;
  if (schedule !== undefined && !addresses?.every(isSameOrigin)) return false;
  return fileAddresses.every(isSameOrigin);
}

function parseFiles(json = "{}") {
  const invalid = new Error('`files` must be an object in JSON, such as {"mine.rs": "…"}.');
  let files;
  try {
    files = JSON.parse(json);
  } catch {
    throw invalid;
  }

  const isObject = files instanceof Object && !Array.isArray(files);
  if (!isObject || Object.values(files).some((text) => typeof text !== "string")) throw invalid;
  return new Map(Object.entries(files));
}

/**
 * Returns the URLs at which a file may be, the more likely one first.
 *
 * A path can be relative to the page, or to the root of the book. Only the root is the same everywhere: mdBook's
 * print.html combines the chapters of all folders, and a single-page site changes its URL as the reader navigates.
 */
function candidateAddresses(path) {
  const bases = SCRIPT_FOLDER.origin === location.origin ? basesOnThisHost() : basesForRemoteScript();
  return [...new Set(bases.map((base) => new URL(path, base).href))];
}

function basesOnThisHost() {
  // Our own book is in a folder below this script. In an author's book, the script is in a folder below the root.
  const ourBook = new URL("book/", SCRIPT_FOLDER);
  if (document.baseURI.startsWith(ourBook)) return [ourBook, document.baseURI];

  // The order matters because the browser logs an error for each miss. For a page in the script's folder, the folder
  // above is rarely the root.
  const bases = [new URL("..", SCRIPT_FOLDER), document.baseURI];
  return document.baseURI.startsWith(SCRIPT_FOLDER) ? bases.reverse() : bases;
}

/** A script on another host doesn't say where the root is, so it may be any folder above the page. */
function basesForRemoteScript() {
  const depth = new URL(document.baseURI).pathname.split("/").length - 2;
  const foldersAbove = Array.from({ length: depth }, (_, index) => new URL("../".repeat(index + 1), document.baseURI));

  // An author's own host may have her files beside the folder `kvs`. A CDN has other people's packages there.
  const isAuthorsHost = SCRIPT_FOLDER.pathname.endsWith("/kvs/");
  return [document.baseURI, ...(isAuthorsHost ? [new URL("..", SCRIPT_FOLDER)] : []), ...foldersAbove];
}

/** Returns the `text` and the `address` of a file, from the first of these addresses that has it. */
async function fetchFirst(path, addresses) {
  for (const address of addresses) {
    // `fetch` fails if the address is on another host that refuses cross-origin requests.
    const response = await fetch(address).catch(() => undefined);
    if (!response?.ok) continue;

    // For a missing file, some servers send a web page instead of an error status.
    const isWebPage = response.headers.get("content-type")?.startsWith("text/html");
    if (!isWebPage) return { text: decode(path, new Uint8Array(await response.arrayBuffer())), address };
  }
  throw new Error(`The file ${path} could not be loaded from ${addresses.join(" or ")}.`);
}
