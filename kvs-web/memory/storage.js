// Keeps the reader's progress in the browser's storage, which may be blocked, full, or hold invalid data.
//
// All tabs share the storage. Each fact has a key of its own, so that no tab overwrites the progress of another:
//
//   solved/SCENE     the reader has solved the scene with this `src`
//   seen/SCENE       the reader has asked for the scene's answer
//   place            where the reader stopped reading
//   hole/…           the reader's code in the book, which the WebAssembly program saves
//
// Other books may share the origin, so these keys begin with `kvs-zoo/book(PATH)/`. In version 1 of this layout, and in
// an exported file, they begin with `kvs-zoo/` alone. Entries of version 1 may belong to any book. So they are never
// changed, and count until the reader starts over. The remaining keys, such as `kvs-zoo/file/…`, belong to no book.

/** The address of the book. All bundles are in the folder above it. */
export const BOOK = new URL("book/", import.meta.url);

const PREFIX = "kvs-zoo/";
const BOOK_PREFIX = `${PREFIX}book(${BOOK.pathname})/`;
const STARTED_OVER = `${BOOK_PREFIX}started-over`;
/** Matches the keys that belong to a book, as an exported file has them. */
const BOOK_KEY = /^kvs-zoo\/(solved|seen|place|hole)\b/;
/**
 * Matches the keys of the reader's code. Such a key ends with a number, and the program finds the code under any
 * number, so an import can renumber a key to keep both versions.
 */
const CODE_KEY = /^kvs-zoo\/(file|(guest\/)?hole\/.*\/code)\//;

const hasStartedOver = () => localStorage.getItem(STARTED_OVER) !== null;
const isUnreadableMark = (name, text) => /^(solved|seen)\//.test(name) && ![null, "true", "false"].includes(text);

/** Returns the key of a value. A mark that can't be read stays as it is, and a spare key takes its place. */
function keyOf(name, storage) {
  const key = BOOK_PREFIX + name;
  return isUnreadableMark(name, globalThis[storage].getItem(key)) ? `${key}/spare` : key;
}

/** Returns a value, or null if it is missing or can't be read. */
export function load(name, storage = "localStorage") {
  try {
    const earlier = hasStartedOver() ? null : globalThis[storage].getItem(PREFIX + name);
    return JSON.parse(globalThis[storage].getItem(keyOf(name, storage)) ?? earlier);
  } catch {
    return null;
  }
}

/** Saves a value as JSON. Returns false if the storage is blocked or full. */
export function save(name, value, storage = "localStorage") {
  try {
    globalThis[storage].setItem(keyOf(name, storage), JSON.stringify(value));
    return true;
  } catch {
    return false;
  }
}

/** Takes a mark back. A blocked storage has none, and isn't touched. */
export function remove(name) {
  if (load(name) === true) localStorage.removeItem(keyOf(name, "localStorage"));
  // A mark of version 1 can only be overruled.
  if (load(name) === true) save(name, false);
}

/** Returns whether a mark is damaged, or of a later version. */
export function hasUnreadableMarks() {
  try {
    return entries().some(([key, text]) => isUnreadableMark(key.slice(PREFIX.length), text));
  } catch {
    return false;
  }
}

export const isSolved = (scene) => load(`solved/${scene}`) === true;

/** Calls a function now, and whenever this tab or another may have changed the entries. */
export function watch(listener) {
  for (const type of ["storage", "pageshow"]) addEventListener(type, listener);
  listener();
}

/** Notifies this tab's watchers of a change. The browser sends `storage` events only to the other tabs. */
export const notifyWatchers = () => dispatchEvent(new StorageEvent("storage"));

// ---- all entries at once. These functions throw if the browser refuses.

export const isEntry = (entry) => String(entry?.[0]).startsWith(PREFIX) && typeof entry[1] === "string";

/** Returns the entries of this book and those that belong to no book, with the keys of an exported file. */
export function entries() {
  const all = Object.entries(localStorage).filter(isEntry);
  const isOutdated = (key) => BOOK_KEY.test(key) && hasStartedOver();
  const shared = all.filter(([key]) => !key.startsWith(`${PREFIX}book(`) && !isOutdated(key));
  const own = all.filter(([key]) => key.startsWith(BOOK_PREFIX) && key !== STARTED_OVER);
  return [...new Map([...shared, ...own.map(([key, value]) => [PREFIX + key.slice(BOOK_PREFIX.length), value])])];
}

/** Removes the entries of this book, and nothing else. */
export function clear() {
  const keys = Object.keys(localStorage);
  for (const key of keys) {
    if (key.startsWith(BOOK_PREFIX)) localStorage.removeItem(key);
  }
  if (keys.some((key) => BOOK_KEY.test(key))) localStorage.setItem(STARTED_OVER, "true");
}

/** Adds all of these entries, or none. An entry that this browser already has is never replaced. */
export function addAll(added) {
  const known = new Map(entries());
  const written = [];
  try {
    for (const [exported, value] of added) {
      const isCode = CODE_KEY.test(exported);
      if (isCode ? known.get(exported) === value : known.has(exported)) continue;
      const wanted = importedKey(exported);
      const key = isCode ? freeKey(wanted, value) : wanted;
      if (localStorage.getItem(key) !== null) continue;
      localStorage.setItem(key, value);
      written.push(key);
    }
  } catch (error) {
    for (const key of written) localStorage.removeItem(key);
    throw error;
  }
}

/** Returns the key under which an entry of an exported file is stored. */
function importedKey(key) {
  // A file may also have code that was typed on other pages, which look for it under the keys of version 1.
  const isShared = !BOOK_KEY.test(key) || (key.startsWith(`${PREFIX}hole/`) && !hasStartedOver());
  return isShared ? key : BOOK_PREFIX + key.slice(PREFIX.length);
}

/** Increments the number at the end of a key until the key is unused, or already holds this text. */
function freeKey(key, text) {
  while (![null, text].includes(localStorage.getItem(key))) {
    key = key.replace(/\d*$/, (number) => BigInt(number) + 1n);
  }
  return key;
}
