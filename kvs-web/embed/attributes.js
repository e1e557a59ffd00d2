// The attributes of <kvs-zoo>: their names, and the properties that mirror them.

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
/** The attributes that only the style sheets read. Changing them keeps the run. */
export const STYLE_ATTRIBUTES = ["theme", "controls"];
/** All attributes of the element. Each has a property of the same name. */
export const ATTRIBUTES = [...RUN_ATTRIBUTES, ...STYLE_ATTRIBUTES];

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
