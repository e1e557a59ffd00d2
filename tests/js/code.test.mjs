// The build extracts excerpts from the Rust sources, so that the page can show the code behind each event and rule.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { test } from "node:test";
import { functionAround } from "../../kvs-web/code/listing.js";
import { excerpts } from "../../scripts/build/files.mjs";

const root = resolve(import.meta.dirname, "../..");
const { files, rules } = await import(`data:text/javascript,${encodeURIComponent(await excerpts("book/code"))}`);
const sourceOf = (path) => readFileSync(join(root, path), "utf8");
const linesOf = (path) => sourceOf(path).split("\n");

/** Returns the matches in the stores' production code, each as `path:line:text`. */
function grep(pattern) {
  const args = ["-rnE", pattern, "crates/kvs-process/src", "kvs-core/src", "--exclude=test*", "--exclude-dir=tests"];
  return execFileSync("grep", args, { cwd: root, encoding: "utf8" }).trim().split("\n");
}

/** Parses a place of the form `path:line`. */
function parsePlace(place) {
  const [path, line] = place.split(":");
  return { path, line: Number(line) };
}

/** Returns the variants in the `rules!` macros of a file. */
function rulesDeclaredIn(path) {
  const macros = sourceOf(path).match(/^rules! \{$.*?^\}$/gms) ?? [];
  return macros.flatMap((body) => body.match(/^ {8}\w+ =/gm));
}

/** Returns the path and the text of the first line that checks a rule. */
function firstCheckOf(rule) {
  const { path, line } = parsePlace(rule.places[0]);
  return `${path}: ${linesOf(path)[line - 1]}`;
}

test("each call that causes an event has its whole function as an excerpt", () => {
  const calls = grep(String.raw`^[^/]*\bcx\..*\b(send|mark|reply|broadcast|answer|execute|changed)\(`);
  assert.ok(calls.length > 200, `only ${calls.length} calls were found`);

  for (const call of calls) {
    const { path, line } = parsePlace(call);
    const excerpt = functionAround(files[path] ?? [], line);
    assert.ok(excerpt, `no excerpt has ${call}`);

    const lines = excerpt.text.split("\n");
    const start = excerpt.first - 1;
    assert.deepEqual(lines, linesOf(path).slice(start, start + lines.length));
    // rustfmt indents the closing brace of a function like its first line.
    const [indent] = /^ */.exec(lines[0]);
    assert.equal(lines.indexOf(`${indent}}`), lines.length - 1, call);
  }
});

test("all safety rules are extracted", () => {
  const inMacros = Object.keys(files).flatMap(rulesDeclaredIn);
  const asOptions = grep(String.raw`option\(SAFETY`);

  assert.equal(rules.length, inMacros.length + asOptions.length);
});

test("each safety rule has an excerpt that checks it", () => {
  assert.notEqual(rules.length, 0);

  for (const { name, places } of rules) {
    assert.notEqual(places.length, 0, `no line checks ${name}`);
    const { path, line } = parsePlace(places[0]);
    assert.ok(functionAround(files[path], line), `no excerpt has the check of ${name}`);
  }
});

test("a rule points to the line that checks it", () => {
  const rule = rules.find(({ name }) => name === "vote-once");

  assert.match(firstCheckOf(rule), /raft\/election\.rs.*cx\.rule\(Rule::VoteOnce/);
});

test("rules of the same name point into their own stores", () => {
  const checks = rules.filter(({ name }) => name === "vote-once").map(firstCheckOf);

  assert.match(checks.join("\n"), /kvs-core\/.*Rule::VoteOnce.*\n.*book\/code\/.*VoteOnce/);
});
