// Lets the text of a page control a <kvs-zoo>. A trigger is any element with one of the `data-kvs-` attributes:
//
//   <span data-kvs-light="R1">the first server</span>        highlights R1 while hovered or focused
//   <button data-kvs-do="cut R1 | R2 R3">Cut it off</button>  acts on the run when clicked
//
// All listeners are on the document, so triggers that are added later work, too.
import { precedes } from "../dom.js";

const ACTION_ATTRIBUTES = ["data-kvs-options", "data-kvs-do", "data-kvs-seek", "data-kvs-play", "data-kvs-pause"];
const ACTION_SELECTOR = ACTION_ATTRIBUTES.map((name) => `[${name}]`).join();
const HIGHLIGHT_ATTRIBUTE = "data-kvs-light";
const HIGHLIGHT_SELECTOR = `[${HIGHLIGHT_ATTRIBUTE}]`;
/** All attributes that a trigger may have. This module sets the last one itself. */
const KNOWN_ATTRIBUTES = [...ACTION_ATTRIBUTES, HIGHLIGHT_ATTRIBUTE, "data-kvs-for", "data-kvs-trouble"];
/** The elements that the browser already lets readers operate by keyboard. */
const NATIVE_CONTROLS = "button, a[href], summary";
/** When scrolling after an action, anything within this many pixels of the window's edge counts as out of sight. */
const EDGE_MARGIN = 100;

export function installTriggers() {
  document.addEventListener("pointerover", startHighlight);
  document.addEventListener("pointerout", endHighlight);
  document.addEventListener("focusin", startHighlight);
  document.addEventListener("focusout", endHighlight);
  document.addEventListener("click", onClick);
  document.addEventListener("keydown", onKeyDown);

  makeKeyboardAccessible();
  // A single-page site adds new triggers whenever the reader navigates.
  new MutationObserver(makeKeyboardAccessible).observe(document, {
    childList: true,
    subtree: true,
    attributeFilter: [HIGHLIGHT_ATTRIBUTE, ...ACTION_ATTRIBUTES],
  });
}

function makeKeyboardAccessible() {
  for (const trigger of document.querySelectorAll(`${HIGHLIGHT_SELECTOR}, ${ACTION_SELECTOR}`)) {
    if (trigger.matches(NATIVE_CONTROLS)) continue;
    if (!trigger.hasAttribute("tabindex")) trigger.tabIndex = 0;
    if (trigger.matches(ACTION_SELECTOR) && !trigger.hasAttribute("role")) trigger.setAttribute("role", "button");
  }
}

function startHighlight(event) {
  const trigger = findTrigger(event, HIGHLIGHT_SELECTOR);
  if (trigger) setHighlight(trigger, trigger.dataset.kvsLight);
}

function endHighlight(event) {
  const trigger = findTrigger(event, HIGHLIGHT_SELECTOR);
  if (trigger) setHighlight(trigger, undefined);
}

function onClick(event) {
  const trigger = findTrigger(event, ACTION_SELECTOR) ?? event.composedPath().find(mistypedAttribute);
  if (!trigger) return;
  // Following a link would lose the reader's position: even `href="#"` jumps to the top of the page.
  if (trigger.matches("a")) event.preventDefault();
  performActions(trigger);
}

function onKeyDown(event) {
  if (event.key !== " " && event.key !== "Enter") return;
  const trigger = findTrigger(event, ACTION_SELECTOR);
  if (!trigger || trigger.matches(NATIVE_CONTROLS)) return;
  event.preventDefault();
  performActions(trigger);
}

function findTrigger({ target }, selector) {
  return target instanceof Element ? target.closest(selector) : null;
}

function mistypedAttribute(node) {
  return node.getAttributeNames?.().find((name) => name.startsWith("data-kvs-") && !KNOWN_ATTRIBUTES.includes(name));
}

function controlledIds(trigger) {
  const idList = trigger.closest("[data-kvs-for]")?.dataset.kvsFor ?? "";
  return idList.split(/[\s,]+/).filter(Boolean);
}

/**
 * Returns the <kvs-zoo> elements whose IDs a trigger lists in `data-kvs-for`. The default is the last element before
 * the trigger, or else the first element on the page.
 */
