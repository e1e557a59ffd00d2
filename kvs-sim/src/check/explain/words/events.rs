//! Says what happened to a write.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_core::process::{Mark, NodeId};
use kvs_core::time::Time;
use kvs_core::zoo::Guarantee;

use super::{list, time};
use crate::check::explain::story::is_volatile;
use crate::check::explain::{Contradiction, Event, EventKind, Explanation, Fact, Possession, Remnant, Stamp};
use crate::world::Loss;

impl Explanation {
    /// Says an event.
    pub(super) fn event(&self, event: &Event) -> String {
        let (at, name, write) = (time(event.at), self.name(event.node), self.write(event.write));
        let what = match &event.kind {
            EventKind::Stored => {
                format!("{name} stored {} for {}.", self.written(event.write), self.client(event.write))
            }
            EventKind::Stamped { stamp, is_again, unaware } => {
                let again = if *is_again { "executed the same request again, and " } else { "" };
                let stamp = match stamp {
                    Stamp::Tag(tag) => format!("the tag @{tag}"),
                    Stamp::Time(stamp) if stamp.time == Time::ZERO => {
                        "the timestamp 0, because its clock was that far behind".into()
                    }
                    Stamp::Time(stamp) => format!("the timestamp {}", time(stamp.time)),
                    Stamp::Version(version) => format!("the version {}", version.lamport),
                };
                let unaware = unaware.as_ref().map(|(rival, choosers)| match &**choosers {
                    [_, asked] => {
                        format!(" Neither it nor {}, which it asked, had {}.", self.name(*asked), self.write(*rival))
                    }
                    _ => format!(" It did not have {}, and asked no other server.", self.write(*rival)),
                });
                format!("{name} {again}gave {write} {stamp}.{}", unaware.unwrap_or_default())
            }
            EventKind::Committed(timestamp) => {
                format!("{name} committed {}, with the timestamp {timestamp}.", self.written(event.write))
            }
            EventKind::ReadAsOf { timestamp, server, .. } => {
                format!(
                    "{name} read {} at {}, as of the timestamp {timestamp}.",
                    self.key_of(event),
                    self.name(*server)
                )
            }
            EventKind::Retried => format!("{name} had no confirmation of {write} yet, and sent it again."),
            EventKind::Confirmed { read, holders, later, is_foreign, is_alone, outsiders } => {
                let told = match read {
                    Some(read) => format!("{name} answered {}'s read with {write}", self.client(*read)),
                    None => format!("{name} confirmed {write}"),
                };
                let has_rival = self.events().any(|it| matches!(it.kind, EventKind::Stamped { .. }));
                let mut text = match (&**holders, later) {
                    _ if *is_foreign => {
                        format!("{told}, although its shard map gave {} to another shard.", self.key_of(event))
                    }
                    _ if *is_alone && self.architecture.sharding.is_some() => {
                        format!("{told}. It was the only server of its shard.")
                    }
                    _ if *is_alone || has_rival => format!("{told}."),
                    ([], None) => format!("{told}, which had reached no other server yet."),
                    ([], Some((later, by))) => format!("{told}. It reached {} by {}.", self.names(later), time(*by)),
                    _ => format!("{told}, which had also reached {}.", self.names(holders)),
                };
                if !outsiders.is_empty() {
                    text += &format!(" Its view did not include {}.", self.names(outsiders));
                }
                text
            }
            EventKind::Undelivered { senders, count, loss, until } => {
                let (senders, until) = (self.names(senders), time(*until));
                let Some(loss) = loss else {
                    return format!("At {at}, {senders} sent {write} to {name}. At {until}, it had not arrived yet.");
                };
                let fate = match loss {
                    Loss::Cut => "lost on a cut link".into(),
                    Loss::Down => format!("lost, because {name} was down"),
                    Loss::Random => "lost by the network".into(),
                    Loss::Dropped => "dropped".into(),
                    Loss::Overload => String::from("dropped at a full queue"),
                };
                let way = format!("with {write} from {senders} to {name}");
                match count {
                    1 => format!("the message {way} was {fate}."),
                    _ if at == until => format!("{count} messages {way} were {fate}."),
                    _ => return format!("From {at} to {until}, {count} messages {way} were {fate}."),
                }
            }
            EventKind::CutOff { senders, until } => {
                let when =
                    if *until > event.at { format!("From {at} to {}", time(*until)) } else { format!("At {at}") };
                let lost = format!("what {} sent to {name} was lost on a cut link", self.names(senders));
                return format!("{when}, {lost}. So {name} did not learn that it could apply {write}.");
            }
            EventKind::Skipped { slot, is_foreign } => {
                let why = if *is_foreign { ": by its shard map, the key belonged to another shard" } else { "" };
                format!("{name} executed slot {slot}, but {write} in it had no effect{why}.")
            }
            EventKind::Unapplied { message: (from, "DoViewChange"), .. } => {
                format!(
                    "{name} got the log of {}, which had {write}, but did not start its view with that log.",
                    self.name(*from)
                )
            }
            EventKind::Unapplied { message, kept, is_overtaken, note } => {
                let but =
                    if kept.is_empty() { "did not apply it".into() } else { format!("kept {}", self.writes(kept)) };
                let why = match is_overtaken {
                    true => format!(" It had already executed a later request of {}.", self.client(event.write)),
                    // An option tells its own mark.
                    false => noted(note.filter(|mark| self.architecture.rule_of(*mark).is_none())),
                };
                format!("{name} received {write} {}, but {but}.{why}", self.in_message(*message))
            }
            EventKind::Crashed { .. } => self.crash(event),
            EventKind::Replaced { by, message, note, .. } if by.is_empty() => {
                let cause = message.map(|it| format!(", {}", self.on_message(it))).unwrap_or_default();
                format!("{name} dropped {write}{cause}.{}", noted(*note))
            }
            EventKind::Replaced { by, slots: Some([old, new]), .. } => {
                format!(
                    "{name} executed slot {new} after slot {old}, and so replaced {write} with {}.",
                    self.writes(by)
                )
            }
            EventKind::Replaced { by, is_again, message, note, .. } => {
                let (by, cause) = (self.writes(by), message.map(|it| format!(", {}", self.on_message(it))));
                let change = match is_again {
                    true => format!("went back from {write} to {by}, which it had applied before"),
                    false => format!("replaced {write} with {by}"),
                };
                format!("{name} {change}{}.{}", cause.unwrap_or_default(), noted(*note))
            }
            EventKind::Truncated(slot) => format!("{name} removed {write} from slot {slot} of its log."),
            EventKind::Elected { role, is_lacking, voter, rival } => {
                let lacking = if *is_lacking { format!(", although it did not have {write}") } else { String::new() };
                let voter = voter.map(|it| {
                    let lacked = if *is_lacking { "it, too" } else { &write };
                    format!(" It had the vote of {}, which lacked {lacked}.", self.name(it))
                });
                let rival = rival.map(|it| format!(" {} went on as if it still led.", self.name(it)));
                format!("{name} became {role}{lacking}.{}{}", voter.unwrap_or_default(), rival.unwrap_or_default())
            }
            EventKind::Conflict { slot, command, earlier: (first, then, before) } => {
                let (first, then) = (self.name(*first), time(*then));
                match command.iter().chain(before).any(|it| *it == event.write) {
                    true => {
                        let (command, before) = (self.command(command), self.command(before));
                        format!(
                            "{name} executed {command} in slot {slot}, where {first} had executed {before} at {then}."
                        )
                    }
                    false if first == name => {
                        format!("{name} executed slot {slot} again, with a different command from the one at {then}.")
                    }
                    false => format!(
                        "{name} executed a different command in slot {slot} from the one that {first} had \
                         executed at {then}."
                    ),
                }
            }
            EventKind::Acquired => {
                format!("{name} learned from a new shard map that it is to own {}.", self.key_of(event))
            }
            EventKind::HandedOver(to) => {
                format!("{name} sent its keys to the shard of {}, without {write}.", self.name(*to))
            }
            EventKind::Answered { read, role, had, asked, copies, leaderless_since } => {
                let role = if role.is_empty() { String::new() } else { format!(" ({role})") };
                let had = match had {
                    Possession::Nothing if asked.is_empty() => format!("It did not have {write}."),
                    Possession::Nothing => {
                        format!("It did not have {write}, nor did {}, which it asked.", self.names(asked))
                    }
                    Possession::Behind(slot, None) => format!("It had not executed slot {slot}, which has {write}."),
                    Possession::Behind(slot, Some(own)) => {
                        format!(
                            "It executed the read, in slot {own}, without having executed slot {slot}, which has \
                             {write}."
                        )
                    }
                    Possession::Foreign => format!("It did not own {}, and did not have {write}.", self.key_of(event)),
                    Possession::Logged(_) if self.architecture.primary_backup().is_some() => {
                        format!("It had sent {write} to its backups, but had not applied it itself.")
                    }
                    Possession::Logged(slot) => {
                        format!("It had {write} in slot {slot} of its log, but had not applied it.")
                    }
                    Possession::Applied(write, since) if *since > self.operations[*read].called => {
                        format!("It had got {} only at {}, after the read had begun.", self.write(*write), time(*since))
                    }
                    Possession::Applied(write, since) => {
                        format!("It had had {} since {}, but did not use it.", self.write(*write), time(*since))
                    }
                };
                let holders = [
                    (Remnant::Kept, if self.architecture.is_ordered() { "had applied it" } else { "had it" }),
                    (Remnant::Logged, "had it only in the log"),
                    (Remnant::Superseded, "had a newer value"),
                    (Remnant::Down, "had it, but went down"),
                    (Remnant::Lost, "had crashed and lost it"),
                    (Remnant::Wiped, "had lost it with the disk"),
                ]
                .map(|(kind, verb)| {
                    let is_told = |node| {
                        self.events()
                            .any(|it| it.node == node && matches!(it.kind, EventKind::Crashed { is_logged: false, .. }))
                    };
                    let nodes = copies.iter().filter(|(node, it)| {
                        *it == kind
                            && !(matches!(kind, Remnant::Down | Remnant::Lost | Remnant::Wiped) && is_told(*node))
                    });
                    let nodes: Vec<NodeId> = nodes.map(|(node, _)| *node).collect();
                    (!nodes.is_empty()).then(|| format!(" {} {verb}.", self.names(&nodes)))
                });
                let leaderless = leaderless_since
                    .filter(|_| self.architecture.followers().is_none())
                    .map(|since| format!(" There had been no leader since {}.", time(since)));
                let rest: String = holders.into_iter().flatten().chain(leaderless).collect();
                let which = if *read == self.anomaly.subject { "" } else { " earlier" };
                format!("{name}{role} answered {}'s{which} read. {had}{rest}", self.client(*read))
            }
        };
        format!("At {at}, {what}")
    }

