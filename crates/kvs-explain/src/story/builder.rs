//! Builds a [`Story`] from the record of a run.

use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

use kvs_process::data::SortedSet;
use kvs_process::message::Message;
use kvs_process::time::Time;
use kvs_sim::check::Property;
use kvs_sim::world::{Moment, World};
use kvs_sim::{Recording, Replay};

use super::lines::{Draft, StoryLine, count_repeats, summarize};
use super::select::RecordedRun;
use super::suspects::{self, Suspect};
use super::{Culprit, Failure, Story, StoryStep};
use crate::events::{Change, ClientReport, Excerpt, LogVerb, Recorder, Step};
use crate::narrator::{Narrator, Quoting, changes};

/// The replay gives up on a runaway run once more events than this are pending, or have happened in a single instant.
const BURST_MAX: usize = 50_000;
/// How many steps back a timed story follows the chain of messages that leads to a reply in the evidence.
const CHAIN_MAX: usize = 10;
/// The most messages that are printed in full below the story.
const FULL_MESSAGES_MAX: usize = 2;
/// The longest `Debug` text of a message, in bytes, that is printed below a story.
const DEBUG_TEXT_MAX: usize = 600;

/// Records a run up to `until`, or up to a panic or a flood of events.
pub(super) fn record(recording: &Recording, until: Time) -> Recorder<'_> {
    let mut recorder = Recorder::new(Replay::new(recording, &mut ()), recording);
    while recorder.has_step_by(until) && !is_aborted(recorder.world()) {
        recorder.advance();
    }
    recorder
}

fn is_aborted(world: &World) -> bool {
    world.first_panic().is_some()
        || world.pending_event_count() > BURST_MAX
        || world.moment().events as usize > BURST_MAX
}

/// Has what both kinds of stories are made from.
pub(super) struct StoryBuilder<'a> {
    run: RecordedRun<'a>,
    narrator: Narrator<'a>,
    replay: &'a Replay,
}

impl<'a> StoryBuilder<'a> {
    pub(super) fn new(recorder: &'a Recorder<'a>, recording: &'a Recording) -> Self {
        Self {
            run: RecordedRun {
                config: &recording.config,
                log: &recorder.log,
                servers: &recorder.servers,
            },
            narrator: Narrator::new(&recorder.log, recording, Quoting::Full),
            replay: &recorder.replay,
        }
    }

    /// See [`timeline`](super::timeline).
    pub(super) fn timeline(&self, is_complete: bool) -> Vec<(Time, String)> {
        let log = self.run.log;
        let all = 0..log.steps.len();
        let groups = if is_complete {
            all.map(|index| vec![log.excerpt(index)]).collect()
        } else {
            let decisions = all
                .filter(|index| !log.steps[*index].decisions(self.run.config).is_empty())
                .collect();
            self.run.group(self.run.of_timed_run(&decisions), &|_| false)
        };

        let mut rows = Vec::new();
        for excerpt in groups.into_iter().flatten() {
            let Step {
                at, node, ref marks, ..
            } = excerpt.step;
            let unguarded = marks.iter().find_map(|(mark, _)| self.narrator.unguarded(node, *mark));
            rows.push((at.time, self.narrator.tell(&[excerpt])));
            rows.extend(unguarded.map(|sentence| (at.time, sentence)));
        }
        rows.retain(|(_, text)| !text.is_empty());
        rows
    }

    pub(super) fn timed(self, failure: &Failure<'_>) -> Story {
        let mut needed = self.steps_behind(failure);
        let suspects = self.visible_suspects(&self.run.of_timed_run(&needed));
        needed.extend(suspects.iter().map(|suspect| suspect.index));

        let is_suspect = |index| suspects.iter().any(|suspect| suspect.index == index);
        let mut drafts = Vec::new();
        for excerpts in self.run.group(self.run.of_timed_run(&needed), &is_suspect) {
            let is_key = excerpts.iter().any(|excerpt| is_suspect(excerpt.index));
            drafts.push(Draft {
                excerpts,
                is_key,
                is_move: false,
            });
        }

        let mut story = self.story_without_steps();
        story.is_timed = true;
        for line in count_repeats(&drafts, &self.narrator) {
            story.push_timed_step(line.rows);
        }
        self.add_ending(failure.at, &mut story);

        let culprits = self.point_out(&suspects, &mut story);
        story.culprit = culprits.last().cloned().or_else(|| {
            Some(Culprit {
                step: story.steps.len().checked_sub(1)?,
                node: failure.violation.node?,
                action: None,
                broken: Some(failure.violation.property.term()),
            })
        });
        self.add_full_messages(&mut story);
        story
    }

