// `Run.verdicts` says which guarantees a run has kept so far.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Run, SETTLED } from "./program.mjs";

const STALE_READ = `isolate R1
put x=1 -> R1 expect ok
C2: get x -> R3 expect none`;

test("verdicts ignore operations that are still in the future", () => {
  const run = new Run({ schedule: STALE_READ, at: "0s" });

  const broken = run.verdicts().filter(({ verdict }) => verdict === "broken");

  assert.deepEqual(broken, []);
});

function linearizabilityAfterAStaleRead() {
  const run = new Run({ schedule: STALE_READ, at: "0s" });
  run.seek(SETTLED);
  return run.verdicts().find(({ guarantee }) => guarantee === "linearizable");
}

test("a stale read breaks linearizability, with the put and the get as its proof", () => {
  const { verdict, operations, why } = linearizabilityAfterAStaleRead();

  assert.equal(verdict, "broken");
  assert.deepEqual(operations, [0, 1]);
  assert.notEqual(why.length, 0, "the verdict has no explanation");
});

test("a broken guarantee is no breach if the store doesn't claim it", () => {
  const { isClaimed, isBreach } = linearizabilityAfterAStaleRead();

  assert.deepEqual({ isClaimed, isBreach }, { isClaimed: false, isBreach: false });
});

test("a run that has dropped its first operations gives no verdicts, and shows how many it has dropped", () => {
  const run = new Run({ store: "local", options: "clients=8" });
  run.input("traffic every 10ms");

  run.seek(300_000);

  assert.throws(() => run.verdicts(), /first operations are no longer kept/);
  assert.notEqual(run.history()[0].number, 0);
});
