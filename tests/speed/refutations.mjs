// Times a reader's loop: from the click on a wrong suggestion, which tests it, to the run that refutes it.
import { scenesOfBook } from "./book.mjs";
import { LAPTOP, goToScene } from "./browser.mjs";
import { duration, isSelected, median, printHead, printRow, quantile } from "./table.mjs";

const SLOWEST_LISTED = 5;

/** Runs in the page. Returns the times until a failing run is drawn, and until it has been made small. */
async function timeRefutation(element, index) {
  const find = (selector) => element.shadowRoot.querySelector(selector);
  const nextFrame = () => new Promise(requestAnimationFrame);
  const isDrawn = () => find("[data-verdict=fails]:not(.stale)") && find(".bench-run svg, .lattice-timeline");

  const start = performance.now();
  element.shadowRoot.querySelectorAll("[data-testid=suggestion]")[index].click();
  do await nextFrame();
  while (!isDrawn() && performance.now() - start < 120_000);
  const first = performance.now() - start;
  while (find("[data-verdict]").textContent.includes("…")) await nextFrame();
  return { first, final: performance.now() - start };
}

async function refute(page, name, index) {
  const scene = await goToScene(page, name);
  await scene.getByTestId("fix-it").click();
  await scene.getByTestId("suggestions").click();
  // A reader looks at the suggestions before she picks one.
  await page.waitForTimeout(500);
  return scene.evaluate(timeRefutation, index);
}

export async function printRefutations(site) {
  const results = [];
  for (const { name, page, text } of scenesOfBook().filter(({ name }) => isSelected(name))) {
    const suggestions = [...text.matchAll(/^suggestion (\w+) "(.*?)"/gm)];
    for (const [index, [, kind, label]] of suggestions.entries()) {
      if (kind !== "wrong") continue;
      const times = await site.visit(page, LAPTOP, (opened) => refute(opened, name, index));
      results.push({ label: `\`${name}\`: ${label}`, ...times });
      console.error(`${results.length}. ${results.at(-1).label}: ${duration(times.first)}`);
    }
  }

  const firsts = results.map(({ first }) => first);
  const finals = results.map(({ final }) => final);
  const withinSecond = (times) => times.filter((ms) => ms <= 1000).length;
  printHead(`${results.length} wrong suggestions`, "a refuting run is drawn", "the run is small");
  printRow("within a second", withinSecond(firsts), withinSecond(finals));
  printRow("median", duration(median(firsts)), duration(median(finals)));
  printRow("nine in ten", duration(quantile(firsts, 0.9)), duration(quantile(finals, 0.9)));
  const slowest = results.toSorted((left, right) => right.first - left.first).slice(0, SLOWEST_LISTED);
  for (const { label, first, final } of slowest) printRow(label, duration(first), duration(final));
}
