// Fetches the files that a <kvs-zoo> refers to: the schedule in its attribute `src`, and any source files that the
// schedule or the store names.
import { runAttributes } from "./attributes.js";
import { playground } from "./program.js";

export const SCRIPT_FOLDER = new URL(".", import.meta.url);

/** Returns the attributes of an element's run, with `src` replaced by the fetched `schedule` and its `address`. */
export async function resolveAttributes(element) {
  const { src, ...options } = runAttributes(element);
  if (!src) return options;
  if ("schedule" in options) throw new Error("An element takes only one schedule: remove `src` or `schedule`.");

  const { text, address } = await fetchFirst(src, candidateAddresses(src));
  return { ...options, schedule: text, address };
}

/**
 * Returns the texts of the files that the store or the schedule names, by path. Fetches each file that the attribute
 * `files` doesn't provide. `options` is the result of `resolveAttributes`.
 */
export async function fetchNamedFiles(element, options) {
  const { store, schedule, address, files } = options;
  const texts = parseFiles(files ?? "{}");
  const program = await playground();
  for (const path of program.namedFiles(schedule, store)) {
    const addresses = address ? [new URL(path, address).href] : candidateAddresses(path);
    // Anyone can write a link, so a link may run only code that this site has published.
    if (element.isFromLink && !isPublishedHere(options, addresses)) {
      throw new Error(`A frame runs ${path} only if that file and its schedule are files of this site: use \`src\`.`);
    }
    texts[path] ??= (await fetchFirst(path, addresses)).text;
  }
  return texts;
}

/** Returns whether both a source file and the schedule that names it, if any, come from this script's origin. */
function isPublishedHere({ schedule, address, files }, fileAddresses) {
  const isSameOrigin = (url) => url?.startsWith(`${SCRIPT_FOLDER.origin}/`);
  if (files) return false;
  if (schedule !== undefined && !isSameOrigin(address)) return false;
  return fileAddresses.every(isSameOrigin);
}

function parseFiles(json) {
  try {
    return { ...JSON.parse(json) };
  } catch {
    throw new Error('`files` must be an object in JSON, such as {"mine.rs": "…"}.');
  }
}

/**
 * Returns the URLs at which a file may be, the more likely one first.
 *
 * A path can be relative to the page, or to the root of the book. Only the root is the same everywhere: mdBook's
 * print.html combines the chapters of all folders, and a single-page site changes its URL as the reader navigates.
 */
function candidateAddresses(path) {
  // Our own book is in a folder below this script. In an author's book, the script is in a folder below the root.
  const ourBook = new URL("book/", SCRIPT_FOLDER);
  const isInOurBook = document.baseURI.startsWith(ourBook);
  const bookRoot = isInOurBook ? ourBook : new URL("..", SCRIPT_FOLDER);
  const addresses = [new URL(path, bookRoot).href, new URL(path, document.baseURI).href];

  // The order matters because the browser logs an error for each miss. In these two cases, the script's location
  // rarely says where the book's files are.
  const isScriptOnOtherHost = SCRIPT_FOLDER.origin !== location.origin;
  const isPageInScriptFolder = document.baseURI.startsWith(SCRIPT_FOLDER) && !isInOurBook;
  if (isScriptOnOtherHost || isPageInScriptFolder) addresses.reverse();
  return [...new Set(addresses)];
}

/** Returns the `text` and the `address` of a file, from the first of these addresses that has it. */
async function fetchFirst(path, addresses) {
  for (const address of addresses) {
    // `fetch` fails if the address is on another host that refuses cross-origin requests.
    const response = await fetch(address).catch(() => undefined);
    if (!response?.ok) continue;

    // For a missing file, some servers send a web page instead of an error status.
    const isWebPage = response.headers.get("content-type")?.startsWith("text/html");
    if (!isWebPage) return { text: await response.text(), address };
  }
  throw new Error(`The file ${path} could not be loaded from ${addresses.join(" or ")}.`);
}
