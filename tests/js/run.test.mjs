// A script can read the state of a `Run` at any moment.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Run, SETTLED } from "./program.mjs";

const newRun = () => new Run({ store: "replicated", seed: 42, options: "replicas=3" });

function runWithPutInFlight() {
  const run = newRun();
  run.input("put color=red -> R1; run 5ms");
  return run;
}

function stateOf(run, server) {
  const node = run.state().nodes.find(({ name }) => name === server);
  return JSON.stringify(node.state);
}

test("a new run starts as it is configured", () => {
  const run = newRun();

  const { nodes, seed } = run.state();
  const names = nodes.map(({ name }) => name);
  assert.deepEqual(names, ["Berlin", "Tokyo", "Lima", "Alice", "Bob"]);
  assert.equal(seed, "42");
  assert.equal(run.now, 0);
});

test("the state shows a request in flight", () => {
  const run = runWithPutInFlight();

  const messages = run.state().messages.map(({ from, to, where }) => ({ from, to, where }));
  assert.deepEqual(messages, [{ from: "Alice", to: "Berlin", where: "travelling" }]);
  assert.equal(run.now, 5);
  assert.doesNotMatch(stateOf(run, "Berlin"), /red/);
});

test("seeking forward completes a put", () => {
  const run = runWithPutInFlight();

  run.seek(SETTLED);

  assert.match(stateOf(run, "Berlin"), /red/);
  assert.match(stateOf(run, "Lima"), /red/);
  const [put] = run.history();
  assert.equal(put.client, "Alice");
  assert.equal(put.outcome, "ok");
  assert.ok(put.ended > put.called, `called at ${put.called}, ended at ${put.ended}`);
});

test("seeking back makes a put pending again", () => {
  const run = runWithPutInFlight();
  run.seek(SETTLED);

  run.seek(0);

  const ends = run.history().map(({ ended }) => ended);
  assert.deepEqual(ends, [null]);
});

test("the picture of a run is an SVG that needs no browser", () => {
  const svg = new Run({ store: "raft" }).svg(640, 400);

  assert.match(svg, /^<svg .*viewBox="0 0 .*<\/svg>$/s);
  assert.match(svg, /data-node="Berlin"/);
  assert.doesNotMatch(svg, /var\(|light-dark/);
});

test("a picture can be pasted into Markdown, and into a page that runs right to left", () => {
  const run = new Run({ schedule: String.raw`title "One.\n\nTwo."` + "\nput x=1 expect ok" });

  for (const svg of [run.svg(720, 400), run.storySvg(720)]) {
    assert.doesNotMatch(svg, /[\n\r]/);
    assert.match(svg, /^<svg [^>]*direction="ltr"/);
  }
});