    /// Says a crash, without its time, and what it did to a write.
    fn crash(&self, event: &Event) -> String {
        let EventKind::Crashed { is_newer, was_applied, since, is_wiped, damaged, restart, is_logged } = event.kind
        else {
            return String::new();
        };
        let (name, mut write) = (self.name(event.node), self.write(event.write));
        if is_newer {
            write = format!("a newer value, {write},");
        }
        if !was_applied {
            write = format!("{write}, not yet applied,");
        }
        let what = match is_wiped {
            true if since < event.at => format!("{name}, down since {}, lost its disk", time(since)),
            true => format!("{name} crashed and lost its disk"),
            false => format!("{name} crashed"),
        };
        let is_volatile = is_volatile(&self.architecture);
        let had = if is_volatile { format!("It had {write} only in memory") } else { format!("It had {write}") };
        let rest = match restart.map(time) {
            Some(at) if is_logged => {
                return format!("{what}. It restarted at {at}, with {write} in its log, but not applied.");
            }
            Some(at) => format!(", and restarted without it at {at}"),
            None if is_volatile => String::new(),
            None if is_wiped => return format!("{what}, and with it {}.", write.trim_end_matches(',')),
            None if self.contradiction == Contradiction::Lost && damaged.is_some() => String::new(),
            None if self.contradiction == Contradiction::Lost => ", but not safely on its disk".into(),
            None => ", and stayed down".into(),
        };
        let damaged = damaged.filter(|_| restart.is_some() || self.contradiction == Contradiction::Lost);
        let damage = damaged.map(|at| format!(" Its disk was damaged at {}.", time(at))).unwrap_or_default();
        format!("{what}. {}{rest}.{damage}", had.trim_end_matches(','))
    }

