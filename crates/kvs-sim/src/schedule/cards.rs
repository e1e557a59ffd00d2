//! An author's choices for the servers' cards, which hold on the stage and in every figure.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::model::Key;
use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, Names, Replication};

use crate::Sim;

/// The order of the servers, and the parts of their state that are shown. An empty list leaves that to the picture.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CardChoices {
    /// The names of the servers that come first, from the `arrange` line.
    pub order: Vec<String>,
    /// The fields, such as `term` and `voted-for`, from the `card` line.
    pub fields: Vec<String>,
    /// The keys, from the `show keys` line.
    pub keys: Vec<Key>,
}

impl CardChoices {
    /// The choices of a picture that has no author.
    pub const NONE: &Self = &Self {
        order: Vec::new(),
        fields: Vec::new(),
        keys: Vec::new(),
    };
    /// The field that says whether a server has heard of the latest write, and still spreads it as a rumor.
    pub const RUMORS: &str = "rumors";
    /// The field with the vector clock or the timestamp of the key that was used last.
    pub const CLOCK: &str = "clock";
    /// The fields that a card can show in every store. `disk` shows whether all writes are synced.
    const COMMON_FIELDS: [&str; 5] = ["term", "log", "values", "tally", "disk"];

    /// Returns the names that a `card` line accepts for a store.
    pub fn known_fields(config: &ClusterConfig) -> Vec<String> {
        let mut known: Vec<String> = Self::COMMON_FIELDS.map(String::from).into();
        if matches!(config.replication(), Replication::Gossip { .. }) {
            known.push(Self::CLOCK.into());
        }

        // A store's own fields appear only in the status of a running server, so boot a cluster to find them.
        let sim = Sim::new(config, 0, &mut ());
        for server in config.server_ids() {
            let status = sim.world().node(server).status();
            let rumors = status.has_hot_rumor.is_some().then(|| Self::RUMORS.into());
            let fields = status.into_fields().into_iter();
            for name in fields.map(|field| field.name.replace(' ', "-")).chain(rumors) {
                if !known.contains(&name) {
                    known.push(name);
                }
            }
        }
        known
    }

    /// Whether the author has asked for a field.
    pub fn has_field(&self, name: &str) -> bool {
        self.fields.iter().any(|field| field == name)
    }

    /// Whether the cards may show a field.
    pub fn shows_field(&self, name: &str) -> bool {
        self.fields.is_empty() || self.has_field(name)
    }

    /// Whether the pictures may show a key.
    pub fn shows_key(&self, key: &str) -> bool {
        self.keys.is_empty() || self.keys.iter().any(|shown| shown.as_str() == key)
    }

    /// Returns a server's position in the author's order. Those that she hasn't named share the last one.
    pub fn rank(&self, server: NodeId, names: &Names) -> usize {
        let earlier = self.order.iter().take_while(|name| names.node(name) != Some(server));
        earlier.count()
    }
}
