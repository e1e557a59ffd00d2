//! The versions of one key: a row for each replica, with a card for each version that it has held. A vector clock is a
//! row of stacks, with a block for each write.

use kvs_process::model::VectorClock;
use kvs_process::process::NodeId;

use super::canvas::{Canvas, LINE, MARGIN, MIDDLE, START, breadth};
use super::faults::{Place, faults};
use super::{RECENT, Run, count, duration, outcome_words};
use crate::player::{Held, ServerState, Stamp};

/// The most replicas that are shown.
const ROWS_MAX: usize = 6;
/// The most blocks in a stack. A higher one shows its number instead.
const BLOCKS_MAX: u64 = 3;
/// The distance between the stacks of a clock.
const STACK: f64 = 14.0;
/// The width of a timestamp in a card.
const STAMP: f64 = 50.0;

/// A version at a replica.
struct Card<'a> {
    node: NodeId,
    held: &'a Held,
    since: Stamp,
    /// The client that wrote it, or the replica that sent it.
    from: Option<NodeId>,
    /// The card that was sent, and the one that this one replaces, as indices.
    source: Option<usize>,
    before: Option<usize>,
    column: usize,
}

impl Card<'_> {
    /// Returns the client that has written it to this replica.
    fn writer(&self, run: Run<'_>) -> Option<NodeId> {
        self.from.filter(|from| !run.config.is_server(*from))
    }

    /// Returns its value, or its siblings or elements.
    fn values(&self) -> Vec<&str> {
        if self.held.siblings.is_empty() {
            vec![self.held.stored()]
        } else {
            self.held.siblings.iter().map(String::as_str).collect()
        }
    }
}

/// Returns the key of the latest request that a server has a value for, or else any key with a value.
pub(super) fn latest_key(run: Run<'_>, states: &[ServerState]) -> Option<String> {
    let is_held = |key: &String| states.iter().any(|state| state.held.iter().any(|held| held.key == *key));
    let mut asked = run.player.history().latest(run.world.now()).take(RECENT / 10);
    let key = asked.find_map(|operation| operation.op().key().map(ToString::to_string).filter(is_held));
    key.or_else(|| states.iter().rev().find_map(|state| Some(state.held.first()?.key.clone())))
}

