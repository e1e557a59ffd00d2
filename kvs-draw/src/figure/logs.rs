//! The replicated logs: a row for each server, aligned by index.

use std::ops::RangeInclusive;

use kvs_process::process::NodeId;
use kvs_process::replication::LogCommand;
use kvs_process::status::{EntryState, LogEntry, ServerRole, StatusSnapshot, Term};
use kvs_process::store::Role;
use kvs_sim::world::World;
use kvs_sim::{Links, Operation};

use super::canvas::{Canvas, END, LINE, MARGIN, MIDDLE, START, breadth, fitted};
use super::faults::{Fault, Place, faults};
use super::{RECENT, Run, count, outcome_words, restarted};
use crate::colors::hue_of_term;
use crate::geometry::{Area, point};
use crate::player::{ServerState, term_or_activity};

/// The height of the line with the indices.
const HEAD: f64 = 22.0;
/// For how many more entries an index at which logs have differed stays in the picture.
const DISPUTE_KEPT: u64 = 5;
/// The least width of a column that has its commands, and of one that has only terms.
const COLUMN_MIN: f64 = 70.0;
const TERM_COLUMN_MIN: f64 = 18.0;
/// The distance between rows that have only terms.
const TERM_PITCH: f64 = 36.0;
/// The most entries of a log that are read.
const ENTRIES_MAX: usize = 40;

/// A server's log.
struct Row<'a> {
    node: NodeId,
    status: StatusSnapshot,
    /// Its earlier states.
    past: Vec<&'a ServerState>,
}

impl<'a> Row<'a> {
    /// Returns None if the server has no status. A server that is down shows its last one, with only the entries that
    /// it would find on its disk.
    fn new(run: Run<'_>, node: NodeId, states: &'a [ServerState]) -> Option<Self> {
        let past: Vec<&ServerState> = states.iter().filter(|state| state.node == node).collect();
        if run.world.is_up(node) {
            return Some(Self { node, status: status_of(run.world, node)?, past });
        }
        let recovered = status_of(&restarted(run.world, node), node)?;
        let Some(mut status) = past.iter().rev().find_map(|state| state.status.clone()) else {
            return Some(Self { node, status: recovered, past });
        };
        let is_on_disk = |entry: &LogEntry| recovered.log.iter().any(|kept| kept.is_copy_of(entry));
        // An earlier state has only the end of its log.
        let first = status.log.first().map_or(0, |first| first.index);
        status.log.retain(is_on_disk);
        status.log.splice(..0, recovered.log.iter().take_while(|entry| entry.index < first).cloned());
        status.next_to_apply = recovered.next_to_apply;
        Some(Self { node, status, past })
    }

    fn entry(&self, index: u64) -> Option<&LogEntry> {
        self.status.log.iter().find(|entry| entry.index == index && entry.state != EntryState::Hole)
    }

    /// Whether the server has executed an entry at this index, and keeps only its result.
    fn is_compacted(&self, index: u64) -> bool {
        index < self.status.next_to_apply && self.entry(index).is_none()
    }

    /// Whether the server's copies count toward a commit.
    fn counts(&self) -> bool {
        self.status.is_member() && self.status.role != ServerRole::Idle
    }

    /// Returns the last entry that this log had at an index before it got another one there, or none.
    fn replaced(&self, index: u64) -> Option<&LogEntry> {
        if self.is_compacted(index) || self.status.log.first().is_some_and(|first| first.index > index) {
            return None;
        }
        let now = self.entry(index);
        let mut earlier = self.past.iter().rev().filter_map(|state| state.status.as_ref()).flat_map(|it| &it.log);
        earlier.find(|old| {
            old.index == index && old.state >= EntryState::Accepted && now.is_none_or(|now| !now.is_copy_of(old))
        })
    }
}

/// Returns the status of a server, with more of its log than a snapshot has.
fn status_of(world: &World, node: NodeId) -> Option<StatusSnapshot> {
    let mut log: Vec<LogEntry> = world.node(node).status().log.into_iter().flatten().rev().take(ENTRIES_MAX).collect();
    log.reverse();
    Some(StatusSnapshot { log, ..world.node(node).status().snapshot()? })
}

