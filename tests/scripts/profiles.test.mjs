// The filters in `.config/nextest.toml` name only tests that exist.
// A filter with several alternatives still passes after one of them has been renamed, and silently runs fewer tests.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { test } from "node:test";

const cwd = resolve(import.meta.dirname, "../..");

function isDefined(name) {
  const definition = `^(pub.* )?mod ${name};|^fn [a-z0-9_]*${name}`;
  const search = ["-r", "-q", "-E", "--include=*.rs", "--exclude-dir=target", "--exclude-dir=src", definition, "."];
  return spawnSync("grep", search, { cwd }).status === 0;
}

test("each name in a profile of nextest belongs to a test or a module of tests", () => {
  const profiles = readFileSync(resolve(cwd, ".config/nextest.toml"), "utf8");
  const filters = profiles.match(/(?<=\btest\()\S+/g);
  const names = filters.flatMap((filter) => filter.match(/\w+/g));

  const unknown = names.filter((name) => !isDefined(name));

  assert.deepEqual(unknown, []);
});
