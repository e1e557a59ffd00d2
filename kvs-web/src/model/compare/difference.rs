//! Says where two stores differ at the current moment, and why.
//!
//! It compares the replies first, then the stored values, and then the latencies. The reasons come from the stores:
//! from the waits that they state, and from the descriptions of their values.

use kvs_core::catalog::parts::Composition;
use kvs_draw::keyspace::servers_of_key;
use kvs_player::Player;
use kvs_process::model::{Key, ObjectType, Value};
use kvs_process::status::EntryState;
use kvs_process::time::Span;
use kvs_sim::Operation;
use kvs_sim::check::AnomalyKind;
use kvs_sim::words::list;

use super::table::{Reply, RequestRow, duration};

/// Two reply times count as different if one is at least this many percent of the other. Less can be luck.
const SLOWER_PERCENT_MIN: u64 = 150;
/// A request that neither store has answered for this long is told as stuck.
const PATIENCE: Span = Span::from_ms(500);

/// Describes the difference as Markdown. `rows` has the latest requests, oldest first.
pub(super) fn describe(rows: &[RequestRow], players: [&Player; 2], titles: &[String; 2]) -> String {
    let sides = Sides { players, titles };
    if players[0].recording() == players[1].recording() {
        return "Both stores are the same. **Click a part of the type above one of them,** and choose another.".into();
    }
    let Some(latest) = rows.last() else {
        return "Each request and each fault goes to both stores. **Draw a wall, and write on both sides.**".into();
    };

    // A client who is still waiting comes first, even if another client has had her replies since.
    let is_open = |row: &&RequestRow| row.replies.iter().any(|reply| matches!(reply, Reply::Waiting(_)));
    let open = || rows.iter().rev().filter(is_open);
    if let Some(newest) = open().next() {
        let told = open().find_map(|row| sides.different_replies(row).or_else(|| sides.no_reply(row)));
        return told.unwrap_or_else(|| format!("{} is on its way.", request(newest)));
    }
    let mut current = rows.iter().rev().filter(|row| !row.is_outdated);
    current
        .find_map(|row| sides.different_replies(row))
        .or_else(|| sides.different_values(rows))
        .or_else(|| if latest.is_outdated { None } else { sides.times(latest) })
        .unwrap_or_else(|| "Watch what each store does. **Then let the clients put or read,** and compare.".into())
}

struct Sides<'a> {
    players: [&'a Player; 2],
    titles: &'a [String; 2],
}

