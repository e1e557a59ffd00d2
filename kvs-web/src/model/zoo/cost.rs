//! Measures the price of coordination: the messages that a request waits for in a store without faults.

use kvs_draw::command::Command;
use kvs_draw::player::Player;
use kvs_process::message::Call;
use kvs_process::model::{KVSOperation, Key, Value};
use kvs_process::store::{Catalog, ClusterConfig};
use kvs_process::time::Span;
use kvs_sim::path::{RequestPath, Urgency};
use kvs_sim::{Input, Recording};

use super::opening::Opening;
use super::retell::request;

/// The stores that are compared with the reader's, by their names and their titles.
const COMPARED: [(&str, &str); 6] = [
    ("local", "Local"),
    ("replicated", "Replicated"),
    ("sharded", "Sharded, proxy"),
    ("primary-backup", "Primary-backup"),
    ("smr", "Rabia"),
    ("linearizable", "Paxos, 4 layers"),
];

/// The time before each request. It suffices for an election, and for gossip.
const PAUSE: Span = Span::from_secs(3);

/// The kind of request that is measured.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RequestKind {
    /// A put of one key.
    Put,
    /// A get of one key.
    Get,
}

/// The messages on the path of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cost {
    /// The number of those that the client waits for.
    pub messages: usize,
    /// Whether the reply waits for no other replica, and those get the write later.
    pub spreads_later: bool,
}

impl Cost {
    /// Measures a request of the first client. None if it gets no reply.
    pub fn of(kind: RequestKind, config: &ClusterConfig, catalog: &Catalog) -> Option<Self> {
        let put = |value| KVSOperation::Put(Key::abridged("cart"), Value::abridged(value));
        let measured = match kind {
            RequestKind::Put => put("tea"),
            RequestKind::Get => KVSOperation::Get(Key::abridged("cart")),
        };
        let plain = catalog.default_store().config();
        let plain_client = plain.client_ids().next()?;
        let client = config.client_ids().next()?;

        let mut player = Player::new(Recording::new(config.clone(), 1));
        // With its first request, a client may have to look for the leader.
        for op in [put("milk"), measured] {
            let _later = player.apply(Command::Seek(player.now() + PAUSE)).ok()?;
            player.finish_seek();
            let call = Call { op: request(&op, plain_client, &plain, config), to: None };
            let _called = player.apply(Command::Input(Input::Call { client, call: call.into() })).ok()?;
        }
        player.set_follows(true);
        let path = player.follow_last_call(player.now())?;
        path.latency().map(|_| Self::of_path(path))
    }

    /// Counts the messages of a path.
    pub fn of_path(path: &RequestPath) -> Self {
        Self {
            messages: path.steps_before_reply().count(),
            spreads_later: path.steps.iter().any(|step| step.urgency == Urgency::Background)
                && path.steps.iter().all(|step| step.answers.is_none()),
        }
    }

    /// Measures a request in each of the well-known stores, as its page opens it. Returns their titles, too.
    pub fn of_well_known(kind: RequestKind, catalog: &Catalog) -> Vec<(&'static str, Self)> {
        let measure = |(name, title): (&str, &'static str)| {
            let start = Opening::of(&catalog.find(name)?, catalog)?.into_start();
            Some((title, Self::of(kind, &start.recording.config, catalog)?))
        };
        let mut costs: Vec<_> = COMPARED.into_iter().filter_map(measure).collect();
        costs.sort_by_key(|(_, cost)| cost.messages);
        costs
    }
}
