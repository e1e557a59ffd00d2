// Adds the texts of the page to the program in the package for JavaScript, because bundlers don't find a file that a program fetches.
import start, { initSync as startSync, provideTexts } from "./playground.js";
import texts from "./playground_texts.txt";

export * from "./playground.js";

export default async function init(program) {
  const exports = await start(program);
  provideTexts(texts);
  return exports;
}

export function initSync(program) {
  const exports = startSync(program);
  provideTexts(texts);
  return exports;
}
