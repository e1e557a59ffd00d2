//! The run as the stage sees it: the nodes that are shown, and the words and colors of their values.

use std::cell::OnceCell;

use kvs_explain::rounds::{Cell, Update};
use kvs_player::{Followed, Player, RecentWrites};
use kvs_process::model::{Key, OperationKind, Value, Version};
use kvs_process::process::NodeId;
use kvs_process::replication::LogCommand;
use kvs_process::status::LogEntry;
use kvs_process::store::ClusterConfig;
use kvs_process::time::{Span, Time};
use kvs_sim::Input;
use kvs_sim::world::World;

use super::options::StageOptions;
use super::plot::StoryRun;
use super::rumor::Rumor;
use crate::colors::{Hue, MUTED_HUE, hue_of_client};
use crate::hidden::hides_no_ops;
use crate::keyspace::{KeyMove, Keyspace};

/// For how much simulated time a change is highlighted, if the run isn't played in rounds.
const GLOW_TIME: Span = Span::from_ms(60);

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
    /// The nodes that take part in the current round.
    pub(super) active: Vec<NodeId>,
    /// Since when changes of servers are highlighted. That is the beginning of the current round, if there is one.
    pub(super) recent_since: Option<Time>,
    log_ends: OnceCell<Vec<(NodeId, u64)>>,
    rumor: OnceCell<Option<Rumor>>,
    key_moves: OnceCell<Vec<KeyMove>>,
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
        let mut people: Vec<NodeId> = config.client_ids().filter(is_shown).collect();
        if options.is_still {
            people.retain(|person| has_part(*person, player, options));
        }
        Self {
            player,
            world: player.world(),
            config,
            options,
            recent_writes: RecentWrites::new(player),
            servers: config.server_ids().filter(is_shown).collect(),
            people,
            latest_key: player
                .history()
                .latest(player.now())
                .find_map(|operation| operation.op().key()),
            active: player.retimed().map(participants).unwrap_or_default(),
            recent_since: match player.retimed() {
                Some(followed) => followed.round_began(),
                // Each move has an instant of its own.
                None if player.sim().is_by_hand() => Some(Time::from_us(player.now().as_us().saturating_sub(1))),
                None => Some(Time::from_us(player.now().as_us().saturating_sub(GLOW_TIME.as_us()))),
            },
            log_ends: OnceCell::new(),
            rumor: OnceCell::new(),
            key_moves: OnceCell::new(),
        }
    }

    /// Shows the servers of another moment than the player's.
    pub(super) fn in_world(self, world: &'a World) -> Self {
        Self { world, ..self }
    }

    /// Whether requests are generated, so that no single one is the subject.
    pub(super) fn has_traffic(&self) -> bool {
        self.player.recording().has_traffic(self.player.now())
    }

    /// Returns the nodes that are shown, in the order of their IDs.
    pub(super) fn nodes(&self) -> Vec<NodeId> {
        [&self.servers[..], &self.people].concat()
    }

    /// Sorts servers into the author's order.
    pub(super) fn arrange(&self, servers: &mut [NodeId]) {
        servers.sort_by_key(|server| self.options.cards.rank(*server, self.player.names()));
    }

    /// Whether the picture is one that a reader studies, so that the cluster's routine would only distract.
    pub(super) fn is_at_stop(&self) -> bool {
        self.options.is_still || (self.options.is_scene && !self.player.is_playing())
    }

    pub(super) fn name(&self, node: NodeId) -> &'a str {
        self.player.names().name(node)
    }

    /// Shortens `Tokyo` to `T`, and `Acceptor2` to `A2`.
    pub(super) fn initials(&self, node: NodeId) -> String {
        let name = self.name(node);
        let number = name.trim_start_matches(|character: char| !character.is_ascii_digit());
        name.chars().take(1).chain(number.chars().take(2)).collect()
    }

    /// Whether a round is on the stage, which should have the reader's whole attention.
    pub(super) fn is_in_round(&self) -> bool {
        self.player.retimed().is_some_and(|followed| followed.round().is_some())
    }

    /// Returns the updates of the current episode, past and future.
    pub(super) fn updates(&self) -> &'a [Update] {
        self.player.episode().map_or(&[], |episode| &episode.updates)
    }

    /// Whether an update has happened since [`recent_since`](Self::recent_since).
    pub(super) fn is_recent(&self, update: &Update) -> bool {
        update.when.progress <= self.player.progress()
            && self.recent_since.is_some_and(|since| update.when.time > since)
    }

    /// Iterates over the past updates of a part of a server in the current episode.
    pub(super) fn updates_of(&self, server: NodeId, cell: &Cell) -> impl Iterator<Item = &Update> {
        let updates = self.updates();
        let past = updates
            .iter()
            .filter(|update| update.when.progress <= self.player.progress());
        past.filter(move |update| update.server == server && update.cell == *cell)
    }

    /// Whether a part of a server is highlighted, because it has just changed.
    pub(super) fn has_changed(&self, server: NodeId, cell: &Cell) -> bool {
        self.updates_of(server, cell).any(|update| self.is_recent(update))
    }

    /// Returns the index of the last entry of each running server that has one.
    pub(super) fn log_ends(&self) -> &[(NodeId, u64)] {
        let end_of = |server: &NodeId| Some((*server, self.world.node(*server).status().log?.next_back()?.index));
        let running = self.servers.iter().filter(|server| self.world.is_up(**server));
        self.log_ends.get_or_init(|| running.filter_map(end_of).collect())
    }

    /// Returns how far the latest write to the latest key has spread, if the store has rumors.
    pub(super) fn rumor(&self) -> Option<&Rumor> {
        let write = self.recent_writes.latest_to(self.latest_key?)?;
        let find = || Rumor::of(write, &self.servers, self.world);
        self.rumor.get_or_init(find).as_ref()
    }

    /// Returns the keys that a new shard map moves. The next request changes the subject, so then there are none.
    pub(super) fn key_moves(&self) -> &[KeyMove] {
        self.key_moves.get_or_init(|| {
            let player = self.player;
            let latest_call = player.history().latest(player.now()).next().map(|latest| latest.called);
            let inputs = player.past_inputs().iter().rev();
            let mut since_call = inputs.take_while(|(at, _)| Some(at.time) > latest_call);
            if !since_call.any(|(_, input)| matches!(input, Input::View { .. })) {
                return Vec::new();
            }
            Keyspace::new(player).map_or_else(Vec::new, |keyspace| keyspace.moves)
        })
    }

    /// Lists nodes by name, as in `Tokyo, Lima and Bob`.
    pub(super) fn list(&self, nodes: &[NodeId]) -> String {
        kvs_sim::words::list(nodes.iter().map(|node| self.name(*node).into()).collect())
    }

    pub(super) fn hue_of(&self, client: NodeId) -> Hue {
        hue_of_client(self.config, client)
    }

    /// Like [`entry_words`], with only a dash for a no-op that the author has hidden.
    pub(super) fn entry_words(&self, entry: &LogEntry) -> (String, Hue) {
        if hides_no_ops(&self.options.hidden) && entry.command == Some(LogCommand::Noop) {
            return ("–".into(), MUTED_HUE);
        }
        entry_words(self.player, entry)
    }

    /// Returns the color of the client who wrote a value. It is gray if that client is unknown, or has since replaced
    /// the value.
    pub(super) fn hue_of_value(&self, key: &Key, value: &Value) -> Hue {
        let writer = self.recent_writes.writer_of(key, value);
        writer.map_or(MUTED_HUE, |client| self.hue_of(client))
    }

    /// Like [`hue_of_value`](Self::hue_of_value), but the color of text in place of gray.
    pub(super) fn strong_hue_of_value(&self, key: &Key, value: &Value) -> Hue {
        let writer = self.recent_writes.writer_of(key, value);
        writer.map_or(Hue::None, |client| self.hue_of(client))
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
}

