//! The sentences for whether an entry of a replicated log is chosen.

use alloc::string::String;

use kvs_sim::Recording;
use kvs_sim::words::term_words;

use crate::events::EventLog;
use crate::lesson::{Choice, Proposal, is_safe};
use crate::narrator::{Narrator, Quoting};

/// Puts a choice into words, as Markdown.
pub(super) fn describe(choice: &Choice, recording: &Recording) -> String {
    let log = EventLog::default();
    let narrator = Narrator::new(&log, recording, Quoting::Brief);
    let is_safe = is_safe(recording);

    match choice {
        Choice::Open {
            proposal,
            rival,
            holders,
            among,
        } => {
            let rival = rival.as_ref().filter(|rival| !rival.term.identifies_entries());
            let rival = rival.map(|rival| format!(" {}.", rival.describe_score()));
            proposal.describe_open(*holders, *among) + &rival.unwrap_or_default()
        }
        Choice::Unlearned(chosen) if chosen.term.identifies_entries() => {
            let outlook = if is_safe {
                " Every future leader will have it."
            } else {
                ""
            };
            let why = chosen.describe_votes(&narrator);
            format!(
                "{} is committed, though no running server knows it: {why}.{outlook}",
                chosen.name()
            )
        }
        Choice::Unlearned(chosen) => {
            let outlook = if is_safe { " That can't change." } else { "" };
            let why = chosen.describe_votes(&narrator);
            let fact = format!("{} is chosen {}", chosen.value(), chosen.position());
            format!("{fact}, though no running replica has learned it: {why}.{outlook}")
        }
        Choice::Contested(chosen, rival) => format!(
            "{} is already {} {}: {}.{}",
            chosen.value(),
            chosen.verb(),
            chosen.position(),
            chosen.describe_votes(&narrator),
            if is_safe {
                format!(" So {} can't be.", rival.value())
            } else {
                String::new()
            }
        ),
        Choice::Conflict(one, other) => format!(
            "Both {} and {} are {} {}, in {} and in {}.",
            one.value(),
            other.value(),
            one.verb(),
            one.position(),
            term_words(one.term),
            term_words(other.term)
        ),
    }
}

impl Proposal {
    fn value(&self) -> String {
        format!("`{}`", self.command.brief())
    }

    fn name(&self) -> String {
        format!("Entry {}, {},", self.index, self.value())
    }

    fn verb(&self) -> &'static str {
        if self.term.identifies_entries() {
            "committed"
        } else {
            "chosen"
        }
    }

    fn position(&self) -> String {
        let words = if self.term.identifies_entries() {
            "as entry"
        } else {
            "for slot"
        };
        format!("{words} {}", self.index)
    }

    fn describe_votes(&self, narrator: &Narrator<'_>) -> String {
        if self.voters.is_empty() {
            return "a majority has stored it with a later entry, in that entry's term".into();
        }
        let verb = if self.term.identifies_entries() {
            "stored"
        } else {
            "accepted"
        };
        format!(
            "{} {verb} it in {}",
            narrator.name_all(&self.voters),
            term_words(self.term)
        )
    }

    fn describe_score(&self) -> String {
        format!(
            "{} has {} in {}",
            self.value(),
            self.voters.len(),
            term_words(self.term)
        )
    }

    fn describe_open(&self, holders: usize, among: usize) -> String {
        let needed = among / 2 + 1;
        if !self.term.identifies_entries() {
            let rule = format!("That takes {needed} of {among} acceptors in one ballot");
            return format!(
                "Nothing is chosen for slot {} yet. {rule}, and {}.",
                self.index,
                self.describe_score()
            );
        }
        if holders < needed {
            return format!(
                "{} isn't committed yet: it is on only {holders} of {among} servers.",
                self.name()
            );
        }
        format!(
            "{} is on {holders} of {among} servers, but isn't committed: only {} stored it in its own {}.",
            self.name(),
            self.voters.len(),
            term_words(self.term)
        )
    }
}
