//! Applies schedule statements to a run at its present. Captions and page scripts use this.

use kvs_process::client::ClientNode;
use kvs_process::process::NodeId;
use kvs_process::time::Time;
use kvs_sim::check::play_within;
use kvs_sim::schedule::{Line, RunLimits, Schedule, Statement};
use kvs_sim::{Pattern, Recording};

use super::Player;
use crate::command::Command;

/// The line put before the text's statements. It ends the schedule's head, so the text can't contain `zoo`, `seed` or
/// `title`.
const PRESENT: &str = "at 0s\n";

/// Converts schedule statements, separated by line breaks or `;`, into one command on the run's present.
pub fn command(player: &Player, text: &str) -> Result<Command, String> {
    let (recording, end) = continued(player, &lines(text))?;
    let is_news = recording.inputs().len() > player.inputs_done();
    Ok(if is_news { Command::Continue(Box::new(recording), end) } else { Command::Seek(end) })
}

/// Returns the run up to its present, continued by the text's statements, and the time at which they end.
fn continued(player: &Player, text: &str) -> Result<(Recording, Time), String> {
    let moment = player.world().moment();
    let mut past = player.recording().clone();
    past.swap_tail(player.inputs_done(), Vec::new());
    let mut schedule = Schedule::from_recording(&past);
    let (first, new) = parsed(player, text)?;
    schedule.lines.iter_mut().for_each(|line| line.number = 0);
    let present = Statement::At { time: moment.time, events: Some(moment.events) };
    schedule.lines.push(Line { number: 0, statement: present });
    schedule.lines.extend(new);
    // The limits apply to the new part only, not to the past.
    let RunLimits { time, events } = RunLimits::PAGE;
    let limits = RunLimits {
        time: moment.time + time.since(Time::ZERO),
        events: player.world().events().saturating_add(events),
    };
    let outcome = play_within(limits, &schedule, &mut ());
    match outcome.failure {
        None => Ok((outcome.recording, outcome.end)),
        Some(failure) if failure.line < first => Err(format!("this run cannot go on: {}", failure.problem)),
        Some(failure) => Err(format!("line {}: {}", failure.line - first + 1, failure.problem)),
    }
}

/// Parses the text. Returns its statements and the number of its first line.
fn parsed(player: &Player, text: &str) -> Result<(u32, Vec<Line>), String> {
    let recording = player.recording();
    let head = Schedule::from_recording(&Recording::new(recording.config.clone(), recording.seed));
    // The parser refuses `txn` inside a transaction, so it has to know those that are open.
    let has_begun = |client: &NodeId| player.world().node(*client).as_client().is_some_and(ClientNode::has_begun);
    let open = recording.config.client_ids().filter(has_begun);
    let begins: Vec<String> = open.map(|client| format!("{}: begin\n", player.names().name(client))).collect();
    let head = head.to_string() + PRESENT + &begins.concat();
    let first = u32::try_from(head.lines().count()).unwrap_or(u32::MAX).saturating_add(1);
    let schedule = Schedule::parse_for(&(head + text), &recording.config).map_err(|error| {
        format!("line {}, column {}: {}", error.line.saturating_sub(first) + 1, error.column, error.problem)
    })?;
    Ok((first, schedule.lines.into_iter().skip(1 + begins.len()).collect()))
}

/// Replaces each `;` outside quotes by a line break.
fn lines(text: &str) -> String {
    let (mut is_quoted, mut is_escaped) = (false, false);
    let line = |character| {
        let ends = character == ';' && !is_quoted;
        is_quoted ^= character == '"' && !is_escaped;
        is_escaped = character == '\\' && !is_escaped;
        // A quoted string ends with its line, even if the parser then reports an error.
        is_quoted &= character != '\n';
        if ends { '\n' } else { character }
    };
    text.chars().map(line).collect()
}

/// The part of the picture that a text highlights.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Highlight {
    /// Nothing.
    #[default]
    Nothing,
    /// A node: `R1`.
    Node(NodeId),
    /// A link, the lower number first: `R1-R2`.
    Link(NodeId, NodeId),
    /// The messages of a pattern: `Rumor`, `Rumor R1->R2`.
    Messages(Pattern),
}

