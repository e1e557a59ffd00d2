// Measures how long users wait, and prints a table for each named group. `scripts/bench` builds what this needs.
import { Site } from "./browser.mjs";
import { printGrowth } from "./growth.mjs";
import { printPhone } from "./phone.mjs";
import { printRefutations } from "./refutations.mjs";
import { printStage } from "./stage.mjs";

const GROUPS = { growth: printGrowth, phone: printPhone, stage: printStage, refutations: printRefutations };

const names = process.argv.slice(2);
const unknown = names.find((name) => !Object.hasOwn(GROUPS, name));
if (unknown) {
  console.error(`'${unknown}' needs a run of its own: these groups go together: ${Object.keys(GROUPS).join(", ")}.`);
  process.exit(1);
}

const site = await Site.start();
try {
  for (const name of names) {
    await GROUPS[name](site);
    console.log();
  }
} finally {
  await site.stop();
}