pub(super) fn draw(run: Run<'_>, canvas: &mut Canvas) -> f64 {
    let states = run.player.server_states();
    let states = &states[..states.partition_point(|state| state.step <= run.player.progress())];
    let Some(key) = latest_key(run, states) else {
        return canvas.empty("No server has a value yet. Send a write.");
    };

    let mut cards: Vec<Card<'_>> = Vec::new();
    for state in states {
        let Some(held) = state.held.iter().find(|held| held.key == key) else { continue };
        let last_of = |node: NodeId| cards.iter().rposition(|card| card.node == node);
        let before = last_of(state.node);
        if let Some(same) = before.filter(|before| cards[*before].held.is_same_version(held)) {
            cards[same].held = held;
        } else {
            // The sender may have a newer version by the time that its message arrives.
            let is_sent = |card: &Card<'_>| Some(card.node) == state.from && card.held.is_same_version(held);
            let source = cards.iter().rposition(is_sent).or_else(|| last_of(state.from?));
            // With timestamps, writes are in the order of real time, which may not be that of their timestamps.
            let is_earlier = |card: &Card<'_>| {
                card.held.clock.happened_before(&held.clock) || held.stamp.is_some() && card.writer(run).is_some()
            };
            let seen = cards.iter().rposition(|card| source.is_none() && is_earlier(card));
            let column = [before, source, seen].into_iter().flatten().map(|index| cards[index].column + 1).max();
            let (since, column) = (state.stamp(), column.unwrap_or(0));
            cards.push(Card { node: state.node, held, since, from: state.from, source, before, column });
        }
    }
    let shard = cards.last().and_then(|card| run.config.home(card.node));
    let is_replica =
        |node: &NodeId| run.config.home(*node) == shard && run.config.takes_requests(*node) && !run.hides(*node);
    let rows: Vec<NodeId> = run.config.server_ids().filter(is_replica).take(ROWS_MAX).collect();

    let has_clocks = cards.iter().any(|card| !card.held.clock.is_empty());
    let left = rows.iter().map(|node| breadth("strong", run.name(*node))).fold(44.0, f64::max) + 2.0 * MARGIN;
    let has_stamps = cards.iter().any(|card| card.held.stamp.is_some());
    // The right part of a card has its clock or its timestamp.
    let side = if has_clocks { STACK * rows.len() as f64 + 2.0 } else { f64::from(u8::from(has_stamps)) * STAMP };
    let least = if canvas.is_narrow() { 135.0 } else { 100.0 + side };
    let columns = cards.iter().map(|card| card.column + 1).max().unwrap_or(1);
    let shown = count((canvas.width - left) / least).clamp(1, columns.max(3));
    let (first, step) = (columns.saturating_sub(shown), (canvas.width - left) / shown as f64);
    let pitch = ((run.view.height - 46.0) / rows.len().max(1) as f64).clamp(54.0, 80.0);
    let size = ((step - (step - least).clamp(16.0, 40.0)).min(190.0), (pitch - 12.0).min(54.0));
    let row = |node: NodeId| Some(22.0 + pitch * (rows.iter().position(|row| *row == node)? as f64 + 0.5));
    // A replica's last card stays in sight, however old it is.
    let corner = |index: usize| {
        let card = &cards[index];
        let is_last = !cards[index + 1..].iter().any(|next| next.node == card.node && next.column <= first);
        let x = left + card.column.saturating_sub(first) as f64 * step;
        row(card.node).filter(|_| card.column >= first || is_last).map(|y| (x, y))
    };

    let heading = match (has_clocks, has_stamps) {
        (true, _) => "and their vector clocks",
        (_, true) => "and their timestamps",
        _ => "on each server",
    };
    canvas.text("muted", (MARGIN, 10.0), START, &format!("The values of “{key}” {heading}"));
    for node in &rows {
        let (y, trouble) = (row(*node).unwrap_or_default(), run.trouble(*node, &rows));
        canvas.line("stroke rule", &[(left, y), (canvas.width - MARGIN, y)]);
        canvas.text("strong", (MARGIN, y), START, run.name(*node));
        canvas.text("bad", (MARGIN, y + LINE), START, trouble.unwrap_or_default());
        let last = cards.iter().rfind(|card| card.node == *node);
        if last.is_none() {
            canvas.text("muted aside", (left + 10.0, y), START, "nothing yet");
        }
        canvas.say(&format!("{} has {key} = {}", run.name(*node), last.map_or("nothing", |card| &card.held.value)));
    }
    for (index, card) in cards.iter().enumerate() {
        if let Some(((x, y), (from, row))) =
            corner(index).zip(card.source.and_then(corner)).filter(|(to, from)| from.0 < to.0)
        {
            canvas.arrow("muted", (from + size.0, row), (x, y + (row - y).signum() * 8.0), 1.0);
        }
    }
    let mut conflict = None;
    for (index, card) in cards.iter().enumerate() {
        let Some((x, y)) = corner(index) else { continue };
        let clock = |index: Option<usize>| index.map(|index| &cards[index].held.clock);
        let is_merge = clock(card.before).zip(clock(card.source)).is_some_and(|(own, sent)| own.is_concurrent(sent));
        let color = |value: &str| {
            let has = |card: &&Card<'_>| card.writer(run).is_some() && card.values().contains(&value);
            let writer = cards[..=index].iter().filter(has).rfind(|card| card.values().len() == 1);
            let writer = writer.or(cards.iter().find(has)).and_then(|card| card.writer(run));
            writer.map_or_else(|| run.hue_of_value(&key, value), |writer| run.hue_of(writer))
        };
        let values = card.values();
        let hue = if let [value] = values[..] { color(value) } else { "" };
        let is_last = !cards[index + 1..].iter().any(|next| next.node == card.node);
        canvas.rect(&format!("outline {hue} {}", if is_last { "thick" } else { "" }), (x, y - size.1 / 2.0), size);
        let (middle, room) = (x + (size.0 - side) / 2.0, size.0 - side);
        let (look, cause) = match card.from {
            _ if card.held.held_back.is_some() => ("", "holds it back".into()),
            _ if is_merge => ("", if values.len() == 2 { "keeps both" } else { "merged" }.into()),
            Some(from) if run.config.is_server(from) => ("muted", format!("from {}", run.name(from))),
            Some(from) => written_by(run, from, card.since),
            None => ("", String::new()),
        };
        if values.len() == 2 && size.1 >= 50.0 {
            canvas.text_in(look, (middle, y - LINE), room, &cause);
            for (value, y) in values.iter().zip([y, y + LINE]) {
                canvas.text_in(&format!("strong {}", color(value)), (middle, y), room, value);
            }
        } else {
            canvas.text_in(look, (middle, y - 9.0), room, &cause);
            canvas.text_in(&format!("strong {hue}"), (middle, y + 8.0), room, &values.join(", "));
        }
        if let Some(stamp) = card.held.stamp {
            canvas.text_in("muted", (x + room + side / 2.0 - 3.0, y - 9.0), side - 6.0, "stamp");
            canvas.text_in("", (x + room + side / 2.0 - 3.0, y + 8.0), side - 2.0, &duration(stamp.as_us()));
        }
        for (place, node) in rows.iter().enumerate().filter(|_| has_clocks) {
            let at = (x + room + STACK * (place as f64 + 0.5) - 2.0, y + size.1 / 2.0 - 16.0);
            stack(run, canvas, &cards, *node, writes(&card.held.clock, *node), at);
        }
        if is_merge {
            conflict = card.before.zip(card.source).or(conflict);
        }
    }
    // A cut shows in the columns of the writes that it has kept apart.
    for fault in faults(run) {
        let Place::Links(links) = fault.place else { continue };
        let is_during =
            |card: &&Card<'_>| card.writer(run).is_some() && (fault.from..=fault.until).contains(&card.since);
        let columns = || cards.iter().filter(is_during).filter_map(|card| card.column.checked_sub(first));
        let (Some(from), Some(until), cut) = (columns().min(), columns().max(), links.directions()) else { continue };
        let (x, width) = (left + from as f64 * step, (until - from) as f64 * step + size.0);
        for pair in rows.windows(2).filter(|pair| cut.contains(&(pair[0], pair[1]))) {
            let y = row(pair[0]).unwrap_or_default() + pitch / 2.0;
            canvas.rect("band fault bad", (x, y - 3.5), (width, 7.0));
            canvas.label("bad", "cut", &[(x + width / 2.0, y, MIDDLE)]);
        }
    }
    let bottom = 22.0 + pitch * rows.len() as f64;
    let Some([one, other]) = conflict.map(|(one, other)| [cards[one].held, cards[other].held]) else {
        return bottom + MARGIN;
    };
    let [one, other] = [one, other].map(|held| {
        let counts: Vec<String> = rows.iter().map(|node| writes(&held.clock, *node).to_string()).collect();
        format!("“{}” [{}]", held.value, counts.join(","))
    });
    canvas.note("", bottom, &format!("{one} and {other} are concurrent: each has a block that the other lacks"))
}