    /// Says the rule of the store by which an event happened.
    pub(super) fn rule(&self, event: &Event) -> Option<&'static str> {
        let store = &self.architecture;
        let versions = self.events().filter(|it| {
            matches!(it.kind, EventKind::Stamped { .. } | EventKind::Committed(_) | EventKind::ReadAsOf { .. })
        });
        // A rule about versions follows the second one.
        let first = versions.clone().next().filter(|_| versions.last() == Some(event)).map(|it| &it.kind);
        let (first_stamp, first_commit) = match first {
            Some(EventKind::Stamped { stamp, .. }) => (Some(stamp), None),
            Some(EventKind::Committed(timestamp)) => (None, Some(timestamp)),
            _ => (None, None),
        };
        // If the write got to where it was needed, waiting for that would not have helped.
        let reader = self.events().find_map(|it| match it.kind {
            EventKind::Answered { had, .. } => Some((it.node, had)),
            _ => None,
        });
        let had_it = |it: &Event| match it.kind {
            EventKind::Stamped { .. } | EventKind::Acquired => true,
            EventKind::Crashed { is_newer, .. } if !is_newer && it.write != event.write => false,
            EventKind::Unapplied { .. } if store.followers().is_some() => false,
            EventKind::Crashed { .. } | EventKind::Unapplied { .. } | EventKind::Replaced { .. } => {
                reader.is_some_and(|(node, _)| node == it.node)
            }
            _ => false,
        };
        let is_early = match (&event.kind, reader) {
            (EventKind::Confirmed { is_alone: true, .. } | EventKind::Confirmed { later: Some(_), .. }, None) => false,
            (_, Some((_, had))) => had == Possession::Nothing && !self.events().any(had_it),
            (_, None) => !self.events().any(had_it),
        };
        let forgets = |it: &Event| {
            it.at < event.at && matches!(it.kind, EventKind::Crashed { is_logged: false, restart: Some(_), .. })
        };
        Some(match &event.kind {
            EventKind::Confirmed { read: None, .. }
                if is_early && (store.gossip().is_some() || store.followers().is_some()) =>
            {
                "This store confirms a write without waiting for all replicas."
            }
            EventKind::Stamped { stamp, .. } if first_stamp == Some(stamp) => {
                "With equal timestamps, the later write need not win, and here it lost."
            }
            EventKind::Stamped { stamp, .. } if first.is_some() => match stamp {
                Stamp::Tag(_) => "The value with the highest tag wins.",
                Stamp::Time(_) => "The value with the latest timestamp wins.",
                Stamp::Version(_) => "The value with the highest version wins.",
            },
            EventKind::Committed(_) if first_commit.is_some() => {
                "The version with the highest timestamp counts as the newest."
            }
            EventKind::ReadAsOf { .. }
                if self.anomaly.guarantee == Guarantee::StrictSerializability && self.claim.is_none() =>
            {
                "A transaction reads from its snapshot, and with this isolation, its commit doesn't check what it \
                 has read."
            }
            EventKind::ReadAsOf { timestamp, .. } if first_commit > Some(timestamp) => {
                "A read finds only versions up to its timestamp."
            }
            EventKind::Conflict { .. } if self.events().any(forgets) => {
                "If servers forget their votes, a majority can decide a slot a second time."
            }
            EventKind::Conflict { .. } => "The slot was decided twice.",
            EventKind::Unapplied { is_overtaken: true, .. } => "So it mistook this one for an old retry.",
            EventKind::Unapplied { .. } if store.followers().is_some() => {
                "A follower applies a write only if it is the next one after those in its own log."
            }
            EventKind::Answered { had: Possession::Logged(_), .. } if store.primary_backup().is_some() => {
                "A backup applies a write at once, the primary only when all backups have acknowledged it."
            }
            EventKind::Answered { had: Possession::Logged(_), .. } => {
                "A server applies an entry only when it knows that this one and all before it are committed."
            }
            _ => return None,
        })
    }

    fn events(&self) -> impl Iterator<Item = &Event> + Clone {
        self.facts.iter().filter_map(Fact::event)
    }

    /// Names a write, and tells it from other requests that wrote the same: `x=1`, `C1's x=1`, `C1's 2nd x=1`.
    pub(super) fn write(&self, index: usize) -> String {
        let (op, client) = (self.operations[index].op(), self.operations[index].client());
        let equal = || (0..self.operations.len()).filter(|it| self.operations[*it].op() == op);
        let own: Vec<usize> = equal().filter(|it| self.operations[*it].client() == client).collect();
        let nth = own.partition_point(|it| *it <= index);
        let suffix = match (nth % 10, nth / 10 % 10) {
            (_, 1) | (0 | 4.., _) => "th",
            (1, _) => "st",
            (2, _) => "nd",
            _ => "rd",
        };
        let (written, nth) =
            (self.written(index), if own.len() > 1 { format!("{nth}{suffix} ") } else { String::new() });
        match equal().count() {
            1 => written,
            _ => format!("{}'s {nth}{}", self.client(index), written.strip_prefix("the ").unwrap_or(&written)),
        }
    }

    fn writes(&self, writes: &[usize]) -> String {
        list(writes.iter().map(|write| self.write(*write)).collect())
    }

    fn key_of(&self, event: &Event) -> String {
        let key = self.contradiction.key().or(self.operations[event.write].op().written());
        key.map_or_else(|| "the key".into(), ToString::to_string)
    }

    /// Names the command of a slot by its operations.
    fn command(&self, operations: &[usize]) -> String {
        let name = |index: &usize| format!("{}'s “{}”", self.client(*index), self.operations[*index].op());
        if operations.is_empty() { "another command".into() } else { list(operations.iter().map(name).collect()) }
    }

    fn in_message(&self, (from, kind): (NodeId, &str)) -> String {
        match kind {
            "Request" | "Message" => format!("from {}", self.name(from)),
            _ => format!("from {} (“{kind}”)", self.name(from)),
        }
    }

    fn on_message(&self, message: (NodeId, &str)) -> String {
        format!("on a {} {}", if message.1 == "Request" { "request" } else { "message" }, self.in_message(message))
    }
}

/// Quotes a mark.
fn noted(note: Option<Mark>) -> String {
    note.map(|mark| format!(" It noted: “{}”.", mark.0)).unwrap_or_default()
}
