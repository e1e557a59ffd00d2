//! The run as the stage sees it: the nodes that are shown, and the words and colors of their values.

use kvs_player::{Player, RecentWrites};
use kvs_process::model::{KVSOperation, KVSResponse, Key, OperationKind, Value, Version, Write};
use kvs_process::process::NodeId;
use kvs_process::store::ClusterConfig;
use kvs_sim::world::World;

use super::StageOptions;
use super::token::Token;
use crate::colors::{Hue, MUTED_HUE, hue_of_client};

/// The current moment of a run, whatever the size of the picture.
pub(super) struct ClusterView<'a> {
    pub(super) player: &'a Player,
    pub(super) world: &'a World,
    pub(super) config: &'a ClusterConfig,
    pub(super) options: &'a StageOptions,
    pub(super) recent_writes: RecentWrites<'a>,
    /// The servers that are shown.
    pub(super) servers: Vec<NodeId>,
    /// The clients that are shown.
    pub(super) people: Vec<NodeId>,
    /// The key that a client has used last.
    pub(super) latest_key: Option<&'a Key>,
}

impl<'a> ClusterView<'a> {
    pub(super) fn new(player: &'a Player, options: &'a StageOptions) -> Self {
        let config = player.config();
        let hidden: Vec<NodeId> = options
            .hidden
            .iter()
            .filter_map(|name| player.names().node(name))
            .collect();
        let is_shown = |node: &NodeId| !hidden.contains(node);
        Self {
            player,
            world: player.world(),
            config,
            options,
            recent_writes: RecentWrites::new(player),
            servers: config.server_ids().filter(is_shown).collect(),
            people: config.client_ids().filter(is_shown).collect(),
            latest_key: player
                .history()
                .latest(player.now())
                .find_map(|operation| operation.op().key()),
        }
    }

    /// Returns the nodes that are shown, in the order of their IDs.
    pub(super) fn nodes(&self) -> Vec<NodeId> {
        [&self.servers[..], &self.people].concat()
    }

    pub(super) fn name(&self, node: NodeId) -> &'a str {
        self.player.names().name(node)
    }

    /// Lists nodes by name, as in `Tokyo, Lima and Bob`.
    pub(super) fn list(&self, nodes: &[NodeId]) -> String {
        kvs_sim::words::list(nodes.iter().map(|node| self.name(*node).into()).collect())
    }

    pub(super) fn hue_of(&self, client: NodeId) -> Hue {
        hue_of_client(self.config, client)
    }

    /// Formats an entry as `x=1`, or just as `1` if `x` is the key that the scene is about.
    fn entry_words(&self, key: &Key, value: &str) -> String {
        if self.options.is_main_key(key) {
            value.into()
        } else {
            format!("{key}={value}")
        }
    }

    /// Returns a token that shows a value in the color of the client who wrote it. The token is gray if that client is
    /// unknown or has since replaced the value.
    pub(super) fn value_token(&self, key: &Key, value: &Value) -> Token {
        let hue = self
            .recent_writes
            .writer_of(key, value)
            .map_or(MUTED_HUE, |client| self.hue_of(client));
        Token::solid(self.entry_words(key, value.as_str()), hue)
    }

    pub(super) fn write_token(&self, write: &Write, client: NodeId) -> Token {
        match &write.value {
            Some(value) => Token::solid(self.entry_words(&write.key, value.as_str()), self.hue_of(client)),
            None => Token::solid(format!("delete {}", write.key), self.hue_of(client)),
        }
    }

    /// Returns a token for each value that a read of a key finds.
    pub(super) fn read_tokens(&self, key: &Key, response: &KVSResponse) -> Vec<Token> {
        if let KVSResponse::GetAt(versioned) = response {
            let mut token = self.value_token(key, &versioned.value);
            token.words += &self.version_suffix(versioned.version);
            return vec![token];
        }
        match response.values() {
            Some(values) => values.iter().map(|value| self.value_token(key, value)).collect(),
            None => vec![Token::solid(self.entry_words(key, &response.to_string()), MUTED_HUE)],
        }
    }

    /// Returns a suffix such as ` v2` if the store has conditional puts, for which clients need the version. Other
    /// stores get no suffix, because their versions are internal, such as the timestamps of transactions.
    pub(super) fn version_suffix(&self, version: Version) -> String {
        if self.config.supports(OperationKind::ConditionalPut) {
            format!(" v{version}")
        } else {
            String::new()
        }
    }

    /// Describes a request briefly, such as `x=1` for a put and `read x` for a get.
    pub(super) fn request_words(&self, op: &KVSOperation) -> String {
        match op {
            KVSOperation::Put(key, value) | KVSOperation::PutIf(key, value, _) => self.entry_words(key, value.as_str()),
            KVSOperation::Cas(key, old, new) => format!("{} if {old}", self.entry_words(key, new.as_str())),
            KVSOperation::Get(key) if self.options.is_main_key(key) => "read".into(),
            KVSOperation::Get(key) => format!("read {key}"),
            KVSOperation::Batch(commands) => format!("batch of {}", commands.len()),
            _ => op.to_string(),
        }
    }
}
