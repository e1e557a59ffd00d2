// Times the layout of the zoo's stage on an emulated phone with a slowed processor.
import { PHONE, slowDown } from "./browser.mjs";
import { duration, isSelected, median, printHead, printRow } from "./table.mjs";

const SERVER_COUNTS = [3, 13, 40];
/** The widths that the stage gets in turn, in pixels. */
const WIDTHS = [330, 340, 350, 360, 345];

/** Runs in the page. Changes the store or the stage's width, and returns the time until the stage has been drawn. */
async function timeUntilDrawn({ link, width }) {
  const picture = () => {
    const viewBox = document.querySelector(".cluster")?.getAttribute("viewBox");
    return `${viewBox} ${document.querySelectorAll("[data-node]").length}`;
  };
  const before = picture();
  const start = performance.now();
  if (link) location.hash = link;
  else document.querySelector(".canvas").style.width = `${width}px`;
  do await new Promise(requestAnimationFrame);
  while (picture() === before);
  return performance.now() - start;
}

async function timeLayouts(page, count) {
  await page.locator("[data-node]").first().waitFor();
  await slowDown(page);
  const opening = await page.evaluate(timeUntilDrawn, { link: `replicated?replicas=${count}` });
  const resizes = [];
  for (const width of WIDTHS) resizes.push(await page.evaluate(timeUntilDrawn, { width }));
  return [duration(opening), duration(median(resizes))];
}

export async function printStage(site) {
  printHead("a stage with", "open it", "lay it out at another width");
  for (const count of SERVER_COUNTS) {
    const label = `${count} servers`;
    if (isSelected(label)) printRow(label, ...(await site.visit("#local", PHONE, (page) => timeLayouts(page, count))));
  }
}
