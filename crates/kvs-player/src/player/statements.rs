//! Applies statements of the schedule language, such as `crash R1; run 1s`, to a run at its current moment.
//!
//! The parser and the interpreter only work on whole schedules. So for parsing, the statements are appended to a
//! generated preamble, and for executing, to the run's past inputs. Line numbers in errors are then shifted back, so
//! that they refer to the caller's text.
//!
//! [`parse_highlight`] resolves the name of a node, a link or a kind of message. It uses the schedule parser for
//! message patterns.

use kvs_process::client::ClientNode;
use kvs_process::process::NodeId;
use kvs_process::time::Time;
use kvs_sim::check::play_within;
use kvs_sim::schedule::{Line, LineError, LineProblem, MessageChoice, ParseError, RunLimits, Schedule, Statement};
use kvs_sim::{Pattern, Recording};

use super::Player;
use crate::command::Command;

/// A statement that is inserted before the caller's text to end the schedule's header. It keeps that text from using
/// header lines such as `zoo`, `seed` or `title`.
const END_OF_HEADER: &str = "at 0s\n";
/// The line number of all statements that don't come from the caller's text.
const GENERATED_LINE: u32 = 0;

/// Why a text can't be applied to a run.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum StatementError {
    /// The text has a syntax error.
    #[error(transparent)]
    Parse(ParseError),
    /// One of the text's statements failed.
    #[error(transparent)]
    Line(LineError),
    /// Replaying the run failed before it reached the text's statements.
    #[error("this run cannot go on: {0}")]
    Replay(LineProblem),
    /// The text doesn't name anything that can be highlighted.
    #[error("`{0}` is no node, link or message of this store")]
    UnknownName(String),
}

/// Converts statements, separated by line breaks or `;`, into a command that continues the run with them.
pub fn parse_command(player: &Player, text: &str) -> Result<Command, StatementError> {
    let (recording, end) = continue_run(player, &semicolons_to_newlines(text))?;
    let has_new_inputs = recording.inputs().len() > player.inputs_done();
    Ok(if has_new_inputs {
        Command::Continue(Box::new(recording), end)
    } else {
        Command::Seek(end)
    })
}

/// Executes the text's statements after the run so far. Returns the extended recording, and the time at which it ends.
fn continue_run(player: &Player, text: &str) -> Result<(Recording, Time), StatementError> {
    let mut schedule = schedule_so_far(player);
    let ParsedStatements { first_line, lines } = parse(player, text)?;
    schedule.lines.extend(lines);

    // The limits should apply only to the new statements, so raise them by what the run has already used.
    let RunLimits { time, work } = RunLimits::BROWSER;
    let limits = RunLimits {
        time: player.world().moment().time + time.since(Time::ZERO),
        // The two estimates of the past differ a little, because they count the values at different steps.
        work: work.map(|work| work + 2 * player.work()),
    };

    let outcome = play_within(limits, &schedule, &mut ());
    match outcome.failure {
        None => Ok((outcome.recording, outcome.end)),
        Some(failure) if failure.line < first_line => Err(StatementError::Replay(failure.problem)),
        Some(failure) => Err(StatementError::Line(LineError {
            line: failure.line - first_line + 1,
            ..failure
        })),
    }
}

/// Returns a schedule that reproduces the run exactly up to the current moment.
fn schedule_so_far(player: &Player) -> Schedule {
    let mut past = player.recording().clone();
    past.swap_tail(player.inputs_done(), Vec::new());
    let mut schedule = Schedule::from_recording(&past);
    for line in &mut schedule.lines {
        line.number = GENERATED_LINE;
    }

    let moment = player.world().moment();
    let statement = Statement::At {
        time: moment.time,
        events: Some(moment.events),
    };
    schedule.lines.push(Line {
        number: GENERATED_LINE,
        statement,
    });
    schedule
}

struct ParsedStatements {
    /// The line number that the parser gave to the first line of the caller's text. It isn't 1, because a generated
    /// preamble comes first.
    first_line: u32,
    lines: Vec<Line>,
}

fn parse(player: &Player, text: &str) -> Result<ParsedStatements, StatementError> {
    let config = player.config();
    let header = Schedule::from_recording(&Recording::new(config.clone(), player.recording().seed));
    let mut preamble = header.to_string() + END_OF_HEADER;
    let mut preamble_statements = 1;

    // The parser refuses `txn` inside a transaction, so it has to know which clients are in one.
    for client in config.client_ids() {
        let node = player.world().node(client);
        if node.as_client().is_some_and(ClientNode::is_in_transaction) {
            preamble.push_str(&format!("{}: begin\n", player.names().name(client)));
            preamble_statements += 1;
        }
    }

    let first_line = u32::try_from(preamble.lines().count())
        .unwrap_or(u32::MAX)
        .saturating_add(1);
    let schedule = Schedule::parse_for(&(preamble + text), config).map_err(|error| {
        let line = error.line.saturating_sub(first_line) + 1;
        StatementError::Parse(ParseError { line, ..error })
    })?;
    Ok(ParsedStatements {
        first_line,
        lines: schedule.lines.into_iter().skip(preamble_statements).collect(),
    })
}

