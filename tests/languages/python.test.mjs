// Programs in Python, which `--exec` runs as processes.
import assert from "node:assert/strict";
import { test } from "node:test";
import { kvsZoo } from "../js/command.mjs";
import { folder, templates, write } from "../js/sources.mjs";

test("the template echo.py runs as a process of its own", () => {
  const { status, stdout, stderr } = kvsZoo(
    templates,
    "judge",
    "echo.py",
    "--challenge",
    "echo",
    "--exec",
    "--seeds",
    "1",
  );
  assert.deepEqual([status, stdout], [0, "passed\n"], stderr);
  assert.match(stderr, /runs in real time/);
});

test("a process that ends is a failure", () => {
  write("ends.py", "import sys\nsys.exit('no luck')\n");
  const { stdout } = kvsZoo(folder, "judge", "ends.py", "--exec", "--seeds", "1");
  assert.match(stdout, /^failed: run 1 of ends\.py\n\n.* has stopped: it has ended with exit code 1/);
  assert.match(stdout, /There is no link/);
});
