//! Runs a schedule, line by line.

mod assertions;
mod outcome;

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

pub use assertions::{Observations, RunState};
use assertions::{agrees, ended, expect, is_idle};
use kvs_process::message::PacketLoss;
use kvs_process::process::NodeId;
use kvs_process::routing::view::ShardView;
use kvs_process::store::invariant::Sequence;
use kvs_process::store::{ClusterConfig, LinkOptions, Names};
use kvs_process::time::{Span, Time};
pub use outcome::{ExpectedVerdict, LineError, MetExpectation, Narration, Problem, ScheduleOutcome};

use super::parse::set_link_options;
use super::print::outcome;
use super::vocabulary::{kind_names, message_kinds};
use super::{Expected, Line, Schedule, Statement, Task, print};
use crate::world::{MessageStatus, Moment, Observer, World};
use crate::{Fate, Input, Links, ManualNetwork, Pattern, Recording, Refusal, Runner};

const SETTLE_MAX: Span = Span::from_secs(120);
/// How long `deliver` waits for its message to be sent.
const DELIVER_MAX: Span = Span::from_secs(10);

/// The simulated time that a question takes, so that the page does not show the effect of the next lines with it.
const QUESTION: Span = Span::from_ms(1);

/// The limits of a run. A line that exceeds them fails, because it is a mistake or an attempt to freeze the page.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RunLimits {
    /// The latest simulated time.
    pub time: Time,
    /// The maximum number of events.
    pub events: u64,
}

impl RunLimits {
    /// For tools: a few seconds of computation, and no limit on simulated time.
    pub const TOOL: Self = Self { time: Time::MAX, events: 10_000_000 };
    /// For an interactive page: less than a second of computation.
    pub const PAGE: Self = Self { time: Time::from_us(3_600 * 1_000_000), events: 300_000 };
}

/// Turns the lines of a schedule into inputs, and checks their expectations.
pub struct Interpreter<'a> {
    schedule: &'a Schedule,
    names: Names,
    runner: Runner,
    story: Observations,
    next: usize,
    /// The store's configuration. Its `links` are the options that were last set for all links.
    links_everywhere: ClusterConfig,
    verdicts: Vec<ExpectedVerdict>,
    words: Vec<(Time, Narration)>,
    /// The question that no expectation has answered yet: its index in `words`, and its line.
    open: Option<(usize, u32)>,
    /// Whether the lines are the solution of a task. A question after it needs no expectation.
    is_solving: bool,
    failure: Option<LineError>,
    limits: RunLimits,
    /// The network, if the schedule is a puzzle.
    manual: Option<&'a ManualNetwork>,
}

impl<'a> Interpreter<'a> {
    /// Prepares a run of a schedule. Boots the nodes, but executes no line.
    pub fn new(schedule: &'a Schedule, observer: &mut dyn Observer) -> Self {
        let (manual, mut story) = (schedule.puzzle().map(|_| &schedule.header.network), Observations::default());
        let observer = &mut (&mut *observer, &mut story);
        let runner = match manual {
            Some(network) => network.start(&schedule.config, schedule.seed, observer),
            None => Runner::new(Recording::new(schedule.config.clone(), schedule.seed), observer),
        };
        Self {
            schedule,
            names: schedule.names(),
            runner,
            story,
            next: 0,
            links_everywhere: schedule.config.clone(),
            verdicts: Vec::new(),
            words: Vec::new(),
            open: None,
            is_solving: false,
            failure: None,
            limits: RunLimits::TOOL,
            manual,
        }
    }

    /// Sets the limits. The default is [`RunLimits::TOOL`].
    #[must_use]
    pub fn within(self, limits: RunLimits) -> Self {
        Self { limits, ..self }
    }

