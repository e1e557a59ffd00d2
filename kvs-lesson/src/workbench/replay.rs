//! Turns a counterexample into what the debugger shows: its steps with their values, and the reader's mistake.

use std::cmp::Reverse;
use std::iter::zip;

use kvs_draw::figure::{Stop, duration};
use kvs_interpreter::{DIFFERENCE, Error, LineValues, PANIC, Program, StepId, StepRecord, last_step};
use kvs_process::process::NodeId;
use kvs_process::status::StorageRef;
use kvs_process::store::{EncodedConfig, Names};
use kvs_process::time::{Span, Time};
use kvs_sim::check::Property;
use kvs_sim::explore::{Counterexample, Tally, first_violation, stall_after};
use kvs_sim::moves::Play;
use kvs_sim::story::Story;
use kvs_sim::{Recording, Runner, Trace, TraceEvent};
use serde::{Deserialize, Serialize};

use super::tester::is_about_code;
use super::{Chapter, DebuggedRun, Rule, TestVerdict, Tester};
use crate::lattice_store::error_in;
use crate::words::sentence;

/// The most steps that are tried as the cause of a failure.
const SUSPECTS_MAX: usize = 8;
/// The most steps of a stall among which the one is sought that repeats.
const REPEATS_MAX: usize = 40;
/// Of a run in real time whose story has more steps, the part long before the mistake is left out.
const TOLD_MAX: usize = 20;
/// Of a run in real time, at most this many steps with the reader's lines are shown on each side of the mistake.
const NEIGHBORS_MAX: usize = 12;
/// The same for a short run of a whole file, and for a run of moves, which has more only in a flood of messages.
const NEIGHBORS_IN_MOVES_MAX: usize = 100;
/// How much of a long run is shown around the mistake, and around a request that stalls.
const ROUND: Span = Span::from_ms(500);

/// A run of the reader's code, as plain data. The page shows it without running that code.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TracedRun {
    /// The violation, in a sentence or two. Empty if the code only differs from the book's.
    pub headline: String,
    /// The number of servers, if the run has more than the scene.
    pub servers: Option<u32>,
    /// The steps, one for each stop of the run. Never empty.
    pub steps: Vec<TracedStep>,
    /// The run, for its picture.
    pub run: DebuggedRun,
    /// The line at which the code panics, if it does.
    pub panic: Option<Error>,
    /// The index of the chapter's rule that has the mistake. The steps are those in which its lines have run.
    pub rule: usize,
}

/// A step of a [`TracedRun`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TracedStep {
    /// Its place in the run: `in move 3`, or `at 1.2 s`.
    pub place: String,
    /// The event, in a sentence or two.
    pub caption: String,
    /// The name of the server, if the reader's lines have run.
    pub server: Option<String>,
    /// The values of the lines.
    pub values: Vec<LineValues>,
    /// If they differ: the action of the reader's code and that of the book's, as predicates.
    pub difference: Option<(String, String)>,
}

/// A counterexample, with its moves if it is made of some.
pub(super) struct Case {
    pub(super) found: Counterexample,
    pub(super) play: Option<Play>,
}

/// A step in which the reader's lines have run, or in which the reader's code has stopped.
struct Visit {
    node: NodeId,
    record: StepRecord,
    stop: Stop,
    progress: u64,
    event: Option<TraceEvent>,
}

impl Case {
    pub(super) fn verdict(&self, tester: &Tester) -> TestVerdict {
        let other = self.other_culprit(tester);
        let tester = other.as_ref().unwrap_or(tester);
        let visits = visits(&self.found.recording, self.found.at, tester);
        match (self.found.violation.name(), visits.last().and_then(|visit| visit.record.trap.clone())) {
            (DIFFERENCE, _) => TestVerdict::Differs(self.replay(&visits, tester).into()),
            (name, Some(error)) if name != PANIC => match self.panic_before_stall() {
                Some(case) => case.verdict(tester),
                None => TestVerdict::Error(error),
            },
            _ => TestVerdict::Fails(self.replay(&visits, tester).into()),
        }
    }

    /// Returns the run up to a panic during the check of progress, after which a server only seems to stall.
    fn panic_before_stall(&self) -> Option<Self> {
        self.waits_since()?;
        let found = first_violation(&self.found.recording, self.found.at, true)?;
        (found.violation.name() == PANIC).then_some(Self { found, play: None })
    }