/// Whether a person does or says anything in a run, so that a still picture needs her.
fn has_part(person: NodeId, player: &Player, options: &StageOptions) -> bool {
    let recording = options
        .story_run()
        .and_then(StoryRun::recording)
        .unwrap_or(player.recording());
    let all_notes = options.story.iter().flat_map(|story| story.notes.iter().flatten());
    recording.has_traffic(Time::MAX)
        || recording.requesting_clients().contains(&person)
        || all_notes.chain(&options.notes).any(|(node, _)| *node == person)
        || options.words.wish_of(player.names().name(person)).is_some()
}

/// Returns a word for an entry of a log, and the color of the client whose request it has.
pub(crate) fn entry_words(player: &Player, entry: &LogEntry) -> (String, Hue) {
    if let Some([request]) = entry.command.as_ref().map(LogCommand::requests) {
        return (
            request.op.gist(),
            hue_of_client(player.config(), request.id.client.node),
        );
    }
    let words = entry.command.as_ref().map(LogCommand::gist).unwrap_or_default();
    (player.names().replace_ids(&words), MUTED_HUE)
}

/// Returns the senders and the receivers of the current round, or the server whose timer runs out in it.
fn participants(followed: Followed<'_>) -> Vec<NodeId> {
    let mut nodes: Vec<NodeId> = followed.timeout().map(|(server, _)| server).into_iter().collect();
    for flight in followed.round().iter().flat_map(|round| &round.flights) {
        nodes.push(flight.from);
        if flight.loss.is_none() {
            nodes.push(flight.to);
        }
    }
    nodes
}
