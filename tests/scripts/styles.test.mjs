// The styles of exported pictures are generated, and committed so that kvs-draw compiles without Node.js.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { withPlainColors } from "../../scripts/build/styles.mjs";
import { read, root } from "../../scripts/build/tools.mjs";

/** CSS that an image viewer may not support: variables, color schemes, transparent colors and at-rules. */
const BROWSER_ONLY_CSS = /--|light-dark|transparent|#(\w{4}|\w{8})\b|@/;

for (const name of ["stage.css", "sheet.css", "figures.css"]) {
  const generated = withPlainColors(name);

  test(`the generated ${name} needs no browser`, () => {
    assert.doesNotMatch(generated, BROWSER_ONLY_CSS);
  });

  test(`the committed ${name} is up to date`, () => {
    const path = `crates/kvs-draw/styles/plain/${name}`;
    if (process.env.KVS_BLESS) writeFileSync(join(root, path), generated);

    assert.equal(read(path), generated, `${path} is out of date: run KVS_BLESS=1 node tests/scripts/styles.test.mjs`);
  });
}