function controlledElements(trigger) {
  const ids = controlledIds(trigger);
  if (ids.length > 0) return ids.map((id) => document.querySelector(`kvs-zoo#${CSS.escape(id)}`)).filter(Boolean);

  const elements = [...document.querySelectorAll("kvs-zoo")];
  const nearest = elements.findLast((element) => precedes(element, trigger)) ?? elements[0];
  return nearest ? [nearest] : [];
}

function setHighlight(trigger, highlight) {
  // Skip elements that aren't loaded yet: hovering shouldn't start a download.
  const runs = controlledElements(trigger)
    .map(({ run }) => run)
    .filter(Boolean);
  if (runs.length === 0) return;
  reportErrors(trigger, () => {
    for (const run of runs) run.light(highlight);
  });
}

async function performActions(trigger) {
  const elements = controlledElements(trigger);
  await reportErrors(trigger, async () => {
    const runs = await Promise.all(elements.map((element) => element.load()));
    checkTrigger(trigger, elements);

    const { kvsOptions, kvsDo, kvsSeek, kvsPlay, kvsPause } = trigger.dataset;
    if (kvsOptions !== undefined) await toggleOptions(trigger, elements);
    for (const run of runs) {
      if (kvsSeek !== undefined) run.seek(parseMilliseconds(kvsSeek));
      if (kvsDo !== undefined) run.input(kvsDo);
      if (kvsPlay !== undefined) run.play();
      if (kvsPause !== undefined) run.pause();
    }
  });

  const { kvsTrouble } = trigger.dataset;
  if (kvsTrouble) for (const { run } of elements) run?.showNotice(kvsTrouble);
  if (elements.length > 0) reveal(elements[0], trigger);
}

/** Throws if a trigger would do only a part of what its author has written. */
function checkTrigger(trigger, elements) {
  const name = mistypedAttribute(trigger);
  if (name) throw new Error(`There is no attribute ${name}. The actions are ${ACTION_ATTRIBUTES.join(", ")}.`);

  const missingId = controlledIds(trigger).find((id) => !elements.some((element) => element.id === id));
  if (missingId) throw new Error(`There is no <kvs-zoo> with the ID "${missingId}".`);
  if (elements.length === 0) throw new Error("There is no <kvs-zoo> for this text.");
}

/** Applies a trigger's store options, or restores the original options if the trigger is already pressed. */
async function toggleOptions(trigger, elements) {
  const isTurningOn = trigger.ariaPressed !== "true";
  const options = isTurningOn ? trigger.dataset.kvsOptions : undefined;
  await Promise.all(elements.map((element) => element.tryOptions(options)));

  // An element has the options of only one trigger at a time, so its other triggers are no longer pressed.
  for (const other of document.querySelectorAll("[data-kvs-options]")) {
    const sharesElement = controlledElements(other).some((element) => elements.includes(element));
    if (sharesElement) other.ariaPressed = isTurningOn && other === trigger;
  }
}

/** Scrolls an element into view, unless that would scroll its trigger out of view. */
function reveal(element, trigger) {
  const box = element.getBoundingClientRect();
  const triggerBox = trigger.getBoundingClientRect();
  const isVisibleAfter = (distance) =>
    box.bottom - distance > EDGE_MARGIN && box.top - distance < innerHeight - EDGE_MARGIN;
  if (isVisibleAfter(0)) return;

  // Scroll until the far edge of the element shows, or the trigger reaches the margin, whichever comes first.
  const isBelow = box.top > 0;
  const distance = isBelow
    ? Math.min(box.bottom - innerHeight, triggerBox.top - EDGE_MARGIN)
    : Math.max(box.top, triggerBox.bottom + EDGE_MARGIN - innerHeight);
  if (isVisibleAfter(distance)) scrollBy(0, distance);
}

/** Runs `action`. An error is logged for the page's author, and stored in an attribute of the trigger for tests. */
async function reportErrors(trigger, action) {
  try {
    await action();
    delete trigger.dataset.kvsTrouble;
  } catch (error) {
    trigger.dataset.kvsTrouble = error.message;
    console.error(`kvs-zoo: ${error.message}`, trigger);
  }
}

/** Parses "1.5s" or "200ms". A number without a unit is in milliseconds. */
function parseMilliseconds(text) {
  const [, number, unit] = /^([0-9.]+)\s*(ms|s)?$/.exec(text.trim()) ?? [];
  return Number(number) * (unit === "s" ? 1000 : 1);
}
