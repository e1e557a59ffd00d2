// The features of the page and of the element. The memory is that of the WebAssembly program, which never shrinks.
import { LAPTOP } from "./browser.mjs";
import { requests } from "./inputs.mjs";

/** A page that defines the element, and has none of its own. */
const HOST = "book/reference/cli.html";

/** Runs in the page. Returns the time until an action has brought an element to the screen, and the memory. */
async function timeUntil({ action, selector, argument }) {
  const roots = () => [document, ...[...document.querySelectorAll("kvs-zoo")].map((zoo) => zoo.shadowRoot)];
  const start = performance.now();
  await window[action](argument);
  do await new Promise(requestAnimationFrame);
  while (!roots().some((root) => root.querySelector(selector)));
  await new Promise((painted) => setTimeout(painted));
  return { ms: performance.now() - start, bytes: window.memory.buffer.byteLength };
}

/** Runs before the page. Defines the actions, and keeps hold of the program's memory. */
function prepare() {
  const instantiate = WebAssembly.instantiateStreaming;
  WebAssembly.instantiateStreaming = async (...given) => {
    const result = await instantiate(...given);
    window.memory = result.instance.exports.memory;
    return result;
  };
  window.click = (testid) => document.querySelector(`[data-testid=${testid}]`).click();
  window.follow = (link) => (location.hash = link);
  window.embed = (schedules) => {
    const elements = schedules.map((schedule) => Object.assign(document.createElement("kvs-zoo"), { schedule }));
    document.querySelector("main").prepend(...elements);
    return Promise.all(elements.map((element) => element.load()));
  };
}

/** Opens a page with `prepare`, and measures what `use` does there. */
function measure(site, path, use) {
  return site.visit("licenses.txt", LAPTOP, async (page) => {
    await page.addInitScript(prepare);
    await page.goto(new URL(path, page.url()).href);
    return use(page, (action, argument, selector) => page.evaluate(timeUntil, { action, argument, selector }));
  });
}

function embed(site, schedules) {
  return measure(site, HOST, async (page, time) => {
    await page.evaluate(() => customElements.whenDefined("kvs-zoo").then(() => true));
    return time("embed", schedules, "[data-node]");
  });
}

/** Returns the link to the end of a run with this many requests. */
function linkAfter(site, count) {
  return measure(site, HOST, (page) =>
    page.evaluate(
      async (schedule) => {
        const { playground } = await import("../../kvs-zoo.js");
        const { Run } = await playground();
        return new Run({ schedule }).link;
      },
      requests("raft", count),
    ),
  );
}

async function openLink(site, count) {
  const link = await linkAfter(site, count);
  return measure(site, "/", async (page, time) => {
    await page.getByTestId("front-puzzle").waitFor();
    return time("follow", link, "main:not(:has([data-testid=seek-progress])) [data-testid=seek]");
  });
}

async function useTool(site, count, tool, result) {
  const link = await linkAfter(site, count);
  return measure(site, `/#${link}`, async (page, time) => {
    await page.locator("[data-node]").first().waitFor();
    await page.getByTestId("seek-progress").waitFor({ state: "detached" });
    return time("click", tool, result);
  });
}

/** Like `processFeatures`. */
export function pageFeatures(site) {
  const scene = requests("raft", 6, true);
  return [
    ["page: open a link with N requests", 50, (size) => openLink(site, size)],
    ["page: Share after N requests", 50, (size) => useTool(site, size, "open-share", "[data-testid=copy-link]")],
    ["page: Embed after N requests", 50, (size) => useTool(site, size, "open-embed", "[data-testid=copy-block]")],
    ["page: a timeline of N requests", 50, (size) => useTool(site, size, "show-figure", ".figure-box svg")],
    ["element: a scene of N requests", 20, (size) => embed(site, [requests("raft", size, true)])],
    ["element: N scenes at once", 3, (size) => embed(site, Array(size).fill(scene))],
  ];
}
