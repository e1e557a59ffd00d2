//! Parses statements, one per line.

use alloc::borrow::ToOwned;
use alloc::string::{String, ToString};
use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::client::ClientTimer;
use kvs_process::disk::FileDamage;
use kvs_process::message::{Message, OpenTraffic, Traffic, Watch, sharding};
use kvs_process::model::Key;
use kvs_process::options::{OptionKind, OptionValue, Options, parse_span};
use kvs_process::process::NodeId;
use kvs_process::routing::view::{Shard, ShardName};
use kvs_process::store::{DistinctOptions, LinkOptions, Replication};
use kvs_process::time::{Span, Time};

use super::super::tokens::{Token, fate};
use super::super::vocabulary::{PATTERN_WORDS, kind_names, timer_names};
use super::super::{Statement, Task};
use super::cursor::{Cursor, Parsed};
use super::front::HEAD;
use super::{ParseError, ParseProblem};
use crate::input::FILL_MAX;
use crate::{Fate, Input, Links, Pattern, SLOWEST, SPEEDS};

/// The statements that are no operations.
const STATEMENTS: &str = "subscribe, unsubscribe, fill, traffic, open-traffic, view, join, leave, lost, cut, heal, \
                          isolate, crash, restart, reboot, wipe, flip-bit, zero-file, cut-file, remove-file, \
                          pause, resume, slow, clock, links, packet-loss, \
                          fire, drop, hold, release, deliver, exchange, duplicate, run, step, at, settle, say, ask, \
                          task, puzzle, set, note, highlight, expect or fix";

/// The maximum length of a caption, in characters.
const WORDS_MAX: usize = 300;

