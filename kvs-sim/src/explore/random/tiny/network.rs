//! The network of tiny runs. It holds messages back in place of losing them, so that they can still arrive later.

use alloc::vec::Vec;

use kvs_process::process::NodeId;
use kvs_process::store::invariant::Sequence;
use kvs_process::store::{ClusterConfig, Fault, Faults};

use crate::check::Violation;
use crate::explore::random::last_step::Sent;
use crate::explore::{Random, RandomRun};
use crate::{Fate, Input};

/// The messages that are held back, oldest first.
#[derive(Clone, Default)]
pub(super) struct HeldMessages(Vec<Sent>);

impl HeldMessages {
    fn hold(&mut self, message: Sent, run: &mut RandomRun<'_>) -> Result<(), Violation> {
        let id = message.id;
        self.0.push(message);
        run.act(Input::Message { id, fate: Fate::Hold })
    }

    /// Removes a message: often a recent one, and often one for the server that has just taken a step.
    pub(super) fn take(&mut self, active: NodeId, random: &mut Random) -> Option<Sequence> {
        const RECENT: usize = 8;
        let first = if random.one_in(3) { 0 } else { self.0.len().saturating_sub(RECENT) };
        let mut candidates: Vec<&Sent> = self.0[first..].iter().collect();
        if random.one_in(2) && candidates.iter().any(|message| message.to == active) {
            candidates.retain(|message| message.to == active);
        }
        // Each kind has the same chance, or heartbeats would drown the votes.
        let mut kinds: Vec<&str> = Vec::new();
        for message in &candidates {
            if !kinds.contains(&&*message.kind) {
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

/// Decides which messages are held back during one leg.
///
/// Most broadcasts reach a bare majority. Then each round succeeds, and yet two rounds share as few servers as they
/// can. If messages were held independently, most rounds would either reach all servers or fail.
pub(super) struct Delays {
    /// The percentage of broadcasts that reach no other server.
    whole_broadcasts: u32,
    /// The percentage of the other broadcasts that reach a bare majority.
    bare_majorities: u32,
    /// If set, each sender reaches the same majority in all its broadcasts.
    seed_of_majorities: Option<u64>,
    /// The percentage of single messages between servers that are held.
    between_servers: u32,
    /// The same for requests, replies, and a server's messages to itself.
    others: u32,
    /// The percentage of messages that go on their way while a copy is held.
    copies: u32,
}

impl Delays {
    pub(super) fn draw(allowed: Faults, has_leader: bool, random: &mut Random) -> Self {
        let usual = Self {
            whole_broadcasts: random.pick(&[0, 10, 25], 0),
            bare_majorities: random.pick(&[60, 100, 100], 0),
            seed_of_majorities: random.one_in(2).then(|| random.below(u32::MAX).into()),
            between_servers: random.pick(&[0, 0, 15], 0),
            others: if random.one_in(5) { 25 } else { 0 },
            copies: if allowed.contains(Fault::Duplicate) { random.pick(&[0, 20], 0) } else { 0 },
        };
        if !has_leader {
            return usual;
        }
        // A leader repeats its messages. A run that holds most of them has so many inputs that it can hardly be shrunk.
        Self {
            whole_broadcasts: usual.whole_broadcasts / 3,
            bare_majorities: usual.bare_majorities / 4,
            between_servers: usual.between_servers / 3,
            copies: usual.copies / 3,
            ..usual
        }
    }

    /// Holds some of the messages of one step, or copies of them.
    pub(super) fn apply(
        &self,
        sent: Vec<Sent>,
        run: &mut RandomRun<'_>,
        held: &mut HeldMessages,
    ) -> Result<(), Violation> {
        let config = &run.hunt.config;
        // In a partition, hardly more than a bare majority is left anyway.
        let is_cut = run.runner().world().cuts().next().is_some();
        let late = if is_cut { Vec::new() } else { self.late_part_of_broadcast(&sent, config, &mut run.random) };
        for message in sent {
            let percent = match message.is_between_servers(config) {
                true => self.between_servers,
                false if self.others == 0 => continue,
                false => self.others,
            };
            if late.contains(&message.id) || run.random.percent(percent) {
                held.hold(message, run)?;
            } else if run.random.percent(self.copies) {
                run.act(Input::Message { id: message.id, fate: Fate::Duplicate })?;
                held.hold(message, run)?;
            }
        }
        Ok(())
    }

    /// If a step ends with messages of one kind to several servers, draws those that are held.
    fn late_part_of_broadcast(&self, sent: &[Sent], config: &ClusterConfig, random: &mut Random) -> Vec<Sequence> {
        let to_servers = sent.iter().filter(|message| message.is_between_servers(config));
        let Some(last) = to_servers.clone().next_back() else { return Vec::new() };
        let mut late: Vec<Sequence> = to_servers.filter(|it| it.kind == last.kind).map(|it| it.id).collect();
        if late.len() < 2 {
            return Vec::new();
        }
        if random.percent(self.whole_broadcasts) {
            return late;
        }
        if !random.percent(self.bare_majorities) {
            return Vec::new();
        }
        let random = match self.seed_of_majorities {
            Some(seed) => &mut Random::new(seed + u64::from(last.from.0)),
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
