// The attributes of <kvs-zoo>: their names, the properties that mirror them, and warnings about misspelled names.

/** The attributes that describe a run. Changing any of them starts a new run. */
const RUN_ATTRIBUTES = [
  "preset",
  "store",
  "options",
  "seed",
  "schedule",
  "run",
  "versus",
  "at",
  "speed",
  "autoplay",
  "figure",
  "code",
  "src",
  "files",
];
/** The attributes that still apply if `run` is set. The link in `run` overrides the rest. */
const LINK_ATTRIBUTES = ["preset", "run", "versus", "at", "speed", "autoplay", "figure", "code"];
const BOOLEAN_ATTRIBUTES = ["autoplay", "code"];
/** All attributes of the element. Each has a property of the same name. */
export const ATTRIBUTES = [...RUN_ATTRIBUTES, "theme", "controls"];

/** An unknown name counts as a misspelled attribute if it has at most one typo per this many letters. */
const LETTERS_PER_TYPO = 3;

/** Returns the values of the attributes that describe an element's run, by name. */
export function runAttributes(element) {
  const applicable = element.hasAttribute("run") ? LINK_ATTRIBUTES : RUN_ATTRIBUTES;
  const names = applicable.filter((name) => element.hasAttribute(name));
  return Object.fromEntries(names.map((name) => [name, element.getAttribute(name)]));
}

/** Returns whether an element shows a scene: it has a schedule, but neither `at` nor a second store. */
export function isScene(element) {
  const { schedule, src, at, versus } = runAttributes(element);
  const hasSchedule = schedule !== undefined || Boolean(src);
  return hasSchedule && at === undefined && versus === undefined;
}

/** Defines a property that reads and writes the attribute of the same name. */
export function defineReflectedProperty(prototype, name) {
  Object.defineProperty(prototype, name, {
    configurable: true,
    enumerable: true,
    get() {
      const value = this.getAttribute(name);
      if (BOOLEAN_ATTRIBUTES.includes(name)) return value !== null && value !== "false";
      return value;
    },
    set(value) {
      reflect(this, name, value);
    },
  });
}

/** Copies the value of a property to its attribute. Null, undefined and false remove the attribute. */
export function reflect(element, name, value) {
  if (value === null || value === undefined || value === false) element.removeAttribute(name);
  else element.setAttribute(name, value === true ? "" : value);
}

/**
 * Logs a warning for each name that looks like a misspelled attribute. Other unknown names are ignored, because
 * frameworks and site generators add attributes of their own.
 */
export function warnOfMistakes(names) {
  for (const name of names) {
    if (ATTRIBUTES.includes(name)) continue;
    const intended = ATTRIBUTES.find((known) =>
      isWithinEdits(name, known, Math.floor(known.length / LETTERS_PER_TYPO)),
    );
    if (intended) console.warn(`kvs-zoo: there is no attribute "${name}". Did you mean "${intended}"?`);
  }
}

/** Returns whether at most `edits` swaps, insertions, deletions or replacements of letters turn `left` into `right`. */
function isWithinEdits(left, right, edits) {
  if (left === right) return true;
  if (edits === 0) return false;

  let common = 0;
  while (common < left.length && left[common] === right[common]) common += 1;

  // Spend one edit on the first difference, and compare what follows.
  const restMatches = (skipLeft, skipRight) =>
    isWithinEdits(left.slice(common + skipLeft), right.slice(common + skipRight), edits - 1);
  const isSwap = left[common] === right[common + 1] && left[common + 1] === right[common];
  if (isSwap && restMatches(2, 2)) return true;
  return restMatches(0, 1) || restMatches(1, 0) || restMatches(1, 1);
}