    /// Returns the steps that the failure depends on, even if they change nothing: those that lead to the replies in
    /// its evidence, and the one in which a server breaks an invariant.
    fn steps_behind(&self, failure: &Failure<'_>) -> SortedSet<usize> {
        let log = self.run.log;
        let is_evidence = |report: &ClientReport| match report {
            ClientReport::Returned(id, _) => failure.evidence.iter().any(|call| call.id == *id),
            _ => false,
        };

        let mut needed = SortedSet::new();
        for (index, step) in log.steps.iter().enumerate() {
            if step.reports.iter().any(is_evidence) {
                needed.extend(log.chain_to(index).take(CHAIN_MAX));
            }
        }
        if failure.violation.node.is_some() {
            needed.extend(log.steps.iter().rposition(|step| self.reaches(step, failure.at)));
        }
        needed
    }

    /// Whether a step happens at this time, or has a message that leaves then, after a wait for the disk.
    fn reaches(&self, step: &Step, time: Time) -> bool {
        step.at.time == time || step.sent.iter().any(|sent| self.run.log.messages[*sent].sent == time)
    }

    /// Finds the suspects of a timed run, preferring steps that are `told`, or whose messages have a told effect.
    fn visible_suspects(&self, told: &[Excerpt]) -> Vec<Suspect> {
        let mut visible = SortedSet::new();
        for excerpt in told {
            visible.insert(excerpt.index);
            visible.extend(excerpt.step.reacts_to());
        }
        suspects::find(&self.run.log.steps, self.run.config, &|index| visible.contains(&index))
    }

    /// Makes sure that a timed story reaches the time of its violation.
    fn add_ending(&self, time: Time, story: &mut Story) {
        let world = self.replay.sim().world();
        let mut end = world.moment();
        let last = story.steps.last().map(|last| last.progress);
        let is_reached = self
            .run
            .log
            .steps
            .iter()
            .any(|step| Some(step.progress) == last && self.reaches(step, time));

        if let (None, Some((server, _))) = (last, world.first_panic()) {
            let text = format!("{} fails as it starts.", self.narrator.name(*server));
            story.push_timed_step(vec![StoryStep::new(text, end, 0)]);
        } else if !is_reached && !is_aborted(world) {
            end = end.max(Moment { time, events: 0 });
            story.push_timed_step(vec![StoryStep::new("Time passes.".into(), end, self.replay.progress())]);
        }
        if let Some(last) = story.steps.last_mut() {
            last.at = end;
            last.progress = self.replay.progress();
        }
    }

    /// See [`Story::of_moves`].
    pub(super) fn of_moves(
        self,
        moves: &[(Time, Range<u64>)],
        setup_len: usize,
        failure: Option<(Time, Property)>,
    ) -> Story {
        let steps = &self.run.log.steps;
        let steps_by = |progress: u64| steps.partition_point(|step| step.progress <= progress);

        let mut story = self.story_without_steps();
        let mut drafts = Vec::new();
        for (time, progress) in moves {
            let excerpts = self.run.of_move(steps_by(progress.start)..steps_by(progress.end));
            let mut told = StoryStep::new(self.narrator.tell(&excerpts), (*time).into(), progress.end);
            for Excerpt { step, .. } in &excerpts {
                let marks = step.decisions(self.run.config).into_iter();
                told.decisions.extend(marks.map(|mark| (step.node, mark)));
            }
            story.steps.push(told);
            drafts.push(Draft {
                excerpts,
                is_key: false,
                is_move: true,
            });
        }

        let failing = failure.and_then(|(at, _)| story.steps.iter().rposition(|step| step.at.time <= at));
        let end = failing.map_or(steps.len(), |failing| steps_by(story.steps[failing].progress));
        let start = moves.first().map_or(end, |(_, first)| steps_by(first.start));
        let mut suspects = suspects::find(&steps[..end], self.run.config, &|index| index >= start);
        suspects.retain(|suspect| suspect.index >= start);
        let culprits = self.point_out(&suspects, &mut story);

        // If no rule is to blame, the reader has to work backward from the failure, starting with its message.
        let failing_steps = failing.map_or(&[][..], |failing| &drafts[failing].excerpts);
        let actor = failing_steps
            .iter()
            .map(|excerpt| &excerpt.step)
            .find(|step| self.run.config.is_server(step.node));
        let sender = actor.and_then(Step::reacts_to).filter(|_| culprits.is_empty());
        let sending = sender.and_then(|sender| story.step_with(&steps[sender]));

        // The moves that prepare a puzzle aren't meant to cause the failure.
        let suspected = culprits
            .iter()
            .find(|culprit| culprit.step >= setup_len)
            .or(culprits.first());
        story.culprit = suspected.cloned().or_else(|| {
            Some(Culprit {
                step: failing?,
                node: actor?.node,
                action: None,
                broken: failure.map(|(_, property)| property.term()),
            })
        });

        for key in culprits
            .iter()
            .map(|culprit| culprit.step)
            .chain(failing)
            .chain(sending)
        {
            drafts[key].is_key = true;
        }
        story.lines = summarize(
            count_repeats(&drafts, &self.narrator),
            &drafts,
            self.run,
            &self.narrator,
        );
        self.add_full_messages(&mut story);
        story
    }