    /// If the mistake is in another rule of the reader than the open one, returns a tester in which that is open.
    ///
    /// The culprit is a rule with which the run also fails among the book's rules. If it takes several, it is one
    /// without which the run doesn't fail.
    fn other_culprit(&self, tester: &Tester) -> Option<Tester> {
        let Chapter { rules, open, .. } = &tester.chapter;
        let order = (*open..rules.len()).chain(0..*open);
        let suspects: Vec<usize> = order.filter(|&index| rules[index].answer.is_some()).collect();
        if self.found.violation.name() == DIFFERENCE || suspects == [*open] {
            return None;
        }
        let fails = |stays: &dyn Fn(&Rule) -> bool| {
            let chapter =
                tester.chapter.clone().with_answers(|rule| if stays(rule) { rule.answer.clone() } else { None });
            Some(self.fails_with(&tester.with_chapter(chapter)?.programs?.own))
        };
        let suffices = |&&index: &&usize| fails(&|rule| *rule == rules[index]) == Some(true);
        let is_needed = |&&index: &&usize| fails(&|rule| *rule != rules[index]) == Some(false);
        let culprit = suspects.iter().find(suffices).or_else(|| suspects.iter().find(is_needed))?;
        if culprit == open { None } else { tester.with_chapter(Chapter { open: *culprit, ..tester.chapter.clone() }) }
    }

    fn replay(&self, visits: &[Visit], tester: &Tester) -> TracedRun {
        let Counterexample { recording, at, .. } = &self.found;
        let names = Names::new(&recording.config);
        let mistake = self.mistake(visits, &names, tester);
        let story = self.play.as_ref().map_or_else(|| Story::new(&self.found), |play| Story::of_moves(play, 0));
        let instants: Vec<Time> = story.steps.iter().map(|step| step.at.time).take_while(|time| time <= at).collect();
        let move_at = |time: Time| self.play.as_ref().and_then(|_| instants.binary_search(&time).ok());
        let place = |time: Time| match move_at(time) {
            Some(index) => format!("in move {}", index + 1),
            None if time == Time::ZERO => "at the start".into(),
            // The script of a lab takes its steps within a millisecond.
            None if time.as_us() < 1_000 => format!("at {} µs", time.as_us()),
            None => format!("at {}", duration(time.as_us())),
        };
        // Without the book's answer, any earlier step may be the cause.
        let knows_cause = tester.scene.is_some();
        let (since, until) = if knows_cause {
            self.window(mistake.map(|index| visits[index].stop.at), &story)
        } else {
            (Time::ZERO, self.waits_since().map_or(*at, |asked| asked + ROUND))
        };
        let middle = mistake.unwrap_or_else(|| visits.partition_point(|visit| visit.stop.at <= until));

        let shows_all = self.play.is_some() || (!knows_cause && middle <= NEIGHBORS_IN_MOVES_MAX);
        let neighbors = if shows_all { NEIGHBORS_IN_MOVES_MAX } else { NEIGHBORS_MAX };
        let mut steps: Vec<(u64, Stop, TracedStep)> = Vec::new();
        for (index, Visit { node, record, stop, progress, event }) in visits.iter().enumerate() {
            let is_near = index.abs_diff(middle) <= neighbors;
            let is_told = !knows_cause && instants.len() <= NEIGHBORS_IN_MOVES_MAX && instants.contains(&stop.at);
            if (is_near || is_told) && (since..=until).contains(&stop.at) {
                let server = names.name(*node);
                let of_move = move_at(stop.at).map(|index| story.steps[index].text.clone());
                let step = TracedStep {
                    place: place(stop.at),
                    caption: of_move.unwrap_or_else(|| describe(event.as_ref(), server, &names)),
                    server: Some(server.into()),
                    values: record.values(&names),
                    difference: record.difference(&names).map(|it| (it.own, it.reference)),
                };
                steps.push((*progress, *stop, step));
            }
        }
        let visited: Vec<Time> = steps.iter().map(|(_, stop, _)| stop.at).collect();
        let mut add_plain = |progress: u64, at: Time, caption: &str| {
            let inputs = recording.inputs().partition_point(|(moment, _)| moment.time <= at);
            let step = TracedStep {
                place: place(at),
                caption: caption.into(),
                server: None,
                values: Vec::new(),
                difference: None,
            };
            steps.push((progress, Stop { at, inputs, marked: None }, step));
        };
        if since == Time::ZERO && !visited.contains(&since) {
            add_plain(0, since, "The servers start.");
        }
        for told in story.steps.iter().filter(|it| (since..=until).contains(&it.at.time)) {
            if !visited.contains(&told.at.time) {
                add_plain(told.progress, told.at.time, &told.text);
            }
        }
        steps.sort_by_key(|(progress, ..)| *progress);

        let mistake = mistake.map(|index| &visits[index]);
        let run = DebuggedRun {
            config: EncodedConfig::from(&recording.config),
            seed: recording.seed,
            inputs: recording.inputs().to_vec(),
            until: until.min(*at),
            holds_clients: self.play.as_ref().is_some_and(|play| play.network().holds_clients(&recording.config)),
            moves: self.play.as_ref().map(|_| instants.clone()),
            stops: steps.iter().map(|(progress, stop, _)| (*progress, *stop)).collect(),
            mistake: mistake.and_then(|it| steps.iter().position(|step| (step.0, step.1) == (it.progress, it.stop))),
            has_failed: self.found.violation.name() != DIFFERENCE,
        };
        let is_larger = tester.scene.as_ref().is_some_and(|scene| recording.config.servers > scene.config().servers);
        let servers = is_larger.then_some(recording.config.servers);
        let headline = match servers {
            _ if !run.has_failed => String::new(),
            Some(servers) => format!("With {servers} servers: {}", self.headline()),
            None => self.headline(),
        };
        TracedRun {
            headline,
            servers,
            steps: steps.into_iter().map(|(.., step)| step).collect(),
            panic: mistake.and_then(|visit| visit.record.trap.clone()).or_else(|| self.panic_of_value()),
            run,
            rule: tester.chapter.open,
        }
    }

