// A listing finds its functions, its hole and its rules in the text of a file.
import assert from "node:assert/strict";
import { test } from "node:test";
import { functionOf, holeOf, rulesIn } from "../../kvs-web/code/listing.js";

const file = `impl Raft {
    /// Counts a vote.
    fn on_vote(&mut self, cx: &mut Cx<'_>) {
        if cx.rule(Rule::Majority, self.count(")") < majority(cx)) {
            return;
        } else {
            lead(); // Not cx.rule(Rule::Other, true).
        }
        if !cx.rule(Rule::KeepVote, a > b) || cx.rule(Rule::SyncFirst, true) {
            forget();
        }
        // Your code begins here.
        if done {
            rest();
        }
        // Your code ends here.
    }
}`;

test("a rule guards a block only if it is the whole condition", () => {
  assert.deepEqual(rulesIn(functionOf(file, "on_vote").text), [
    { ident: "Majority", index: 2, guarded: [3] },
    { ident: "KeepVote", index: 7, guarded: [] },
    { ident: "SyncFirst", index: 7, guarded: [] },
  ]);
});

test("a hole gives back the code that it is filled with", () => {
  const hole = holeOf(file);
  assert.deepEqual([hole.above, hole.below, hole.code], [12, 16, "if done {\n    rest();\n}"]);
  assert.equal(hole.fill(hole.code), file);
  for (const code of ["", "\n", "  a\n\nb"]) assert.equal(holeOf(hole.fill(code)).code, code);
  assert.equal(holeOf(file.replace("ends here", "")), undefined);
});

test("a function keeps its end while the braces in its hole don't match", () => {
  for (const code of ["if a {", "}"]) {
    const { first, text } = functionOf(holeOf(file).fill(code), "on_vote");
    assert.deepEqual([first, text.endsWith("here.\n    }")], [2, true]);
  }
});
