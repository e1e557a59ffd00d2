//! The methods of [`Player`] that decide which anomalies count as violations, and pause the run at them.
//!
//! An *anomaly* is behavior that a single copy of the data would never show, such as a stale read. Some stores allow
//! certain anomalies, so a [`Criterion`] decides which are *violations*. Pictures show violations in red. If the reader
//! resumes a run that has paused at one, it doesn't pause for the same kind of violation until the next input.

use kvs_check::{Budget, Verdict};
use kvs_process::time::{Span, Time};
use kvs_sim::check::{Anomaly, AnomalyKind, CheckedRun, Judge};
use kvs_sim::{History, Recording};

use super::timeline::{SeekTarget, Timeline};
use super::{Changes, Player};

/// The maximum number of operations for which the full checker is run to confirm an anomaly. Checking a longer history
/// would take more than a frame.
const RECHECKED_OPERATIONS_MAX: usize = 40;
/// How far the player rewinds at most to show how a violation came about.
const REWIND_MAX: Span = Span::from_ms(300);

/// Which anomalies count as violations.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Criterion {
    /// Every anomaly counts: the store should behave like a single copy of the data.
    SingleCopy,
    /// An anomaly counts only if it breaks a guarantee that the store claims.
    OwnGuarantees,
}

/// A violation at which the run is paused.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ViolationStop {
    /// What went wrong.
    pub anomaly: Anomaly,
    /// The number of events and inputs up to and including the one that caused the violation.
    pub progress: u64,
}

/// A violation at which the run paused, and after which the reader resumed it.
#[derive(PartialEq)]
pub(super) struct DismissedViolation {
    kind: AnomalyKind,
    /// The number of inputs that had been applied when the violation happened.
    pub(super) inputs: usize,
}

/// The result of comparing an anomaly with the guarantees that the store claims.
pub(super) struct ClaimCheck {
    anomaly: Anomaly,
    breaks_claim: bool,
}

impl Player {
    /// Sets which anomalies count as violations. The default is [`Criterion::SingleCopy`].
    pub fn set_criterion(&mut self, criterion: Criterion) {
        self.settings.criterion = criterion;
    }

    /// Sets whether the run pauses at violations, such as a wrong answer or a lost write. By default, it doesn't.
    pub fn set_pauses_at_violations(&mut self, pauses: bool) {
        self.settings.pauses_at_violations = pauses;
    }

    /// The violation at which the run is paused, if any.
    pub fn violation_stop(&self) -> Option<&ViolationStop> {
        self.violation_stop.as_ref()
    }

    /// The latest anomaly so far, if the [`Criterion`] counts it as a violation.
    pub fn anomaly(&self) -> Option<&Anomaly> {
        self.latest_anomaly().filter(|anomaly| self.is_violation(anomaly))
    }

    /// The latest anomaly so far, even if the store allows it.
    pub fn latest_anomaly(&self) -> Option<&Anomaly> {
        self.timeline
            .stats()
            .latest_anomaly(self.progress())
            .map(|found| &found.anomaly)
    }

    /// Returns a time shortly before the violation at which the run is paused: before the client sent the request that
    /// got a wrong answer, or before the write was lost.
    pub fn time_before_violation(&self) -> Option<Time> {
        let Anomaly { kind, subject, at, .. } = self.violation_stop()?.anomaly;
        let began = match self.history().operation(subject) {
            Some(operation) if kind == AnomalyKind::WrongAnswer => operation.called,
            _ => at,
        };
        let earliest_us = at.as_us().saturating_sub(REWIND_MAX.as_us());
        Some(Time::from_us(began.as_us().max(earliest_us).saturating_sub(1)))
    }

    /// Goes back to the [latest anomaly](Self::latest_anomaly), and pauses at it.
    pub fn return_to_anomaly(&mut self) -> Changes {
        let Some(found) = self.timeline.stats().latest_anomaly(self.progress()) else {
            return Changes::default();
        };

        // The timeline only reports an anomaly right after executing the step that caused it. Seeking straight to that
        // step might restore a keyframe instead, so stop one step short and execute the last one here.
        self.seek(SeekTarget::Step(found.step - 1));
        self.finish_seek();
        self.timeline.step();

        let has_paused = self.pause_at_anomaly();
        Changes {
            violation: has_paused,
            ..Changes::TIME_AND_PLAYBACK
        }
    }

