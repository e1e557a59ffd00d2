//! The network of tiny runs, which holds messages back instead of losing them, so that they can still arrive later.
//!
//! After each step, [`Delays`] decides which of the new messages to hold. They wait in [`HeldMessages`] until the run
//! chooses to deliver them.

use alloc::vec::Vec;

use kvs_process::process::NodeId;
use kvs_process::store::invariant::Sequence;
use kvs_process::store::{ClusterConfig, Fault, Faults};
use kvs_sim::check::Violation;
use kvs_sim::{Fate, Input};

use crate::explore::random::step_observer::MessageHeader;
use crate::explore::random::{RandomRun, RunRng};

/// The messages that are held back, oldest first.
#[derive(Clone, Default)]
pub(super) struct HeldMessages(Vec<MessageHeader>);

impl HeldMessages {
    fn hold(&mut self, message: MessageHeader, run: &mut RandomRun<'_>) -> Result<(), Violation> {
        let id = message.id;
        self.0.push(message);
        run.act(Input::message(id, Fate::Hold))
    }

    /// Removes a random message, and returns its ID. Prefers recent messages, and messages to the `active` server.
    pub(super) fn take(&mut self, active: NodeId, random: &mut RunRng) -> Option<Sequence> {
        const RECENT: usize = 8;

        let first = if random.one_in(3) {
            0
        } else {
            self.0.len().saturating_sub(RECENT)
        };
        let mut candidates: Vec<&MessageHeader> = self.0[first..].iter().collect();
        if random.one_in(2) && candidates.iter().any(|message| message.to == active) {
            candidates.retain(|message| message.to == active);
        }

        // Draw the kind first, so that rare messages such as votes have the same chance as heartbeats.
        let mut kinds: Vec<&str> = Vec::new();
        for message in &candidates {
            if !kinds.contains(&message.kind.as_ref()) {
                kinds.push(&message.kind);
            }
        }
        let kind = *random.choose(&kinds)?;
        candidates.retain(|message| message.kind == kind);

        let id = random.choose(&candidates)?.id;
        self.0.retain(|message| message.id != id);
        Some(id)
    }
}

/// Decides which messages are held back during one stretch of a run.
///
/// Most broadcasts are allowed to reach just a bare majority. That way, each broadcast gets its quorum, but two quorums
/// can share as few servers as possible. If each message were held independently, most broadcasts would either reach
/// all servers or miss their quorum.
pub(super) struct Delays {
    /// The percentage of broadcasts that reach no other server.
    held_broadcast_percent: u32,
    /// Among the broadcasts that aren't held back entirely, the percentage that reach only a bare majority.
    bare_majority_percent: u32,
    /// If set, the servers that a broadcast reaches are drawn from this seed and the ID of the sender. So each sender
    /// reaches the same majority every time.
    majority_seed: Option<u64>,
    /// The percentage of single messages between servers that are held.
    held_peer_percent: u32,
    /// The chance, in percent, of holding a message that isn't between two servers: a request, a reply, or a server's
    /// message to itself.
    held_other_percent: u32,
    /// The chance, in percent, that a message which isn't held is duplicated. One copy is then delivered normally, and
    /// the other is held.
    duplicate_percent: u32,
}

impl Delays {
    pub(super) fn draw(allowed: Faults, has_leader: bool, random: &mut RunRng) -> Self {
        let usual = Self {
            held_broadcast_percent: random.one_of([0, 10, 25]),
            bare_majority_percent: random.one_of([60, 100, 100]),
            majority_seed: random.one_in(2).then(|| random.next_seed()),
            held_peer_percent: random.one_of([0, 0, 15]),
            held_other_percent: if random.one_in(5) { 25 } else { 0 },
            duplicate_percent: if allowed.contains(Fault::Duplicate) {
                random.one_of([0, 20])
            } else {
                0
            },
        };
        if !has_leader {
            return usual;
        }

        // Hold fewer messages if the protocol has a leader. A leader keeps resending its messages, so holding most of
        // them would add so many inputs that the run could hardly be shrunk.
        Self {
            held_broadcast_percent: usual.held_broadcast_percent / 3,
            bare_majority_percent: usual.bare_majority_percent / 4,
            held_peer_percent: usual.held_peer_percent / 3,
            duplicate_percent: usual.duplicate_percent / 3,
            ..usual
        }
    }

    /// Holds back a random selection of the messages that one step has `sent`. Some others are duplicated, and one of
    /// the two copies is held.
    pub(super) fn apply(
        &self,
        sent: Vec<MessageHeader>,
        run: &mut RandomRun<'_>,
        held: &mut HeldMessages,
    ) -> Result<(), Violation> {
        // Don't hold back parts of a broadcast during a partition, because the partition already keeps it from reaching
        // some servers.
        let late = if run.has_cut_links() {
            Vec::new()
        } else {
            self.draw_late_part_of_broadcast(&sent, run.config, &mut run.random)
        };

        for message in sent {
            let is_between_servers = message.is_between_servers(run.config);
            if !is_between_servers && self.held_other_percent == 0 {
                continue;
            }

            let percent = if is_between_servers {
                self.held_peer_percent
            } else {
                self.held_other_percent
            };
            if late.contains(&message.id) || run.random.percent(percent) {
                held.hold(message, run)?;
            } else if run.random.percent(self.duplicate_percent) {
                run.act(Input::message(message.id, Fate::Duplicate))?;
                held.hold(message, run)?;
            }
        }
        Ok(())
    }

    /// If a step ends with a broadcast (messages of one kind to several servers), draws which of its messages to hold.
    fn draw_late_part_of_broadcast(
        &self,
        sent: &[MessageHeader],
        config: &ClusterConfig,
        random: &mut RunRng,
    ) -> Vec<Sequence> {
        let to_servers = sent.iter().filter(|message| message.is_between_servers(config));
        let Some(last) = to_servers.clone().next_back() else {
            return Vec::new();
        };
        let mut late: Vec<Sequence> = to_servers
            .filter(|message| message.kind == last.kind)
            .map(|message| message.id)
            .collect();
        if late.len() < 2 {
            return Vec::new();
        }

        if random.percent(self.held_broadcast_percent) {
            return late;
        }
        if !random.percent(self.bare_majority_percent) {
            return Vec::new();
        }

        // Let random messages through until only a minority of the servers misses the broadcast.
        let random = match self.majority_seed {
            Some(seed) => &mut RunRng::new(seed + u64::from(last.from.0)),
            None => random,
        };
        let minority = late.len() / 2;
        while late.len() > minority
            && let Some(reached) = random.index(late.len())
        {
            late.swap_remove(reached);
        }
        late
    }
}
