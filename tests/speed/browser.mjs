// Serves the built site, and opens its pages in Chromium.
import { execSync } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";
import { chromium } from "playwright-core";
import sirv from "sirv";

export const LAPTOP = { viewport: { width: 1366, height: 768 } };
export const PHONE = { viewport: { width: 390, height: 700 }, deviceScaleFactor: 2, isMobile: true, hasTouch: true };
const SLOWDOWN = 4;

export class Site {
  static async start() {
    const server = createServer(sirv(process.env.KVS_ZOO_DIST ?? "target/dist")).listen(0, "127.0.0.1");
    await once(server, "listening");
    const executablePath = execSync("command -v chromium || command -v google-chrome", { encoding: "utf8" }).trim();
    return new Site(server, await chromium.launch({ executablePath }));
  }

  constructor(server, browser) {
    this.server = server;
    this.browser = browser;
  }

  /** Opens a page as a new visitor, and returns what `use` makes of it. */
  async visit(path, device, use) {
    const context = await this.browser.newContext({ ...device, serviceWorkers: "block" });
    try {
      const page = await context.newPage();
      await page.goto(`http://127.0.0.1:${this.server.address().port}/${path}`);
      return await use(page);
    } finally {
      await context.close();
    }
  }

  async stop() {
    await this.browser.close();
    this.server.close();
  }
}

/** Gives a page the processor of a cheap phone. */
export async function slowDown(page) {
  const session = await page.context().newCDPSession(page);
  await session.send("Emulation.setCPUThrottlingRate", { rate: SLOWDOWN });
}

/** Scrolls to a scene of the open chapter, waits until it is live, and returns its locator. */
export async function goToScene(page, name) {
  const scene = page.locator(`kvs-zoo[src$="scenes/${name}.kvs"]`).first();
  await scene.evaluate((element) => {
    element.closest("details")?.setAttribute("open", "");
    element.scrollIntoView({ behavior: "instant", block: "end" });
  });
  await scene.getByTestId("embedded").waitFor();
  return scene;
}