    /// Pauses if the last step caused a violation and pausing at violations is enabled. Doesn't pause if the reader has
    /// already dismissed the same kind of violation since the last input. Returns whether it paused.
    pub fn pause_at_violation(&mut self) -> bool {
        if !self.settings.pauses_at_violations {
            return false;
        }
        let Some(anomaly) = self.timeline.last_step_anomaly() else {
            return false;
        };
        if self.dismissed.contains(&self.dismissal_of(anomaly)) || !self.is_violation(anomaly) {
            return false;
        }
        self.pause_at_anomaly()
    }

    /// Pauses if the last step caused an anomaly, even one that the store allows. Returns whether it paused.
    pub fn pause_at_anomaly(&mut self) -> bool {
        let Some(anomaly) = self.timeline.last_step_anomaly() else {
            return false;
        };
        self.violation_stop = Some(ViolationStop {
            anomaly: anomaly.clone(),
            progress: self.progress(),
        });
        self.is_playing = false;
        self.timeline.stop_seek();
        true
    }

    /// Lets the run continue past the violation at which it is paused.
    pub(super) fn dismiss_violation(&mut self) {
        if let Some(stop) = self.violation_stop.take() {
            self.dismissed.push(self.dismissal_of(&stop.anomaly));
        }
    }

    fn dismissal_of(&self, anomaly: &Anomaly) -> DismissedViolation {
        DismissedViolation {
            kind: anomaly.kind,
            inputs: self.inputs_done(),
        }
    }

    fn is_violation(&self, anomaly: &Anomaly) -> bool {
        if self.settings.criterion == Criterion::SingleCopy {
            return true;
        }

        let mut cache = self.last_claim_check.borrow_mut();
        if let Some(check) = &*cache
            && check.anomaly == *anomaly
        {
            return check.breaks_claim;
        }
        let breaks_claim = self.breaks_claim(anomaly);
        *cache = Some(ClaimCheck {
            anomaly: anomaly.clone(),
            breaks_claim,
        });
        breaks_claim
    }

    /// Whether the anomaly breaks a guarantee that the store claims. A claim no longer applies once the run has had a
    /// fault that the claim doesn't cover.
    fn breaks_claim(&self, anomaly: &Anomaly) -> bool {
        let config = self.config();
        let mut judge = Judge::new(config);

        // A very long run has discarded part of its history, so use an empty one instead. The inputs are enough to tell
        // which faults occurred.
        let no_history = History::default();
        let run = self
            .checked_run()
            .unwrap_or_else(|| CheckedRun::new(config, self.world(), &no_history, 0, self.past_inputs()));
        if !judge.is_claimed(anomaly.guarantee, &run) {
            return false;
        }

        // The quick check that finds anomalies orders writes by real time, which weaker guarantees don't require. So
        // get a second opinion from the full checker, if the history is short enough.
        if !(1..=RECHECKED_OPERATIONS_MAX).contains(&run.operations().len()) {
            return true;
        }
        let result = judge.judge_only(anomaly.guarantee, &run, Budget::QUICK);
        result.is_none_or(|result| !matches!(result.verdict, Verdict::Holds))
    }
}

/// Replays a recording up to `until`, and returns its violations of [`Criterion::SingleCopy`] in order.
pub fn violations(recording: &Recording, until: Time) -> Vec<Anomaly> {
    let mut timeline = Timeline::new(recording.clone());
    let mut found = Vec::new();
    while timeline.sim().world().now() <= until {
        let has_stepped = timeline.step();
        if !has_stepped {
            break;
        }
        if let Some(anomaly) = timeline.last_step_anomaly()
            && anomaly.at <= until
        {
            found.push(anomaly.clone());
        }
    }
    found
}
