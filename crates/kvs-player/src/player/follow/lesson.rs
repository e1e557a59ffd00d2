//! The end of the episode that the player follows, with what it means for the clients.

use kvs_explain::Conclusion;
use kvs_explain::consequence::Consequence;

use super::{Ending, FollowState, Following};
use crate::{Changes, Player};

/// How the reader's latest request or fault has turned out, at the current moment.
pub struct Lesson<'a> {
    /// The outcome that the clients can see.
    pub ending: &'a Ending,
    /// A fact that is hidden from them, if there is one.
    pub consequence: Option<Consequence>,
    /// Both in words.
    pub conclusion: Conclusion,
    /// A fact that no single server knows, as Markdown.
    pub insight: Option<&'a str>,
}

impl Lesson<'_> {
    /// Returns the store's reason for what the action has cost, or the empty string.
    pub fn principle(&self) -> &str {
        if self.consequence.as_ref().is_none_or(Consequence::fits_principle) {
            self.ending.reason()
        } else {
            ""
        }
    }
}

impl Player {
    /// Returns the lesson of the latest action, or `None` while its rounds are playing.
    pub fn lesson(&self) -> Option<Lesson<'_>> {
        if self.settings.following != Following::Rounds || self.is_seeking() || self.round().is_some() {
            return None;
        }
        let FollowState { ending, conflict, .. } = self.follower.current.as_ref()?;
        let (consequence, conclusion) = match self.find_consequence(ending) {
            Some((consequence, conclusion)) => (Some(consequence), conclusion),
            None => (None, ending.conclusion()),
        };
        Some(Lesson {
            ending,
            consequence,
            conclusion,
            insight: conflict.as_deref(),
        })
    }

    pub(in crate::player) fn find_consequence(&self, ending: &Ending) -> Option<(Consequence, Conclusion)> {
        match ending {
            Ending::Request(path) => {
                let consequence = self.look_for_consequence(|run| Consequence::of_request(path, run, self.sim()))?;
                let conclusion = consequence.conclude_request(path, self.recording(), self.world());
                Some((consequence, conclusion))
            }
            Ending::Fault(story) => {
                let consequence = self.look_for_consequence(|run| Consequence::of_fault(story, run, self.sim()))?;
                let conclusion = consequence.conclude_fault(story, self.recording(), self.world());
                Some((consequence, conclusion))
            }
            Ending::Open => None,
        }
    }

    /// Goes to the end of the last round, unless the run is already past it. Playback goes on as after that round.
    pub(in crate::player) fn skip_rounds(&mut self) -> Changes {
        let Some(followed) = self.followed().filter(|followed| followed.round().is_some()) else {
            return Changes::default();
        };
        let rounds = followed.episode.rounds.len();
        let pauses = self.settings.pauses_when_stuck && followed.ending.is_stuck();
        let goes_on = self.is_playing && !pauses;
        let changes = self.show_round(rounds);
        self.is_playing = goes_on;
        changes
    }
}
