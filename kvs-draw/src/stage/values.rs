//! The methods of [`Stage`] that choose which values a server shows.
//!
//! A server's circle has room for only one or two tokens, each a rounded label such as `x=1`. Values that don't fit are
//! summarized, as in `3 more`. A server that is only a dot shows no text, and takes the color of its value instead.

use kvs_process::data::sort_by_key;
use kvs_process::model::Key;
use kvs_process::process::{NodeId, Server};
use kvs_process::replication::LogCommand;
use kvs_process::status::{EntryState, StatusSnapshot};

use super::Stage;
use super::tokens::StageToken;
use crate::colors::MUTED_HUE;
use crate::player::is_open_traffic;

/// A server with more keys than this shows only how many it has.
const KEYS_MAX: usize = 4;

/// The tokens for the values of one key. There are several if the store keeps concurrent values ("siblings").
struct KeyTokens<'a> {
    key: &'a Key,
    tokens: Vec<StageToken>,
}

impl Stage<'_> {
    /// Returns how many tokens fit into a server.
    pub(super) fn token_rows(&self) -> usize {
        if self.layout.has_large_servers() { 2 } else { 1 }
    }

    /// Returns the labels to show inside a running server: its values and, if there is room, a write that is still
    /// undecided. If not all values fit, those of `latest_key`, the key that clients used last, take priority.
    pub(super) fn server_tokens(
        &self,
        server: NodeId,
        status: Option<&StatusSnapshot>,
        latest_key: Option<&Key>,
    ) -> Vec<StageToken> {
        let mut tokens = self.stored_tokens(server, latest_key);
        if tokens.len() < self.token_rows()
            && let Some(status) = status
            && let Some(undecided) = self.undecided_token(server, status)
            && tokens.iter().all(|token| token.words != undecided.words)
        {
            tokens.push(undecided);
        }
        tokens
    }

    /// Returns the color of the client who wrote the server's value of `latest_key`. Returns None if the server is
    /// down, has no value, or has one that its writer has since replaced.
    pub(super) fn hue_of_dot(&self, node: NodeId, latest_key: Option<&Key>) -> Option<&'static str> {
        if !self.world.is_up(node) {
            return None;
        }
        let server = self.server_with_visible_values(node)?;
        let mut keys = server.storage().keys();
        keys.retain(|key| Some(key) == latest_key);
        self.tokens_by_key(server, &keys)
            .iter()
            .flat_map(|entry| &entry.tokens)
            .map(|token| token.hue)
            .find(|hue| *hue != MUTED_HUE)
    }

    fn server_with_visible_values(&self, node: NodeId) -> Option<&Server> {
        let server = self.world.node(node).as_server();
        server.filter(|server| !server.hides_values())
    }

    /// Returns tokens for the values that a server stores, at most one per row.
    fn stored_tokens(&self, node: NodeId, latest_key: Option<&Key>) -> Vec<StageToken> {
        let Some(server) = self.server_with_visible_values(node) else {
            return Vec::new();
        };
        let keys = server.storage().keys();
        if keys.len() > KEYS_MAX {
            return vec![StageToken::solid(format!("{} keys", keys.len()), MUTED_HUE)];
        }

        // If the key that the scene is about has several concurrent values, show only that key.
        let mut entries = self.tokens_by_key(server, &keys);
        let is_main = |entry: &KeyTokens<'_>| self.options.is_main_key(entry.key);
        if entries.iter().any(|entry| is_main(entry) && entry.tokens.len() > 1) {
            entries.retain(is_main);
        }
        fit_into_rows(entries, self.token_rows(), latest_key)
    }

    fn tokens_by_key<'k>(&self, server: &Server, keys: &'k [Key]) -> Vec<KeyTokens<'k>> {
        let siblings = server.siblings();
        let mut entries = Vec::with_capacity(keys.len());
        for key in keys {
            let tokens = match &siblings {
                Some(siblings) => siblings
                    .iter()
                    .filter(|(sibling_key, _)| *sibling_key == key)
                    .map(|(_, value)| self.value_token(key, value))
                    .collect(),
                None => self.read_tokens(key, &server.read(key)),
            };
            entries.push(KeyTokens { key, tokens });
        }
        entries
    }

    /// Returns an unfilled token for the last write in the server's log that is still undecided, as far as the server
    /// knows. An acceptor has no stored values to show, so its last write is returned even if it is decided.
    fn undecided_token(&self, server: NodeId, status: &StatusSnapshot) -> Option<StageToken> {
        let has_values = self.world.node(server).as_server().is_some();
        let request = status
            .log
            .iter()
            .filter(|entry| entry.state < EntryState::Chosen || !has_values)
            .filter_map(|entry| entry.command.as_ref())
            .flat_map(LogCommand::requests)
            .rfind(|request| request.op.is_write() && !is_open_traffic(request.id))?;
        Some(StageToken::hollow(
            self.request_words(&request.op),
            self.hue_of(request.id.client.node),
        ))
    }
}

/// Returns all tokens if they fit. Otherwise, uses the last row to say how many are left out.
fn fit_into_rows(mut entries: Vec<KeyTokens<'_>>, rows: usize, latest_key: Option<&Key>) -> Vec<StageToken> {
    let count: usize = entries.iter().map(|entry| entry.tokens.len()).sum();
    if count <= rows {
        return entries.into_iter().flat_map(|entry| entry.tokens).collect();
    }

    // Move the most recently used key to the front, so that its values are the last to be left out.
    sort_by_key(&mut entries, |entry| Some(entry.key) != latest_key);
    let mut tokens: Vec<StageToken> = entries.into_iter().flat_map(|entry| entry.tokens).collect();
    tokens.truncate(rows - 1);
    let summary = if rows == 1 {
        format!("{count} values")
    } else {
        format!("{} more", count - tokens.len())
    };
    tokens.push(StageToken::hollow(summary, MUTED_HUE));
    tokens
}