pub(super) fn draw(run: Run<'_>, canvas: &mut Canvas) -> f64 {
    let states = run.player.server_states();
    let states = &states[..states.partition_point(|state| state.step <= run.player.progress())];
    // Of several groups, the one that has changed last.
    let last = states.last().map_or(0, |state| state.node.0);
    let group = run.config.groups().find(|group| group.contains(&last)).or(run.config.groups().next());
    let has_log = |node: &NodeId| matches!(run.config.role(*node), Role::Server | Role::Replica);
    let servers = group.into_iter().flatten().map(NodeId).filter(has_log);
    // Hidden servers have no row, but their copies count.
    let all: Vec<Row<'_>> = servers.filter_map(|node| Row::new(run, node, states)).collect();
    let rows: Vec<&Row<'_>> = all.iter().filter(|row| !run.hides(row.node)).collect();
    if rows.is_empty() {
        return canvas.empty("The servers of this store keep no common log.");
    }

    let left = if canvas.is_narrow() { 78.0 } else { 132.0 };
    let mut columns = count((canvas.width - left) / if canvas.is_narrow() { 82.0 } else { 104.0 }).min(6) as u64;
    let numbers = || rows.iter().flat_map(|row| &row.status.log).map(|entry| entry.index);
    let oldest = numbers().min().unwrap_or(1);
    let newest = numbers().max().unwrap_or(oldest);
    // A file shows the whole logs if it can, and so does a story that is about terms.
    if newest - oldest >= columns && (run.view.is_file || run.hides_no_ops()) {
        let width = (canvas.width - left - MARGIN) / (newest - oldest + 1) as f64;
        let has_terms = rows.iter().flat_map(|row| &row.status.log).all(|entry| entry.term.is_some());
        if width >= COLUMN_MIN {
            columns = newest - oldest + 1;
        } else if width >= TERM_COLUMN_MIN && has_terms {
            return draw_terms(run, canvas, &rows, oldest..=newest, left, width);
        }
    }
    let columns = columns.min(numbers().max().map_or(0, |newest| newest + 2 - oldest).max(4));
    let width = (canvas.width - left - MARGIN) / columns as f64;
    let first = (newest + 1).saturating_sub(columns).max(oldest);
    let mut indices: Vec<u64> = (first..first + columns).collect();
    // An entry that was overwritten a moment ago is the subject, so the entries after it don't push it out.
    let is_disputed = |index: &u64| {
        let mut entries = rows.iter().flat_map(|row| [row.entry(*index), row.replaced(*index)]).flatten();
        entries.next().is_some_and(|one| entries.any(|other| !other.is_copy_of(one)))
    };
    if !indices.iter().any(is_disputed)
        && let Some(disputed) = (first.saturating_sub(DISPUTE_KEPT)..first).rfind(is_disputed)
        && let [oldest, _, ..] = &mut indices[..]
    {
        *oldest = disputed;
    }
    // Three lines have room below the logs, or four if words wrap, and five if the cells are still high enough.
    let footing_min = if canvas.is_narrow() { 58.0 + LINE } else { 58.0 };
    let pitch_above = |below: f64| (run.view.height - HEAD - below) / rows.len() as f64;
    let least = if run.view.is_file { 44.0 } else { 26.0 };
    let pitch = pitch_above(footing_min).min(pitch_above(58.0 + 2.0 * LINE).max(56.0)).clamp(least, 64.0);
    let bottom = HEAD + pitch * rows.len() as f64;
    let nodes: Vec<NodeId> = rows.iter().map(|row| row.node).collect();

    for (index, row) in rows.iter().enumerate() {
        let y = HEAD + pitch * (index as f64 + 0.5);
        heading(run, canvas, row, &nodes, (left, y), pitch);
        for (column, &index) in indices.iter().enumerate() {
            cell(run, canvas, row, index, (left + width * (column as f64 + 0.5), y), (width - 8.0, pitch - 8.0));
        }
        // Such a log would look empty.
        if let Some(last) = row.status.log.last().filter(|last| last.index < indices[0]) {
            canvas.label("muted aside", &format!("◂ ends at {}", last.index), &[(left + width / 2.0, y, MIDDLE)]);
        }
    }
    let left_out = (oldest..=newest).count() - indices.iter().filter(|index| (oldest..=newest).contains(index)).count();
    let corner = if left_out > 0 { format!("◂ {left_out} more") } else { "index".into() };
    canvas.text("muted", (left - 10.0, 10.0), END, &corner);
    let mut height = bottom + 2.0 * LINE;
    if canvas.is_narrow() && run.view.is_file {
        for (line, words) in ["filled: known", "committed"].into_iter().enumerate() {
            canvas.text("muted aside", (MARGIN, bottom + 10.0 + line as f64 * LINE), START, words);
        }
    } else if !canvas.is_narrow() {
        canvas.text("muted aside", (MARGIN, bottom + 10.0), START, "filled: known to");
        canvas.text("muted aside", (MARGIN, bottom + 10.0 + LINE), START, "be committed");
    }
    for (column, &index) in indices.iter().enumerate() {
        let x = left + width * (column as f64 + 0.5);
        canvas.text_in("muted", (x, 10.0), width, &index.to_string());
        height = height.max(footing(run, canvas, &all, index, x, (width, pitch)));
    }
    for index in indices {
        height = rivals(run, canvas, &all, index, height);
    }
    height + MARGIN
}

