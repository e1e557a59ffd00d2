// Keeps the reader's progress in the browser's storage, which may be blocked, full, or hold invalid data.
//
// All tabs share the storage. Each fact has a key of its own, so that no tab overwrites the progress of another:
//
//   solved/SCENE     the reader has solved the scene with this `src`
//   seen/SCENE       the reader has asked for the scene's answer
//   place            where the reader stopped reading
//   hole/…, file/…   the reader's code in the book and in the Workshop, which the WebAssembly program saves

const PREFIX = "kvs-zoo/";
/**
 * Matches the keys of the reader's code. Such a key ends with a number, and the program finds the code under any
 * number, so an import can renumber a key to keep both versions.
 */
const CODE_KEY = /^kvs-zoo\/(file|hole\/.*\/code)\//;

/** Returns a value, or null if it is missing or can't be read. */
export function load(name, storage = "localStorage") {
  try {
    return JSON.parse(globalThis[storage].getItem(PREFIX + name));
  } catch {
    return null;
  }
}

/** Saves a value as JSON. Returns false if the storage is blocked or full. */
export function save(name, value, storage = "localStorage") {
  try {
    globalThis[storage].setItem(PREFIX + name, JSON.stringify(value));
    return true;
  } catch {
    return false;
  }
}

/** Removes a value. A blocked storage has none, and isn't touched. */
export function remove(name) {
  if (load(name) !== null) localStorage.removeItem(PREFIX + name);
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

export const isEntry = ([key, value]) => key.startsWith(PREFIX) && typeof value === "string";
export const entries = () => Object.entries(localStorage).filter(isEntry);

/** Removes all but the files of the Workshop. */
export function clear() {
  for (const [key] of entries()) {
    if (!key.startsWith(`${PREFIX}file/`)) localStorage.removeItem(key);
  }
}

/** Adds all of these entries, or none. An entry that this browser already has is never replaced. */
export function addAll(added) {
  const written = [];
  try {
    for (const [wanted, value] of added) {
      const key = CODE_KEY.test(wanted) ? freeKey(wanted, value) : wanted;
      if (localStorage.getItem(key) !== null) continue;
      localStorage.setItem(key, value);
      written.push(key);
    }
  } catch (error) {
    for (const key of written) localStorage.removeItem(key);
    throw error;
  }
}

/** Increments the number at the end of a key until the key is unused, or already holds this text. */
function freeKey(key, text) {
  while (![null, text].includes(localStorage.getItem(key))) {
    key = key.replace(/\d*$/, (number) => BigInt(number) + 1n);
  }
  return key;
}