/// Returns the look and the words for a write that a client had under way at a moment.
fn written_by(run: Run<'_>, client: NodeId, Stamp { time, .. }: Stamp) -> (&'static str, String) {
    let write = run.player.history().latest(time).take(RECENT).find(|operation| operation.client() == client);
    match write.map(|write| outcome_words(write, run.outcome(write))) {
        Some(("good", words)) => ("good", format!("{}: {words}", run.name(client))),
        _ => ("muted", format!("{} writes", run.name(client))),
    }
}

/// Returns how many writes at a replica a clock includes.
pub(super) fn writes(clock: &VectorClock, node: NodeId) -> u64 {
    clock.iter().filter(|(replica, _)| replica.node == node).map(|(_, count)| count).sum()
}

/// Draws the part of a clock that counts the writes at one replica. A block has the color of its writer.
fn stack(run: Run<'_>, canvas: &mut Canvas, cards: &[Card<'_>], node: NodeId, blocks: u64, (x, y): (f64, f64)) {
    let name = run.name(node);
    // Names such as S1 or Sx differ in their second character.
    let is_short = name.chars().count() == 2;
    let sign = name.chars().last().filter(|last| is_short || last.is_ascii_digit()).or(name.chars().next());
    canvas.text("muted", (x, y + 8.0), MIDDLE, &String::from_iter(sign));
    canvas.line("stroke muted", &[(x - 5.0, y), (x + 5.0, y)]);
    if blocks > BLOCKS_MAX {
        return canvas.text("", (x, y - 9.0), MIDDLE, &blocks.to_string());
    }
    for block in 1..=blocks {
        let first = cards.iter().find(|card| card.node == node && writes(&card.held.clock, node) >= block);
        let hue = first.and_then(|card| card.from).map_or("muted", |writer| run.hue_of(writer));
        canvas.rect(&format!("solid {hue}"), (x - 5.0, y - 1.0 - 8.5 * block as f64), (10.0, 7.5));
    }
}
