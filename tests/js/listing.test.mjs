// The small Rust parser behind the code listings. A "rule" is a safety check, `cx.rule`, that a reader can turn off.
import assert from "node:assert/strict";
import { test } from "node:test";
import { functionOf, rulesIn } from "../../kvs-web/code/listing.js";
import { tokens } from "../../kvs-web/code/rust.js";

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
  const { text } = functionOf(file, "on_vote");

  // `index` and `guarded` are line numbers, where the doc comment is line 0.
  assert.deepEqual(rulesIn(text), [
    { ident: "Majority", index: 2, guarded: [3] },
    { ident: "KeepVote", index: 7, guarded: [] },
    { ident: "SyncFirst", index: 7, guarded: [] },
  ]);
});

test("the tokenizer ignores braces in literals and comments", () => {
  const source = String.raw`fn f<'a>() { ("}\"}", r#"}"}"#, b'}', 'é', '\'', '\u{7d}'); /* } /* } */ } */ } // }`;

  const braces = tokens(source).filter(({ kind, text }) => kind === "sign" && "{}".includes(text));

  assert.equal(braces.map(({ text }) => text).join(""), "{}");
});
