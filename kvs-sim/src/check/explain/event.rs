//! The events that an explanation tells: the steps on the way from a write to the reply that lacks it.

use alloc::vec::Vec;
use core::ops::RangeInclusive;

use kvs_core::fault::Fault;
use kvs_core::process::{Mark, NodeId};
use kvs_core::time::{Span, Time};
use kvs_core::transaction::Timestamp;

use super::trail::Stamp;
use crate::world::Loss;
use crate::{Fate, Input};

/// The time in which a server usually gets the writes that it has missed.
pub(super) const CATCH_UP: Span = Span::from_secs(2);

/// Something that happened to a write at a server. Operations are indices into the history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    /// When it happened.
    pub at: Time,
    /// The server. For what a transaction does, its client.
    pub node: NodeId,
    /// The write.
    pub write: usize,
    /// The kind of event.
    pub kind: EventKind,
}

/// The kind of an [`Event`], with its details.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EventKind {
    /// The server was the first one to store it.
    Stored,
    /// The server gave it a version.
    Stamped {
        /// The version.
        stamp: Stamp,
        /// Whether the write had got another one before.
        is_again: bool,
        /// The write that wins over it, and the servers that chose the version without knowing of that one.
        unaware: Option<(usize, Vec<NodeId>)>,
    },
    /// The client began the transaction that has this write, or this read.
    Began,
    /// The client committed its transaction.
    Committed {
        /// The timestamp.
        timestamp: Timestamp,
        /// The last write of the transaction to each key.
        writes: Vec<usize>,
    },
    /// The client read a key that the write's transaction changes.
    ReadAsOf {
        /// The read.
        read: usize,
        /// The timestamp as of which it read.
        timestamp: Timestamp,
        /// The server that it asked.
        server: NodeId,
        /// Whether it missed a write that was committed with a timestamp up to that one. None if that is not known.
        is_in_snapshot: Option<bool>,
        /// If so: the other servers that had the write.
        holders: Vec<NodeId>,
    },
    /// The server told a client of it.
    Confirmed {
        /// The read that found it. None for the acknowledgment of the write itself.
        read: Option<usize>,
        /// The name of the server's role. Empty if it has none.
        role: &'static str,
        /// The other servers that had it then. None if some had received it, but none of them showed it.
        holders: Option<Vec<NodeId>>,
        /// The servers that it reached later, and when it reached the last one.
        later: Option<(Vec<NodeId>, Time)>,
        /// Whether the server's own shard map gave the key to another shard.
        is_foreign: bool,
        /// Whether it had no other server to wait for.
        is_alone: bool,
        /// The servers that lacked the write later, and that were no members of its view.
        outsiders: Vec<NodeId>,
    },
    /// Messages with it didn't reach the server. The event is the first of them.
    Undelivered {
        /// Their senders.
        senders: Vec<NodeId>,
        /// Their number.
        count: usize,
        /// Why they were lost. None: they had not arrived yet.
        loss: Option<Loss>,
        /// When the last one was lost, or the instant at which it was still on its way.
        until: Time,
    },
    /// The client sent it again, after a server had executed it.
    Retried {
        /// The servers that got a copy, the first one included.
        to: Vec<NodeId>,
        /// The sender of the last reply that was lost, and why it was lost.
        lost: Option<(NodeId, Loss)>,
    },
    /// The server went down. That made it miss the write, or forget what it had decided.
    Down {
        /// When it went down. The event is that crash, or a later loss of its disk.
        since: Time,
        /// When it lost its disk, if it did so before its restart.
        wiped: Option<Time>,
        /// When it restarted.
        restart: Option<Time>,
    },
    /// The server received it, and didn't apply it.
    Unapplied {
        /// The sender and the kind of the message.
        message: (NodeId, &'static str),
        /// The writes that it kept.
        kept: Vec<usize>,
        /// Whether it had executed a later request of the same client.
        is_overtaken: bool,
        /// The mark that it left.
        note: Option<Mark>,
    },
    /// The server had it, and crashed or lost its disk.
    Crashed {
        /// Whether the event is about a newer write than the missing one.
        is_newer: bool,
        /// Whether the server had applied it. Otherwise it was only in its log.
        was_applied: bool,
        /// Whether it had written it to its disk, where it was not durable yet.
        is_unsynced: bool,
        /// When it went down. It can have lost its disk later.
        since: Time,
        /// Whether it lost its disk.
        is_wiped: bool,
        /// Whether its disk was damaged before the restart.
        is_damaged: bool,
        /// When it restarted without showing the write. None if it stayed down.
        restart: Option<Time>,
        /// Whether the write was still in its log then.
        is_logged: bool,
    },
    /// The server had it, and gave it up.
    Replaced {
        /// The writes that it showed from then on.
        by: Vec<usize>,
        /// Whether it had shown these before.
        is_again: bool,
        /// The slots of the write and of the one that replaced it, if it executed them in the wrong order.
        slots: Option<[u64; 2]>,
        /// The sender and the kind of the message that it handled.
        message: Option<(NodeId, &'static str)>,
        /// The mark that it left.
        note: Option<Mark>,
    },
    /// The server removed it from this slot of its log.
    Truncated(u64),
    /// The server executed this slot, which has the write, and doesn't show that.
    Skipped {
        /// The slot.
        slot: u64,
        /// Whether its shard map gave the key to another shard by then.
        is_foreign: bool,
    },
    /// Messages from servers that had it were lost on cut links, while the server waited to learn that it may apply it.
    CutOff {
        /// Their senders.
        senders: Vec<NodeId>,
        /// When the last one was lost.
        until: Time,
    },
    /// The server became the leader.
    Elected {
        /// The name of its role.
        role: &'static str,
        /// Whether it lacked the write.
        is_lacking: bool,
        /// Whether it had applied the write, but adopted a log without it.
        is_log_short: bool,
        /// The server whose vote decided the election, if that one lacked the write.
        voter: Option<NodeId>,
        /// An earlier leader that went on as such.
        rival: Option<NodeId>,
    },
    /// The server executed another command in a slot than an earlier execution.
    Conflict {
        /// The slot.
        slot: u64,
        /// The operations of clients in the command.
        command: Vec<usize>,
        /// The server, the instant and the operations of the earlier execution.
        earlier: (NodeId, Time, Vec<usize>),
    },
    /// The server installed a shard map in which it owns the key.
    Acquired,
    /// The server handed its keys over to this server of another shard, without the write.
    HandedOver(NodeId),
    /// The server answered a read without it.
    Answered {
        /// The read.
        read: usize,
        /// The name of the server's role. Empty if it has none.
        role: &'static str,
        /// The state of the write at this server.
        had: Possession,
        /// The servers that it heard from while it served the read, and that lacked the write.
        asked: Vec<NodeId>,
        /// The other servers that had got the write, and what had become of it there.
        copies: Vec<(NodeId, Remnant)>,
        /// Since when no server of its group had led, if one had before.
        leaderless_since: Option<Time>,
    },
}

/// The state of another server's copy of a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Remnant {
    /// The server has it.
    Kept,
    /// The server has it in its log, and has not applied it.
    Logged,
    /// The server has a newer value.
    Superseded,
    /// The server is down, and had it or a newer value when it crashed.
    Down,
    /// The server has lost it in a crash.
    Lost,
    /// The server has lost it with its disk.
    Wiped,
}

