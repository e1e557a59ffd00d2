//! Says what happened to a write.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_core::process::{Mark, NodeId};

use super::{list, time, values};
use crate::check::explain::contradiction::{found, is_refused};
use crate::check::explain::story::is_volatile;
use crate::check::explain::{Contradiction, Event, EventKind, Explanation, Fact, Possession, Remnant, Stamp};
use crate::world::Loss;

impl Explanation {
    /// Says an event.
    pub(super) fn event(&self, event: &Event) -> String {
        let (at, name, write) = (time(event.at), self.name(event.node), self.write(event.write));
        let what = match &event.kind {
            EventKind::Stored => {
                let verb = if self.puts(event.write).is_empty() { "executed" } else { "stored" };
                let refusal =
                    if is_refused(&self.operations[event.write]) { ", whose request was refused" } else { "" };
                format!("{name} {verb} {} for {}{refusal}.", self.written(event.write), self.client(event.write))
            }
            EventKind::Stamped { stamp, is_again, unaware } => {
                let again = if *is_again { "executed the same request again, and " } else { "" };
                let stamp = match stamp {
                    Stamp::Tag(tag) => format!("the tag @{tag}"),
                    Stamp::Time(stamp) => format!("the timestamp {}", time(stamp.time)),
                    Stamp::Version(version) => format!("the version {}", version.lamport),
                };
                let unaware = unaware.as_ref().map(|(rival, choosers)| match &**choosers {
                    [_, asked] => {
                        format!(" Neither it nor {}, which it asked, had {}.", self.name(*asked), self.write(*rival))
                    }
                    _ => format!(" It did not have {}, and did not wait for any other server.", self.write(*rival)),
                });
                format!("{name} {again}gave {write} {stamp}.{}", unaware.unwrap_or_default())
            }
            EventKind::Began => format!("{name} began a transaction."),
            EventKind::Committed { timestamp, writes } => {
                let writes = list(writes.iter().map(|write| self.written(*write)).collect());
                format!("{name}'s commit of {writes} was confirmed, with the timestamp {timestamp}.")
            }
            EventKind::ReadAsOf { read, timestamp, server, is_in_snapshot, holders } => {
                let (read, server, written) = (&self.operations[*read], self.name(*server), self.written(event.write));
                let key =
                    read.op().key().map(|key| values(key, found(read, key).unwrap_or_default())).unwrap_or_default();
                let but = format!(" That snapshot includes the commit of {written}, but {server} answered without it.");
                let but = if *is_in_snapshot == Some(true) { &but } else { "" };
                let holders =
                    if holders.is_empty() { String::new() } else { format!(" {} had it.", self.names(holders)) };
                format!("{name} read {key} at {server}, as of the timestamp {timestamp}.{but}{holders}")
            }
            EventKind::Retried { to, lost } => {
                let copies = if to.len() > 1 { format!(" {} each got a copy.", self.names(to)) } else { String::new() };
                let why = lost
                    .map(|(from, loss)| format!(" A reply from {} had been {}.", self.name(from), fate(loss, name)));
                format!(
                    "{name} had no confirmation of {write} yet, and sent it again.{copies}{}",
                    why.unwrap_or_default()
                )
            }
            EventKind::Down { since, wiped, restart } => {
                let what = match *wiped {
                    _ if *since < event.at => format!(", down since {}, lost its disk", time(*since)),
                    Some(wiped) if wiped > event.at && self.facts.iter().any(|it| it.place().0 == wiped) => {
                        " crashed".into()
                    }
                    Some(wiped) if wiped > event.at => format!(" crashed, and at {} it lost its disk", time(wiped)),
                    Some(_) => " crashed and lost its disk".into(),
                    None => String::from(" crashed"),
                };
                let rest = restart.map_or("It stayed down".into(), |at| format!("It restarted at {}", time(at)));
                format!("{name}{what}. {rest}.")
            }
            EventKind::Confirmed { read, role, holders, later, is_foreign, is_alone, outsiders } => {
                let told = match read {
                    Some(read) => format!("{} answered {}'s read with {write}", titled(name, role), self.client(*read)),
                    None => format!("{name} confirmed {write}"),
                };
                let has_rival = self.events().any(|it| matches!(it.kind, EventKind::Stamped { .. }));
                let mut text = match (holders.as_deref(), later) {
                    _ if *is_foreign => {
                        format!("{told}, although its shard map gave {} to another shard.", self.key_of(event))
                    }
                    _ if *is_alone && self.architecture.sharding.is_some() => {
                        format!("{told}. It was the only server of its shard.")
                    }
                    _ if *is_alone || has_rival => format!("{told}."),
                    (Some([]), None) => format!("{told}, which had reached no other server yet."),
                    (Some([]), Some((later, by))) => {
                        format!("{told}. It reached {} by {}.", self.names(later), time(*by))
                    }
                    (Some(holders), _) => format!("{told}, which {} also had.", self.names(holders)),
                    (None, _) => format!("{told}."),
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
                let fate = fate(*loss, name);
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
                format!("{name} executed slot {slot}, which has {write}, but afterwards did not have that value{why}.")
            }
            EventKind::Unapplied { message: (from, "DoViewChange"), .. } => {
                format!(
                    "{name} got the log of {}, which had {write}, but did not start its view with that log.",
                    self.name(*from)
                )
            }
            EventKind::Unapplied { message, kept, is_overtaken, note, .. } => {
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
            EventKind::Elected { role, is_lacking, is_log_short, voter, rival } => {
                let lacking = match (is_lacking, is_log_short) {
                    (true, _) => format!(", although it did not have {write}"),
                    (_, true) => format!(", and began its view with a log that did not have {write}"),
                    _ => String::new(),
                };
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
                        let earlier = format!("At {then}, {first} had executed it with {before}.");
                        format!("{name} executed slot {slot} with {command}. {earlier}")
                    }
                    false if first == name => {
                        format!("{name} executed slot {slot} again, with other contents than at {then}.")
                    }
                    false => format!("{name} executed slot {slot} with other contents than {first} had at {then}."),
                }
            }
            EventKind::Acquired => {
                format!("{name} switched to a shard map in which it owns {}.", self.key_of(event))
            }
            EventKind::HandedOver(to) => {
                format!("{name} sent its keys to the shard of {}, without {write}.", self.name(*to))
            }
            EventKind::Answered { read, role, had, asked, copies, leaderless_since } => {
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
                    Possession::Blocked(slot) => {
                        format!("It knew that slot {slot} has {write}, but had not got that far in executing its log.")
                    }
                    Possession::Passed(slot) => format!(
                        "It had {write} in slot {slot} of its log, but never executed it: it had executed another \
                         entry in that slot before."
                    ),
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
                    (Remnant::Down, "had it or a newer value, but went down"),
                    (Remnant::Lost, "had lost the key's value in a crash"),
                    (Remnant::Wiped, "had lost the key's value with the disk"),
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
                let leaderless =
                    leaderless_since.map(|since| format!(" There had been no leader since {}.", time(since)));
                let rest: String = holders.into_iter().flatten().chain(leaderless).collect();
                let key = self.contradiction.key().or(self.operations[*read].op().key());
                let which = match key.and_then(|key| Some(values(key, found(&self.operations[*read], key)?))) {
                    Some(found) if *read != self.anomaly.subject => format!("earlier read with {found}"),
                    _ => "read".into(),
                };
                format!("{} answered {}'s {which}. {had}{rest}", titled(name, role), self.client(*read))
            }
        };
        format!("At {at}, {what}")
    }

