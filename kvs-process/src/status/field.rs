//! The parts of a server's state that a store offers for its card in a picture.

use alloc::string::{String, ToString};
use core::fmt::Display;

use super::{LogEntry, Term};
use crate::node_id::NodeId;

/// A named part of a server's state, such as its vote or its clock.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Field {
    /// One or two words in lower case. A schedule's `card` line joins them with a hyphen.
    pub name: &'static str,
    /// None if the server has no such thing yet.
    pub value: Option<FieldValue>,
}

/// The value of a [`Field`]. Its kind decides about its words and its color.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FieldValue {
    /// A number or a few words.
    Text(String),
    /// A server, which pictures call by its name.
    Server(NodeId),
    /// A term, a view or a ballot.
    Term(Term),
    /// A client's request, with the term in which the server has taken it.
    Entry(LogEntry),
}

impl Field {
    /// Creates a field with a number or a few words. A word such as `n2` is how a [`NodeId`] is displayed, and becomes
    /// that node's name unless it stands between double quotes.
    pub fn text(name: &'static str, value: Option<impl Display>) -> Self {
        Self { name, value: value.map(|value| FieldValue::Text(value.to_string())) }
    }

    /// Creates a field that names a server.
    pub fn server(name: &'static str, server: Option<NodeId>) -> Self {
        Self { name, value: server.map(FieldValue::Server) }
    }

    /// Creates a field with a term, a view or a ballot.
    pub fn term(name: &'static str, term: Option<Term>) -> Self {
        Self { name, value: term.map(FieldValue::Term) }
    }

    /// Creates a field with a client's request.
    pub fn entry(name: &'static str, entry: Option<LogEntry>) -> Self {
        Self { name, value: entry.map(FieldValue::Entry) }
    }

    /// Whether a word of a schedule, such as `voted-for`, is the name of this field.
    pub fn is_named(&self, word: &str) -> bool {
        self.name.split(' ').eq(word.split('-'))
    }
}
