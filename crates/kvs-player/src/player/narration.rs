//! The methods of [`Player`] that say what the current moment means. Every view gets its words from here.

use kvs_explain::Narration;
use kvs_explain::lesson::{Choice, Consequence, Ending, Lesson};
use kvs_sim::check::CheckedRun;

use super::Player;

/// How many calls and returns explain a moment of a run whose beginning was dropped from memory.
const RECENT_EVENTS: usize = 1_000;

impl Player {
    /// Returns the words for the current moment: those of the round that is playing, of the latest move by hand, or of
    /// the [lesson](Self::lesson). Returns `None` if the player follows no action.
    pub fn narration(&self) -> Option<Narration> {
        if let Some(round) = self.round() {
            return Some(Narration::from(&round.caption));
        }
        if let Some(position) = self.position() {
            return Some(position.narration.clone());
        }
        let mut narration = self.lesson()?.narrate(self.recording(), self.world());
        if narration.headline.is_empty() {
            narration.set_caption(&self.episode()?.rounds.last()?.caption);
        }
        Some(narration)
    }

    /// Returns the facts about the latest action, or `None` while its rounds are playing.
    pub fn lesson(&self) -> Option<Lesson<'_>> {
        let (ending, choice) = self.finished_episode()?;
        Some(self.lesson_of(ending, choice))
    }

    /// Whether the words for the current moment say that a confirmed write is lost.
    pub fn tells_of_loss(&self) -> bool {
        match self.position() {
            Some(position) => position.tells_of_loss,
            None => self
                .lesson()
                .is_some_and(|lesson| lesson.consequences.iter().any(Consequence::is_loss)),
        }
    }

    /// Adds to an ending what it means at the current moment.
    pub(super) fn lesson_of<'a>(&self, ending: &'a Ending, choice: Option<&'a Choice>) -> Lesson<'a> {
        let consequences = match ending {
            Ending::Request(request) => self.consequences(|run| Consequence::of_request(request, run, self.sim())),
            Ending::Fault(fault) => self.consequences(|run| Consequence::of_fault(fault, run, self.sim())),
            Ending::Open => Vec::new(),
        };
        Lesson {
            ending,
            consequences,
            choice,
        }
    }

    /// Looks for consequences in the run so far, or in its latest operations if the older ones were dropped.
    pub(super) fn consequences(&self, find: impl FnOnce(&CheckedRun<'_>) -> Vec<Consequence>) -> Vec<Consequence> {
        if let Some(run) = self.checked_run() {
            return find(&run);
        }

        let end = self.timeline.history_events();
        let recent = self.history().excerpt(end.saturating_sub(RECENT_EVENTS)..end);
        let run = CheckedRun::new(
            self.config(),
            self.world(),
            &recent,
            recent.events().len(),
            self.past_inputs(),
        );
        let mut found = find(&run);

        // A dropped write may explain what looks wrong here. The live check has seen all writes, so it must agree.
        let since = recent.operations().first().map(|first| first.called);
        if self.latest_anomaly().map(|anomaly| anomaly.at) < since {
            found.retain(|consequence| {
                use Consequence::{LostWrites, NonMonotonicRead, StaleRead};
                !matches!(
                    consequence,
                    LostWrites { .. } | StaleRead { .. } | NonMonotonicRead { .. }
                )
            });
        }
        for consequence in &mut found {
            if let Consequence::LostWrites { is_partial, .. } = consequence {
                *is_partial = true;
            }
        }
        found
    }
}