    /// Says a crash, without its time, and what it did to a write.
    fn crash(&self, event: &Event) -> String {
        let EventKind::Crashed { is_newer, was_applied, is_unsynced, since, is_wiped, is_damaged, restart, is_logged } =
            event.kind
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
        let had = match is_volatile {
            true => format!("It had {write} only in memory"),
            false if is_unsynced => format!("It had {}, but not safely on its disk", write.trim_end_matches(',')),
            false => format!("It had {write}"),
        };
        let rest = match restart.map(time) {
            Some(at) if is_logged => {
                return format!("{what}. It restarted at {at}, with {write} in its log, but not applied.");
            }
            Some(at) => format!(", and restarted without it at {at}"),
            None if is_volatile => String::new(),
            None if is_wiped => return format!("{what}, and with it {}.", write.trim_end_matches(',')),
            None if self.contradiction == Contradiction::Lost && (is_damaged || is_unsynced) => String::new(),
            None if self.contradiction == Contradiction::Lost => ", but not safely on its disk".into(),
            None => ", and stayed down".into(),
        };
        // Whether damage cost a server the write at its restart, only a replay can show.
        let is_told = is_damaged && restart.is_none() && self.contradiction == Contradiction::Lost;
        let damage = if is_told { " By the end of the run, its disk is damaged, too." } else { "" };
        format!("{what}. {}{rest}.{damage}", had.trim_end_matches(','))
    }

    pub(super) fn events(&self) -> impl Iterator<Item = &Event> + Clone {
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
        if operations.is_empty() { "no client's request".into() } else { list(operations.iter().map(name).collect()) }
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

/// Names a server with its role, if it has one: `S2 (backup)`.
fn titled(name: &str, role: &str) -> String {
    if role.is_empty() { name.into() } else { format!("{name} ({role})") }
}

/// Says how a message to a node was lost.
fn fate(loss: Loss, receiver: &str) -> String {
    match loss {
        Loss::Cut => "lost on a cut link".into(),
        Loss::Down => format!("lost, because {receiver} was down"),
        Loss::Random => "lost by the network".into(),
        Loss::Dropped => "dropped".into(),
        Loss::Overload => "dropped at a full queue".into(),
    }
}

/// Quotes a mark.
fn noted(note: Option<Mark>) -> String {
    note.map(|mark| format!(" It noted: “{}”.", mark.0)).unwrap_or_default()
}
