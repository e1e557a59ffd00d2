//! Protocol-specific parts of a server's state. Figures show them on the server's card, a box that summarizes its
//! state.

use alloc::string::{String, ToString};
use core::fmt::Display;

use super::{LogEntry, Term};
use crate::node_id::NodeId;

/// A named part of a server's state, such as its vote or its clock.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Field {
    /// One or two lowercase words, such as `voted for`. Schedules write this with a hyphen: `voted-for`.
    pub name: &'static str,
    /// The current value, or `None` if it is unset, like the vote of a server that hasn't voted yet.
    pub value: Option<FieldValue>,
}

/// The value of a [`Field`]. The variant determines how figures format and color it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FieldValue {
    /// A number or a few words.
    Text(String),
    /// A server, which is shown by name.
    Server(NodeId),
    /// A term, a view or a ballot.
    Term(Term),
    /// A client's request, with the term in which the server accepted it.
    Entry(LogEntry),
}

impl Field {
    /// Creates a field with a number or a few words.
    ///
    /// A word that looks like a printed [`NodeId`], such as `n2`, is shown as that node's name, unless it is between
    /// double quotes.
    pub fn text(name: &'static str, value: Option<impl Display>) -> Self {
        Self {
            name,
            value: value.map(|value| FieldValue::Text(value.to_string())),
        }
    }

    /// Creates a field that names a server.
    pub fn server(name: &'static str, server: Option<NodeId>) -> Self {
        Self {
            name,
            value: server.map(FieldValue::Server),
        }
    }

    /// Creates a field with a term, a view or a ballot.
    pub fn term(name: &'static str, term: Option<Term>) -> Self {
        Self {
            name,
            value: term.map(FieldValue::Term),
        }
    }

    /// Creates a field with a client's request.
    pub fn entry(name: &'static str, entry: Option<LogEntry>) -> Self {
        Self {
            name,
            value: entry.map(FieldValue::Entry),
        }
    }

    /// Whether a word of a schedule, such as `voted-for`, is the name of this field.
    pub fn is_named(&self, word: &str) -> bool {
        self.name.split(' ').eq(word.split('-'))
    }
}