/// Draws long logs as the Raft paper does, with only the term of each entry. Returns the height.
fn draw_terms(
    run: Run<'_>,
    canvas: &mut Canvas,
    rows: &[&Row<'_>],
    indices: RangeInclusive<u64>,
    left: f64,
    width: f64,
) -> f64 {
    let nodes: Vec<NodeId> = rows.iter().map(|row| row.node).collect();
    let x_of = |index: u64| left + width * ((index - indices.start()) as f64 + 0.5);
    canvas.text("muted", point(left - 2.0 * MARGIN, HEAD / 2.0), END, "index");
    for index in indices.clone() {
        canvas.text("muted", point(x_of(index), HEAD / 2.0), MIDDLE, &index.to_string());
    }
    for (number, row) in rows.iter().enumerate() {
        let y = HEAD + TERM_PITCH * (number as f64 + 0.5);
        heading(run, canvas, row, &nodes, (left, y), TERM_PITCH);
        for index in indices.clone() {
            let area = Area::around(point(x_of(index), y), width - 3.0, TERM_PITCH - 2.0 * MARGIN);
            if let Some(&LogEntry { term: Some(term), state, .. }) = row.entry(index) {
                let (form, ink) = if state >= EntryState::Chosen { ("solid", "inverse") } else { ("outline", "") };
                canvas.rounded(&format!("{form} {}", hue_of_term(term)), area, MARGIN);
                canvas.text(&format!("strong {ink} {}", hue_of_term(term)), area.middle(), MIDDLE, &term.number());
            } else if row.is_compacted(index) {
                canvas.rounded("tint muted", area, MARGIN);
            }
        }
    }
    let legend = "Each entry shows its term. Filled: this server knows that it is committed.";
    canvas.note("muted aside", HEAD + TERM_PITCH * rows.len() as f64, legend)
}

/// Writes a server's name, role and trouble.
fn heading(run: Run<'_>, canvas: &mut Canvas, row: &Row<'_>, nodes: &[NodeId], (room, y): (f64, f64), pitch: f64) {
    let (role, term) = (row.status.role.name(), term_or_activity(&row.status).unwrap_or_default());
    let (name, trouble) = (run.name(row.node), run.trouble(row.node, nodes));
    let hit = |fault: &Fault<'_>| match fault.place {
        Place::Node(node) => (node == row.node && fault.gist() == "crashed").then_some("has restarted"),
        Place::Links(Links::Between(groups)) => {
            groups.iter().any(|group| *group == [row.node]).then_some("was cut off")
        }
        Place::Links(Links::OneWay { .. }) => None,
    };
    let is_recent = |fault: &&Fault<'_>| (run.world.now().since(fault.until.time).as_us()) < 5_000_000;
    let is_over = |fault: &&Fault<'_>| fault.until != run.now();
    let trace = trouble.or_else(|| faults(run).iter().filter(is_over).filter(is_recent).find_map(hit));
    let star = if row.status.leads && run.world.is_up(row.node) { " ★" } else { "" };
    let lines = if pitch < 34.0 { 1.0 } else { 2.0 + f64::from(u8::from(trace.is_some() && pitch > 46.0)) };
    let top = y - (lines - 1.0) * LINE / 2.0;
    canvas.text(
        if trouble.is_some() { "strong bad" } else { "strong" },
        (MARGIN, top),
        START,
        &format!("{name}{star}"),
    );
    let long = if term.is_empty() { role.into() } else { format!("{role}, {term}") };
    let short = if role == "pre-candidate" && breadth("", role) > room - 6.0 { "pre-vote" } else { role };
    let words = if breadth("", &long) < room - 8.0 { long.clone() } else { fitted("", short, room - 6.0) };
    let mut below = [trace.map(|words| ("bad", words)), Some(("muted", &words))].into_iter().flatten();
    for line in 1..count(lines) {
        if let Some((look, words)) = below.next() {
            canvas.text(look, (MARGIN, top + line as f64 * LINE), START, words);
        }
    }
    let entries = row.status.log.iter().filter_map(|entry| {
        let state = if entry.state >= EntryState::Chosen { "committed" } else { "not committed" };
        Some(format!("; {}: {}, {state}", entry.index, entry.command.as_ref()?))
    });
    canvas.say(&entries.fold(format!("{name}, {}", trouble.unwrap_or(&long)), |all, entry| all + &entry));
}

