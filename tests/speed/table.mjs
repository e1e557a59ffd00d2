// Prints the tables of book/src/reference/benchmarks.md.

/** Prints the head of a table. The columns after the first are aligned to the right. */
export function printHead(first, ...others) {
  printRow(first, ...others);
  console.log(`|---|${"--:|".repeat(others.length)}`);
}

export function printRow(...cells) {
  console.log(`| ${cells.join(" | ")} |`);
}

export function duration(ms) {
  return ms < 1000 ? `${Math.round(ms)} ms` : `${(ms / 1000).toFixed(1)} s`;
}

/** Returns the smallest of some numbers that at least this share of them doesn't exceed. */
export function quantile(numbers, share) {
  return numbers.toSorted((left, right) => left - right)[Math.ceil(share * numbers.length) - 1];
}

export const median = (numbers) => quantile(numbers, 0.5);

/** Whether a row is to be measured: `KVS_ROWS` can name a part of its label. */
export const isSelected = (label) => label.includes(process.env.KVS_ROWS ?? "");