impl Cursor<'_> {
    fn expected_statement<T>(&self) -> Parsed<T> {
        self.expected(format!("a statement: put, get and other requests, {STATEMENTS}"))
    }

    pub(super) fn statement(&mut self) -> Parsed<Statement> {
        let is_prefixed = matches!(self.tokens.get(self.index + 1), Some((_, Token::Sign(":"))));
        let first_client = NodeId(self.schedule.config.servers);
        let client = if is_prefixed { self.client_prefix()? } else { first_client };
        let Some(word) = self.word().map(str::to_owned) else { return self.expected_statement() };
        let is_operation = self.operations().any(|verb| verb == word);
        let is_watch = matches!(word.as_str(), "subscribe" | "unsubscribe");
        if is_prefixed && !is_operation && !is_watch {
            let verbs: Vec<&str> = self.operations().collect();
            return self.expected(format!("an operation: {}", verbs.join(", ")));
        }
        self.index += 1;
        Ok(match word.as_str() {
            _ if is_operation => self.call(client, &word)?,
            _ if is_watch => self.watch(client, word == "subscribe")?,
            "fill" => Statement::Act(Input::Fill(self.meaning("a number of keys from 1 to 1000", |word| {
                word.parse().ok().filter(|keys| (1..=FILL_MAX).contains(keys))
            })?)),
            "view" => self.view()?,
            "join" => Statement::Join(self.servers()?),
            "leave" => Statement::Leave(self.servers()?),
            "lost" => Statement::Act(Input::Lost(self.shard_name()?)),
            "traffic" => Statement::Act(Input::Traffic(self.traffic()?)),
            "open-traffic" => Statement::Act(Input::OpenTraffic(self.open_traffic()?)),
            "cut" => Statement::Act(Input::Cut(self.links()?)),
            "heal" if self.peek().is_none() => Statement::Act(Input::HealAll),
            "heal" => Statement::Act(Input::Heal(self.links()?)),
            "isolate" => self.isolate()?,
            "crash" => Statement::Act(Input::Crash(self.server()?)),
            "restart" => Statement::Act(Input::Restart(self.server()?)),
            "wipe" => Statement::Act(Input::Wipe(self.server()?)),
            "zero-file" => self.damage_file(FileDamage::Zeroed)?,
            "cut-file" => self.damage_file(FileDamage::Cut)?,
            "remove-file" => self.damage_file(FileDamage::Removed)?,
            "flip-bit" => {
                let node = self.server()?;
                Statement::Act(Input::FlipBit { node, byte: self.number("the number of a byte, such as 100")? })
            }
            "pause" => Statement::Act(Input::Pause(self.server()?)),
            "resume" => Statement::Act(Input::Resume(self.server()?)),
            "slow" => {
                let node = self.server()?;
                let by =
                    self.meaning("a time up to 1s, such as 20ms", |word| parse_span(word).filter(|by| *by <= SLOWEST))?;
                Statement::Act(Input::Slow { node, by })
            }
            "clock" => self.clock()?,
            "links" => self.link_options()?,
            "packet-loss" => self.packet_loss()?,
            "fire" => Statement::Act(Input::Fire { timer: self.timer()?, node: self.node()? }),
            "drop" if self.take_word("next") => Statement::Act(Input::DropNext(self.pattern()?)),
            "run" => Statement::Run(self.span()?),
            "step" if self.peek().is_none() => Statement::Step(1),
            "step" => Statement::Step(self.number("a number of events")?),
            "at" => self.at()?,
            "settle" => Statement::Settle,
            "say" => Statement::Say(self.words("a caption")?),
            "ask" => Statement::Ask { question: self.words("a question")?, answers: Vec::new() },
            "task" | "puzzle" => {
                let (text, is_puzzle) = (self.words("a task")?, word == "puzzle");
                Statement::Task(Task { text, goals: Vec::new(), done: None, is_puzzle })
            }
            "set" => self.setting().map(|(option, value)| Statement::Set { option, value })?,
            "note" => Statement::Note { node: self.node()?, text: self.words("a note")? },
            "highlight" => self.highlight()?,
            "expect" => self.expectation()?,
            unknown => match fate(unknown) {
                Some(fate) => self.message(fate)?,
                None => {
                    self.index -= 1;
                    if HEAD.contains(&unknown) {
                        return self.fail(ParseProblem::LateHead(word));
                    }
                    return self.expected_statement();
                }
            },
        })
    }

    /// Parses a node, a link such as `R1-R2`, or a message pattern.
    fn highlight(&mut self) -> Parsed<Statement> {
        let (first, names) = (self.index, self.names);
        let is_part = |word: &str| word.splitn(2, '-').all(|name| names.node(name).is_some());
        if self.tokens.len() == first + 1 && self.word().is_some_and(is_part) {
            self.index += 1;
        } else if self.pattern().is_err() {
            self.index = first;
            return self.expected("a node, a link such as R1-R2, or messages such as `Rumor R1->R2`");
        }
        let words = self.tokens[first..self.index].iter().map(|(_, token)| match token {
            Token::Word(word) | Token::Quoted(word) => word.as_str(),
            Token::Sign(sign) => sign,
        });
        Ok(Statement::Highlight(words.collect::<Vec<_>>().join(" ")))
    }

    /// Parses the server and the number of a byte.
    fn damage_file(&mut self, how: FileDamage) -> Parsed<Statement> {
        let node = self.server()?;
        Ok(Statement::Act(Input::DamageFile { node, how, byte: self.number("the number of a byte, such as 100")? }))
    }

    pub(super) fn client_prefix(&mut self) -> Parsed<NodeId> {
        let client = self.client()?;
        self.sign(":")?;
        Ok(client)
    }

    /// Parses `k -> N1` or `-> N1`.
    pub(super) fn watch(&mut self, client: NodeId, is_on: bool) -> Parsed<Statement> {
        let is_of_all = matches!(self.peek(), Some(Token::Sign("->")));
        let prefix = if is_of_all { Key::new("").or_else(|error| self.fail(error))? } else { self.key()? };
        self.sign("->")?;
        let server = self.server()?;
        Ok(Statement::Act(Input::Watch { client, watch: Arc::new(Watch { server, prefix, is_on }) }))
    }

    /// Parses one or more servers.
    pub(super) fn servers(&mut self) -> Parsed<Vec<NodeId>> {
        let mut servers = vec![self.server()?];
        while self.take_sign(",") || self.peek().is_some() {
            servers.push(self.server()?);
        }
        Ok(servers)
    }

    pub(super) fn shard_name(&mut self) -> Parsed<ShardName> {
        self.meaning("the name of a shard, such as A", ShardName::new)
    }

    /// Parses `3: A = A1 A2 | B = B1 -> C2`.
    pub(super) fn view(&mut self) -> Parsed<Statement> {
        let has_epoch = matches!(self.tokens.get(self.index + 1), Some((_, Token::Sign(":"))));
        let epoch = if has_epoch { Some(self.number("an epoch, such as 2")?) } else { None };
        self.index += usize::from(has_epoch);
        let mut shards = Vec::new();
        loop {
            let name = self.shard_name()?;
            self.sign("=")?;
            let mut nodes = vec![self.server()?];
            while self.take_sign(",") || self.word().is_some() {
                nodes.push(self.server()?);
            }
            shards.push(Shard { name, nodes: nodes.into() });
            if !self.take_sign("|") {
                break;
            }
        }
        let to = if self.take_sign("->") { self.nodes()? } else { Vec::new() };
        Ok(Statement::View { epoch, shards, to })
    }

    pub(super) fn traffic(&mut self) -> Parsed<Option<Traffic>> {
        if self.take_word("off") {
            return Ok(None);
        }
        if !self.take_word("every") {
            return self.expected("`every` or `off`");
        }
        let column = self.column();
        let every = self.span()?;
        if every == Span::ZERO {
            let problem = ParseProblem::Expected { expected: "a time above 0s".into(), found: "`0s`".into() };
            return Err(ParseError { line: self.line, column, problem });
        }
        let [keys, reads] = self.mix(["keys", "reads"])?;
        Ok(Some(Traffic { every, keys: keys.unwrap_or(5), reads_percent: reads.unwrap_or(50) }))
    }

    pub(super) fn open_traffic(&mut self) -> Parsed<Option<OpenTraffic>> {
        if self.take_word("off") {
            return Ok(None);
        }
        let rate = self.meaning("`off`, or the number of requests a second, such as 200/s", |word| {
            word.strip_suffix("/s")?.parse().ok().filter(|rate| (1..=OpenTraffic::RATE_MAX).contains(rate))
        })?;
        let [keys, reads, popular] = self.mix(["keys", "reads", "popular"])?;
        Ok(Some(OpenTraffic {
            rate,
            keys: keys.unwrap_or(5),
            reads_percent: reads.unwrap_or(50),
            popular_percent: popular.unwrap_or(0),
        }))
    }

    /// Parses the number of keys and the percentages after these words. They can be in any order, and each can be left
    /// out.
    fn mix<const N: usize>(&mut self, words: [&str; N]) -> Parsed<[Option<u32>; N]> {
        let mut found = [None; N];
        while let Some(index) = words.iter().position(|word| self.word() == Some(word)) {
            if found[index].is_some() {
                return self.fail(ParseProblem::Twice(words[index].into()));
            }
            self.index += 1;
            found[index] = Some(if words[index] == "keys" {
                self.meaning(&format!("a number of keys from 1 to {}", Traffic::KEYS_MAX), |word| {
                    word.parse().ok().filter(|keys| (1..=Traffic::KEYS_MAX).contains(keys))
                })?
            } else {
                self.meaning("a percentage, such as 50%", |word| {
                    word.strip_suffix('%')?.parse().ok().filter(|percent| *percent <= 100)
                })?
            });
        }
        Ok(found)
    }

    pub(super) fn isolate(&mut self) -> Parsed<Statement> {
        let node = self.server()?;
        let others: Vec<NodeId> = self.schedule.config.server_ids().filter(|other| *other != node).collect();
        if others.is_empty() {
            self.index -= 1;
            return self.expected("a server, in a store with more than one");
        }
        Ok(Statement::Act(Input::Cut(Links::Between(vec![vec![node], others]))))
    }

    /// Parses `R1 -500ms` or `R1 110%`.
    pub(super) fn clock(&mut self) -> Parsed<Statement> {
        // Transactions can take their timestamps from the clocks of clients.
        let has_transactions = self.schedule.config.clients_run_transactions();
        let node = if has_transactions { self.node()? } else { self.server()? };
        self.meaning("an offset, such as +500ms or -2s, or a speed from 1% to 10000%", |word| {
            if let Some(percent) = word.strip_suffix('%') {
                let percent = percent.parse().ok().filter(|percent| SPEEDS.contains(percent))?;
                return Some(Statement::Act(Input::ClockSpeed { node, percent }));
            }
            let us = |text| parse_span(text).map(Span::as_us);
            let offset_us = match word.strip_prefix('-') {
                Some(slow) => 0_i64.checked_sub_unsigned(us(slow)?),
                None => 0_i64.checked_add_unsigned(us(word.strip_prefix('+').unwrap_or(word))?),
            };
            Some(Statement::Act(Input::Clock { node, offset_us: offset_us? }))
        })
    }

    pub(super) fn link_options(&mut self) -> Parsed<Statement> {
        let is_option = matches!(self.tokens.get(self.index + 1), Some((_, Token::Sign("="))));
        let names_links = !is_option && self.word().is_some_and(|word| self.names.node(word).is_some());
        let links = if names_links { Some(self.links()?) } else { None };
        let of_links = || LinkOptions::default().specs().into_iter();
        let (mut changes, mut given) = (Vec::new(), DistinctOptions::default());
        while self.peek().is_some() || changes.is_empty() {
            let column = self.column();
            if !self.word().is_some_and(|word| of_links().any(|option| option.name.eq_ignore_ascii_case(word))) {
                let known = of_links().map(|option| option.name).collect::<Vec<_>>().join(", ");
                let links = if links.is_none() && changes.is_empty() { "links, such as R1 -> R2, or " } else { "" };
                return self.expected(format!("{links}an option of links ({known})"));
            }
            let (name, value) = self.setting()?;
            let tried = given.take(&name, &value).and_then(|()| self.schedule.config.clone().set(&name, &value));
            tried.map_err(|error| ParseError { line: self.line, column, problem: error.into() })?;
            changes.push((name, value));
        }
        Ok(Statement::Links { links, changes })
    }

    pub(super) fn packet_loss(&mut self) -> Parsed<Statement> {
        let (mut requests, mut replies) = (None, None);
        while self.peek().is_some() || (requests, replies) == (None, None) {
            let (name, rate) = match self.word() {
                Some("requests") => ("requests", &mut requests),
                Some("replies") => ("replies", &mut replies),
                _ => return self.expected("`requests=` or `replies=`"),
            };
            if rate.is_some() {
                return self.fail(ParseProblem::Twice(name.into()));
            }
            self.index += 1;
            if !self.take_sign("=") {
                return self.expected("`=`");
            }
            *rate = Some(self.meaning(
                &OptionKind::Percent.to_string(),
                |word| match OptionKind::Percent.parse(word)? {
                    OptionValue::Percent(loss) => Some(loss),
                    _ => None,
                },
            )?);
        }
        Ok(Statement::PacketLoss { requests, replies })
    }

    pub(super) fn timer(&mut self) -> Parsed<Arc<str>> {
        let mut known = [ClientTimer::NAMES, sharding::Timer::NAMES].concat();
        known.extend(self.schedule.config.own_timer_names());
        let expected = format!("a timer ({})", timer_names(&self.schedule.config).join(", "));
        let has_others = self.has_unlisted_kinds();
        self.meaning(&expected, |word| {
            let name = known.iter().copied().find(|name| name.eq_ignore_ascii_case(word));
            name.or(has_others.then_some(word)).map(Arc::from)
        })
    }

    /// Whether the protocol doesn't list its messages and timers, so that any word but a node can name one.
    fn has_unlisted_kinds(&self) -> bool {
        let config = &self.schedule.config;
        config.replication() == Replication::Unknown && config.protocol.vocabulary().messages.is_empty()
    }

    /// Returns the kind of message that a word names.
    pub(super) fn kind_of(&self, word: &str) -> Option<Arc<str>> {
        let is_unlisted =
            self.has_unlisted_kinds() && self.names.node(word).is_none() && !PATTERN_WORDS.contains(&word);
        let kinds = Message::common_kinds().iter().chain(self.schedule.config.own_message_kinds());
        let known = kinds.map(|kind| kind.name).find(|kind| kind.eq_ignore_ascii_case(word));
        known.or(is_unlisted.then_some(word)).map(Arc::from)
    }

    pub(super) fn message(&mut self, fate: Fate) -> Parsed<Statement> {
        let pattern = self.pattern()?;
        Ok(Statement::Message { fate, pattern, index: self.position()? })
    }

    /// Parses `reboot Lima` or `exchange AskVote from Berlin to Lima`, which each stand for two statements. Returns
    /// None if the line is something else.
    pub(super) fn pair(&mut self) -> Parsed<Option<[Statement; 2]>> {
        if self.take_word("reboot") {
            let node = self.server()?;
            return Ok(Some([Input::Crash(node), Input::Restart(node)].map(Statement::Act)));
        }
        if !self.take_word("exchange") {
            return Ok(None);
        }
        let (start, pattern) = (self.index, self.pattern()?);
        if pattern.from.is_none() || pattern.to.is_none() {
            self.index = start;
            return self.expected("a message with its sender and its receiver");
        }
        let answer = Pattern { kind: None, from: pattern.to, to: pattern.from };
        let deliver = |pattern, index| Statement::Message { fate: Fate::Deliver, pattern, index };
        Ok(Some([deliver(pattern, self.position()?), deliver(answer, None)]))
    }

    /// Parses a line such as `deliver Vote from S2 S3 to S1` as one statement for each link. Returns None, and takes
    /// nothing, if the line is of another kind.
    pub(super) fn messages(&mut self) -> Parsed<Option<Vec<Statement>>> {
        let start = self.index;
        let Some(fate) = self.word().and_then(fate) else { return Ok(None) };
        self.index += 1;
        if self.word() == Some("next") || self.peek() == Some(&Token::Sign(":")) {
            self.index = start;
            return Ok(None);
        }
        if matches!(fate, Fate::Deliver | Fate::Duplicate) && self.word() == Some("all") {
            return self.expected("one message, such as Request from Alice");
        }
        let (patterns, index) = (self.patterns()?, self.position()?);
        Ok(Some(patterns.into_iter().map(|pattern| Statement::Message { fate, pattern, index }).collect()))
    }

    /// Parses `#2`, if it is there.
    fn position(&mut self) -> Parsed<Option<u32>> {
        if !self.take_sign("#") {
            return Ok(None);
        }
        self.meaning("a position from 1", |word| word.parse().ok().filter(|index| *index > 0)).map(Some)
    }

    /// Parses a message pattern with at most one sender and one receiver.
    pub(super) fn pattern(&mut self) -> Parsed<Pattern> {
        let start = self.index;
        if let [pattern] = &self.patterns()?[..] {
            return Ok(pattern.clone());
        }
        self.index = start;
        self.expected("a message with one sender and one receiver")
    }

    /// Parses `all`, or a kind, the ends, or both. Returns a pattern for each pair of a sender and a receiver.
    fn patterns(&mut self) -> Parsed<Vec<Pattern>> {
        if self.take_word("all") {
            return Ok(vec![Pattern::default()]);
        }
        let kind = self.word().and_then(|word| self.kind_of(word));
        self.index += usize::from(kind.is_some());
        if matches!(self.word(), Some("from" | "to")) {
            let (senders, receivers) = (self.ends("from")?, self.ends("to")?);
            let mut patterns = Vec::new();
            for from in senders {
                patterns.extend(receivers.iter().map(|&to| Pattern { kind: kind.clone(), from, to }));
            }
            return Ok(patterns);
        }
        let mut pattern = Pattern { kind, from: None, to: None };
        let has_ends = match self.peek() {
            Some(Token::Word(word)) => pattern.kind.is_some() || self.names.node(word).is_some(),
            Some(Token::Sign("*")) => true,
            _ => false,
        };
        if has_ends {
            pattern.from = self.end()?;
            self.sign("->")?;
            pattern.to = self.end()?;
        } else if pattern.kind.is_none() {
            let kinds = kind_names(&self.schedule.config);
            return self.expected(format!("a message: a kind ({kinds}), its ends (from Alice to Berlin), or both"));
        }
        Ok(vec![pattern])
    }

    /// Parses the nodes after `from` or `to`. Without that word, any node matches.
    fn ends(&mut self, word: &str) -> Parsed<Vec<Option<NodeId>>> {
        if !self.take_word(word) {
            return Ok(vec![None]);
        }
        let mut ends = vec![Some(self.node()?)];
        while self.word().is_some_and(|word| word != "to") {
            ends.push(Some(self.node()?));
        }
        Ok(ends)
    }

    /// Parses one end of a message: a node, or `*` for any.
    pub(super) fn end(&mut self) -> Parsed<Option<NodeId>> {
        if self.take_sign("*") { Ok(None) } else { self.node().map(Some) }
    }

    pub(super) fn at(&mut self) -> Parsed<Statement> {
        let time = Time::ZERO + self.span()?;
        let events = if self.take_word("after") { Some(self.number("a number of events")?) } else { None };
        Ok(Statement::At { time, events })
    }

    /// Parses a quoted text for readers. Where nodes are shown with plain names, these replace the standard ones in it.
    pub(super) fn words(&mut self, expected: &str) -> Parsed<String> {
        match self.peek() {
            Some(Token::Quoted(text)) if text.chars().count() <= WORDS_MAX => {
                let has_plain_names = self.schedule.config.info().has_plain_names;
                let text = if has_plain_names { self.names.replace_standard(text) } else { text.clone() };
                self.index += 1;
                Ok(text)
            }
            _ => self.expected(format!("{expected}, in quotes and with at most {WORDS_MAX} characters")),
        }
    }
}
