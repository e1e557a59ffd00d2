//! The methods of [`Cursor`] that parse the statements about messages, and the names of message kinds and timers.
//!
//! A statement such as `drop Rumor from R1 to R2 #2` consists of a [`Fate`], which says what happens to the message, a
//! [`Pattern`], which selects messages by kind, sender and receiver, and a [`MessageChoice`] among the matches.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::client::ClientTimer;
use kvs_process::message::{Message, sharding};
use kvs_process::process::NodeId;
use kvs_process::store::Replication;

use super::cursor::{Cursor, Parsed};
use crate::schedule::tokens::{Token, parse_fate};
use crate::schedule::vocabulary::{list_message_kinds, timer_names};
use crate::schedule::{MessageChoice, Statement};
use crate::{Fate, Pattern};

/// Words with a fixed meaning in message statements. If a protocol doesn't list its kinds of messages, the parser
/// accepts unknown words as kinds, but never these.
const RESERVED_WORDS: [&str; 4] = ["all", "from", "next", "to"];

impl Cursor<'_> {
    /// Parses a line such as `deliver Vote from S2 S3 to S1` into one statement per link. For any other kind of line,
    /// returns `None` and consumes nothing.
    pub(super) fn message_statements(&mut self) -> Parsed<Option<Vec<Statement>>> {
        let Some(fate) = self.peek_word().and_then(parse_fate) else {
            return Ok(None);
        };
        self.advance();

        // Two kinds of line only look like message statements, and are parsed elsewhere: `drop next ...`, and a line
        // whose first word is followed by a colon, which makes it a client's name.
        if self.peek_word() == Some("next") || self.peek() == Some(&Token::Sign(":")) {
            self.step_back();
            return Ok(None);
        }
        if matches!(fate, Fate::Deliver | Fate::Duplicate) && self.peek_word() == Some("all") {
            return self.expected("one message, such as Request from Alice");
        }

        let patterns = self.patterns()?;
        let choice = self.message_choice()?;
        let statement = |pattern| Statement::Message {
            fate,
            pattern,
            choice: choice.clone(),
        };
        Ok(Some(patterns.into_iter().map(statement).collect()))
    }

    /// Parses the rest of a message statement that has at most one sender and one receiver.
    pub(super) fn message_statement(&mut self, fate: Fate) -> Parsed<Statement> {
        let pattern = self.pattern()?;
        let choice = self.message_choice()?;
        Ok(Statement::Message { fate, pattern, choice })
    }

    /// Parses the rest of `await Vote from Lima to Berlin #2`.
    pub(super) fn await_statement(&mut self) -> Parsed<Statement> {
        let pattern = self.pattern()?;
        let count = self.message_number()?.unwrap_or(1);
        Ok(Statement::Await { pattern, count })
    }

    /// Parses the rest of `exchange AskVote from Berlin to Lima`, which delivers a message and then the reply to it.
    pub(super) fn exchange(&mut self) -> Parsed<Vec<Statement>> {
        let start = self.position();
        let pattern = self.pattern()?;
        if pattern.from.is_none() || pattern.to.is_none() {
            self.rewind_to(start);
            return self.expected("a message with its sender and its receiver");
        }
        let choice = self.message_choice()?;

        let reply = Pattern {
            kind: None,
            from: pattern.to,
            to: pattern.from,
        };
        Ok(vec![
            Statement::Message {
                fate: Fate::Deliver,
                pattern,
                choice,
            },
            Statement::Message {
                fate: Fate::Deliver,
                pattern: reply,
                choice: MessageChoice::default(),
            },
        ])
    }

    /// Parses the optional end of a statement, such as `with "x=1" #2`.
    fn message_choice(&mut self) -> Parsed<MessageChoice> {
        let mut contents = None;
        if self.is_at_contents() {
            self.expect_word("with")?;
            contents = Some(self.words("words of the message")?);
        }
        let number = self.message_number()?;
        Ok(MessageChoice { contents, number })
    }

    /// Whether the next word is meant as the keyword `with`, and not as a node.
    fn is_at_contents(&self) -> bool {
        match (self.peek_word(), self.peek_node()) {
            (Some("with"), None) => true,
            (Some("with"), Some(_)) | (Some(_), None) => matches!(self.peek_nth(1), Some(Token::Quoted(_))),
            _ => false,
        }
    }

    /// Parses an optional number such as `#2`, which picks one of several matching messages.
    fn message_number(&mut self) -> Parsed<Option<u32>> {
        if !self.take_sign("#") {
            return Ok(None);
        }
        self.parse_word("a position from 1", |word| word.parse().ok().filter(|index| *index > 0))
            .map(Some)
    }

    /// Parses a message pattern with at most one sender and one receiver.
    pub(super) fn pattern(&mut self) -> Parsed<Pattern> {
        let start = self.position();
        if let [pattern] = &self.patterns()?[..] {
            return Ok(pattern.clone());
        }
        self.rewind_to(start);
        self.expected("a message with one sender and one receiver")
    }

    /// Parses `all`, or a selection of messages by kind, endpoints or both. Returns a pattern for each combination of a
    /// sender and a receiver.
    fn patterns(&mut self) -> Parsed<Vec<Pattern>> {
        if self.take_word("all") {
            return Ok(vec![Pattern::default()]);
        }

        let kind = self.peek_pattern_kind();
        if kind.is_some() {
            self.advance();
        }
        if !matches!(self.peek_word(), Some("from" | "to")) {
            return Ok(vec![self.arrow_pattern(kind)?]);
        }

        let senders = self.endpoints("from")?;
        let receivers = self.endpoints("to")?;
        let mut patterns = Vec::new();
        for from in senders {
            patterns.extend(receivers.iter().map(|&to| Pattern {
                kind: kind.clone(),
                from,
                to,
            }));
        }
        Ok(patterns)
    }

    /// Returns the kind of message with which a pattern begins. A kind may have the name of a node, as in `S1 S1->S2`,
    /// so the place of the arrow decides.
    fn peek_pattern_kind(&self) -> Option<Arc<str>> {
        let word = self.peek_word()?;
        if self.is_followed_by("->") {
            return None;
        }

        let precedes_endpoints = matches!(self.peek_nth(2), Some(Token::Sign("->")));
        match self.message_kind(word) {
            None if precedes_endpoints && self.has_unlisted_kinds() => Some(word.into()),
            kind => kind,
        }
    }

    /// Parses endpoints in the form `R1->R2`. They may be omitted if the pattern has a `kind`.
    fn arrow_pattern(&mut self, kind: Option<Arc<str>>) -> Parsed<Pattern> {
        let has_endpoints = match self.peek() {
            Some(Token::Word(_)) if self.is_at_contents() => false,
            Some(Token::Word(_)) => kind.is_some() || self.peek_node().is_some(),
            Some(Token::Sign("*")) => true,
            _ => false,
        };
        if has_endpoints {
            let from = self.endpoint()?;
            self.expect_sign("->")?;
            let to = self.endpoint()?;
            return Ok(Pattern { kind, from, to });
        }

        if kind.is_none() {
            let kinds = list_message_kinds(self.config());
            return self.expected(format!(
                "a message: a kind ({kinds}), its ends (from Alice to Berlin), or both"
            ));
        }
        Ok(Pattern {
            kind,
            from: None,
            to: None,
        })
    }

    /// Parses `keyword` and the nodes after it. Without the keyword, returns a single `None`, which matches any node.
    fn endpoints(&mut self, keyword: &str) -> Parsed<Vec<Option<NodeId>>> {
        if !self.take_word(keyword) {
            return Ok(vec![None]);
        }
        let mut endpoints = vec![Some(self.node()?)];
        while self.peek_word().is_some_and(|word| word != "to") && !self.is_at_contents() {
            endpoints.push(Some(self.node()?));
        }
        Ok(endpoints)
    }

    /// Parses a sender or a receiver. Returns `None` for `*`, which matches any node.
    fn endpoint(&mut self) -> Parsed<Option<NodeId>> {
        if self.take_sign("*") {
            Ok(None)
        } else {
            self.node().map(Some)
        }
    }

    /// Returns the kind of message that `word` names, ignoring case.
    pub(super) fn message_kind(&self, word: &str) -> Option<Arc<str>> {
        let mut known = Message::common_kinds()
            .iter()
            .chain(self.config().declared_message_kinds());
        if let Some(kind) = known.find(|kind| kind.name.eq_ignore_ascii_case(word)) {
            return Some(kind.name.into());
        }

        let has_other_meaning = self.names.node(word).is_some() || RESERVED_WORDS.contains(&word);
        if self.has_unlisted_kinds() && !has_other_meaning {
            Some(word.into())
        } else {
            None
        }
    }

    /// Parses the name of a timer, ignoring case.
    pub(super) fn timer(&mut self) -> Parsed<Arc<str>> {
        let mut known = [ClientTimer::NAMES, sharding::Timer::NAMES].concat();
        known.extend(self.config().declared_timer_names());
        let accepts_any_name = self.has_unlisted_kinds();

        let expected = format!("a timer ({})", timer_names(self.config()).join(", "));
        self.parse_word(&expected, |word| {
            match known.iter().find(|name| name.eq_ignore_ascii_case(word)) {
                Some(&name) => Some(name.into()),
                None if accepts_any_name => Some(word.into()),
                None => None,
            }
        })
    }

    /// Whether the protocol declares no list of its messages and timers. The parser then can't check their names, and
    /// accepts unknown ones.
    fn has_unlisted_kinds(&self) -> bool {
        let config = self.config();
        config.replication() == Replication::Unknown && config.protocol.vocabulary().messages.is_empty()
    }
}
