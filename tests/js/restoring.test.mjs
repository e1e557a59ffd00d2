// The ways in which a script gets an earlier `Run` back.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Run } from "./program.mjs";

/** Returns a run with two inputs. Its seed is the largest one, which a JavaScript number can't hold. */
function partitionedRun() {
  const run = new Run({ seed: "18446744073709551615" });
  run.input("cut R1 | R2 R3");
  run.input("put x=1 -> R1; run 2s");
  return run;
}

test("a link restores its run", () => {
  const run = partitionedRun();

  const restored = new Run({ run: run.link });

  assert.equal(restored.link, run.link);
  assert.deepEqual(restored.state(), run.state());
});

test("a schedule restores its run", () => {
  const run = partitionedRun();

  const restored = new Run({ schedule: run.schedule, at: "2s" });

  assert.equal(restored.link, run.link);
  assert.deepEqual(restored.state(), run.state());
});

test("redo restores an input that was undone", () => {
  const run = partitionedRun();
  // Two links, each in both directions.
  assert.equal(run.state().cuts.length, 4);

  run.undo();
  run.undo();
  assert.equal(run.state().cuts.length, 0);

  run.redo();
  assert.equal(run.state().cuts.length, 4);
});
