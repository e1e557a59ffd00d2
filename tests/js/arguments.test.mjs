// Which arguments a `Run` accepts.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Run, attributes } from "./program.mjs";

test("an invalid setting throws an error that names it", () => {
  for (const [settings, message] of [
    [{ store: "elephant" }, /There is no store `elephant`; there are local, /],
    [{ colour: "red" }, /There is no attribute `colour`; there are preset, store, /],
    [{ seed: [1] }, /`seed` must be a string, a number or a boolean/],
  ]) {
    assert.throws(() => new Run(settings), { name: "Error", message }, JSON.stringify(settings));
  }
});

test("an invalid call throws without changing the run", () => {
  const run = new Run({ seed: 3 });
  const before = run.link;
  const cases = [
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