    /// Adds a sentence about each suspect to its step of the story. Returns the suspects with those steps.
    fn point_out(&self, suspects: &[Suspect], story: &mut Story) -> Vec<Culprit> {
        let mut culprits = Vec::new();
        for &Suspect {
            index,
            node,
            mark,
            line,
        } in suspects
        {
            if let Some(step) = story.step_with(&self.run.log.steps[index])
                && story.steps[step].missed_rule_line.is_none()
                && let Some(sentence) = self.narrator.unguarded(node, mark)
            {
                story.steps[step].text += &format!(" {sentence}");
                story.steps[step].missed_rule_line = Some(line);
                culprits.push(Culprit {
                    step,
                    node,
                    action: Some(mark.0.into()),
                    broken: None,
                });
            }
        }
        culprits
    }

    /// Adds the `Debug` text of the last messages on which a user's server has panicked or has dropped log entries.
    fn add_full_messages(&self, story: &mut Story) {
        let is_drop = |change: &Change| matches!(change, Change::Log(change) if change.verb == LogVerb::Drop);
        let log = self.run.log;
        for step in log
            .steps
            .iter()
            .filter(|step| step.has_panicked || step.changes.iter().any(is_drop))
        {
            let Some(Message::Peer(message)) = step.message().map(|index| &log.messages[index].message) else {
                continue;
            };
            let label = message.label();
            let text = format!("{message:?}");
            // A store that documents its kinds of messages has words for them.
            let needs_text = label.look().name != label.kind && !label.quoted().contains(&text);
            if needs_text
                && text.len() <= DEBUG_TEXT_MAX
                && let Some(number) = story.step_with(step)
            {
                story
                    .messages
                    .push(story.with_names(&format!("In step {}: {text}", number + 1)));
            }
        }
        story
            .messages
            .drain(..story.messages.len().saturating_sub(FULL_MESSAGES_MAX));
    }

    fn story_without_steps(&self) -> Story {
        let world = self.replay.sim().world();
        let naming = self.narrator.naming.clone();
        let mut servers = Vec::new();
        for server in self.run.servers {
            let note = match world.first_panic() {
                Some((failed, _)) if *failed == server.id => ", before it failed",
                _ if !world.is_up(server.id) => ", before it crashed",
                _ => "",
            };
            servers.push(naming.apply(&format!(
                "{}{note}: {}",
                self.narrator.name(server.id),
                changes::summary(server)
            )));
        }
        Story {
            steps: Vec::new(),
            messages: Vec::new(),
            servers,
            culprit: None,
            lines: Vec::new(),
            is_timed: false,
            naming,
        }
    }
}

impl Story {
    fn push_timed_step(&mut self, rows: Vec<StoryStep>) {
        let Some(&StoryStep { at, progress, .. }) = rows.last() else {
            return;
        };
        let index = self.steps.len();
        let line = StoryLine {
            steps: index..index + 1,
            rows,
        };
        self.steps.push(StoryStep::new(line.text(), at, progress));
        self.lines.push(line);
    }

    /// Returns the index of the story's step that covers a step of the log.
    fn step_with(&self, event: &Step) -> Option<usize> {
        self.steps.iter().position(|step| step.progress >= event.progress)
    }
}