/// Returns the color of an entry: that of its term if it keeps the term for ever, and otherwise that of its person.
fn hue_of(run: Run<'_>, entry: &LogEntry) -> &'static str {
    match entry.term {
        Some(term) if term.identifies_entries() => hue_of_term(term),
        _ => run.hue_of_entry(entry),
    }
}

fn command_of(entry: &LogEntry) -> String {
    entry.command.as_ref().map_or_else(String::new, LogCommand::brief)
}

/// Returns `seat=booked`, or only `booked` if that is too wide for the room.
fn fitting(command: &str, room: f64) -> &str {
    match command.split_once('=') {
        Some((_, value)) if breadth("", command) > room => value,
        _ => command,
    }
}

/// Draws an entry: filled if the server knows that it is committed.
fn cell(run: Run<'_>, canvas: &mut Canvas, row: &Row<'_>, index: u64, (x, y): (f64, f64), (width, height): (f64, f64)) {
    let corner = (x - width / 2.0, y - height / 2.0);
    let replaced = row.replaced(index);
    let mut lines = Vec::new();
    if let Some(entry) = row.entry(index) {
        let hue = hue_of(run, entry);
        let is_committed = entry.state >= EntryState::Chosen;
        let ink = if is_committed { "inverse" } else { hue };
        canvas.rect(&format!("{hue} {}", if is_committed { "solid" } else { "outline" }), corner, (width, height));
        let command = (format!("strong {ink}"), fitting(&command_of(entry), width - 2.0).to_owned());
        match entry.term {
            Some(term) if run.hides_no_ops() && entry.command == Some(LogCommand::Noop) => {
                lines.push((command.0, term.to_string()));
            }
            Some(term) if replaced.is_none() || height > 46.0 => {
                let name = if matches!(term, Term::Ballot(_)) { "ballot " } else { "" };
                lines.extend([command, (ink.into(), format!("{name}{term}"))]);
            }
            // Only its term tells it from the entry that it has replaced.
            Some(term) if replaced.is_some_and(|old| old.command == entry.command) => {
                lines.push((command.0, term.to_string()));
            }
            _ => lines.push(command),
        }
    } else if row.is_compacted(index) {
        canvas.rect("tint muted", corner, (width, height));
        lines.push(("muted".into(), "in snapshot".into()));
    } else {
        canvas.rect("stroke dashed rule", corner, (width, height));
    }
    lines.truncate(count(height / LINE).max(1));
    let has_trace = replaced.is_some() && height > 30.0;
    let top = y - (lines.len() as f64 - f64::from(u8::from(!has_trace))) * LINE / 2.0;
    for (line, (look, text)) in lines.iter().enumerate() {
        canvas.text_in(look, (x, top + line as f64 * LINE), width, text);
    }
    if let Some(old) = replaced.filter(|_| has_trace) {
        let y = top + lines.len() as f64 * LINE + 1.0;
        canvas.rect("outline bad", (corner.0 + 3.0, y - 8.0), (width - 6.0, 16.0));
        let command = command_of(old);
        let is_plain = run.hides_no_ops() && old.command == Some(LogCommand::Noop);
        let mut words = match old.term {
            Some(term) if is_plain => format!("was {term}"),
            Some(term) => format!("deleted {command}, {term}"),
            None => String::new(),
        };
        if words.is_empty() || breadth("", &words) > width - 8.0 {
            words = match (old.term, row.entry(index)) {
                (Some(term), Some(new)) if new.command == old.command => format!("was {term}"),
                _ => format!("was {}", fitting(&command, width - 8.0 - breadth("", "was "))),
            };
        }
        let look = if breadth("", &words) > width - 8.0 { "small bad" } else { "bad" };
        canvas.text_in(look, (x, y), width - 6.0, &words);
    }
}

/// Outlines the servers that have the newest committed entry, counts the copies of the entry at an index, and says what
/// its client knows. Returns where the text ends.
fn footing(run: Run<'_>, canvas: &mut Canvas, all: &[Row<'_>], index: u64, x: f64, (width, pitch): (f64, f64)) -> f64 {
    let rows: Vec<&Row<'_>> = all.iter().filter(|row| !run.hides(row.node)).collect();
    let mut y = HEAD + pitch * rows.len() as f64 + 10.0;
    let mut write = |canvas: &mut Canvas, look: &str, text: &str| {
        canvas.text_in(look, (x, y), width + 4.0, text);
        y += LINE;
    };
    let entries = || all.iter().filter_map(|row| row.entry(index));
    let committed = entries().find(|entry| entry.state >= EntryState::Chosen);
    let counted = counted(all, index);
    if all.iter().any(|row| row.is_compacted(index)) {
        // A snapshot doesn't say which entry it had here, so the copies can't be counted.
        if committed.is_some() {
            write(canvas, "good", "committed");
        }
    } else if let Some(entry) = counted {
        let has = |row: &Row<'_>| row.entry(index).is_some_and(|own| own.is_copy_of(entry));
        let members = all.iter().filter(|row| row.counts()).count();
        let copies = all.iter().filter(|row| row.counts() && has(row)).count();
        let is_newest = !all.iter().any(|row| row.entry(index + 1).is_some_and(|it| it.state >= EntryState::Chosen));
        let has_rival = entries().any(|other| !other.is_copy_of(entry));
        let is_outnumbered = 2 * copies <= members && has_rival;
        let is_split = entries().any(|other| other.state >= EntryState::Chosen && !other.is_copy_of(entry));
        if committed.is_some() && is_newest && !is_outnumbered && !is_split {
            let mut top = HEAD;
            for part in rows.chunk_by(|one, next| has(one) == has(next)) {
                let height = pitch * part.len() as f64;
                if has(part[0]) {
                    canvas.rect("stroke thick good", (x - width / 2.0 + 1.0, top + 1.0), (width - 2.0, height - 2.0));
                }
                top += height;
            }
        }
        let was_replaced = all.iter().any(|row| row.replaced(index).is_some_and(|old| old.is_copy_of(entry)));
        let (look, state) = match committed {
            Some(_) if is_outnumbered && was_replaced => ("bad", "overwritten"),
            Some(_) if is_outnumbered || is_split => ("bad", "disputed"),
            Some(_) => ("good", "committed"),
            // The color says which of the entries is counted.
            None if has_rival => (hue_of(run, entry), "not yet"),
            None => ("muted", "not yet"),
        };
        if canvas.is_narrow() || width < 112.0 {
            write(canvas, look, &format!("{copies} of {members}"));
            write(canvas, look, state);
        } else {
            write(canvas, look, &format!("{copies} of {members}: {state}"));
        }
    }
    if let Some(operation) = counted.and_then(|entry| write_of(run, entry))
        && !run.hides(operation.client())
    {
        let (client, (tone, outcome)) =
            (run.name(operation.client()), outcome_words(operation, run.outcome(operation)));
        let words = format!("{client}: {outcome}");
        write(canvas, tone, if breadth("", &words) <= width { &words } else { &outcome });
    }
    y - 6.0
}

