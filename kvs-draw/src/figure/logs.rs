//! The replicated logs: a row for each server, aligned by index, in the color of the term that wrote the entry.

use kvs_core::consensus::{ProtocolStatus, Slot, SlotState};
use kvs_core::process::NodeId;
use kvs_core::zoo::Role;
use kvs_sim::Links;

use super::canvas::{Canvas, END, LINE, MARGIN, START, breadth, fitted};
use super::faults::{Fault, Place, faults};
use super::{RECENT, Run, count, hue, outcome_words};
use crate::player::ServerState;

/// The height of the line with the indices.
const HEAD: f64 = 22.0;

/// A server's log.
struct Row<'a> {
    node: NodeId,
    /// Its last status; from before the crash if it is down.
    status: ProtocolStatus,
    /// Its earlier states.
    past: Vec<&'a ServerState>,
}

impl Row<'_> {
    fn slot(&self, number: u64) -> Option<&Slot> {
        self.status.slots.iter().find(|slot| slot.number == number && slot.state != SlotState::Hole)
    }

    /// Returns the last request that this log had at an index before it got another entry there, or none.
    fn replaced(&self, number: u64) -> Option<&Slot> {
        let now = self.slot(number);
        let is_kept = self.status.slots.first().is_none_or(|first| first.number <= number);
        let mut slots = self.past.iter().rev().filter_map(|state| state.status.as_ref()).flat_map(|it| &it.slots);
        slots.find(|old| {
            let differs = now.is_none_or(|now| now.command != old.command);
            is_kept && old.number == number && old.state == SlotState::Accepted && differs
        })
    }
}

pub(super) fn draw(run: Run<'_>, canvas: &mut Canvas) -> f64 {
    let states = run.player.server_states();
    let states = &states[..states.partition_point(|state| state.step <= run.player.progress())];
    // Of several groups, the one that has changed last.
    let last = states.last().map_or(0, |state| state.node.0);
    let group = run.store.groups().find(|group| group.contains(&last)).or(run.store.groups().next());
    let row = |node: NodeId| {
        let past: Vec<&ServerState> = states.iter().filter(|state| state.node == node).collect();
        let before = || past.iter().rev().find_map(|state| state.status.clone());
        let status = run.world.node(node).protocol_status().filter(|_| run.world.is_up(node)).or_else(before)?;
        let has_log = matches!(run.store.role(node), Role::Server | Role::Replica) && !run.hides(node);
        has_log.then_some(Row { node, status, past })
    };
    let rows: Vec<Row<'_>> = group.into_iter().flatten().map(NodeId).filter_map(row).collect();
    if rows.is_empty() {
        return canvas.empty("The servers of this store keep no common log.");
    }

    let left = if canvas.is_narrow() { 78.0 } else { 132.0 };
    let columns = count((canvas.width - left) / if canvas.is_narrow() { 82.0 } else { 104.0 }).min(6) as u64;
    let numbers = || rows.iter().flat_map(|row| &row.status.slots).map(|slot| slot.number);
    let oldest = numbers().min().unwrap_or(1);
    let columns = columns.min(numbers().max().map_or(0, |newest| newest + 2 - oldest).max(4));
    let width = (canvas.width - left - MARGIN) / columns as f64;
    let first = numbers().max().map_or(oldest, |newest| (newest + 1).saturating_sub(columns).max(oldest));
    let pitch = ((run.view.height - HEAD - 58.0) / rows.len() as f64).clamp(26.0, 64.0);
    let bottom = HEAD + pitch * rows.len() as f64;
    let nodes: Vec<NodeId> = rows.iter().map(|row| row.node).collect();

    for (index, row) in rows.iter().enumerate() {
        let y = HEAD + pitch * (index as f64 + 0.5);
        heading(run, canvas, row, &nodes, (left, y), pitch);
        for column in 0..columns {
            cell(canvas, row, first + column, (left + width * (column as f64 + 0.5), y), (width - 8.0, pitch - 8.0));
        }
    }
    canvas.text("muted", (left - 10.0, 10.0), END, "index");
    let mut height = bottom + 2.0 * LINE;
    if !canvas.is_narrow() {
        canvas.text("muted aside", (MARGIN, bottom + 10.0), START, "filled: known to");
        canvas.text("muted aside", (MARGIN, bottom + 10.0 + LINE), START, "be committed");
    }
    for column in 0..columns {
        let x = left + width * (column as f64 + 0.5);
        canvas.text_in("muted", (x, 10.0), width, &(first + column).to_string());
        height = height.max(footing(run, canvas, &rows, first + column, x, (width, pitch)));
    }
    height + MARGIN
}

