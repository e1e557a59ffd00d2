// The package's class `Run`, without a page. Times are in milliseconds, and R1 to R3 are Berlin, Tokyo and Lima.
// `scripts/test package` runs this.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { pathToFileURL } from "node:url";
import { resolve } from "node:path";
import { test } from "node:test";

const folder = resolve(process.env.KVS_ZOO_PACKAGE ?? "target/package");
const { default: init, Run, attributes } = await import(pathToFileURL(`${folder}/playground.js`));
await init({ module_or_path: await readFile(`${folder}/playground_bg.wasm`) });

/** Long enough for every message to arrive. */
const SETTLED = 20_000;

const STALE_READ = `isolate R1
put x=1 -> R1 expect ok
C2: get x -> R3 expect none`;

const newRun = () => new Run({ store: "replicated", seed: 42, options: "replicas=3" });

function runWithPutInFlight() {
  const run = newRun();
  run.input("put color=red -> R1; run 5ms");
  return run;
}

/** Returns a run with two inputs. Its seed is the largest one, which a JavaScript number can't hold. */
function partitionedRun() {
  const run = new Run({ seed: "18446744073709551615" });
  run.input("cut R1 | R2 R3");
  run.input("put x=1 -> R1; run 2s");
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

test("verdicts ignore operations that are still in the future", () => {
  const run = new Run({ schedule: STALE_READ, at: "0s" });

  const broken = run.verdicts().filter(({ verdict }) => verdict === "broken");

  assert.deepEqual(broken, []);
});

test("a verdict names the operations that break its guarantee", () => {
  const run = new Run({ schedule: STALE_READ, at: "0s" });
  run.seek(SETTLED);

  const judgment = run.verdicts().find(({ guarantee }) => guarantee === "linearizable");

  assert.equal(judgment.verdict, "broken");
  assert.equal(judgment.isClaimed, false);
  assert.equal(judgment.isBreach, false);
  assert.notEqual(judgment.why.length, 0);
  assert.notEqual(judgment.operations.length, 0);
  for (const index of judgment.operations) assert.ok(run.history()[index], `there is no operation ${index}`);
});

test("a listener gets each change once", () => {
  const run = new Run();
  const changes = [];
  run.subscribe((change) => changes.push(change));

  run.input("put x=1 -> R1");
  run.seek(1000);

  assert.equal(changes.length, 2);
  const [input, seek] = changes;
  assert.equal(input.recording, true);
  assert.equal(input.now, 0);
  assert.match(seek.happened.map(({ words }) => words).join("\n"), /Berlin gets/);
  assert.equal(input.happened.length + seek.happened.length, run.trace().length);
});

test("a listener gets nothing after it has unsubscribed", () => {
  const run = runWithPutInFlight();
  run.seek(1000);
  const changes = [];
  const subscription = run.subscribe((change) => changes.push(change));

  run.unsubscribe(subscription);
  run.stepBack();

  assert.deepEqual(changes, []);
});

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

test("the picture of a run is an SVG that needs no browser", () => {
  const svg = new Run({ store: "raft" }).svg(640, 400);

  assert.match(svg, /^<svg .*viewBox="0 0 .*<\/svg>$/s);
  assert.match(svg, /data-node="Berlin"/);
  assert.doesNotMatch(svg, /var\(|light-dark/);
});

test("an invalid call throws without changing the run", () => {
  const run = new Run({ seed: 3 });
  const before = run.link;
  const cases = [
    [() => new Run({ store: "elephant" }), /There is no store `elephant`; there are local, /],
    [() => new Run({ colour: "red" }), /There is no attribute `colour`; there are preset, store, /],
    [() => new Run({ seed: [1] }), /`seed` must be a string, a number or a boolean/],
    [() => run.load({ options: "replicas=9000" }), /from 1 to 1000/],
    [() => run.input("jump"), /Line 1, column 1: expected a statement/],
    [() => run.input("crash R9"), /Line 1, column 7/],
    [() => run.seek(-1), /from 0 to a day/],
    [() => run.seek(Number.NaN), /from 0 to a day/],
    [() => run.light("elephant"), /`elephant` is no node, link or message/],
    [() => run.svg(1, 1), /must be 100 to 10000 pixels/],
  ];

  for (const [call, message] of cases) {
    assert.throws(call, { name: "Error", message }, String(call));
    assert.equal(run.link, before, String(call));
  }
});

test("`attributes` lists the settings that a run accepts", () => {
  const names = attributes();

  for (const name of ["store", "schedule", "seed", "run", "autoplay"])
    assert.ok(names.includes(name), `${name} is not in ${names}`);
});
