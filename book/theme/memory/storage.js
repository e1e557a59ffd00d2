// The reader's entries in the browser's storage, which all tabs share. It may be blocked, full, or hold anything.
//
// Each fact has a key of its own, so no tab overwrites the wins of another:
//
//   solved/SCENE     she has solved the scene with this `src`
//   seen/SCENE       she has asked for its answer
//   place            where she has last read
//   hole/…, file/…   her code in the book and in the Workshop, which the program saves

const PREFIX = "kvs-zoo/";
/** The keys of texts that she has typed. The program finds them whatever number they end with. */
const TYPED = /^kvs-zoo\/(file|hole\/.*\/code)\//;

/** Returns a value, or null if it is missing or can't be read. */
export function load(name, storage = "localStorage") {
  try {
    return JSON.parse(globalThis[storage].getItem(PREFIX + name));
  } catch {
    return null;
  }
}

/** Returns false if the browser refuses. */
export function save(name, value, storage = "localStorage") {
  try {
    globalThis[storage].setItem(PREFIX + name, JSON.stringify(value));
    return true;
  } catch {
    return false;
  }
}

export const isSolved = (scene) => load(`solved/${scene}`) === true;

/** Calls a function now, and whenever this tab or another may have changed the entries. */
export function watch(show) {
  for (const type of ["storage", "pageshow"]) addEventListener(type, show);
  show();
}

/** Tells this tab of its own change. The browser tells only the others. */
export const announce = () => dispatchEvent(new StorageEvent("storage"));

// ---- all entries at once. These functions throw if the browser refuses.

export const isEntry = ([key, value]) => key.startsWith(PREFIX) && typeof value === "string";
export const entries = () => Object.entries(localStorage).filter(isEntry);

/** Removes all but the files of the Workshop. */
export function clear() {
  for (const [key] of entries()) if (!key.startsWith(`${PREFIX}file/`)) localStorage.removeItem(key);
}

/** Adds all of these entries, or none. */
export function addAll(added) {
  const replaced = [];
  try {
    for (const [wanted, value] of added) {
      const key = TYPED.test(wanted) ? freeKey(wanted, value) : wanted;
      const old = localStorage.getItem(key);
      localStorage.setItem(key, value);
      replaced.push([key, old]);
    }
  } catch (error) {
    for (const [key, old] of replaced.reverse()) {
      if (old === null) localStorage.removeItem(key);
      else localStorage.setItem(key, old);
    }
    throw error;
  }
}

/** Counts up from a key until it has no other text. */
function freeKey(key, text) {
  while (![null, text].includes(localStorage.getItem(key))) key = key.replace(/\d*$/, (end) => BigInt(end) + 1n);
  return key;
}
