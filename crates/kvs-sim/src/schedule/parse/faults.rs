//! Parses the statements that inject faults into servers, disks, clocks and the network.
//!
//! Each statement is parsed by a method of [`Cursor`], which starts after the keyword. Faults that take only a server
//! or a set of links, such as `wipe` and `cut`, need no method of their own.

use alloc::string::ToString;
use alloc::vec::Vec;

use kvs_process::disk::FileDamage;
use kvs_process::options::{OptionKind, OptionValue, Options, parse_span};
use kvs_process::process::NodeId;
use kvs_process::random::Probability;
use kvs_process::store::{DistinctOptions, LinkOptions};

use super::cursor::{Cursor, Parsed};
use crate::schedule::{ParseProblem, ServerFault, Statement};
use crate::{CLOCK_SPEEDS, Input, SLOWDOWN_MAX};

impl Cursor<'_> {
    /// Parses the rest of a line such as `crash R1` or `isolate leader`.
    pub(super) fn server_fault(&mut self, fault: ServerFault) -> Parsed<Statement> {
        if fault == ServerFault::Isolate && self.config().servers == 1 {
            return self.expected("a server, in a store with more than one");
        }
        // An author may have given a server the name "Leader".
        if self.peek_node().is_none() && self.peek_word() == Some("leader") {
            if self.config().sharding.is_some() {
                return self.expected("a server's name, because a sharded store has no single leader");
            }
            self.advance();
            return Ok(Statement::AtLeader(fault));
        }
        Ok(Statement::Act(fault.input(self.server()?, self.config())))
    }

    /// Parses the rest of `connect C1 -> R2`, or of `connect C1`.
    pub(super) fn connect(&mut self) -> Parsed<Statement> {
        let client = self.client()?;
        let server = if self.take_sign("->") {
            Some(self.server()?)
        } else {
            None
        };
        Ok(Statement::Act(Input::Connect { client, server }))
    }

    /// Parses the rest of a line such as `zero-file R2 100`: a server, and the offset of a byte on its disk.
    pub(super) fn damage_file(&mut self, how: FileDamage) -> Parsed<Statement> {
        let node = self.server()?;
        let byte = self.number("the number of a byte, such as 100")?;
        Ok(Statement::Act(Input::DamageFile { node, how, byte }))
    }

    /// Parses the rest of a line such as `flip-bit R2 100`.
    pub(super) fn flip_bit(&mut self) -> Parsed<Statement> {
        let node = self.server()?;
        let byte = self.number("the number of a byte, such as 100")?;
        Ok(Statement::Act(Input::FlipBit { node, byte }))
    }

    /// Parses the rest of a line such as `slow R2 20ms`.
    pub(super) fn slow(&mut self) -> Parsed<Statement> {
        let node = self.server()?;
        let by = self.parse_word("a time up to 1s, such as 20ms", |word| {
            parse_span(word).filter(|by| *by <= SLOWDOWN_MAX)
        })?;
        Ok(Statement::Act(Input::Slow { node, by }))
    }

    /// Parses the rest of a line that sets a clock's offset (`clock R1 -500ms`) or its speed (`clock R1 110%`).
    pub(super) fn clock(&mut self) -> Parsed<Statement> {
        // A client's clock can only be set if clients run transactions, because they may then use their clocks for
        // timestamps.
        let node = if self.config().clients_run_transactions() {
            self.node()?
        } else {
            self.server()?
        };

        let expected = "an offset, such as +500ms or -2s, or a speed from 1% to 10000%";
        let input = self.parse_word(expected, |word| parse_clock_change(node, word))?;
        Ok(Statement::Act(input))
    }

    /// Parses the rest of a line such as `links loss=10%` or `links R1 -> R2 loss=100%`.
    pub(super) fn link_options(&mut self) -> Parsed<Statement> {
        let starts_with_links = !self.is_followed_by("=") && self.peek_node().is_some();
        let links = if starts_with_links { Some(self.links()?) } else { None };

        let known: Vec<&str> = LinkOptions::default()
            .specs()
            .into_iter()
            .map(|option| option.name)
            .collect();
        let mut given = DistinctOptions::default();
        let mut changes = Vec::new();
        while changes.is_empty() || !self.is_at_end() {
            let word = self.peek_word().unwrap_or_default();
            if !known.iter().any(|name| name.eq_ignore_ascii_case(word)) {
                let is_first_argument = links.is_none() && changes.is_empty();
                let alternative = if is_first_argument {
                    "links, such as R1 -> R2, or "
                } else {
                    ""
                };
                return self.expected(format!("{alternative}an option of links ({})", known.join(", ")));
            }

            // Try the option on a copy of the configuration, so that an invalid value is reported before the run.
            let mut scratch = self.config().clone();
            changes.push(self.apply_option(&mut scratch, &mut given)?);
        }
        Ok(Statement::Links { links, changes })
    }

    /// Parses the rest of a line such as `packet-loss requests=20% replies=5%`. One of the two rates may be omitted.
    pub(super) fn packet_loss(&mut self) -> Parsed<Statement> {
        let mut requests = None;
        let mut replies = None;
        loop {
            let name = self.peek_word().unwrap_or_default();
            let rate = match name {
                "requests" => &mut requests,
                "replies" => &mut replies,
                _ => return self.expected("`requests=` or `replies=`"),
            };
            if rate.is_some() {
                return self.fail(ParseProblem::Duplicate(name.into()));
            }
            self.advance();
            self.expect_sign("=")?;
            *rate = Some(self.probability()?);

            if self.is_at_end() {
                return Ok(Statement::PacketLoss { requests, replies });
            }
        }
    }

    fn probability(&mut self) -> Parsed<Probability> {
        let kind = OptionKind::Percent;
        self.parse_word(&kind.to_string(), |word| match kind.parse(word)? {
            OptionValue::Percent(probability) => Some(probability),
            _ => None,
        })
    }
}

fn parse_clock_change(node: NodeId, word: &str) -> Option<Input> {
    if let Some(percent) = word.strip_suffix('%') {
        let percent = percent.parse().ok().filter(|percent| CLOCK_SPEEDS.contains(percent))?;
        return Some(Input::ClockSpeed { node, percent });
    }
    let offset_us = parse_offset_us(word)?;
    Some(Input::Clock { node, offset_us })
}

/// Parses a duration with an optional sign, such as `-500ms`, into microseconds.
fn parse_offset_us(word: &str) -> Option<i64> {
    if let Some(magnitude) = word.strip_prefix('-') {
        return 0_i64.checked_sub_unsigned(parse_span(magnitude)?.as_us());
    }
    let magnitude = word.strip_prefix('+').unwrap_or(word);
    i64::try_from(parse_span(magnitude)?.as_us()).ok()
}
