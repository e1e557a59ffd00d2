// The placeholder of a <kvs-zoo> that no build has given a poster. It is shown while the program loads.
//
// A store shows a still picture. A scene shows its task in a frame of about the scene's final height, so that the text
// below it moves little when the scene appears.
import { createElement } from "../dom.js";
import { findPrompt, hasControls, hasStatement, hasWorkbench, needsRoomForAnswers } from "./schedule.js";

const DEFAULT_STORE = "replicated";

let stills;
/** Fetches the still pictures, once per page. Resolves with `{ [store]: { [width]: svg } }`, or `{}` on failure. */
export function fetchStills() {
  stills ??= fetch(new URL("./stills.json", import.meta.url))
    .then((response) => response.json())
    .catch(() => ({}));
  return stills;
}

/** Returns the picture that was drawn for the width closest to `width`, or undefined if there are no pictures. */
export function closestStill(svgByWidth, width) {
  const widths = Object.keys(svgByWidth);
  widths.sort((left, right) => Math.abs(left - width) - Math.abs(right - width));
  return svgByWidth[widths[0]];
}

/** Returns the name of the store that an element with these attributes runs. */
export function storeName({ preset, store, run, schedule }) {
  const fromLink = run?.match(/^(?:.*#)?\s*([\w-]+)/s)?.[1];
  const fromSchedule = schedule?.match(/^[ \t]*zoo\s+([\w-]+)/m)?.[1];
  return store ?? fromLink ?? fromSchedule ?? (preset || DEFAULT_STORE);
}

/** Returns the CSS classes that reserve room for the parts of a scene, each with whether it applies. */
export function sceneClasses({ schedule, figure, code }) {
  // The element's attribute overrides the schedule's statement.
  const hasFigure = figure === undefined ? hasStatement(schedule, "figure") : figure !== "network";
  return {
    "has-controls": hasControls(schedule),
    "has-question": needsRoomForAnswers(schedule),
    "has-figure": code || hasFigure,
    "has-listing": hasStatement(schedule, "listing"),
    "has-hole": hasWorkbench(schedule),
    "has-puzzle": hasStatement(schedule, "puzzle"),
  };
}

/** Returns the elements in the frame of a loading scene: its task and a status line. */
export function scenePlaceholder(schedule) {
  // Of the prompt's markup, only **bold** is rendered. Backticks and backslashes are dropped.
  const pieces = findPrompt(schedule).replace(/[`\\]/g, "").split("**");
  const task = createElement("p", { className: "first-task" });
  for (const [index, textContent] of pieces.entries()) {
    const isBold = index % 2 === 1;
    task.append(createElement(isBold ? "b" : "span", { textContent }));
  }
  return [task, createElement("p", { className: "hint" }, "Loading the scene…")];
}