    /// Returns the next line; None at the end or after a failure.
    pub fn line(&self) -> Option<&'a Line> {
        self.schedule.lines.get(self.next).filter(|_| self.failure.is_none())
    }

    /// Returns the run so far.
    pub fn runner(&self) -> &Runner {
        &self.runner
    }

    /// Executes the next line. Returns false if there is none or if one has failed.
    pub fn next_line(&mut self, observer: &mut dyn Observer) -> bool {
        let Some(line) = self.line() else { return false };
        self.next += 1;
        match self.execute(&line.statement, observer) {
            Ok(()) => {
                self.show(&line.statement);
                self.failure.is_none()
            }
            Err(problem) => {
                self.failure = Some(LineError { line: line.number, problem });
                false
            }
        }
    }

    /// Records an expectation that holds as the answer to the open question.
    fn show(&mut self, statement: &Statement) {
        if statement.expects()
            && let Some((index, _)) = self.open.take()
            && let Some((_, Narration::Question { shown, .. })) = self.words.get_mut(index)
        {
            let at = self.runner.now();
            *shown = Some(MetExpectation { at, line: print::line(statement, &self.names) });
        }
    }

    fn close_question(&mut self) {
        if let Some((_, line)) = self.open.take() {
            self.failure.get_or_insert(LineError { line, problem: Problem::NothingShown });
        }
    }

    /// The expected verdicts so far. See [`ScheduleOutcome::verdicts`].
    pub fn verdicts(&self) -> &[ExpectedVerdict] {
        &self.verdicts
    }

    /// Ends the run and returns its outcome.
    pub fn finish(mut self) -> ScheduleOutcome {
        self.close_question();
        let end = self.runner.now();
        let (recording, history) = self.runner.finish();
        ScheduleOutcome { end, recording, history, verdicts: self.verdicts, words: self.words, failure: self.failure }
    }

    fn world(&self) -> &World {
        self.runner.world()
    }

    /// Lets a moment pass after an answer, so that its picture doesn't show what comes next.
    fn leave_answer(&mut self, observer: &mut dyn Observer) -> Result<(), Problem> {
        let now = self.world().now();
        match self.words.last() {
            Some((_, Narration::Question { shown: Some(shown), .. })) if shown.at == now => {
                self.pass(now + QUESTION, None, observer)
            }
            _ => Ok(()),
        }
    }

    fn act(&mut self, input: Input, observer: &mut dyn Observer) -> Result<(), Problem> {
        self.leave_answer(observer)?;
        let observer = &mut (observer, &mut self.story);
        Ok(match self.manual {
            Some(network) => network.act(&mut self.runner, &[input], observer),
            None => self.runner.act(input, observer),
        }?)
    }

    fn step(&mut self, observer: &mut dyn Observer) -> Result<(), Problem> {
        if self.world().events() >= self.limits.events {
            return Err(Problem::TooManyEvents { by: self.world().now(), most: self.limits.events });
        }
        let has_happened = self.runner.step(&mut (observer, &mut self.story));
        if has_happened { Ok(()) } else { Err(Problem::NothingToCome) }
    }

    /// Runs until `find` returns something. Returns None if that has not happened by `until`.
    fn step_until<T>(
        &mut self,
        until: Time,
        observer: &mut dyn Observer,
        find: impl Fn(&Self) -> Option<T>,
    ) -> Result<Option<T>, Problem> {
        loop {
            if let Some(found) = find(self) {
                return Ok(Some(found));
            }
            if self.world().now() > until {
                return Ok(None);
            }
            match self.step(observer) {
                Err(Problem::NothingToCome) => return Ok(None),
                stepped => stepped?,
            }
        }
    }

    fn execute(&mut self, statement: &Statement, observer: &mut dyn Observer) -> Result<(), Problem> {
        let input = match statement.clone() {
            Statement::Act(Input::Fire { node, timer }) => return self.fire(node, timer, observer),
            Statement::Act(input) => input,
            Statement::Call { client, call, expect: None } => Input::Call { client, call },
            Statement::Call { client, call, expect: Some(expected) } => {
                return self.call_and_wait(client, Input::Call { client, call }, &expected, observer);
            }
            Statement::View { epoch, shards, to } => {
                let newest = self.runner.sim().view_to_follow()?;
                let epoch = epoch.unwrap_or(newest.epoch + 1);
                Input::View { view: ShardView { epoch, shards: shards.into() }, to }
            }
            Statement::Join(nodes) => self.runner.sim().change_of_members(&nodes, true)?,
            Statement::Leave(nodes) => self.runner.sim().change_of_members(&nodes, false)?,
            Statement::Links { links: None, changes } => {
                set_link_options(&mut self.links_everywhere, &changes)?;
                Input::LinksEverywhere(self.links_everywhere.links)
            }
            Statement::Links { links: Some(links), changes } => return self.change_links(links, &changes, observer),
            Statement::PacketLoss { requests, replies } => {
                let now = self.runner.sim().packet_loss().ok_or(Refusal::NoPacketLoss)?;
                let (requests, replies) = (requests.unwrap_or(now.requests), replies.unwrap_or(now.replies));
                Input::PacketLoss(PacketLoss { requests, replies })
            }
            Statement::Message { fate: Fate::Drop, pattern, index: None } if pattern == Pattern::default() => {
                let mut all = movable(&pattern, self.world());
                return all.try_for_each(|id| self.act(Input::Message { id, fate: Fate::Drop }, observer));
            }
            Statement::Message { fate, pattern, index } => self.message(fate, pattern, index, observer)?,
            Statement::Run(span) => return self.pass(self.world().now() + span, None, observer),
            Statement::At { time, events } => return self.pass(time, events, observer),
            Statement::Step(events) => {
                return (0..events).try_for_each(|_| self.step(observer));
            }
            Statement::Settle => return self.settle(observer),
            Statement::Say(words) | Statement::Task(Task { text: words, .. }) => {
                self.is_solving = matches!(statement, Statement::Task(_));
                self.close_question();
                self.leave_answer(observer)?;
                self.words.push((self.world().now(), Narration::Caption(words)));
                return Ok(());
            }
            Statement::Ask { question, answers } => {
                self.close_question();
                if !self.is_solving {
                    self.open = Some((self.words.len(), self.schedule.lines[self.next - 1].number));
                }
                self.words.push((self.world().now(), Narration::Question { question, answers, shown: None }));
                return self.pass(self.world().now() + QUESTION, None, observer);
            }
            Statement::Set { option, value } => return self.repeat_with(&option, &value),
            Statement::ExpectHeld { .. }
            | Statement::ExpectAgree(_)
            | Statement::ExpectUp { .. }
            | Statement::ExpectLast { .. }
            | Statement::ExpectMark { .. }
            | Statement::ExpectHeard { .. } => {
                let present = RunState {
                    config: self.runner.config(),
                    names: &self.names,
                    world: self.world(),
                    observed: &self.story,
                    last_operation: &|client| self.runner.history().last_of(client),
                };
                return present.check(statement);
            }
            // Scenes show notes and highlights, and `explore::verify` checks violations.
            Statement::Note { .. } | Statement::Highlight(_) | Statement::ExpectViolation(_) => return Ok(()),
            Statement::ExpectVerdict { guarantee, holds } => {
                let line = self.schedule.lines[self.next - 1].number;
                self.verdicts.push(ExpectedVerdict { line, guarantee, holds });
                return Ok(());
            }
        };
        self.act(input, observer)
    }

    /// Repeats the run so far with another option, as a reader's setting does. Observers don't see the repetition.
    fn repeat_with(&mut self, option: &str, value: &str) -> Result<(), Problem> {
        let mut changed = self.runner.config().clone();
        changed.set(option, value)?;
        changed.validate()?;
        let (recording, at) = crate::edit::with_options(self.runner.recording(), self.runner.now(), &changed);
        (self.names, self.story) = (Names::new(&changed), Observations::default());
        self.runner = Runner::new(recording, &mut self.story);
        self.pass(at, None, &mut ())
    }

    fn pass(&mut self, time: Time, events: Option<u32>, observer: &mut dyn Observer) -> Result<(), Problem> {
        let until = Moment { time, events: events.unwrap_or(u32::MAX) };
        if until < self.runner.world().moment() {
            return Err(Problem::Past(self.world().now()));
        }
        if time > self.limits.time {
            return Err(Problem::TooLong { until: time, most: self.limits.time });
        }
        while self.runner.has_step_by(until) {
            self.step(observer)?;
        }
        self.runner.advance_to(until, &mut (observer, &mut self.story));
        Ok(())
    }

    /// Changes some options of some links. Their other options stay as they are, even if they differ between the links.
    fn change_links(
        &mut self,
        links: Links,
        changes: &[(String, String)],
        observer: &mut dyn Observer,
    ) -> Result<(), Problem> {
        let change = |options: LinkOptions| {
            let mut config = ClusterConfig { links: options, ..self.links_everywhere.clone() };
            set_link_options(&mut config, changes).map(|()| config.links)
        };
        let mut changed = Vec::new();
        for (from, to) in links.directions() {
            changed.push((from, to, change(*self.world().link_options(from, to))?));
        }
        let options = changed.first().map_or_else(|| change(self.links_everywhere.links), |first| Ok(first.2))?;
        if changed.iter().all(|(_, _, other)| *other == options) {
            return self.act(Input::LinksBetween(links, options), observer);
        }
        changed.into_iter().try_for_each(|(from, to, options)| {
            self.act(Input::LinksBetween(Links::OneWay { from: vec![from], to: vec![to] }, options), observer)
        })
    }

    /// Calls an operation and runs until it has ended.
    fn call_and_wait(
        &mut self,
        client: NodeId,
        input: Input,
        expected: &Expected,
        observer: &mut dyn Observer,
    ) -> Result<(), Problem> {
        // The client first completes the operations that are already waiting. The new one comes after them.
        let waiting = self.world().node(client).as_client().map_or(0, kvs_process::client::ClientNode::waiting);
        let before = self.runner.history().operations().len();
        self.act(input, observer)?;
        if *expected == Expected::Pending {
            return Ok(());
        }
        let options = &self.runner.config().client;
        let patience =
            options.retry_after.saturating_mul(u64::from(options.retries) + 1).saturating_mul(waiting as u64 + 2);
        let found = self.step_until(self.world().now() + patience, observer, |interpreter| {
            let new = interpreter.runner.history().operations().iter().skip(before);
            let found = new.filter(|operation| operation.client() == client).nth(waiting).map(ended);
            found.filter(|found| *found != Expected::Pending)
        })?;
        let found = found.ok_or(Problem::DoesNotEnd(patience))?;
        expect(expected.is_met_by(&found), || (outcome(expected), outcome(&found)))
    }

    fn fire(&mut self, node: NodeId, timer: Arc<str>, observer: &mut dyn Observer) -> Result<(), Problem> {
        match self.act(Input::Fire { node, timer }, observer) {
            Err(Problem::Refused(Refusal::NoSuchTimer)) => {
                let mut set: Vec<_> = self.world().timers(node).iter().map(|(timer, _)| timer.name()).collect();
                set.sort();
                set.dedup();
                let set = if set.is_empty() { "none".into() } else { set.join(", ") };
                Err(Problem::NoSuchTimer { node: self.names.name(node).into(), set })
            }
            fired => fired,
        }
    }

    /// Returns the input for a statement about messages. For `deliver`, runs until its message has been sent.
    fn message(
        &mut self,
        fate: Fate,
        pattern: Pattern,
        index: Option<u32>,
        observer: &mut dyn Observer,
    ) -> Result<Input, Problem> {
        match (fate, index) {
            (Fate::Hold, None) => return Ok(Input::Hold(pattern)),
            (Fate::Release, None) => return Ok(Input::Release(pattern)),
            _ => {}
        }
        if self.manual.is_some() {
            // Older messages stay behind in a puzzle, so the newest one is meant.
            let mut found = movable(&pattern, self.world());
            let id = match index {
                Some(index) => found.nth(index as usize - 1),
                None => found.last(),
            };
            let id = id.ok_or_else(|| Problem::NoSuchMessage { on_their_way: self.messages_in_flight() })?;
            return Ok(Input::Message { id, fate });
        }
        let index = index.map_or(0, |index| index as usize - 1);
        let find = |interpreter: &Self| movable(&pattern, interpreter.world()).nth(index);
        if let Some(id) = find(self) {
            return Ok(Input::Message { id, fate });
        }
        if fate == Fate::Drop && index == 0 {
            return Ok(Input::DropNext(pattern));
        }
        // The messages after the wait would say little about the mistake.
        let on_their_way = self.messages_in_flight();
        if fate == Fate::Deliver {
            self.leave_answer(observer)?;
            if let Some(id) = self.step_until(self.world().now() + DELIVER_MAX, observer, find)? {
                return Ok(Input::Message { id, fate });
            }
        }
        let config = self.runner.config();
        if let Some(kind) = pattern.kind.as_deref()
            && !config.protocol.vocabulary().messages.is_empty()
            && !message_kinds(config).iter().any(|known| known.name == kind)
        {
            return Err(Problem::NoSuchKind { kind: kind.into(), known: kind_names(config) });
        }
        Err(Problem::NoSuchMessage { on_their_way })
    }

    fn messages_in_flight(&self) -> String {
        const SHOWN_MAX: usize = 8;
        let envelopes = self.world().in_flight();
        let mut shown: Vec<String> = Vec::new();
        for (_, status, envelope) in envelopes.iter().take(SHOWN_MAX) {
            let (from, to) = (self.names.name(envelope.from), self.names.name(envelope.to));
            let where_it_is = match status {
                MessageStatus::Travelling(_) => "",
                MessageStatus::Held => " (held)",
                MessageStatus::Parked => " (waits for its sender's disk)",
            };
            shown.push(format!("{} {from}->{to}{where_it_is}", envelope.message.kind()));
        }
        match envelopes.len() {
            0 => "none".into(),
            all if all > SHOWN_MAX => format!("{} and {} more", shown.join(", "), all - SHOWN_MAX),
            _ => shown.join(", "),
        }
    }

    fn settle(&mut self, observer: &mut dyn Observer) -> Result<(), Problem> {
        let settled = self.step_until(self.world().now() + SETTLE_MAX, observer, |interpreter| {
            (is_idle(interpreter.world()) && agrees(interpreter.world(), interpreter.runner.config())).then_some(())
        })?;
        settled.ok_or_else(|| match agrees(self.world(), self.runner.config()) {
            true => Problem::NeverIdle(SETTLE_MAX),
            false => Problem::DoesNotSettle(SETTLE_MAX),
        })
    }
}

/// Returns the matching messages that the user can change, oldest first. Excludes those that still wait for their
/// sender's disk.
pub(super) fn movable(pattern: &Pattern, world: &World) -> impl Iterator<Item = Sequence> + use<> {
    let found = pattern.find(world).into_iter();
    found.filter(|(_, status)| *status != MessageStatus::Parked).map(|(id, _)| id)
}
