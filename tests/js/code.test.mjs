// What the page cuts out of the source code.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { test } from "node:test";
import { functionAround } from "../../kvs-web/code/listing.js";
import { tokens } from "../../kvs-web/code/rust.js";
import { excerpts } from "../../scripts/build/files.mjs";

const root = resolve(import.meta.dirname, "../..");
const { files, rules } = await import(`data:text/javascript,${encodeURIComponent(await excerpts("book/code"))}`);
const linesOf = (path) => readFileSync(join(root, path), "utf8").split("\n");
const grep = (pattern) =>
  execFileSync("grep", ["-rnE", pattern, "kvs-process/src", "kvs-core/src", "--exclude=test*", "--exclude-dir=tests"], {
    cwd: root,
  })
    .toString()
    .trim()
    .split("\n");

test("braces in texts, characters and comments are no signs", () => {
  const source = String.raw`fn f<'a>() { ("}\"}", r#"}"}"#, b'}', 'é', '\'', '\u{7d}'); /* } /* } */ } */ } // }`;
  const braces = tokens(source).filter(({ kind, text }) => kind === "sign" && "{}".includes(text));
  assert.equal(braces.map(({ text }) => text).join(""), "{}");
});

test("each line that sends or marks is in an excerpt, which is a whole function of the file", () => {
  const calls = grep(String.raw`^[^/]*\bcx\..*\b(send|mark|reply|broadcast|answer|execute|changed)\(`);
  assert.ok(calls.length > 200);
  for (const call of calls) {
    const [path, number] = call.split(":");
    const { first, text } = functionAround(files[path] ?? [], Number(number)) ?? assert.fail(call);
    const lines = text.split("\n");
    assert.deepEqual(lines, linesOf(path).slice(first - 1, first - 1 + lines.length));
    // rustfmt puts the end of a function below its beginning.
    const [indent] = /^ */.exec(lines[0]);
    assert.equal(lines.indexOf(`${indent}}`), lines.length - 1, call);
  }
});

test("each safety option has a line", () => {
  const inRules = (text) => text.match(/^rules! \{$.*?^\}$/gms)?.flatMap((body) => body.match(/^ {8}\w+ =/gm)) ?? [];
  const declared = Object.keys(files).flatMap((path) => inRules(linesOf(path).join("\n")));
  assert.equal(rules.length, declared.length + grep(String.raw`option\(SAFETY`).length);
  for (const { name, places } of rules) {
    const [path, number] = places[0]?.split(":") ?? assert.fail(`no line reads ${name}`);
    assert.ok(functionAround(files[path], Number(number)), name);
  }
  const texts = (name) =>
    rules
      .filter((rule) => rule.name === name)
      .map(({ places: [place] }) => `${place} ${linesOf(place.split(":")[0])[place.split(":")[1] - 1]}`);
  assert.match(texts("vote-once")[0], /raft\/election\.rs.*cx\.rule\(Rule::VoteOnce/);
  assert.match(texts("leases-bind").join("\n"), /paxos\/.*Rule::LeasesBind.*\n.*primary_backup\/.*Rule::LeasesBind/);
});
