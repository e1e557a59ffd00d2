//! The run that a figure draws, with the names, colors and labels that all figures share.

use kvs_player::{Player, Stamp, StoredValue};
use kvs_process::message::Pill;
use kvs_process::model::{KVSOperation, Outcome};
use kvs_process::process::NodeId;
use kvs_process::status::LogEntry;
use kvs_process::store::ClusterConfig;
use kvs_sim::Operation;
use kvs_sim::world::World;

use super::FigureOptions;
use super::look::{BAD, GOOD, Look, MUTED, PLAIN};
use crate::colors::{Hue, MUTED_HUE, hue_of_client};
use crate::hidden;

/// The most operations or inputs that a figure looks through in one search, so that long runs don't slow it down.
pub(super) const SEARCH_LIMIT: usize = 200;

/// Everything that a figure is drawn from: a run at one moment, and the figure's options.
#[derive(Clone, Copy)]
pub(super) struct RunView<'a> {
    pub(super) player: &'a Player,
    pub(super) options: &'a FigureOptions<'a>,
    pub(super) config: &'a ClusterConfig,
    pub(super) world: &'a World,
    /// Whether the run has requests, and all of them are for the same key.
    has_one_key: bool,
}

impl<'a> RunView<'a> {
    pub(super) fn new(player: &'a Player, options: &'a FigureOptions<'a>) -> Self {
        Self {
            player,
            options,
            config: player.config(),
            world: player.world(),
            has_one_key: player.recording().only_key().is_some(),
        }
    }

    pub(super) fn name(self, node: NodeId) -> &'a str {
        self.player.names().name(node)
    }

    pub(super) fn now(self) -> Stamp {
        Stamp {
            time: self.world.now(),
            inputs: self.player.inputs_done(),
        }
    }

    /// Sorts servers into the author's order. Where she has none, a proxy comes first, as it does on a request's way.
    pub(super) fn arranged(self, servers: impl Iterator<Item = NodeId>) -> Vec<NodeId> {
        let mut servers: Vec<NodeId> = servers.collect();
        servers.sort_by_key(|server| self.rank(*server));
        servers
    }

    pub(super) fn rank(self, server: NodeId) -> (usize, bool) {
        let is_proxy = self.config.proxy() == Some(server);
        (self.options.cards.rank(server, self.player.names()), !is_proxy)
    }

    pub(super) fn hides(self, node: NodeId) -> bool {
        self.options
            .hidden
            .iter()
            .any(|name| self.player.names().node(name) == Some(node))
    }

    /// Whether the run is shown as a puzzle's moves, instead of in real time.
    pub(super) fn shows_moves(self) -> bool {
        self.options.moves.is_some()
    }

    /// Whether the figure should avoid saying that a log entry or a proposal is a no-op.
    pub(super) fn hides_no_ops(self) -> bool {
        hidden::hides_no_ops(self.options.hidden)
    }

    /// Returns a request as its pill on the stage has it, such as `put milk`, unless that would leave its key in doubt.
    pub(super) fn request_words(self, op: &KVSOperation) -> String {
        match op {
            KVSOperation::Put(..) if self.has_one_key => Pill::of_request(op).text,
            _ => op.to_string(),
        }
    }

    /// Returns a stored value with its key, unless that is the only one. A bare number might be taken for a term.
    pub(super) fn stored_words(self, stored: &StoredValue) -> String {
        if self.has_one_key && stored.value.parse::<i64>().is_err() {
            stored.value.clone()
        } else {
            format!("{}={}", stored.key, stored.value)
        }
    }

    /// Returns the color of a client, or [`Hue::None`] for a server.
    pub(super) fn hue_of(self, node: NodeId) -> Hue {
        hue_of_client(self.config, node)
    }

    /// Returns the color of the client whose request is in a log entry, or gray if there is no such client.
    pub(super) fn hue_of_entry(self, entry: &LogEntry) -> Hue {
        let hue = entry
            .requests()
            .next()
            .map_or(Hue::None, |request| self.hue_of(request.client.node));
        if hue == Hue::None { MUTED_HUE } else { hue }
    }

    /// Returns the color of the client that last wrote this value. A write that was refused doesn't count.
    pub(super) fn hue_of_value(self, key: &str, value: &str) -> Hue {
        self.player
            .history()
            .latest(self.world.now())
            .take(SEARCH_LIMIT)
            .filter(|operation| !self.outcome(operation).is_some_and(Outcome::is_refused))
            .find(|operation| puts_value(operation, key, value))
            .map_or(MUTED_HUE, |operation| self.hue_of(operation.client()))
    }

    /// Returns the outcome of an operation if its client knows it by now.
    pub(super) fn outcome(self, operation: &'a Operation) -> Option<&'a Outcome> {
        operation
            .ended
            .as_ref()
            .filter(|ended| ended.at <= self.world.now())
            .map(|ended| &ended.outcome)
    }

    pub(super) fn outcome_label(self, operation: &'a Operation) -> OutcomeLabel {
        OutcomeLabel::new(operation, self.outcome(operation))
    }

    /// Describes an operation in the form `client: request → outcome`.
    pub(super) fn describe_operation(self, operation: &'a Operation) -> String {
        format!(
            "{}: {} → {}",
            self.name(operation.client()),
            operation.op(),
            self.outcome_label(operation).text
        )
    }

    /// Returns why a server can't work now: it is `crashed`, `paused`, or `cut off` from at least half of `peers`.
    pub(super) fn current_fault(self, node: NodeId, peers: &[NodeId]) -> Option<&'static str> {
        if !self.world.is_up(node) {
            return Some("crashed");
        }
        if self.world.is_paused(node) {
            return Some("paused");
        }
        let unreachable = peers.iter().filter(|peer| self.world.is_cut(node, **peer)).count();
        let is_cut_off = unreachable > 0 && unreachable * 2 >= peers.len();
        is_cut_off.then_some("cut off")
    }
}