impl Sides<'_> {
    fn different_replies(&self, row: &RequestRow) -> Option<String> {
        let answered = row
            .replies
            .iter()
            .position(|reply| matches!(reply, Reply::Received(..)))?;
        let other = 1 - answered;
        let Reply::Received(response, _) = &row.replies[answered] else {
            return None;
        };

        let (contrast, reason) = match &row.replies[other] {
            Reply::Waiting(time) if *time < PATIENCE && row.causes[other].is_empty() => {
                let [title, other_title] = [answered, other].map(|side| &self.titles[side]);
                let request = request(row);
                return Some(format!(
                    "{title} has answered {request}. With {other_title}, it is still on its way."
                ));
            }
            Reply::Waiting(_) => ("is still waiting".into(), format!(" {}", row.causes[other])),
            Reply::TimedOut(_) => ("no reply".into(), format!(" {}", row.causes[other])),
            Reply::Received(different, _) if different.quoted() != response.quoted() => {
                let causes = || self.cause(row, answered) + &self.cause(row, other);
                let counts = [response, different].map(|response| response.values().map_or(0, <[Value]>::len));
                let reason = self.vanished_key(row).or_else(|| self.merging(counts));
                (different.quoted(), reason.unwrap_or_else(causes))
            }
            Reply::NotSent | Reply::Received(..) => return None,
        };
        Some(format!(
            "**{} gets {} with {}, but {contrast} with {}.**{reason}",
            request(row),
            response.quoted(),
            self.titles[answered],
            self.titles[other]
        ))
    }

    /// Describes a request that neither store has answered, unless it has only just been sent.
    fn no_reply(&self, row: &RequestRow) -> Option<String> {
        let is_fresh = row.replies.iter().all(|reply| match reply {
            Reply::Waiting(time) => *time < PATIENCE,
            Reply::TimedOut(_) => false,
            Reply::NotSent | Reply::Received(..) => true,
        });
        let causes = self.cause(row, 0) + &self.cause(row, 1);
        (!is_fresh).then(|| format!("**Neither store has answered {}.**{causes}", request(row)))
    }

    /// Compares the times of a request to which both stores have replied.
    fn times(&self, row: &RequestRow) -> Option<String> {
        let request = request(row);
        let (response, times) = match &row.replies {
            [Reply::Received(one, first), Reply::Received(other, second)] if one.quoted() == other.quoted() => {
                (one.quoted(), [*first, *second])
            }
            replies if let Some(side) = replies.iter().position(|reply| *reply == Reply::NotSent) => {
                return Some(format!("{request} has no counterpart with {}.", self.titles[side]));
            }
            _ => return self.no_reply(row),
        };

        let slower = usize::from(times[1] > times[0]);
        let faster = 1 - slower;
        if times[slower].as_us() * 100 < times[faster].as_us() * SLOWER_PERCENT_MIN {
            return Some(format!(
                "{request} gets {response} from both stores, in about the same time."
            ));
        }
        let [fast, slow] = [faster, slower].map(|side| format!("{} with {}", duration(times[side]), self.titles[side]));
        let cause = &row.causes[slower];
        Some(format!(
            "{request} gets {response} from both. **It takes {fast}, but {slow}.** {cause}"
        ))
    }

    /// Compares what the servers have under the key of the latest request, once they agree among themselves.
    fn different_values(&self, rows: &[RequestRow]) -> Option<String> {
        let object = self.players[0].config().workload().object();
        let key = rows.last()?.op.key().cloned().or_else(|| object.map(ObjectType::key))?;
        if self.players[1].config().workload().object() != object {
            return None;
        }
        let stored = [
            Stored::under(&key, self.players[0])?,
            Stored::under(&key, self.players[1])?,
        ];
        if stored[0] == stored[1] {
            return None;
        }

        let [first, second] = [0, 1].map(|side| format!("With {}, {}.", self.titles[side], stored[side].words(&key)));
        let loss = (0..2).find_map(|side| self.missing_write(side, &stored, &key, rows));
        Some(format!(
            "**{first} {second}**{}{}",
            loss.unwrap_or_default(),
            self.merging(stored.each_ref().map(Stored::count)).unwrap_or_default()
        ))
    }

    /// Says what has become of a put whose value only the other side has.
    fn missing_write(&self, side: usize, stored: &[Stored; 2], key: &Key, rows: &[RequestRow]) -> Option<String> {
        let (Stored::Values(own), Stored::Values(others)) = (&stored[side], &stored[1 - side]) else {
            return None;
        };
        let (row, value) = others.iter().filter(|value| !own.contains(value)).find_map(|value| {
            let row = rows.iter().rfind(|row| row.op.puts().contains(&(key, value)))?;
            Some((row, value))
        })?;

        let is_lost = self.players[side]
            .latest_anomaly()
            .is_some_and(|anomaly| anomaly.kind == AnomalyKind::LostWrite);
        let fate = match &row.replies[side] {
            Reply::TimedOut(_) => "never confirmed",
            Reply::Received(response, _) if response.is_confirmation() && is_lost => "confirmed, and then lost,",
            Reply::Received(response, _) if response.is_confirmation() && !own.is_empty() => "has overwritten",
            _ => return None,
        };
        Some(format!(" {} {fate} {}'s `{value}`.", self.titles[side], row.client))
    }

    /// If one side no longer has the key of a read, although it has confirmed a put, says so. The text begins with a
    /// space.
    fn vanished_key(&self, read: &RequestRow) -> Option<String> {
        let key = read.op.key()?;
        let is_confirmed_put =
            |request: &Operation| request.is_answered() && request.op().puts().iter().any(|(put, _)| *put == key);
        let side = self.players.iter().position(|player| {
            Stored::under(key, player) == Some(Stored::Values(Vec::new()))
                && player.history().latest(player.now()).any(is_confirmed_put)
        })?;
        let title = &self.titles[side];
        Some(format!(
            " {title} had confirmed a put, but none of its running servers has `{key}` anymore."
        ))
    }

    /// If one side has several values where the other has one, and their types of values differ, says how the types
    /// that merge do so. The text begins with a space.
    fn merging(&self, value_counts: [usize; 2]) -> Option<String> {
        let [first, second] = self.players.map(|player| Composition::from_config(player.config()));
        let types = [first?.values, second?.values];
        let has_siblings = value_counts.contains(&1) && value_counts.iter().any(|count| *count > 1);
        if types[0] == types[1] || !has_siblings {
            return None;
        }

        let mut text = String::new();
        for (title, values) in self.titles.iter().zip(types) {
            if let Some(rule) = values.menu().description.strip_prefix("Keeps ") {
                text += &format!(" {title} keeps {rule}");
            }
        }
        if self
            .players
            .iter()
            .any(|player| player.config().causality_tracking().is_some())
        {
            text += " Writes are concurrent unless one writer has seen the other's value.";
        }
        Some(text).filter(|text| !text.is_empty())
    }

    /// Says what a request has waited for on one side. The text is empty, or begins with a space.
    fn cause(&self, row: &RequestRow, side: usize) -> String {
        let title = &self.titles[side];
        let Some((first_word, rest)) = row.causes[side].split_once(' ') else {
            return String::new();
        };
        match self.players[side].names().node(first_word) {
            Some(_) => format!(" With {title}, {first_word} {rest}"),
            None => format!(" With {title}, {} {rest}", first_word.to_lowercase()),
        }
    }
}