/// Writes a server's name, role and trouble.
fn heading(run: Run<'_>, canvas: &mut Canvas, row: &Row<'_>, nodes: &[NodeId], (room, y): (f64, f64), pitch: f64) {
    let ProtocolStatus { role, ballot, leads, .. } = &row.status;
    let (name, trouble) = (run.name(row.node), run.trouble(row.node, nodes));
    let hit = |fault: &Fault<'_>| match fault.place {
        Place::Node(node) => (node == row.node && fault.gist() == "crashed").then_some("has restarted"),
        Place::Links(Links::Between(groups)) => {
            groups.iter().any(|group| *group == [row.node]).then_some("was cut off")
        }
        Place::Links(Links::OneWay { .. }) => None,
    };
    let is_recent = |fault: &&Fault<'_>| (run.world.now().since(fault.until.0).as_us()) < 5_000_000;
    let is_over = |fault: &&Fault<'_>| fault.until != (run.world.now(), run.player.inputs_done());
    let trace = trouble.or_else(|| faults(run).iter().filter(is_over).filter(is_recent).find_map(hit));
    let star = if *leads && run.world.is_up(row.node) { " ★" } else { "" };
    let lines = if pitch < 34.0 { 1.0 } else { 2.0 + f64::from(u8::from(trace.is_some() && pitch > 46.0)) };
    let top = y - (lines - 1.0) * LINE / 2.0;
    canvas.text(
        if trouble.is_some() { "strong bad" } else { "strong" },
        (MARGIN, top),
        START,
        &format!("{name}{star}"),
    );
    let long = if ballot.is_empty() { (*role).into() } else { format!("{role}, {ballot}") };
    let words = if breadth("", &long) < room - 8.0 { long.clone() } else { fitted("", role, room - 6.0) };
    let mut below = [trace.map(|words| ("bad", words)), Some(("muted", &words))].into_iter().flatten();
    for line in 1..count(lines) {
        if let Some((look, words)) = below.next() {
            canvas.text(look, (MARGIN, top + line as f64 * LINE), START, words);
        }
    }
    let entries = row.status.slots.iter().map(|slot| {
        let state = if slot.state >= SlotState::Chosen { "committed" } else { "not committed" };
        format!("; {}: {}, {state}", slot.number, slot.command)
    });
    canvas.say(&entries.fold(format!("{name}, {}", trouble.unwrap_or(&long)), |all, entry| all + &entry));
}

fn short(slot: &Slot) -> &str {
    slot.command.strip_prefix("put ").unwrap_or(&slot.command)
}

/// Returns the color and the name of the term, view or phase in which an entry was written.
fn term(slot: &Slot) -> (&'static str, String) {
    let number = slot.ballot.rsplit(' ').next().and_then(|number| number.parse().ok());
    let is_bare = slot.ballot.starts_with(|first: char| first.is_ascii_digit());
    (hue(number.map_or(0, |term: u64| term + 4)), format!("{}{}", if is_bare { "term " } else { "" }, slot.ballot))
}