    pub(super) fn headline(&self) -> String {
        let outcome = self.found.outcome();
        // The report of a stall goes on with statistics, and that of a value with its states.
        if self.found.recording.config.has_custom_crdt() && self.waits_since().is_none() {
            let mut lines = outcome.lines().map(|line| line.split_whitespace().collect::<Vec<_>>().join(" "));
            let first = sentence(&lines.next().unwrap_or_default());
            return lines.fold(format!("**{first}**"), |text, line| format!("{text}\n`{line}`"));
        }
        outcome.lines().take(2).map(|line| sentence(line.trim())).collect::<Vec<_>>().join(" ")
    }

    /// Returns the line at which the code of a value that merges has stopped at a replica, if it has.
    fn panic_of_value(&self) -> Option<Error> {
        let Counterexample { violation, recording, at, .. } = &self.found;
        let node = violation.node.filter(|_| recording.config.has_custom_crdt())?;
        let runner = Runner::until(recording.clone(), *at);
        let StorageRef::Lattice(store) = runner.world().node(node).as_server()?.storage() else { return None };
        store.iter().find_map(|(_, value)| error_in(value))
    }

    /// Returns the index of the step in which the reader's code goes wrong. None if it acts like the book's throughout.
    fn mistake(&self, visits: &[Visit], names: &Names, tester: &Tester) -> Option<usize> {
        if let Some(index) = visits.iter().position(|visit| visit.record.trap.is_some()) {
            return Some(index);
        }
        if tester.scene.is_none() {
            // No step stands out in a stall. Otherwise, the run ends where its check fails.
            return if self.waits_since().is_some() { None } else { visits.len().checked_sub(1) };
        }
        let suspects: Vec<usize> = (0..visits.len()).filter(|&index| visits[index].record.differs()).collect();
        if let Some(asked) = self.waits_since() {
            // The cause of a stall repeats, unless nothing happens at all.
            let later: Vec<usize> = suspects.iter().copied().filter(|&index| visits[index].stop.at >= asked).collect();
            let differences: Vec<_> =
                later.iter().take(REPEATS_MAX).map(|&it| visits[it].record.difference(names)).collect();
            let repeats = |difference| differences.iter().filter(|other| *other == difference).count();
            let most_repeated = zip(later, &differences).min_by_key(|(_, difference)| Reverse(repeats(*difference)));
            return most_repeated.map(|(index, _)| index).or(suspects.last().copied());
        }
        if is_about_code(&self.found) || suspects.len() == 1 {
            return suspects.first().copied();
        }
        // A difference can be harmless. If the failure needs several, such as two equal ballots, the harm is done in
        // the last one.
        let compared = &tester.programs.as_ref()?.compared;
        let is_needed = |&&index: &&usize| !self.fails_with(&compared.corrected_at(visits[index].record.id));
        // In the very last move, a correction that only takes longer would seem to prevent the failure.
        let (earlier, last) =
            suspects.split_at(suspects.partition_point(|&index| visits[index].stop.at < self.found.at));
        let mut candidates = earlier.iter().rev().take(SUSPECTS_MAX).chain(last.iter().take(SUSPECTS_MAX));
        candidates.find(is_needed).or(suspects.first()).copied()
    }

