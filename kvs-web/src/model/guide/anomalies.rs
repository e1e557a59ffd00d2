//! The methods with which a [`GuidedPlayer`] stops at an anomaly, such as a stale read, and explains it.
//!
//! There is an [`AnomalyExplanation`] for as long as the player is paused at an anomaly. It starts out as a preliminary
//! one, which is quick to compute, and is replaced when a worker reports the full explanation.

use std::rc::Rc;

use kvs_player::Changes;

use super::GuidedPlayer;
use super::mode::{AnomalyState, Mode};
use crate::model::anomaly::AnomalyExplanation;
use crate::model::work::WorkerReport;

impl GuidedPlayer {
    /// Returns the explanation of the anomaly at which the run has stopped.
    pub fn explanation(&self) -> Option<&Rc<AnomalyExplanation>> {
        self.anomaly.explanation()
    }

    /// Whether the reader got to the current anomaly by opening a link, rather than by playing the run.
    pub fn has_opened_at_anomaly(&self) -> bool {
        matches!(self.anomaly, AnomalyState::Linked(_))
    }

    /// Catches up after JavaScript on the page has changed the player directly.
    pub fn on_external_change(&mut self, changes: Changes) {
        self.is_seek_suspended = false;
        // If the script has replaced the run, treat it like a newly opened link.
        if changes.run {
            self.anomaly = AnomalyState::SeekingStart;
        }
        self.update_explanation();
    }

    /// Tells the player whether to stop at anomalies.
    pub(super) fn sync_stop_setting(&mut self) {
        self.player.set_pauses_at_violations(self.may_stop());
    }

    /// Whether the run stops at anomalies. Scenes and comparisons never do.
    fn may_stop(&self) -> bool {
        self.preferences.stops_at_anomalies && matches!(self.mode, Mode::Plain | Mode::Zoo(_))
    }

    /// Explains the anomaly at which the run has stopped, and drops the explanation when the run continues.
    pub(super) fn update_explanation(&mut self) {
        let is_opening = matches!(self.anomaly, AnomalyState::SeekingStart);
        if is_opening {
            if self.player.is_seeking() {
                return;
            }
            self.sync_stop_setting();
            // A link that was shared at an anomaly should open paused at that anomaly.
            if self.may_stop() {
                self.player.pause_at_anomaly();
            }
        }

        let Some(stop) = self.player.violation_stop() else {
            self.anomaly = AnomalyState::Clear;
            return;
        };
        if self.explanation().is_some_and(|known| known.anomaly == stop.anomaly) {
            return;
        }
        let explanation = Rc::new(AnomalyExplanation::preliminary(&self.player, &stop.anomaly));
        self.anomaly = if is_opening {
            AnomalyState::Linked(explanation)
        } else {
            AnomalyState::Reached(explanation)
        };
    }

    /// Replaces the preliminary explanation with the worker's. If the worker failed, the preliminary one becomes final.
    pub(super) fn complete_explanation(&mut self, report: WorkerReport) {
        // The run may have moved on, even to another anomaly, while the worker was busy.
        let (AnomalyState::Reached(current) | AnomalyState::Linked(current)) = &mut self.anomaly else {
            return;
        };
        *current = match report {
            _ if !current.is_partial => return,
            WorkerReport::Explained(explanation) if explanation.anomaly != current.anomaly => return,
            WorkerReport::Explained(explanation) => Rc::new(*explanation),
            _ => Rc::new(AnomalyExplanation {
                is_partial: false,
                ..AnomalyExplanation::clone(current)
            }),
        };
    }
}