fn puts_value(operation: &Operation, key: &str, value: &str) -> bool {
    operation
        .op()
        .puts()
        .iter()
        .any(|(put_key, put_value)| put_key.to_string() == key && put_value.to_string() == value)
}

/// The color of a label, which marks its event as ordinary, unimportant, good or bad.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Tone {
    #[default]
    Normal,
    Muted,
    Good,
    Bad,
}

impl Tone {
    pub(super) fn look(self) -> Look {
        match self {
            Self::Normal => PLAIN,
            Self::Muted => MUTED,
            Self::Good => GOOD,
            Self::Bad => BAD,
        }
    }
}

/// How a figure shows the outcome of an operation.
pub(super) struct OutcomeLabel {
    pub(super) tone: Tone,
    pub(super) text: String,
}

impl OutcomeLabel {
    /// Creates the label for an operation's outcome. `outcome` is `None` while the client is still waiting. Only a
    /// confirmation is green.
    pub(super) fn new(operation: &Operation, outcome: Option<&Outcome>) -> Self {
        let label = |tone, text: &str| Self {
            tone,
            text: text.into(),
        };
        match outcome {
            None => label(Tone::Muted, "waits…"),
            Some(outcome) if outcome.is_refused() => label(Tone::Muted, "refused"),
            Some(Outcome::Ok(response)) if response.is_confirmation() => label(Tone::Good, "ok ✓"),
            Some(Outcome::Ok(response)) if matches!(response.values(), Some([])) => label(Tone::Normal, "no value"),
            Some(Outcome::Ok(response)) => Self {
                tone: Tone::Normal,
                text: response.to_string(),
            },
            Some(_) if operation.op().is_write() => label(Tone::Muted, "not confirmed"),
            Some(_) => label(Tone::Muted, "no reply"),
        }
    }
}

/// Returns a copy of the world in which a server has crashed and restarted, to see what it would recover from its disk.
pub(super) fn restarted(world: &World, node: NodeId) -> World {
    let mut later = world.clone();
    later.crash(node, &mut ());
    later.restart(node, &mut ());
    later
}
