//! Finds out what a server's card says about its protocol: its term, its role, its tally, and what is wrong with it.

use kvs_explain::rounds::{Cell, Tally};
use kvs_player::term_or_activity;
use kvs_process::process::{NodeId, Server};
use kvs_process::status::{FieldValue, Need, ServerRole, StatusSnapshot, Term};
use kvs_process::store::{Node, Role};
use kvs_sim::words::term_words;

use super::description::describe_activity;
use super::values::{Values, hash_words};
use crate::colors::{Hue, MUTED_HUE};
use crate::hidden::hides_no_ops;
use crate::stage::rumor::RumorState;
use crate::stage::view::ClusterView;

/// One server at the current moment.
pub(in crate::stage) struct Contents<'a> {
    view: &'a ClusterView<'a>,
    id: NodeId,
    /// `None` while the server is down.
    server: Option<&'a Server>,
    pub(in crate::stage) status: Option<StatusSnapshot>,
}

impl<'a> Contents<'a> {
    pub(in crate::stage) fn new(view: &'a ClusterView<'a>, id: NodeId) -> Self {
        let server = match &**view.world.node(id) {
            Node::Server(server) if view.world.is_up(id) => Some(server),
            _ => None,
        };
        Self {
            view,
            id,
            server,
            status: server.and_then(|server| server.status().snapshot()),
        }
    }

