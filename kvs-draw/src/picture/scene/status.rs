//! Puts a node's role in its protocol into words.

use kvs_core::consensus::{ProtocolStatus, Slot, SlotState};

use super::text::breadth;

/// The node's role and ballot, or as much of it as fits in `room` characters. Nothing is cut within a word. A star
/// marks a leader. While an election runs, shows the votes. For a non-member, shows only the role.
pub(super) fn badge(status: &ProtocolStatus, room: usize) -> String {
    let ProtocolStatus { role, ballot, .. } = status;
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
pub(super) fn in_words(status: &ProtocolStatus) -> String {
    let by = if status.ballot.is_empty() { String::new() } else { format!(", {}", status.ballot) };
    let mut words = format!("It is {}{by}.", status.role);
    if let Some((has, needs)) = status.votes {
        words.push_str(&format!(" It has {has} of the {needs} votes that it needs."));
    }
    if !status.slots.is_empty() {
        let slots: Vec<String> = status.slots.iter().map(slot_in_words).collect();
        words.push_str(&format!(" Its log: {}.", slots.join("; ")));
    }
    words
}

fn slot_in_words(slot: &Slot) -> String {
    let Slot { number, command, ballot, state, .. } = slot;
    let by = if ballot.is_empty() { String::new() } else { format!(" under {ballot}") };
    match state {
        SlotState::Hole => format!("slot {number} is not known"),
        _ if command.is_empty() => format!("slot {number}, {}{by}", word(*state)),
        _ => format!("slot {number}: {command}, {}{by}", word(*state)),
    }
}

fn word(state: SlotState) -> &'static str {
    match state {
        SlotState::Hole => "hole",
        SlotState::Proposed => "proposed",
        SlotState::Accepted => "accepted",
        SlotState::Chosen => "chosen",
        SlotState::Applied => "applied",
    }
}

/// The number of the node's term or view, or that of the proposer of its ballot.
pub(super) fn ballot_number(status: &ProtocolStatus) -> Option<u64> {
    status.ballot.rsplit(|character: char| !character.is_ascii_digit()).find_map(|number| number.parse().ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn status(leads: bool) -> ProtocolStatus {
        let slot = |number, state| Slot {
            number,
            command: "put k=x".into(),
            requests: Vec::new(),
            ballot: "2.1".into(),
            state,
        };
        let slots = vec![slot(1, SlotState::Applied), slot(2, SlotState::Hole), slot(3, SlotState::Accepted)];
        ProtocolStatus { role: "leader", leads, ballot: "2.1".into(), slots, ..ProtocolStatus::default() }
    }

    #[test]
    fn a_badge_is_shortened_to_fit() {
        assert_eq!(badge(&status(true), 20), "★ leader 2.1");
        assert_eq!(badge(&status(true), 6), "★ 2.1");
        assert_eq!(badge(&status(false), 3), "2.1");
        assert_eq!(badge(&ProtocolStatus { role: ProtocolStatus::LEARNER, ..status(false) }, 20), "learner");
    }

    #[test]
    fn a_log_is_described_for_screen_readers() {
        let words = "It is leader, 2.1. Its log: slot 1: put k=x, applied under 2.1; slot 2 is not known; \
                     slot 3: put k=x, accepted under 2.1.";
        assert_eq!(in_words(&status(true)), words);
    }

    #[test]
    fn a_candidate_shows_its_votes() {
        let candidate = ProtocolStatus {
            role: "candidate",
            ballot: "term 2".into(),
            votes: Some((1, 2)),
            ..ProtocolStatus::default()
        };
        assert_eq!(badge(&candidate, 30), "candidate term 2: 1/2 votes");
        assert_eq!(badge(&candidate, 16), "candidate 1/2");
        assert!(in_words(&candidate).ends_with("It has 1 of the 2 votes that it needs."));
    }
}
