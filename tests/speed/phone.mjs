// Plays stores and scenes on an emulated phone with a slowed processor, and times frames and taps.
import { scenesOfBook } from "./book.mjs";
import { PHONE, goToScene, slowDown } from "./browser.mjs";
import { duration, isSelected, median, printHead, printRow } from "./table.mjs";

/** The time between two taps. */
const PAUSE_MS = 1_500;
/** The Event Timing API doesn't report shorter events. */
const TAP_MIN_MS = 16;

const STORES = ["local", "replicated", "sharded", "sharded-replicated", "linearizable"];
const COMPARISONS = ["compare/calm", "compare/partition"];
/** The scenes with the most nodes, messages or traffic. */
const SCENES = ["five-stores/sharded_replicated", "paxos/two_against_one", "paxos/duel", "load/budget"];

const button = (number) => `[data-button="${number}"]`;
/** Two requests, a crash, two more requests, and the restart. */
const STORE_TAPS = [button(0), button(1), "[data-power]", button(2), button(3), "[data-power]"];
const SCENE_STEP = ":is([data-testid=scene-answer], [data-testid=scene-show], [data-testid=scene-next]):enabled";

/**
 * Runs in the page. Records the gaps between frames, and the time from each tap to the next picture on the screen.
 * Only gaps count in which the page was moving, that is, had asked for a frame of its own.
 */
function record() {
  const timings = { gaps: [], taps: new Map() };
  const requestFrame = requestAnimationFrame.bind(window);
  let isMoving = false;
  window.requestAnimationFrame = (draw) => {
    isMoving = true;
    return requestFrame(draw);
  };
  let previous;
  requestFrame(function count(now) {
    if (previous && isMoving) timings.gaps.push(now - previous);
    previous = now;
    isMoving = false;
    requestFrame(count);
  });

  const observer = new PerformanceObserver((list) => {
    for (const { interactionId, duration } of list.getEntries()) {
      if (interactionId) timings.taps.set(interactionId, Math.max(duration, timings.taps.get(interactionId) ?? 0));
    }
  });
  observer.observe({ type: "event", durationThreshold: 16 });
  window.timings = timings;
}

async function play(page, area, selectors) {
  await slowDown(page);
  await page.waitForTimeout(PAUSE_MS);
  await page.evaluate(record);

  let count = 0;
  for (const selector of selectors) {
    const target = area.locator(selector).first();
    if ((await target.count()) === 0) continue;
    // Playwright's own `tap` inspects the page meanwhile, which would count as the page's time.
    const { x, y } = await target.evaluate((element) => {
      element.scrollIntoView({ behavior: "instant", block: "nearest" });
      const { left, top, width, height } = element.getBoundingClientRect();
      return { x: left + width / 2, y: top + height / 2 };
    });
    await page.waitForTimeout(100);
    await page.touchscreen.tap(x, y);
    await page.waitForTimeout(PAUSE_MS);
    count += 1;
  }

  const { gaps, taps } = await page.evaluate(() => ({ ...window.timings, taps: [...window.timings.taps.values()] }));
  while (taps.length < count) taps.push(TAP_MIN_MS);
  const framesPerSecond = (1000 * gaps.length) / gaps.reduce((sum, gap) => sum + gap, 0);
  return [framesPerSecond.toFixed(0), duration(median(taps)), duration(Math.max(...taps))];
}

async function playStore(page) {
  await page.locator(button(0)).first().waitFor();
  return play(page, page, STORE_TAPS);
}

async function playScene(page, name) {
  return play(page, await goToScene(page, name), Array(STORE_TAPS.length).fill(SCENE_STEP));
}

export async function printPhone(site) {
  printHead("on a phone", "frames a second", "median tap", "slowest tap");
  for (const name of [...STORES, ...COMPARISONS].filter(isSelected)) {
    printRow(`\`${name}\``, ...(await site.visit(`#${name}`, PHONE, playStore)));
  }
  for (const name of SCENES.filter(isSelected)) {
    const { page } = scenesOfBook().find((scene) => scene.name === name);
    printRow(`the scene \`${name}\``, ...(await site.visit(page, PHONE, (opened) => playScene(opened, name))));
  }
}