    pub(in crate::stage) fn values(&self) -> Option<Values<'a>> {
        Some(Values {
            view: self.view,
            id: self.id,
            server: self.server?,
        })
    }

    /// Returns the color of the client who wrote the server's value of the latest key. Returns `None` if the server
    /// has no value, or one that its writer has since replaced.
    pub(in crate::stage) fn hue_of_value(&self) -> Option<Hue> {
        let key = self.view.latest_key?;
        let response = self.server.filter(|server| !server.hides_values())?.read(key);
        let values = response.values()?;
        // Among siblings, the latest write is the one whose spread the reader is watching.
        let latest = self
            .view
            .recent_writes
            .latest_to(key)
            .and_then(|write| write.value.as_ref());
        let latest = latest.filter(|latest| values.contains(latest));
        let mut hues = latest
            .into_iter()
            .chain(values)
            .map(|value| self.view.hue_of_value(key, value));
        hues.find(|hue| *hue != MUTED_HUE)
    }

    pub(in crate::stage) fn rumor_state(&self) -> Option<RumorState> {
        self.view.rumor()?.state_of(self.id)
    }

    /// Describes what the reader has done to a server that is still running.
    pub(in crate::stage) fn fault(&self) -> Option<String> {
        let world = self.view.world;
        let offset_ms = world.clock_offset_us(self.id) / 1_000;
        let speed_percent = world.clock_speed(self.id);
        if world.is_paused(self.id) {
            Some("paused".into())
        } else if offset_ms != 0 {
            let direction = if offset_ms < 0 { "slow" } else { "fast" };
            Some(format!("{} s {direction}", offset_ms.abs() as f64 / 1_000.0))
        } else if speed_percent != 100 {
            Some(format!("clock at {speed_percent}%"))
        } else {
            (world.delay(self.id).as_us() > 0).then(|| "slow".into())
        }
    }

    /// Returns the ways to write the server's term, from the most detailed to the shortest.
    pub(in crate::stage) fn term_words(&self) -> Vec<String> {
        let Some(status) = &self.status else { return Vec::new() };
        let shows_term =
            self.view.options.cards.shows_field("term") || self.view.config.role(self.id) == Role::Proposer;
        match (status.role, status.term) {
            (ServerRole::ViewService, _) => term_or_activity(status).into_iter().collect(),
            // A replica of Paxos only uses the ballot to find the leader.
            (ServerRole::Replica | ServerRole::Proxy, _) if self.view.config.has_role(Role::Acceptor) => Vec::new(),
            (ServerRole::Acceptor, Some(Term::Ballot(ballot))) => {
                vec![format!("promised {ballot}"), ballot.to_string()]
            }
            (_, Some(term)) if shows_term => vec![term_words(term), term.number()],
            _ => Vec::new(),
        }
    }

    /// Returns the server's role, unless all servers of its kind have the same.
    pub(in crate::stage) fn role(&self) -> Option<&'static str> {
        let role = self.status.as_ref()?.role;
        let is_obvious = matches!(role, ServerRole::Replica | ServerRole::Acceptor | ServerRole::Proxy);
        (!is_obvious).then(|| role.name())
    }

    /// Says what kind of server this is, if its name doesn't: `shard B`, or the `replica` of a store with acceptors.
    pub(in crate::stage) fn kind(&self) -> Option<String> {
        let config = self.view.config;
        match config.shard_size() {
            // Such a shard is named after its only server.
            Some(1) => config.home_shard(self.id).and(Some("shard".into())),
            Some(_) => config.home_shard(self.id).map(|shard| format!("shard {shard}")),
            None if config.role(self.id) == Role::Replica && config.has_role(Role::Acceptor) => Some("replica".into()),
            None => None,
        }
    }

    /// Like [`kind`](Self::kind), but only for a shard with a name of its own.
    pub(in crate::stage) fn kind_with_name(&self) -> Option<String> {
        if self.view.config.shard_size() == Some(1) {
            return None;
        }
        self.kind()
    }

    /// Says that the latest key belongs to this server, if it does. A crashed server has no shard map, so this asks the
    /// first one that has.
    pub(in crate::stage) fn ownership_words(&self) -> Vec<String> {
        let view = self.view;
        let mut statuses = view.servers.iter().map(|server| view.world.node(*server).status());
        let map = statuses.find_map(|status| Some(status.shards?.map));
        match (map, view.latest_key) {
            (Some(map), Some(key)) if map.owns(self.id, key) => hash_words(view, self.id, map, key),
            _ => Vec::new(),
        }
    }

    /// Whether the server has a crown. A lone server has no followers, so it gets none.
    pub(in crate::stage) fn leads(&self) -> bool {
        self.status.as_ref().is_some_and(|status| status.leads) && self.view.config.group_size() > 1
    }

    /// Names the server that this one has voted for, unless the card has a line for that anyway, or the election has
    /// ended before the latest action.
    pub(in crate::stage) fn vote(&self) -> Option<String> {
        let status = self.status.as_ref()?;
        if status.term.is_none() || status.leads || !self.view.options.cards.fields.is_empty() {
            return None;
        }
        let fields = self.server?.status().into_fields();
        let (name, candidate) = fields.iter().find_map(|field| match field.value {
            Some(FieldValue::Server(candidate)) => Some((field.name, candidate)),
            _ => None,
        })?;

        // Every candidate votes for itself, and its role says so.
        if candidate == self.id {
            return None;
        }

        let cell = Cell::Field(name.into());
        let is_news = self.view.updates_of(self.id, &cell).next().is_some();
        let is_open = is_candidate(self.view, candidate, status.term);
        (is_news || is_open || self.view.player.is_by_hand()).then(|| format!("{name} {}", self.view.name(candidate)))
    }

    /// Returns the ways to say what the server is busy with, or waits for other than answers. An idle shard says
    /// if the latest key would be here.
    pub(in crate::stage) fn activity(&self) -> Vec<String> {
        if self.values().is_some_and(|values| values.has_siblings()) {
            let wordings = ["neither writer saw the other", "concurrent writes", "concurrent"];
            return wordings.map(String::from).into();
        }
        let mut wordings = Vec::new();
        let waits = self.server.map(|server| server.waits(self.id)).unwrap_or_default();
        let blocking = waits.iter().find(|wait| !wait.is_background());
        // A server that has just voted is only waiting for the winner.
        if let Some(Need::Other(what)) = blocking.map(|wait| &wait.need)
            && self.vote().is_none()
        {
            wordings.push(format!("needs {}", self.view.player.names().replace_ids(what)));
        }
        wordings.extend(describe_activity(self.view, self.id));
        if self.values().is_some_and(|values| values.lacks_latest_key()) {
            wordings.extend(self.ownership_words());
        }
        wordings
    }

    /// Returns at most `count` tallies of answers that the server is counting, or has just counted.
    pub(in crate::stage) fn tallies(&self, count: usize) -> Vec<Tally> {
        let Some(server) = self.server else { return Vec::new() };
        let progress = self.view.player.progress();
        let mut tallies: Vec<Tally> = match self.view.player.episode() {
            Some(episode) if progress <= episode.last_step => {
                let tallies = episode.tallies_of(self.id, progress, self.view.recent_since, count);
                tallies.into_iter().cloned().collect()
            }
            _ => Tally::of_first(&server.waits(self.id), self.id).into_iter().collect(),
        };
        if hides_no_ops(&self.view.options.hidden) {
            tallies.retain(|tally| !tally.is_no_op);
        }
        tallies
    }
}

/// Whether a server is running for leader in a term.
fn is_candidate(view: &ClusterView<'_>, server: NodeId, term: Option<Term>) -> bool {
    // A user's store may name any ID in a field.
    if !view.config.is_server(server) {
        return false;
    }
    let status = view.world.node(server).status();
    status.role == Some(ServerRole::Candidate) && status.term == term
}
