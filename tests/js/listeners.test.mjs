// A script can subscribe to the changes of a `Run`.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Run } from "./program.mjs";

/** Returns a run, and what a listener has got from an input and a seek. */
function listenToAPut() {
  const run = new Run();
  const changes = [];
  const subscription = run.subscribe((change) => changes.push(change));
  run.input("put x=1 -> R1");
  run.seek(1000);
  return { run, changes, subscription };
}

test("a listener is called once for each change", () => {
  const { changes } = listenToAPut();

  const times = changes.map(({ now }) => now);
  assert.deepEqual(times, [0, 1000]);
});

test("an input is reported as a change of the recording", () => {
  const [input] = listenToAPut().changes;

  assert.equal(input.recording, true);
});

test("the changes together have each event of the trace", () => {
  const { run, changes } = listenToAPut();

  const [input, seek] = changes;
  assert.match(seek.happened.map(({ words }) => words).join("\n"), /Berlin gets/);
  assert.equal(input.happened.length + seek.happened.length, run.trace().length);
});

test("a listener gets nothing after it has unsubscribed", () => {
  const { run, changes, subscription } = listenToAPut();
  const before = [...changes];

  run.unsubscribe(subscription);
  run.stepBack();

  assert.deepEqual(changes, before);
});