    pub(super) fn fails_with(&self, program: &Program) -> bool {
        let mut recording = running(program, &self.found.recording);
        if self.waits_since().is_some() {
            return stall_after(&recording, &mut Tally::default()).is_some();
        }
        // Other code may wait for the disk, and then fail a little later.
        let mut end = self.found.at + ROUND;
        if let Some(play) = &self.play {
            let again = Play::new(&recording.config, recording.seed, play.network().clone()).after(play.moves());
            recording = again.runner().recording().clone();
            end = again.runner().now();
        }
        let watches_inside = self.found.violation.property.guarantee().is_none();
        first_violation(&recording, end, watches_inside).is_some()
    }

    /// Returns when the first request that stalls is sent. None if the run is no stall.
    fn waits_since(&self) -> Option<Time> {
        let Counterexample { violation, evidence, at, .. } = &self.found;
        (violation.property == Property::Progress).then(|| evidence.first().map_or(*at, |request| request.called))
    }

    /// Returns the beginning and the end of the part of the run that is shown.
    fn window(&self, mistake: Option<Time>, story: &Story) -> (Time, Time) {
        let is_long = self.play.is_none() && story.steps.len() > TOLD_MAX;
        let before = |time: Time| Time::ZERO + time.since(Time::ZERO + ROUND);
        match (self.waits_since(), mistake) {
            (Some(asked), Some(mistake)) => (before(asked.min(mistake)), asked.max(mistake) + ROUND),
            (None, Some(mistake)) if is_long => (before(mistake), self.found.at),
            _ => (Time::ZERO, self.found.at),
        }
    }
}

/// Returns the same run with another program.
fn running(program: &Program, recording: &Recording) -> Recording {
    let mut recording = recording.clone();
    recording.config = program.install(&recording.config);
    recording
}

/// Returns the last step that a server has taken: the name of that server, and the values of the lines.
pub(super) fn last_values(play: &Play, tester: &Tester) -> Option<(String, Vec<LineValues>)> {
    let (runner, names) = (play.runner(), Names::new(play.runner().config()));
    let Visit { node, record, .. } = visits(runner.recording(), runner.now(), tester).pop()?;
    Some((names.name(node).into(), record.values(&names)))
}

fn visits(recording: &Recording, until: Time, tester: &Tester) -> Vec<Visit> {
    let Some(programs) = &tester.programs else { return Vec::new() };
    let mut trace = Trace::default();
    let mut runner = Runner::new(running(&programs.compared.recording_steps(), recording), &mut trace);
    let mut seen: Vec<(NodeId, Option<StepId>)> = runner.config().server_ids().map(|id| (id, None)).collect();
    let mut visits = Vec::new();
    loop {
        for (node, last) in &mut seen {
            if let Some(record) = runner.world().node(*node).as_server().and_then(last_step)
                && last.replace(record.id) != Some(record.id)
                && (record.ran_own_lines || record.differs() || record.trap.is_some())
            {
                let is_cause =
                    |event: &&TraceEvent| matches!(event, TraceEvent::Delivered { .. } | TraceEvent::Fired { .. });
                visits.push(Visit {
                    node: *node,
                    record: record.clone(),
                    stop: Stop { at: runner.now(), inputs: runner.inputs().len(), marked: Some(*node) },
                    progress: runner.replay().progress(),
                    event: trace.entries().iter().map(|entry| &entry.what).find(is_cause).cloned(),
                });
            }
        }
        let has_stopped = visits.last().is_some_and(|visit: &Visit| visit.record.trap.is_some());
        if has_stopped || !runner.has_step_by(until) {
            return visits;
        }
        trace = Trace::default();
        runner.step(&mut trace);
    }
}

/// Says what has caused a step of a server.
fn describe(event: Option<&TraceEvent>, server: &str, names: &Names) -> String {
    match event {
        Some(TraceEvent::Delivered { from, message, .. }) => {
            let what = match message.as_request() {
                Some(request) => format!("the request `{}`", request.op),
                // A message that is no enum has no kind of its own.
                None if message.kind() == "Message" => format!("`{message}`"),
                None => format!("`{}`", message.kind()),
            };
            format!("{server} gets {what} from {}.", names.name(*from))
        }
        Some(TraceEvent::Fired { timer, .. }) => format!("{server}'s timer `{}` fires.", timer.name()),
        _ => format!("{server} starts."),
    }
}