impl Remnant {
    /// Whether the server could still pass the write or a newer one on.
    pub(super) fn exists(self) -> bool {
        !matches!(self, Self::Lost | Self::Wiped)
    }
}

/// The state of a write at the server that answered a read without it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Possession {
    /// Nothing.
    Nothing,
    /// Nothing, and it didn't own the key.
    Foreign,
    /// It had not executed this slot, which has the write. The other one is the slot of the read, if that has one.
    Behind(u64, Option<u64>),
    /// It had the write in this slot of its log, and had not applied it.
    Logged(u64),
    /// It knew that this slot has the write, and lacked an earlier one.
    Blocked(u64),
    /// It had the write in this slot of its log, but had executed another entry there before.
    Passed(u64),
    /// It had applied this write at this instant: the missing one, or a newer one.
    Applied(usize, Time),
}

impl Event {
    /// Returns the name of the option that allows such an event, for those that leave no mark.
    pub(super) fn option(&self) -> Option<&'static str> {
        match self.kind {
            EventKind::Crashed { is_wiped: false, is_logged: false, is_damaged: false, .. } => Some("disk"),
            EventKind::Retried { .. } | EventKind::Replaced { is_again: true, .. } => Some("dedupe"),
            EventKind::Crashed { is_damaged: true, restart: Some(_), .. } => Some("find-damage"),
            _ => None,
        }
    }

    /// Whether a fault that was in effect during a period can have led to this event.
    pub(super) fn involves(&self, period: &RangeInclusive<Time>, fault: &Input) -> bool {
        let Self { at, node, .. } = *self;
        let overlaps = |until: Time| *period.start() <= until && at <= *period.end();
        let is_recent = *period.start() <= at && period.end().since(Time::ZERO) >= at.since(Time::ZERO + CATCH_UP);
        let cuts = |from: &NodeId| matches!(fault, Input::Cut(links) if links.directions().contains(&(*from, node)));
        let stops =
            |node: &NodeId| matches!(fault, Input::Crash(it) | Input::Wipe(it) | Input::Pause(it) if it == node);
        match &self.kind {
            EventKind::Crashed { is_wiped, restart, .. } => {
                let is_crash = matches!(*fault, Input::Crash(it) | Input::Wipe(it) if it == node);
                let is_damage = damages(fault, node);
                ((is_crash && *period.start() >= at) || (is_damage && !is_wiped))
                    && overlaps(restart.unwrap_or(Time::MAX))
            }
            EventKind::Down { restart, .. } => {
                let is_crash = matches!(*fault, Input::Crash(it) | Input::Wipe(it) if it == node);
                is_crash && *period.start() >= at && overlaps(restart.unwrap_or(Time::MAX))
            }
            EventKind::Confirmed { outsiders, .. } if matches!(fault, Input::ClockSpeed { .. }) => {
                overlaps(at) && !outsiders.is_empty()
            }
            EventKind::Truncated(_) | EventKind::Answered { had: Possession::Logged(_), .. }
                if let Input::Hold(held) = fault =>
            {
                overlaps(at) && held.to == Some(node)
            }
            EventKind::Confirmed { outsiders, .. } if let Input::Cut(links) = fault => {
                is_recent && links.directions().iter().any(|(from, _)| outsiders.contains(from))
            }
            EventKind::Retried { to, lost } => match (fault, lost) {
                (Input::Slow { node, .. } | Input::Pause(node), _) => to.contains(node) && overlaps(at),
                (_, Some((from, Loss::Cut))) => *period.start() <= at && cuts(from),
                (_, Some((_, Loss::Random))) => overlaps(at) && fault.fault() == Some(Fault::BadLinks),
                _ => false,
            },
            EventKind::Undelivered { senders, loss, until, .. } if overlaps(*until) => match loss {
                Some(Loss::Cut) => senders.iter().any(cuts),
                Some(Loss::Down) => stops(&node),
                Some(Loss::Dropped) => matches!(fault, Input::DropNext(_) | Input::Message { fate: Fate::Drop, .. }),
                Some(Loss::Random) => fault.fault() == Some(Fault::BadLinks),
                Some(Loss::Overload) => false,
                None if let Input::Hold(held) = fault => {
                    held.to.is_none_or(|to| to == node) && held.from.is_none_or(|from| senders.contains(&from))
                }
                None if let Input::Slow { node: slow, .. } = fault => *slow == node,
                None => stops(&node) || matches!(fault, Input::Message { fate: Fate::Hold, .. }),
            },
            // The server can have missed the greater version.
            EventKind::Stamped { unaware: Some(_), .. } if let Input::Cut(links) = fault => {
                is_recent && links.directions().iter().any(|(_, to)| *to == node)
            }
            EventKind::Stamped { unaware: Some(_), .. } if stops(&node) || fault.fault() == Some(Fault::BadLinks) => {
                is_recent
            }
            EventKind::Stamped { .. } | EventKind::Committed { .. } | EventKind::ReadAsOf { .. } => {
                overlaps(at) && matches!(*fault, Input::Clock { node: it, .. } if it == node)
            }
            EventKind::Acquired | EventKind::HandedOver(_) => overlaps(at) && matches!(fault, Input::View { .. }),
            EventKind::CutOff { senders, until } => overlaps(*until) && senders.iter().any(cuts),
            EventKind::Elected { .. } => {
                overlaps(at) && matches!(fault, Input::Cut(_) | Input::Crash(_) | Input::Wipe(_) | Input::Pause(_))
            }
            EventKind::Answered { copies, .. } => {
                let mut holders = copies.iter().filter(|(_, copy)| copy.exists());
                is_recent && holders.any(|(it, _)| blocks(fault, *it, node))
            }
            _ => false,
        }
    }
}

impl EventKind {
    /// Whether the server had the write or received it, and doesn't show it.
    pub(super) fn is_loss(&self) -> bool {
        use EventKind::{Crashed, Replaced, Skipped, Truncated, Unapplied};
        matches!(self, Crashed { .. } | Replaced { .. } | Skipped { .. } | Truncated(_) | Unapplied { .. })
    }
}

/// Whether a fault keeps the messages of one node from another one.
pub(super) fn blocks(fault: &Input, from: NodeId, to: NodeId) -> bool {
    match fault {
        Input::Cut(links) => links.directions().contains(&(from, to)),
        Input::Crash(node) | Input::Wipe(node) | Input::Pause(node) => *node == from,
        _ => false,
    }
}

/// Whether an input damages the disk of a server.
pub(super) fn damages(input: &Input, server: NodeId) -> bool {
    matches!(*input, Input::FlipBit { node, .. } | Input::DamageFile { node, .. } if node == server)
}