/// Replaces each `;` outside of quotes by a line break.
fn semicolons_to_newlines(text: &str) -> String {
    let mut lines = String::new();
    let mut is_quoted = false;
    let mut is_escaped = false;
    for character in text.chars() {
        lines.push(if character == ';' && !is_quoted {
            '\n'
        } else {
            character
        });
        match character {
            '"' if !is_escaped => is_quoted = !is_quoted,
            // An unterminated string ends with its line. The parser will report it.
            '\n' => is_quoted = false,
            _ => {}
        }
        is_escaped = character == '\\' && !is_escaped;
    }
    lines
}

/// The part of the picture that a text highlights.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Highlight {
    /// Nothing.
    #[default]
    Nothing,
    /// A node: `R1`.
    Node(NodeId),
    /// The link between two nodes, with the lower ID first: `R1-R2`.
    Link(NodeId, NodeId),
    /// The messages that match a pattern: `Rumor`, `Rumor R1->R2`.
    Messages(Pattern),
}

/// Finds the node, link or messages that a text names.
pub fn parse_highlight(player: &Player, text: &str) -> Result<Highlight, StatementError> {
    let names = player.names();
    let text = text.trim();
    if text.is_empty() {
        return Ok(Highlight::Nothing);
    }
    if let Some(node) = names.node(text) {
        return Ok(Highlight::Node(node));
    }
    if let Some((one, other)) = text.split_once('-')
        && let Some(one) = names.node(one.trim())
        && let Some(other) = names.node(other.trim())
    {
        return Ok(Highlight::Link(one.min(other), one.max(other)));
    }

    // To parse the text as a message pattern, make it the argument of a statement that takes one.
    if let Ok(parsed) = parse(player, &format!("hold {text}"))
        && let Some(line) = parsed.lines.into_iter().next()
        && let Statement::Message { pattern, choice, .. } = line.statement
        && choice == MessageChoice::default()
    {
        return Ok(Highlight::Messages(pattern));
    }
    Err(StatementError::UnknownName(text.into()))
}

#[cfg(test)]
mod tests {
    use kvs_core::catalog;

    use super::*;

    fn player() -> Player {
        Player::new(Recording::new(catalog::built_in().stores()[1].config(), 7))
    }

    fn run(player: &mut Player, text: &str) {
        let command = parse_command(player, text).expect("it is valid");
        let _changes = player.apply(command).expect("it is done");
    }

    #[test]
    fn statements_continue_from_the_current_moment_and_can_be_undone() {
        let mut player = player();
        run(&mut player, "put k=x -> R1; run 40ms");
        let now = player.now();
        let before = player.recording().clone();
        assert_eq!(before.inputs().len(), 1);
        assert_eq!(now, Time::from_us(40_000));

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
        let moment = player.world().moment();
        let progress = player.progress();

        run(&mut player, "crash R3");
        let (crashed_at, _) = player.recording().inputs().last().expect("a crash");
        assert_eq!(*crashed_at, moment);
        assert_eq!(player.progress(), progress + 1);
    }

    #[test]
    fn letting_time_pass_does_not_change_the_recording() {
        let mut player = player();
        assert_eq!(
            parse_command(&player, "run 2s"),
            Ok(Command::Seek(Time::from_us(2_000_000)))
        );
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
            (
                "put k=\"a;b\" -> R1; expect R1 k = none; duplicate Rumor",
                "line 3: no message matches",
            ),
            ("get k -> R1 expect z", "line 1: expected z, found none"),
        ];
        for (text, words) in cases {
            let sentence = parse_command(&player, text).expect_err(text).to_string();
            assert!(sentence.contains(words), "{text}: {sentence}");
        }
    }

    #[test]
    fn names_are_resolved_to_nodes_links_and_messages() {
        let player = player();
        assert_eq!(parse_highlight(&player, " r2 "), Ok(Highlight::Node(NodeId(1))));
        assert_eq!(
            parse_highlight(&player, "R3-R1"),
            Ok(Highlight::Link(NodeId(0), NodeId(2)))
        );
        let Ok(Highlight::Messages(pattern)) = parse_highlight(&player, "Rumor R1->R2") else {
            panic!("a pattern")
        };
        assert_eq!(pattern.from, Some(NodeId(0)));
        assert_eq!(pattern.to, Some(NodeId(1)));
        assert_eq!(parse_highlight(&player, ""), Ok(Highlight::Nothing));
        for wrong in ["R9", "elephant", "R1-R9", "Rumor; crash R1", "Rumor #1"] {
            assert!(
                parse_highlight(&player, wrong)
                    .expect_err(wrong)
                    .to_string()
                    .contains(wrong)
            );
        }
    }
}
