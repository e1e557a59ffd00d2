//! Plays the steps of a [paced script](super) in a new run, in which other servers may win the elections.
//!
//! Each server of the original run has a *substitute* that takes its place in the new run. At first, every server is
//! its own substitute. If R1 won an election in the original run and R2 wins it now, the two trade places, so that a
//! later crash of R1 is applied to R2.

use alloc::vec::Vec;
use core::ops::ControlFlow;

use kvs_process::process::NodeId;
use kvs_process::status::Term;
use kvs_process::store::ClusterConfig;
use kvs_process::time::{Span, Time};

use super::observe::{execute_and_collect_messages, newer_leader};
use super::{PacedCue, PacedStep};
use crate::edit::renumber::{renumber_pattern, renumber_step};
use crate::edit::{Rerun, ScriptStep};
use crate::world::Moment;
use crate::{Pattern, Recording};

/// Plays `steps` in a new run up to `until`. Skips impossible inputs, and stops if an election or message never comes.
pub fn play_paced_steps(steps: &[PacedStep], config: &ClusterConfig, seed: u64, until: Time) -> Recording {
    let mut playback = PacedPlayback {
        run: Rerun::guarded(Recording::new(config.clone(), seed)),
        config,
        until,
        substitutes: config.server_ids().collect(),
        term: None,
    };
    for PacedStep { gap, cue } in steps {
        let flow = match cue {
            PacedCue::Election(original_winner) => playback.wait_for_election(*original_winner),
            PacedCue::Sent { pattern, count } => playback.wait_for_messages(pattern, *count),
            PacedCue::Input { original, .. } => playback.apply_after(*gap, original),
        };
        if flow.is_break() {
            break;
        }
    }
    playback.run.into_recording()
}

/// The state of a `PacedScript` that is being played in a new run. Its methods return `Break` if the run has ended, in
/// which case the remaining steps must be skipped.
struct PacedPlayback<'a> {
    run: Rerun,
    config: &'a ClusterConfig,
    until: Time,
    /// For each server of the original run, the server that takes its place in this run.
    substitutes: Vec<NodeId>,
    /// The term of the last election that a step has waited for.
    term: Option<Term>,
}

impl PacedPlayback<'_> {
    /// Runs until a leader is elected for a new term. That leader then takes the place of `original_winner` in all
    /// later steps.
    fn wait_for_election(&mut self, original_winner: NodeId) -> ControlFlow<()> {
        loop {
            if let Some((term, winner)) = newer_leader(self.run.world(), self.config, self.term) {
                self.term = Some(term);
                self.substitute(original_winner, winner);
                return ControlFlow::Continue(());
            }
            let has_executed = self.run.execute_next(self.until.into(), &mut ());
            if !has_executed {
                return ControlFlow::Break(());
            }
        }
    }

    /// Runs until `count` messages have been sent that match `original`, a pattern from the original run. In all later
    /// steps, the sender and the receiver of the last such message take the places of the original sender and receiver.
    ///
    /// If the run ends after only some of the messages, the wait still succeeds, and uses the last one that was sent.
    /// It returns `Break` only if there was none.
    fn wait_for_messages(&mut self, original: &Pattern, count: usize) -> ControlFlow<()> {
        let mut wanted = original.clone();
        renumber_pattern(&mut wanted, &|server| self.substitutes.get(server.index()).copied());

        // Before the first input or election, the servers are interchangeable, so the message may be on any link.
        let accepts_any_link = !self.run.has_applied_inputs() && self.term.is_none();
        let is_wanted = |sent: &Pattern| {
            if accepts_any_link {
                sent.kind == wanted.kind
            } else {
                *sent == wanted
            }
        };

        let mut found = Vec::new();
        while found.len() < count {
            let Some(sent) = execute_and_collect_messages(&mut self.run, self.until) else {
                break;
            };
            found.extend(sent.into_iter().filter(is_wanted));
        }

        let Some(last) = found.pop() else {
            return ControlFlow::Break(());
        };
        if let Some((original_sender, sender)) = original.from.zip(last.from) {
            self.substitute(original_sender, sender);
        }
        if let Some((original_receiver, receiver)) = original.to.zip(last.to) {
            self.substitute(original_receiver, receiver);
        }
        ControlFlow::Continue(())
    }

    /// Waits for `gap`, and then applies an input from the original run. Each server that the input names is replaced
    /// by the server that has taken its place in this run.
    fn apply_after(&mut self, gap: Span, original: &ScriptStep) -> ControlFlow<()> {
        let due = self.run.world().now() + gap;
        if due > self.until || self.run.is_cut_short() {
            return ControlFlow::Break(());
        }

        if gap > Span::ZERO {
            self.run.run_to(Moment {
                time: due,
                ..original.at
            });
        }

        // `substitutes` only covers servers. Clients keep their IDs.
        let new_id = |node: NodeId| Some(self.substitutes.get(node.index()).copied().unwrap_or(node));
        if let Some(input) = renumber_step(original.clone(), &new_id) {
            self.run.apply_when_ready(&input);
        }
        ControlFlow::Continue(())
    }

    /// Lets `server` take the place of `original` from now on, by swapping it with the current substitute. Does nothing
    /// if the two servers have different roles, or if the store is sharded.
    fn substitute(&mut self, original: NodeId, server: NodeId) {
        if let Some(former_place) = self.substitutes.iter().position(|other| *other == server)
            && self.config.role(server) == self.config.role(original)
            && self.config.sharding.is_none()
        {
            self.substitutes.swap(former_place, original.index());
        }
    }
}
