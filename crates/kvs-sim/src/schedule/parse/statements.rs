//! [`Cursor::statements`] parses a line after a schedule's header. It picks a grammar rule by the line's keyword.
//!
//! Most lines become a single [`Statement`]. A few are shorthands that the parser expands: for example, `reboot R1`
//! becomes a crash and a restart.

use alloc::vec::Vec;

use kvs_process::disk::FileDamage;
use kvs_process::routing::view::{Shard, ShardName};
use kvs_process::time::Time;

use super::cursor::{Cursor, Parsed};
use super::header::HEADER_KEYWORDS;
use crate::Input;
use crate::input::FILL_MAX;
use crate::schedule::tokens::parse_fate;
use crate::schedule::{ParseProblem, ServerFault, Statement, Task};

impl Cursor<'_> {
    /// Parses a statement, or a shorthand for several statements.
    pub(super) fn statements(&mut self) -> Parsed<Vec<Statement>> {
        if let Some(statements) = self.message_statements()? {
            return Ok(statements);
        }
        if self.take_word("reboot") {
            let node = self.server()?;
            return Ok(vec![
                Statement::Act(Input::Crash(node)),
                Statement::Act(Input::Restart(node)),
            ]);
        }
        if self.take_word("exchange") {
            return self.exchange();
        }

        let has_client_prefix = self.is_followed_by(":");
        let client = self.client_prefix()?;
        let Some(keyword) = self.peek_word() else {
            return self.expected_statement();
        };
        if keyword == "txn" {
            return self.transaction(client);
        }

        self.advance();
        let statement = if self.operation_verbs().any(|verb| verb == keyword) {
            self.call(client, keyword)?
        } else if matches!(keyword, "subscribe" | "unsubscribe") {
            self.watch(client, keyword)?
        } else if has_client_prefix {
            self.step_back();
            let verbs: Vec<&str> = self.operation_verbs().collect();
            return self.expected(format!("an operation: {}", verbs.join(", ")));
        } else {
            self.statement_without_client(keyword)?
        };
        Ok(vec![statement])
    }

    /// Parses the rest of a statement that takes no client prefix. `keyword` has just been consumed.
    fn statement_without_client(&mut self, keyword: &str) -> Parsed<Statement> {
        Ok(match keyword {
            "fill" => Statement::Act(Input::Fill(self.key_count(FILL_MAX)?)),
            "traffic" => Statement::Act(Input::Traffic(self.traffic()?)),
            "open-traffic" => Statement::Act(Input::OpenTraffic(self.open_traffic()?)),

            "view" => self.view()?,
            "join" => Statement::Join(self.servers()?),
            "leave" => Statement::Leave(self.servers()?),
            "lost" => Statement::Act(Input::Lost(self.shard_name()?)),

            "cut" => Statement::Act(Input::Cut(self.links()?)),
            "heal" if self.is_at_end() => Statement::Act(Input::HealAll),
            "heal" => Statement::Act(Input::Heal(self.links()?)),
            "connect" => self.connect()?,
            "isolate" => self.server_fault(ServerFault::Isolate)?,
            "crash" => self.server_fault(ServerFault::Crash)?,
            "restart" => Statement::Act(Input::Restart(self.server()?)),
            "wipe" => Statement::Act(Input::Wipe(self.server()?)),
            "zero-file" => self.damage_file(FileDamage::Zeroed)?,
            "cut-file" => self.damage_file(FileDamage::Cut)?,
            "remove-file" => self.damage_file(FileDamage::Removed)?,
            "flip-bit" => self.flip_bit()?,
            "pause" => self.server_fault(ServerFault::Pause)?,
            "resume" => Statement::Act(Input::Resume(self.server()?)),
            "slow" => self.slow()?,
            "clock" => self.clock()?,
            "links" => self.link_options()?,
            "packet-loss" => self.packet_loss()?,
            "fire" => Statement::Act(Input::Fire {
                timer: self.timer()?,
                node: self.node()?,
            }),
            "timeout" => Statement::Timeout(self.server()?),
            "by-hand" => Statement::Act(Input::ByHand(!self.take_word("off"))),
            "drop" if self.take_word("next") => Statement::Act(Input::DropNext(self.pattern()?)),

            "run" => Statement::Run(self.span()?),
            "await" => self.await_statement()?,
            "step" if self.is_at_end() => Statement::Step(1),
            "step" => Statement::Step(self.number("a number of events")?),
            "at" => self.at()?,
            "settle" => Statement::Settle,

            "say" => Statement::Say(self.prose("a caption")?),
            "ask" => Statement::Ask {
                question: self.prose("a question")?,
                answers: Vec::new(),
            },
            "task" | "puzzle" => {
                let text = self.prose("a task")?;
                Statement::Task(Task {
                    text,
                    goals: Vec::new(),
                    done: None,
                    conditional_done: Vec::new(),
                    is_puzzle: keyword == "puzzle",
                })
            }
            "set" => self
                .assignment()
                .map(|(option, value)| Statement::Set { option, value })?,
            "note" => Statement::Note {
                node: self.node()?,
                text: self.prose("a note")?,
            },
            "expect" => self.expectation()?,

            _ => match parse_fate(keyword) {
                Some(fate) => self.message_statement(fate)?,
                None => return self.reject_keyword(keyword),
            },
        })
    }

    /// Fails because `keyword`, which has just been consumed, doesn't start a statement.
    fn reject_keyword(&mut self, keyword: &str) -> Parsed<Statement> {
        self.step_back();
        if HEADER_KEYWORDS.contains(&keyword) {
            return self.fail(ParseProblem::LateHeader(keyword.into()));
        }
        self.expected_statement()
    }

    fn expected_statement<T>(&self) -> Parsed<T> {
        self.expected("a statement, such as put, get, cut, heal, crash, run, say or expect")
    }

    /// Parses the rest of a line such as `view 3: A = A1 A2 | B = B1 -> C2`. The epoch (`3:`) and the recipients
    /// (`-> C2`) are optional.
    fn view(&mut self) -> Parsed<Statement> {
        let mut epoch = None;
        if self.is_followed_by(":") {
            epoch = Some(self.number("an epoch, such as 2")?);
            self.expect_sign(":")?;
        }

        let mut shards = vec![self.shard()?];
        while self.take_sign("|") {
            shards.push(self.shard()?);
        }

        let to = if self.take_sign("->") {
            self.nodes()?
        } else {
            Vec::new()
        };
        Ok(Statement::View { epoch, shards, to })
    }

    /// Parses a shard with its servers, such as `A = A1 A2`.
    fn shard(&mut self) -> Parsed<Shard> {
        let name = self.shard_name()?;
        self.expect_sign("=")?;
        let mut nodes = vec![self.server()?];
        while self.take_sign(",") || self.peek_word().is_some() {
            nodes.push(self.server()?);
        }
        Ok(Shard {
            name,
            nodes: nodes.into(),
        })
    }

    fn shard_name(&mut self) -> Parsed<ShardName> {
        self.parse_word("the name of a shard, such as A", ShardName::new)
    }

    /// Parses the rest of a line such as `at 1.5s after 2`.
    fn at(&mut self) -> Parsed<Statement> {
        let time = Time::ZERO + self.span()?;
        let events = if self.take_word("after") {
            Some(self.number("a number of events")?)
        } else {
            None
        };
        Ok(Statement::At { time, events })
    }
}
