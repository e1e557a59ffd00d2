// A listing finds its functions and its rules in the text of a file.
import assert from "node:assert/strict";
import { test } from "node:test";
import { functionOf, rulesIn } from "../../kvs-web/code/listing.js";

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
    }
}`;

test("a rule guards a block only if it is the whole condition", () => {
  assert.deepEqual(rulesIn(functionOf(file, "on_vote").text), [
    { ident: "Majority", index: 2, guarded: [3] },
    { ident: "KeepVote", index: 7, guarded: [] },
    { ident: "SyncFirst", index: 7, guarded: [] },
  ]);
});