/// Draws an entry: filled if the server knows that it is committed.
fn cell(canvas: &mut Canvas, row: &Row<'_>, number: u64, (x, y): (f64, f64), (width, height): (f64, f64)) {
    let corner = (x - width / 2.0, y - height / 2.0);
    let (slot, replaced) = (row.slot(number), row.replaced(number));
    let mut lines = Vec::new();
    if let Some(slot) = slot {
        let (hue, term) = term(slot);
        let is_committed = slot.state >= SlotState::Chosen;
        let ink = if is_committed { "inverse" } else { hue };
        canvas.rect(&format!("{hue} {}", if is_committed { "solid" } else { "outline" }), corner, (width, height));
        lines.push((format!("strong {ink}"), short(slot).to_owned()));
        lines.extend((!term.is_empty() && replaced.is_none() || height > 46.0).then(|| (ink.into(), term)));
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
        let words = [format!("deleted {}, {}", short(old), term(old).1), format!("was {}", short(old))];
        let words = &words[usize::from(breadth("", &words[0]) > width - 8.0 || old.ballot.is_empty())];
        canvas.text_in("bad", (x, y), width - 6.0, words);
    }
}

/// Outlines the servers that have committed the newest entry, and says what clients know of the requests at an index.
/// Returns where the text ends.
fn footing(
    run: Run<'_>,
    canvas: &mut Canvas,
    rows: &[Row<'_>],
    number: u64,
    x: f64,
    (width, pitch): (f64, f64),
) -> f64 {
    let mut y = HEAD + pitch * rows.len() as f64 + 10.0;
    let mut write = |canvas: &mut Canvas, look: &str, text: &str| {
        canvas.text_in(look, (x, y), width + 4.0, text);
        y += LINE;
    };
    let slots = || rows.iter().filter_map(|row| row.slot(number));
    let committed = slots().find(|slot| slot.state >= SlotState::Chosen);
    if let Some(entry) = committed.or(slots().next()) {
        let has = |row: &Row<'_>| row.slot(number).is_some_and(|slot| slot.command == entry.command);
        let members = rows.iter().filter(|row| row.status.is_member() && row.status.role != "idle").count();
        let copies = rows.iter().filter(|row| has(row)).count();
        let is_newest = !rows.iter().any(|row| row.slot(number + 1).is_some_and(|it| it.state >= SlotState::Chosen));
        if committed.is_some() && is_newest {
            let mut top = HEAD;
            for part in rows.chunk_by(|one, next| has(one) == has(next)) {
                let height = pitch * part.len() as f64;
                if has(&part[0]) {
                    canvas.rect("stroke thick good", (x - width / 2.0 + 1.0, top + 1.0), (width - 2.0, height - 2.0));
                }
                top += height;
            }
        }
        let is_overwritten = 2 * copies <= members && slots().any(|slot| slot.command != entry.command);
        let (look, state) = match committed {
            Some(_) if is_overwritten => ("bad", "overwritten"),
            Some(_) => ("good", "committed"),
            None => ("muted", "not yet"),
        };
        let share = format!("{copies} of {}", members.max(copies));
        match canvas.is_narrow() || width < 112.0 {
            true => [&*share, state].into_iter().for_each(|text| write(canvas, look, text)),
            false => write(canvas, look, &format!("{share}: {state}")),
        }
    }
    let mut told: Vec<&str> = Vec::new();
    for slot in slots().chain(rows.iter().filter_map(|row| row.replaced(number))) {
        let mut recent = run.player.history().latest(run.world.now()).take(RECENT / 10);
        let operation =
            recent.find(|operation| operation.op().is_write() && operation.op().to_string() == slot.command);
        if let Some(operation) = operation.filter(|_| !told.contains(&&*slot.command)) {
            told.push(&slot.command);
            let (tone, outcome) = outcome_words(operation, run.outcome(operation));
            write(canvas, "", &format!("{}: {}", run.name(operation.client()), short(slot)));
            write(canvas, tone, &outcome);
        }
    }
    y - 6.0
}
