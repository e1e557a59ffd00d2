//! The methods of [`Cursor`] that parse references to nodes, and to the links between them.
//!
//! Names are resolved to IDs right away, so that a misspelled name is reported before the run, along with the names
//! that would be valid in its place.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::process::NodeId;

use super::cursor::{Cursor, Parsed};
use crate::Links;

/// The maximum number of nodes that an error message lists in full.
const LISTED_NODES_MAX: usize = 10;

impl Cursor<'_> {
    pub(super) fn node(&mut self) -> Parsed<NodeId> {
        self.node_among("node", |_| true)
    }

    pub(super) fn server(&mut self) -> Parsed<NodeId> {
        let config = self.config();
        self.node_among("server", |node| config.is_server(node))
    }

    pub(super) fn client(&mut self) -> Parsed<NodeId> {
        let config = self.config();
        self.node_among("client", |node| !config.is_server(node))
    }

    /// Parses the name of a node for which `is_allowed` holds. `noun` is what the error message calls such a node.
    fn node_among(&mut self, noun: &str, is_allowed: impl Fn(NodeId) -> bool) -> Parsed<NodeId> {
        match self.peek_node() {
            Some(node) if is_allowed(node) => {
                self.advance();
                Ok(node)
            }
            _ => self.expected(format!("a {noun} ({})", self.list_nodes(is_allowed))),
        }
    }

    pub(super) fn peek_node(&self) -> Option<NodeId> {
        self.names.node(self.peek_word()?)
    }

    /// Lists the names of the nodes for which `is_allowed` holds, for an error message. Abbreviates a long list.
    pub(super) fn list_nodes(&self, is_allowed: impl Fn(NodeId) -> bool) -> String {
        let config = self.config();
        let nodes = config
            .server_ids()
            .chain(config.client_ids())
            .filter(|node| is_allowed(*node));
        let names: Vec<&str> = nodes.map(|node| self.names.name(node)).collect();
        match names.as_slice() {
            [first, second, .., last] if names.len() > LISTED_NODES_MAX => format!("{first}, {second}, …, {last}"),
            _ => names.join(", "),
        }
    }

    /// Parses an optional prefix such as `Bob:`. Returns the first client if there is no prefix.
    pub(super) fn client_prefix(&mut self) -> Parsed<NodeId> {
        if !self.is_followed_by(":") {
            // The IDs of the clients come right after those of the servers.
            return Ok(NodeId(self.config().servers));
        }
        let client = self.client()?;
        self.expect_sign(":")?;
        Ok(client)
    }

    /// Parses one or more nodes, with or without commas between them.
    pub(super) fn nodes(&mut self) -> Parsed<Vec<NodeId>> {
        let mut nodes = vec![self.node()?];
        loop {
            let has_comma = self.take_sign(",");
            // An option ends the list, as in `links R1 -> R2 loss=10%`.
            let is_option = self.is_followed_by("=");
            if has_comma || (self.peek_word().is_some() && !is_option) {
                nodes.push(self.node()?);
            } else {
                return Ok(nodes);
            }
        }
    }

    /// Parses one or more servers up to the end of the line, with or without commas between them.
    pub(super) fn servers(&mut self) -> Parsed<Vec<NodeId>> {
        let mut servers = vec![self.server()?];
        while self.take_sign(",") || !self.is_at_end() {
            servers.push(self.server()?);
        }
        Ok(servers)
    }

    /// Parses the links between groups of nodes (`R1 | R2 R3`), or links in one direction (`R1 -> R2 R3`).
    pub(super) fn links(&mut self) -> Parsed<Links> {
        let first = self.nodes()?;
        if self.take_sign("->") {
            return Ok(Links::OneWay {
                from: first,
                to: self.nodes()?,
            });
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
}
