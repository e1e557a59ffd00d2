//! Takes the snapshots that a stage will need room for: those of the author's runs, or else of a rehearsal.

use kvs_layout::Style;
use kvs_layout::cluster::Piece;
use kvs_player::Player;
use kvs_process::time::{Span, Time};
use kvs_sim::{Input, Recording, TraceEntry, TraceEvent};

use super::person;
use super::roster::Roster;
use super::snapshot::Snapshot;
use crate::stage::detail::{CARDS_MAX, Detail};
use crate::stage::options::StageOptions;
use crate::stage::plot::{Story, StoryRun};
use crate::stage::view::ClusterView;

/// The most moments between two stops that are looked at.
const SAMPLES_MAX: usize = 12;
/// Traffic takes long to simulate, and its moments look alike, so only this much of it is played.
const TRAFFIC_TIME: Span = Span::from_ms(300);
/// Queues take longer than that to build up, so each server has room for lines like this one.
const SPARE_QUEUE_WORDS: &str = "999 waiting";
/// The time that a rehearsal gives a store to start, and each of its steps.
const START_TIME: Span = Span::from_secs(2);
const STEP_TIME: Span = Span::from_ms(700);

pub(in crate::stage) fn forecast(view: &ClusterView<'_>, roster: &Roster, detail: Detail) -> Vec<Snapshot> {
    let story = view.options.story.clone().unwrap_or_else(|| rehearsal(view).into());
    let mut snapshots = Vec::new();
    let mut options = StageOptions {
        notes: Vec::new(),
        authors_moves: if view.options.is_still {
            Vec::new()
        } else {
            story.solutions.clone()
        },
        is_locked: view.options.is_still,
        ..view.options.clone()
    };
    let has_traffic = |run: &StoryRun| {
        run.recording()
            .is_some_and(|recording| recording.has_traffic(Time::MAX))
    };
    let is_loaded = !options.is_still && story.runs.iter().any(has_traffic);
    let may_crash = !is_loaded && ClusterView::new(view.player, &options).offers_crashes();
    for (index, run) in story.runs.iter().enumerate() {
        options.run = index;
        let mut look = |player: &Player| {
            let view = ClusterView::new(player, &options);
            if Roster::new(&view) == *roster {
                snapshots.push(Snapshot::take(&view, roster, detail));
            }
        };
        if may_crash {
            visit_crashes(run, &mut look);
        }
        visit(run, !options.is_still, &mut look);
    }
    snapshots.dedup();
    if is_loaded {
        snapshots.extend(snapshots.last().cloned().map(|last| with_queues(last, view)));
    }

    options.run = view.options.run;
    let plain = Snapshot::take(&ClusterView::new(view.player, &options), roster, detail);
    for notes in &story.notes {
        let mut noted = plain.clone();
        noted.add_notes(view, roster, notes, detail);
        snapshots.push(noted);
    }
    for button in &view.options.buttons {
        if let Some(index) = roster.index_of(button.client) {
            let mut pressed = plain.clone();
            pressed.moment.cards[index] = person::card_after(view, button, detail, options.is_scene && !is_loaded);
            snapshots.push(pressed);
        }
    }
    snapshots
}

/// Adds the lines that a server gets under load, which the start of the traffic may lack.
fn with_queues(mut snapshot: Snapshot, view: &ClusterView<'_>) -> Snapshot {
    // One of several servers may also wait for the others.
    let lines = view.servers.len().min(2);
    for card in &mut snapshot.moment.cards[view.people.len()..] {
        card.status
            .extend(vec![vec![Piece::Words(SPARE_QUEUE_WORDS.into(), Style::SMALL)]; lines]);
    }
    snapshot
}

/// Returns a run in which the people press their buttons, all at once. In the end, the servers crash.
fn rehearsal(view: &ClusterView<'_>) -> Story {
    if view.servers.len() > CARDS_MAX {
        return Story::default();
    }
    let mut recording = Recording::new(view.config.clone(), view.player.recording().seed);
    let mut time = Time::ZERO + START_TIME;
    let mut stops = vec![(time, recording.clone())];
    let buttons = [&view.options.buttons[..], &view.options.unseen_buttons].concat();
    for is_write in [true, false, true] {
        for button in buttons.iter().filter(|button| button.call.op.is_write() == is_write) {
            let input = button.input_after(recording.inputs().iter().map(|(_, input)| input));
            recording.record(time.into(), input);
        }
        time += STEP_TIME;
        stops.push((time, recording.clone()));
    }
    for &server in &view.servers {
        recording.record(time.into(), Input::Crash(server));
    }
    stops.push((time, recording));
    Story {
        runs: vec![StoryRun::new(stops)],
        ..Story::default()
    }
}

/// Plays a run, and calls `look` at each stop. A stage that `moves` also needs some moments between them.
fn visit(run: &StoryRun, moves: bool, look: &mut dyn FnMut(&Player)) {
    let mut scout = None;
    let mut player = None;
    let mut previous = run.start();
    for (stop, recording) in run.stops.iter().skip(usize::from(!moves)) {
        let inputs = recording.inputs().iter();
        let traffic = inputs.map(|(at, _)| at.time).find(|time| recording.has_traffic(*time));
        let end = traffic.map_or(*stop, |start| (start + TRAFFIC_TIME).min(*stop));
        if moves && end > previous {
            for time in busy_times(go_to(&mut scout, recording, end).trace(), previous) {
                look(go_to(&mut player, recording, time));
            }
        }
        look(go_to(&mut player, recording, end));
        if end < *stop {
            return;
        }
        previous = end;
    }
}

/// Crashes all servers at each stop of a run, and calls `look`. A reader may crash others than the author does.
fn visit_crashes(run: &StoryRun, look: &mut dyn FnMut(&Player)) {
    let mut player = None;
    for (stop, recording) in &run.stops {
        let world = go_to(&mut player, recording, *stop).world();
        let mut crashes = recording.clone();
        for server in recording.config.server_ids().filter(|server| world.is_up(*server)) {
            crashes.record((*stop).into(), Input::Crash(server));
        }
        look(go_to(&mut player, &crashes, *stop));
    }
}

/// Returns some of the times from `start` on at which a message that isn't routine arrives, or an input acts.
fn busy_times(trace: &[TraceEntry], start: Time) -> Vec<Time> {
    let is_busy = |entry: &&TraceEntry| match &entry.event {
        TraceEvent::Delivered { message, .. } => !message.label().is_idle,
        event => matches!(event, TraceEvent::Input(_)),
    };
    let later = &trace[trace.partition_point(|entry| entry.time < start)..];
    let mut times: Vec<Time> = later.iter().filter(is_busy).map(|entry| entry.time).collect();
    times.dedup();
    let stride = times.len().div_ceil(SAMPLES_MAX).max(1);
    times.into_iter().step_by(stride).collect()
}

/// Moves a player to a time of a recording. One that only adds inputs isn't played from its start again.
fn go_to<'a>(player: &'a mut Option<Player>, recording: &Recording, time: Time) -> &'a Player {
    player.take_if(|player| !player.recording().leads_to(recording));
    let player = player.get_or_insert_with(|| Player::new(recording.clone()));
    player.continue_to(recording.clone(), time);
    player
}