/// Finds the node, link or messages that a text names.
pub fn lit(player: &Player, text: &str) -> Result<Highlight, String> {
    let (names, text) = (player.names(), text.trim());
    if text.is_empty() {
        return Ok(Highlight::Nothing);
    }
    if let Some(node) = names.node(text) {
        return Ok(Highlight::Node(node));
    }
    let ends = text.split_once('-').and_then(|(a, b)| Some((names.node(a.trim())?, names.node(b.trim())?)));
    if let Some((a, b)) = ends {
        return Ok(Highlight::Link(a.min(b), a.max(b)));
    }
    // `hold` takes a message pattern, so the parser can read the text as one.
    let first = parsed(player, &format!("hold {text}")).ok().and_then(|(_, lines)| lines.into_iter().next());
    match first.map(|line| line.statement) {
        Some(Statement::Message { pattern, index: None, .. }) => Ok(Highlight::Messages(pattern)),
        _ => Err(format!("`{text}` is no node, link or message of this store")),
    }
}

#[cfg(test)]
mod tests {
    use kvs_core::catalog;

    use super::*;

    fn player() -> Player {
        Player::new(Recording::new(catalog::built_in().stores()[1].config(), 7))
    }

    fn run(player: &mut Player, text: &str) {
        let command = command(player, text).expect("it is valid");
        let _changes = player.apply(command).expect("it is done");
    }

    #[test]
    fn statements_continue_from_the_present_and_can_be_undone() {
        let mut player = player();
        run(&mut player, "put k=x -> R1; run 40ms");
        let (now, before) = (player.now(), player.recording().clone());
        assert_eq!((before.inputs().len(), now), (1, Time::from_us(40_000)));
        run(&mut player, "cut R1 | R2 R3\nrun 1s\nget k -> R3 expect none");
        assert_eq!(player.recording().inputs().len(), 3);
        assert!(player.now() >= now + kvs_process::time::Span::from_secs(1));
        let _changes = player.apply(Command::Undo).expect("an undo");
        assert_eq!(player.recording(), &before);
    }

    #[test]
    fn statements_start_between_events_of_one_instant_and_discard_later_inputs() {
        let mut player = player();
        run(&mut player, "put k=x -> R1; run 40ms; crash R2; run 1s");
        for _ in 0..3 {
            let _changes = player.apply(Command::StepBack).expect("a step");
        }
        let (moment, progress) = (player.world().moment(), player.progress());
        run(&mut player, "crash R3");
        assert_eq!((player.recording().inputs().last().expect("a crash").0, player.progress()), (moment, progress + 1));
    }

    #[test]
    fn letting_time_pass_does_not_change_the_recording() {
        let mut player = player();
        assert_eq!(command(&player, "run 2s"), Ok(Command::Seek(Time::from_us(2_000_000))));
        run(&mut player, "");
        assert_eq!(player.now(), Time::ZERO);
    }

    #[test]
    fn errors_name_the_line_and_the_problem() {
        let player = player();
        let cases = [
            ("put k=x; jump R1", "line 2, column 2: expected a statement"),
            ("zoo local", "line 1, column 1: `zoo` belongs to the header"),
            ("crash R9", "line 1, column 7"),
            ("put k=\"a;b\" -> R1; expect R1 k = none; duplicate Rumor", "line 3: no message matches"),
            ("get k -> R1 expect z", "line 1: expected z, found none"),
        ];
        for (text, words) in cases {
            let sentence = command(&player, text).expect_err(text);
            assert!(sentence.contains(words), "{text}: {sentence}");
        }
    }

    #[test]
    fn names_are_resolved_to_nodes_links_and_messages() {
        let player = player();
        assert_eq!(lit(&player, " r2 "), Ok(Highlight::Node(NodeId(1))));
        assert_eq!(lit(&player, "R3-R1"), Ok(Highlight::Link(NodeId(0), NodeId(2))));
        let Ok(Highlight::Messages(pattern)) = lit(&player, "Rumor R1->R2") else { panic!("a pattern") };
        assert_eq!((pattern.from, pattern.to), (Some(NodeId(0)), Some(NodeId(1))));
        assert_eq!(lit(&player, ""), Ok(Highlight::Nothing));
        for wrong in ["R9", "elephant", "R1-R9", "Rumor; crash R1", "Rumor #1"] {
            assert!(lit(&player, wrong).expect_err(wrong).contains(wrong));
        }
    }
}
