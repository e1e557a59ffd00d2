//! A position in a line, and parsers for the common elements of statements.

use alloc::borrow::ToOwned;
use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::model::{Key, Value};
use kvs_process::options::parse_span;
use kvs_process::process::NodeId;
use kvs_process::store::{Catalog, ClusterConfig, DistinctOptions, Names};
use kvs_process::time::Span;

use super::super::Schedule;
use super::super::tokens::Token;
use super::{ParseError, ParseProblem};
use crate::Links;

pub(super) struct Cursor<'a> {
    pub(super) tokens: &'a [(u32, Token)],
    pub(super) index: usize,
    pub(super) line: u32,
    pub(super) end: u32,
    pub(super) names: &'a Names,
    pub(super) schedule: &'a Schedule,
}

pub(super) type Parsed<T> = Result<T, ParseError>;

impl Cursor<'_> {
    pub(super) fn peek(&self) -> Option<&Token> {
        self.tokens.get(self.index).map(|(_, token)| token)
    }

    pub(super) fn column(&self) -> u32 {
        self.tokens.get(self.index).map_or(self.end, |(column, _)| *column)
    }

    pub(super) fn fail<T>(&self, problem: impl Into<ParseProblem>) -> Parsed<T> {
        Err(ParseError { line: self.line, column: self.column(), problem: problem.into() })
    }

    pub(super) fn expected<T>(&self, expected: impl Into<String>) -> Parsed<T> {
        let found = self.peek().map_or_else(|| "the end of the line".to_owned(), Token::show);
        self.fail(ParseProblem::Expected { expected: expected.into(), found })
    }

    pub(super) fn end_of_line(&self) -> Parsed<()> {
        if self.peek().is_none() { Ok(()) } else { self.expected("the end of the line") }
    }

    pub(super) fn word(&self) -> Option<&str> {
        match self.peek() {
            Some(Token::Word(word)) => Some(word),
            _ => None,
        }
    }

    pub(super) fn take_sign(&mut self, sign: &str) -> bool {
        let is_it = matches!(self.peek(), Some(Token::Sign(found)) if *found == sign);
        self.index += usize::from(is_it);
        is_it
    }

    pub(super) fn take_word(&mut self, word: &str) -> bool {
        let is_it = self.word() == Some(word);
        self.index += usize::from(is_it);
        is_it
    }

    pub(super) fn sign(&mut self, sign: &str) -> Parsed<()> {
        if self.take_sign(sign) { Ok(()) } else { self.expected(format!("`{sign}`")) }
    }

    /// Parses a word with `mean`. `expected` describes the word for the error message.
    pub(super) fn meaning<T>(&mut self, expected: &str, mean: impl FnOnce(&str) -> Option<T>) -> Parsed<T> {
        match self.word().and_then(mean) {
            Some(value) => {
                self.index += 1;
                Ok(value)
            }
            None => self.expected(expected),
        }
    }

    pub(super) fn number<T: core::str::FromStr>(&mut self, expected: &str) -> Parsed<T> {
        self.meaning(expected, |word| word.parse().ok())
    }

    pub(super) fn span(&mut self) -> Parsed<Span> {
        self.meaning("a time, such as 200ms or 1.5s", parse_span)
    }

    // ---- Header

    pub(super) fn zoo(&mut self, catalog: &Catalog) -> Parsed<ClusterConfig> {
        let store = match self.peek() {
            Some(Token::Word(name) | Token::Quoted(name)) => catalog.find(name),
            _ => None,
        };
        let Some(store) = store else {
            let known = catalog.stores().iter().map(|store| store.name).collect::<Vec<_>>().join(", ");
            return self.expected(format!("a store ({known})"));
        };
        self.index += 1;
        let mut config = store.config();
        self.settings(&mut config)?;
        config.validate().map_err(|error| ParseError { line: self.line, column: 1, problem: error.into() })?;
        Ok(config)
    }

    /// Parses the options after `fix`, such as `dedupe=on`. Returns the store with these options changed.
    pub(super) fn fix(&mut self) -> Parsed<ClusterConfig> {
        let mut config = self.schedule.config.clone();
        let column = self.column();
        self.settings(&mut config)?;
        if config == self.schedule.config {
            self.setting()?;
        }
        config.validate().map_err(|error| ParseError { line: self.line, column, problem: error.into() })?;
        Ok(config)
    }

    /// Applies all settings up to the end of the line.
    fn settings(&mut self, config: &mut ClusterConfig) -> Parsed<()> {
        let (mut given, first) = (DistinctOptions::default(), self.column());
        while self.peek().is_some() {
            let column = self.column();
            let (name, value) = self.setting()?;
            let set = given.take(&name, &value).and_then(|()| config.set(&name, &value));
            set.map_err(|error| ParseError { line: self.line, column, problem: error.into() })?;
        }
        given.check_effects(config).map_err(|error| ParseError {
            line: self.line,
            column: first,
            problem: error.into(),
        })
    }

    /// Parses `name=value`.
    pub(super) fn setting(&mut self) -> Parsed<(String, String)> {
        let name = self.meaning("an option, such as replicas=5", |word| (word.len() <= 40).then(|| word.to_owned()))?;
        self.sign("=")?;
        // No valid value is longer, and the error message quotes it.
        let value = self.meaning("its value", |word| (word.len() <= 40).then(|| word.to_owned()))?;
        Ok((name, value))
    }

    // ---- Names

    pub(super) fn node(&mut self) -> Parsed<NodeId> {
        self.node_among("node", |_| true)
    }

    pub(super) fn server(&mut self) -> Parsed<NodeId> {
        let config = &self.schedule.config;
        self.node_among("server", |node| config.is_server(node))
    }

    pub(super) fn client(&mut self) -> Parsed<NodeId> {
        let config = &self.schedule.config;
        self.node_among("client", |node| !config.is_server(node))
    }

    pub(super) fn node_among(&mut self, what: &str, is_meant: impl Fn(NodeId) -> bool) -> Parsed<NodeId> {
        let node = self.word().and_then(|word| self.names.node(word)).filter(|node| is_meant(*node));
        match node {
            Some(node) => {
                self.index += 1;
                Ok(node)
            }
            None => self.expected(format!("a {what} ({})", self.list(is_meant))),
        }
    }

    /// Lists the names of some nodes. Abbreviates a long list.
    pub(super) fn list(&self, is_meant: impl Fn(NodeId) -> bool) -> String {
        let config = &self.schedule.config;
        let nodes = config.server_ids().chain(config.client_ids()).filter(|node| is_meant(*node));
        let names: Vec<&str> = nodes.map(|node| self.names.name(node)).collect();
        match names.as_slice() {
            [first, second, .., last] if names.len() > 10 => format!("{first}, {second}, …, {last}"),
            _ => names.join(", "),
        }
    }

    /// Parses one or more nodes, with or without commas between them.
    pub(super) fn nodes(&mut self) -> Parsed<Vec<NodeId>> {
        let mut nodes = vec![self.node()?];
        loop {
            let has_comma = self.take_sign(",");
            // In `links`, an option can follow the nodes.
            let is_option = matches!(self.tokens.get(self.index + 1), Some((_, Token::Sign("="))));
            if has_comma || (self.word().is_some() && !is_option) {
                nodes.push(self.node()?);
            } else {
                return Ok(nodes);
            }
        }
    }

    /// Parses `R1 | R2 R3` or `R1 -> R2 R3`.
    pub(super) fn links(&mut self) -> Parsed<Links> {
        let first = self.nodes()?;
        if self.take_sign("->") {
            return Ok(Links::OneWay { from: first, to: self.nodes()? });
        }
        if !self.take_sign("|") {
            return self.expected("`|` or `->`");
        }
        let mut groups = vec![first, self.nodes()?];
        while self.take_sign("|") {
            groups.push(self.nodes()?);
        }
        Ok(Links::Between(groups))
    }

    pub(super) fn text(&mut self, expected: &str) -> Parsed<String> {
        match self.peek() {
            Some(Token::Word(text) | Token::Quoted(text)) => {
                let text = text.clone();
                self.index += 1;
                Ok(text)
            }
            _ => self.expected(expected),
        }
    }

    pub(super) fn key(&mut self) -> Parsed<Key> {
        let before = self.index;
        let text = self.text("a key")?;
        Key::new(&text).or_else(|error| {
            self.index = before;
            self.fail(error)
        })
    }

    pub(super) fn value(&mut self) -> Parsed<Value> {
        let before = self.index;
        let text = self.text("a value")?;
        Value::new(&text).or_else(|error| {
            self.index = before;
            self.fail(error)
        })
    }
}
