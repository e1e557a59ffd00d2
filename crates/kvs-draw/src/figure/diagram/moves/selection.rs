//! Finds the contents of a diagram of moves. It shows the whole run, with signs for the timers and faults.

use kvs_player::{RecordedState, Stamp};
use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;
use kvs_process::time::Time;
use kvs_sim::Input;

use super::MoveOptions;
use crate::figure::RunView;
use crate::figure::diagram::contents::Contents;
use crate::figure::diagram::events::{Events, TimerEvent, TracedFlight};
use crate::figure::diagram::signs::{Sign, SignKind, SignLabel};
use crate::figure::faults::describe_clock;

/// The most messages that arrive in a move which is drawn at its full size.
const EXCHANGE_LEN_MAX: usize = 4;
/// The most moves in a setup that is drawn at its full size.
const SHORT_SETUP_LEN_MAX: usize = 14;
/// The label of a button that says no more than the icon of a clock.
const PLAIN_TIMEOUT: &str = "time out";

pub(super) fn select<'a>(run: RunView<'a>, states: &'a [RecordedState], moves: &MoveOptions) -> Contents<'a> {
    let mut events = Events::collect(run, 0..run.player.whole_trace().len());
    // Of the lost messages, only requests are shown, because they explain why a client tries again.
    let is_shown = |flight: &TracedFlight<'_>| flight.loss.is_none() || !run.config.is_server(flight.from);
    events
        .flights
        .retain(|flight| is_shown(flight) && !flight.is_hidden(run));
    // Several timers can fire on a node within one move, if they have no delay. One icon is enough for all of them.
    events.timers.dedup();

    let nodes = nodes_with_lines(run, &events, moves);
    let on_servers = |timer: &&TimerEvent| run.config.is_server(timer.node);
    let mut signs: Vec<Sign> = events.timers.iter().filter(on_servers).map(timer_sign).collect();
    signs.extend(input_signs(run, moves));
    // If a server answers at once, the remark with its answer says who has asked.
    let is_answered_at_once = |request: &TracedFlight<'_>| {
        let mut replies = events
            .flights
            .iter()
            .filter(|flight| flight.message.as_response().is_some());
        replies.any(|reply| reply.to == request.from && Some(reply.sent) == request.ended)
    };
    let needs_sign = |flight: &&TracedFlight<'_>| !nodes.contains(&flight.from) && !is_answered_at_once(flight);
    signs.extend(
        events
            .flights
            .iter()
            .filter(needs_sign)
            .filter_map(|flight| request_sign(run, flight)),
    );

    let mut contents = Contents::new(run, events, &nodes, states);
    contents.signs.extend(signs);
    contents
}

/// Returns the messages that are delivered from one line to another, at any time in the run.
pub(super) fn deliveries<'a>(contents: &'a Contents<'a>) -> impl Iterator<Item = &'a TracedFlight<'a>> {
    contents.events.flights.iter().filter(|flight| {
        let has_lines = contents.nodes.contains(&flight.from) && contents.nodes.contains(&flight.to);
        has_lines && flight.from != flight.to && flight.arrival().is_some()
    })
}

/// Whether the reader has had little part in the move at this time: it belongs to a long setup, the puzzle has made it
/// to complete her win, or it has set off a long exchange. Such a move gets less room, and faint arrows.
pub(super) fn plays_by_itself(time: Time, run: RunView<'_>, contents: &Contents<'_>, moves: &MoveOptions) -> bool {
    // In the debugger, any message may be the one that the reader is looking for.
    if run.options.mode.is_debugger() {
        return false;
    }
    let ending = &moves.instants[moves.instants.len() - moves.ending_moves..];
    ending.first().is_some_and(|first| time >= *first)
        || is_in_long_setup(time, run, moves)
        || is_long_exchange(time, contents)
}

/// Whether a move is one of many in a setup that is over. In a file, there is no other moment at which to see it.
fn is_in_long_setup(time: Time, run: RunView<'_>, moves: &MoveOptions) -> bool {
    let setup = &moves.instants[..moves.setup_moves];
    let is_past = setup.last().is_some_and(|end| time <= *end && *end <= run.now().time);
    is_past && setup.len() > SHORT_SETUP_LEN_MAX && !run.options.mode.is_file()
}

/// Whether so many messages arrive at this time that they can't all be labeled.
pub(super) fn is_long_exchange(time: Time, contents: &Contents<'_>) -> bool {
    let arrivals = deliveries(contents).filter(|flight| flight.ended.is_some_and(|ended| ended.time == time));
    arrivals.count() > EXCHANGE_LEN_MAX
}

/// Returns the nodes that get a line. Never empty.
fn nodes_with_lines(run: RunView<'_>, events: &Events<'_>, moves: &MoveOptions) -> Vec<NodeId> {
    let mut nodes: Vec<NodeId> = run.config.server_ids().filter(|server| !run.hides(*server)).collect();
    if moves.shows_people {
        nodes.extend(events.bars.iter().map(|bar| bar.operation.client()));
    }
    if nodes.is_empty() { vec![NodeId(0)] } else { nodes }
}

fn timer_sign(timer: &TimerEvent) -> Sign {
    let kind = if timer.is_heartbeat {
        SignKind::Heartbeat
    } else {
        SignKind::Timeout
    };
    Sign {
        at: timer.at,
        node: timer.node,
        kind,
    }
}

/// Returns the signs for faults, and for the timers that have a button with words of its own.
fn input_signs(run: RunView<'_>, moves: &MoveOptions) -> Vec<Sign> {
    let inputs = run.player.recording().inputs();
    let mut signs = Vec::new();
    for (index, (at, input)) in inputs.iter().enumerate() {
        let next_input = inputs.get(index + 1).map(|(_, input)| input);
        let button_of = |timer: &str| moves.timer_buttons.iter().find(|button| *button.name == *timer);
        let (node, kind) = match *input {
            Input::Crash(node) if next_input == Some(&Input::Restart(node)) => (node, SignKind::Fault("reboot".into())),
            Input::Crash(node) => (node, SignKind::Fault("crash".into())),
            Input::Wipe(node) => (node, SignKind::Fault("disk wiped".into())),
            Input::Clock { node, offset_us } => (node, SignKind::Fault(describe_clock(offset_us))),
            Input::Fire { node, ref timer } => match button_of(timer) {
                Some(button) if button.label != PLAIN_TIMEOUT => (node, SignKind::Action(button.label.clone())),
                _ => continue,
            },
            _ => continue,
        };
        signs.push(Sign {
            at: Stamp {
                time: at.time,
                inputs: index + 1,
            },
            node,
            kind,
        });
    }
    signs
}

/// Returns a sign such as `Alice writes` for the arrival of a request, or None for any other message.
fn request_sign(run: RunView<'_>, flight: &TracedFlight<'_>) -> Option<Sign> {
    let request = flight.message.as_request()?;
    let at = flight.arrival()?;
    let verb = match &request.op {
        KVSOperation::Delete(_) => "deletes",
        op if op.is_write() => "writes",
        _ => "reads",
    };
    let label = SignLabel {
        text: format!("{} {verb}", run.name(flight.from)),
        hue: run.hue_of(flight.from),
    };
    Some(Sign {
        at,
        node: flight.to,
        kind: SignKind::Request(label),
    })
}
