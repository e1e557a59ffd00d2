// Times each feature with a usual input, and with one of ten times that size.
import { pageFeatures } from "./pages.mjs";
import { processFeatures } from "./processes.mjs";
import { duration, isSelected, median, printHead, printRow } from "./table.mjs";

const ROUNDS = 3;
/** A measurement that takes longer isn't repeated. */
const REPEATED_MAX_MS = 3_000;

async function measure(runOnce, size) {
  const runs = [await runOnce(size)];
  while (runs.length < ROUNDS && runs[0].ms < REPEATED_MAX_MS) runs.push(await runOnce(size));
  const megabytes = Math.max(...runs.map(({ bytes }) => bytes)) / 1e6;
  return { ms: median(runs.map(({ ms }) => ms)), memory: `${megabytes.toFixed(0)} MB` };
}

export async function printGrowth(site) {
  printHead("feature", "time", "for ten times as much", "growth", "memory", "for ten times as much");
  for (const [label, size, runOnce] of [...processFeatures(), ...pageFeatures(site)]) {
    if (!isSelected(label)) continue;
    const usual = await measure(runOnce, size);
    const large = await measure(runOnce, 10 * size);
    const feature = label.replace(/\bN\b/, size.toLocaleString("en-US"));
    const growth = (large.ms / usual.ms).toFixed(1);
    printRow(feature, duration(usual.ms), duration(large.ms), growth, usual.memory, large.memory);
  }
}
