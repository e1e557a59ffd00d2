//! Puts a node's role in its protocol into words.

use kvs_core::status::{EntryState, LogEntry, StatusSnapshot};

use super::text::breadth;
use crate::picture::term_or_activity;

/// The node's role and ballot, or as much of it as fits in `room` characters. Nothing is cut within a word. A star
/// marks a leader. While an election runs, shows the votes. For a non-member, shows only the role.
pub(super) fn badge(status: &StatusSnapshot, room: usize) -> String {
    let (role, ballot) = (status.role.name(), term_or_activity(status));
    let all = if !status.is_member() {
        vec![role.to_string()]
    } else if let Some((has, needs)) = status.votes {
        let votes = format!("{has}/{needs}");
        vec![format!("{role} {ballot}: {votes} votes"), format!("{role} {votes}"), format!("{votes} votes"), votes]
    } else if status.leads {
        vec![format!("★ {role} {ballot}"), format!("★ {ballot}"), format!("★ {role}"), "★".into()]
    } else {
        vec![format!("{role} {ballot}"), ballot.clone(), role.to_string()]
    };
    // Without a ballot, some of these texts are empty or only a star.
    let mut texts = all.iter().map(|text| text.trim_end()).filter(|text| !text.is_empty() && *text != "★");
    texts.find(|text| breadth(text) <= room).unwrap_or(if status.leads { "★" } else { "" }).to_owned()
}

/// Describes the node's role, votes and log in sentences, for screen readers.
pub(super) fn in_words(status: &StatusSnapshot) -> String {
    let term = term_or_activity(status);
    let mut words = format!("It is {}{}{term}.", status.role.name(), if term.is_empty() { "" } else { ", " });
    if let Some((has, needs)) = status.votes {
        words.push_str(&format!(" It has {has} of the {needs} votes that it needs."));
    }
    if !status.log.is_empty() {
        let slots: Vec<String> = status.log.iter().map(entry_in_words).collect();
        words.push_str(&format!(" Its log: {}.", slots.join("; ")));
    }
    words
}

fn entry_in_words(LogEntry { index, command, term, state }: &LogEntry) -> String {
    let Some(command) = command else { return format!("slot {index} is not known") };
    let state = match state {
        EntryState::Hole => "missing",
        EntryState::Proposed => "proposed",
        EntryState::Accepted => "accepted",
        EntryState::Chosen => "chosen",
        EntryState::Applied => "applied",
    };
    match term {
        Some(term) => format!("slot {index}: {command}, {state} under {term}"),
        None => format!("slot {index}: {command}, {state}"),
    }
}

#[cfg(test)]
mod tests {
    use kvs_core::consensus::LogCommand;
    use kvs_core::status::{Ballot, ServerRole, ServerStatus, Term};

    use super::*;

    fn status(leads: bool) -> StatusSnapshot {
        let term = Some(Term::Ballot(Ballot { num: 2, proposer_id: 1 }));
        let entry = |index, state| LogEntry { index, command: Some(LogCommand::Noop), term, state };
        let hole = LogEntry { command: None, ..entry(2, EntryState::Hole) };
        let log = vec![entry(1, EntryState::Applied), hole, entry(3, EntryState::Accepted)];
        StatusSnapshot { leads, term, log, ..ServerStatus::new(ServerRole::Leader).snapshot().unwrap() }
    }

    #[test]
    fn a_badge_is_shortened_to_fit() {
        assert_eq!(badge(&status(true), 20), "★ leader 2.1");
        assert_eq!(badge(&status(true), 6), "★ 2.1");
        assert_eq!(badge(&status(false), 3), "2.1");
        assert_eq!(badge(&StatusSnapshot { role: ServerRole::Learner, ..status(false) }, 20), "learner");
    }

    #[test]
    fn a_log_is_described_for_screen_readers() {
        let words = "It is leader, 2.1. Its log: slot 1: no-op, applied under 2.1; slot 2 is not known; \
                     slot 3: no-op, accepted under 2.1.";
        assert_eq!(in_words(&status(true)), words);
    }

    #[test]
    fn a_candidate_shows_its_votes() {
        let candidate = StatusSnapshot {
            term: Some(Term::Election(2)),
            votes: Some((1, 2)),
            ..ServerStatus::new(ServerRole::Candidate).snapshot().unwrap()
        };
        assert_eq!(badge(&candidate, 30), "candidate term 2: 1/2 votes");
        assert_eq!(badge(&candidate, 16), "candidate 1/2");
        assert!(in_words(&candidate).ends_with("It has 1 of the 2 votes that it needs."));
    }
}
