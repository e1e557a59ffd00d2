//! The methods of [`Cursor`] that parse expectations, which are the assertions of a schedule.
//!
//! They come in two forms. A line such as `expect R1 down` checks the state of the run, and a suffix such as the one in
//! `get x expect none` checks the outcome of an operation. The `goal` of a task has the same grammar as the first form.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::model::{Value, Versioned};
use kvs_process::process::NodeId;
use kvs_process::store::Guarantee;

use super::cursor::{Cursor, Parsed};
use crate::schedule::{ExpectedOutcome, Statement};

impl Cursor<'_> {
    /// Parses the rest of a line that starts with `expect` or `goal`.
    pub(super) fn expectation(&mut self) -> Parsed<Statement> {
        if self.take_word("agree") {
            return Ok(Statement::ExpectAgree(true));
        }
        if self.take_word("disagree") {
            return Ok(Statement::ExpectAgree(false));
        }
        if self.take_word("mark") {
            let mark = self.text("a mark, such as \"stops spreading a rumor\"")?;
            return Ok(Statement::ExpectMark {
                mark,
                node: self.node()?,
            });
        }
        if self.take_word("invariant") {
            let id = self.text("an invariant, such as \"election safety\"")?;
            if !self.take_word("broken") {
                return self.expected("broken");
            }
            return Ok(Statement::ExpectViolation(id));
        }
        if self.take_word("heard") {
            let client = self.client()?;
            let notices = self.notices()?;
            return Ok(Statement::ExpectNotified { client, notices });
        }
        if let Some(guarantee) = self.peek_word().and_then(Guarantee::named) {
            self.advance();
            let holds = self.parse_word("holds or broken", |word| match word {
                "holds" => Some(true),
                "broken" => Some(false),
                _ => None,
            })?;
            return Ok(Statement::ExpectVerdict { guarantee, holds });
        }

        let Some(node) = self.peek_node() else {
            let nodes = self.list_nodes(|_| true);
            return self.expected(format!(
                "a node ({nodes}), agree, disagree, mark, heard, invariant or a guarantee, such as linearizable"
            ));
        };
        self.advance();
        if self.config().is_server(node) {
            self.server_expectation(node)
        } else {
            Ok(Statement::ExpectLast {
                client: node,
                expected: self.expected_outcome()?,
            })
        }
    }

    /// Parses the notifications that a client should have received: `nothing`, or a list of quoted texts.
    fn notices(&mut self) -> Parsed<Vec<String>> {
        if self.take_word("nothing") {
            return Ok(Vec::new());
        }
        self.one_or_more(|cursor| cursor.prose("a notification"))
    }

    /// Parses what is expected of a server: `up`, `down`, or a stored value such as `k = x`.
    fn server_expectation(&mut self, node: NodeId) -> Parsed<Statement> {
        // If more tokens follow, `up` or `down` is the name of a key.
        if self.remaining().len() == 1 {
            if self.take_word("up") {
                return Ok(Statement::ExpectUp { node, up: true });
            }
            if self.take_word("down") {
                return Ok(Statement::ExpectUp { node, up: false });
            }
        }

        let key = self.key()?;
        self.expect_sign("=")?;
        Ok(Statement::ExpectStored {
            node,
            key,
            values: self.values()?,
        })
    }

    /// Parses the outcome of an operation, such as `ok`, `refused @1` or the value that a read returns.
    pub(super) fn expected_outcome(&mut self) -> Parsed<ExpectedOutcome> {
        if self.take_word("nothing") {
            return Ok(ExpectedOutcome::Items(Vec::new()));
        }
        if self.is_followed_by("=") {
            return self.items_outcome();
        }
        if self.is_followed_by("{") && self.take_word("batch") {
            return self.batch_outcome();
        }

        let keyword = self.peek_word();
        self.advance();
        Ok(match keyword {
            Some("ok") => self.version()?.map_or(ExpectedOutcome::Ok, ExpectedOutcome::OkAt),
            Some("refused") => self
                .version()?
                .map_or(ExpectedOutcome::Refused, ExpectedOutcome::RefusedAt),
            Some("unknown-closed") => ExpectedOutcome::UnknownClosed,
            Some("unavailable") => ExpectedOutcome::Unavailable,
            Some("unknown") => ExpectedOutcome::Unknown,
            Some("pending") => ExpectedOutcome::Pending,
            _ => {
                self.step_back();
                self.read_outcome()?
            }
        })
    }

    /// Parses the result of reading several keys, such as `x = 1, y = {2, 3}`.
    fn items_outcome(&mut self) -> Parsed<ExpectedOutcome> {
        let mut items = Vec::new();
        while items.is_empty() || self.take_sign(",") {
            let key = self.key()?;
            self.expect_sign("=")?;
            items.push((key, self.values()?));
        }
        items.sort();
        Ok(ExpectedOutcome::Items(items))
    }

    /// Parses the results of the reads in a batch, such as `{ x, none }`.
    fn batch_outcome(&mut self) -> Parsed<ExpectedOutcome> {
        self.expect_sign("{")?;
        let mut results = Vec::new();
        while !self.take_sign("}") {
            if !results.is_empty() {
                self.expect_sign(",")?;
            }
            results.push(self.values()?);
        }
        Ok(ExpectedOutcome::Batch(results))
    }

    /// Parses the result of reading one key. A single value may be followed by its version, as in `x @1`.
    fn read_outcome(&mut self) -> Parsed<ExpectedOutcome> {
        let values = self.values()?;
        let Some(version) = self.version()? else {
            return Ok(ExpectedOutcome::Values(values));
        };
        let [value] = values.as_slice() else {
            self.step_back();
            return self.expected("one value before its version");
        };
        Ok(ExpectedOutcome::ValueAt(Versioned {
            value: value.clone(),
            version,
        }))
    }

    /// Parses the values of a key: `none`, a single value, or a set such as `{v, w}`. Returns them sorted.
    fn values(&mut self) -> Parsed<Vec<Value>> {
        if self.take_word("none") {
            return Ok(Vec::new());
        }
        if !self.take_sign("{") {
            return Ok(vec![self.value()?]);
        }

        let mut values = Vec::new();
        while !self.take_sign("}") {
            if !values.is_empty() {
                self.take_sign(",");
            }
            values.push(self.value()?);
        }
        values.sort();
        Ok(values)
    }
}