/// The values of a key on which a store's running servers agree.
#[derive(PartialEq)]
enum Stored {
    Values(Vec<Value>),
    AllDown,
}

impl Stored {
    /// Returns `None` while the servers disagree, or one has yet to execute an entry of its log.
    fn under(key: &Key, player: &Player) -> Option<Self> {
        let world = player.world();
        let mut servers = servers_of_key(player, key);
        if servers.iter().all(|server| !world.is_up(*server)) {
            return Some(Self::AllDown);
        }
        servers.retain(|server| world.is_up(*server));

        let mut agreed = None;
        for server in servers.into_iter().filter_map(|server| world.node(server).as_server()) {
            if server.hides_values() {
                continue;
            }
            let last_entry = server.status().log.and_then(|mut log| log.next_back());
            let mut values = server.read(key).values()?.to_vec();
            values.sort();
            let is_behind = last_entry.is_some_and(|entry| entry.state != EntryState::Applied);
            if is_behind || *agreed.get_or_insert_with(|| values.clone()) != values {
                return None;
            }
        }
        if player.is_quiet() {
            agreed.map(Self::Values)
        } else {
            None
        }
    }

    fn count(&self) -> usize {
        match self {
            Self::Values(values) => values.len(),
            Self::AllDown => 0,
        }
    }

    fn words(&self, key: &Key) -> String {
        match self {
            Self::AllDown => format!("no server for `{key}` is running"),
            Self::Values(values) if values.is_empty() => format!("`{key}` has no value"),
            Self::Values(values) => {
                let quoted = values.iter().map(|value| format!("`{value}`")).collect();
                format!("`{key}` is {}", list(quoted))
            }
        }
    }
}

fn request(row: &RequestRow) -> String {
    format!("{}'s `{}`", row.client, row.op)
}