/// Returns the entry whose copies are counted at an index: a committed one, or else the first.
fn counted<'a>(all: &'a [Row<'_>], index: u64) -> Option<&'a LogEntry> {
    all.iter().filter_map(|row| row.entry(index)).min_by_key(|entry| entry.state < EntryState::Chosen)
}

/// Returns the write that an entry holds, if it is a recent one.
fn write_of<'a>(run: Run<'a>, entry: &LogEntry) -> Option<&'a Operation> {
    let mut recent = run.player.history().latest(run.world.now()).take(RECENT / 10);
    recent.find(|operation| operation.op().is_write() && entry.has(operation.id))
}

/// Writes a line below `top` for each write that is or was at an index, and isn't counted. Returns where they end.
fn rivals(run: Run<'_>, canvas: &mut Canvas, all: &[Row<'_>], index: u64, mut top: f64) -> f64 {
    let kept = all.iter().filter_map(|row| Some((format!("is in slot {index}, too"), row.entry(index)?)));
    let mut deleted = Vec::new();
    for row in all {
        if let Some(old) = row.replaced(index) {
            let fate = match row.status.log.iter().find(|entry| entry.command == old.command) {
                Some(moved) => format!("has lost slot {index}, and is now in slot {}", moved.index),
                None => format!("has lost slot {index}"),
            };
            deleted.push((fate, old));
        }
    }
    let mut told: Vec<_> = counted(all, index).into_iter().flat_map(LogEntry::requests).collect();
    for (fate, entry) in kept.chain(deleted) {
        if let Some(operation) = write_of(run, entry)
            && !told.contains(&operation.id)
        {
            told.push(operation.id);
            let (client, request) = (run.name(operation.client()), operation.op().brief());
            let (_, outcome) = outcome_words(operation, run.outcome(operation));
            let look = format!("bold {}", run.hue_of(operation.client()));
            top = canvas.note(&look, top, &format!("{client}'s {request} {fate} ({outcome})")) - MARGIN;
        }
    }
    top
}
