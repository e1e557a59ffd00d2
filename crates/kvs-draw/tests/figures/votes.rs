//! The figure of votes: who has answered in each round, and whether that is a quorum.

use kvs_player::Player;
use kvs_process::store::Figure;

use super::{all_texts, column, draw_large};
use crate::runs::{played, run, saved};

#[test]
fn three_of_five_answers_are_judged_by_the_configured_quorum_size() {
    for (options, read, write) in [
        ("", "majority", "majority"),
        ("read-quorum=2 write-quorum=4", "quorum", "no quorum"),
        ("read-quorum=3 write-quorum=2", "majority", "quorum"),
    ] {
        let player = run(&format!(
            "
            zoo abd replicas=5 {options}
            isolate R4
            isolate R5
            put x=1 -> R1
            run 500ms
            "
        ));

        let drawing = draw_large(Figure::Votes, &player);

        let read_round = column(&drawing, "read quorum");
        assert!(read_round.ends_with(&["3 of 5", read]), "{options}: {read_round:?}");
        let write_round = column(&drawing, "write quorum");
        assert!(write_round.ends_with(&["3 of 5", write]), "{options}: {write_round:?}");
    }
}

#[test]
fn proposer_leads_once_the_promises_have_arrived() {
    let player = run("
        zoo paxos
        run 1s
    ");

    let drawing = draw_large(Figure::Votes, &player);

    let labels = all_texts(&drawing);
    assert!(labels.contains(&"3 of 3"), "{labels:?}");
    assert!(labels.iter().any(|text| text.ends_with(" leads")), "{labels:?}");
}

#[test]
fn proposer_does_not_lead_while_the_promises_are_in_flight() {
    // P1b is the message that carries a promise.
    let player = run("
        zoo paxos
        hold P1b
        run 1s
    ");

    let drawing = draw_large(Figure::Votes, &player);

    let labels = all_texts(&drawing);
    assert!(labels.contains(&"3 of 3"), "{labels:?}");
    assert!(!labels.iter().any(|text| text.ends_with(" leads")), "{labels:?}");
}

#[test]
fn leader_that_is_also_an_acceptor_counts_its_own_vote_in_both_phases() {
    let player = run("
        zoo paxos roles=together
        isolate R3
        put x=1 expect ok
    ");

    let drawing = draw_large(Figure::Votes, &player);
    let texts = all_texts(&drawing);

    assert!(texts.contains(&"R1 leads"), "{texts:?}");
    assert!(texts.iter().any(|text| text.ends_with("chosen")), "{texts:?}");
    assert_eq!(texts.iter().filter(|text| **text == "2 of 3").count(), 2, "{texts:?}");
}

fn shows_a_forgotten_vote(player: &Player) -> bool {
    all_texts(&draw_large(Figure::Votes, player)).contains(&"forgot")
}

#[test]
fn restarted_acceptor_is_marked_as_forgetful_only_if_its_disk_lost_the_vote() {
    let schedule = saved("acceptor_amnesia");
    let mut runs = schedule.parts().map(played);
    let with_lying_disk = runs.next().unwrap();
    let with_honest_disk = runs.next().unwrap();

    assert!(shows_a_forgotten_vote(&with_lying_disk));
    assert!(!shows_a_forgotten_vote(&with_honest_disk));
}

/// The new leader knows that the slot is chosen, and doesn't ask about it.
#[test]
fn acceptor_is_not_marked_as_forgetful_for_a_vote_that_nobody_asked_about() {
    let player = run("
        zoo paxos
        put x=1 expect ok
        run 3s
        crash A2
        restart A2
        crash L1
        run 4s
    ");

    assert!(!shows_a_forgotten_vote(&player));
}

#[test]
fn resent_request_does_not_bring_an_old_round_back_without_its_votes() {
    // R1's round has two votes. Before R1 resends it, R3 completes more rounds than the figure can show.
    let later_writes = "C2: put y=1 -> R3 expect ok\n".repeat(20);
    let player = run(&format!(
        "
        zoo abd replicas=5 quorum-resend=10s retry-after=60s
        cut R1 | R3 R4 R5
        C1: put x=1 -> R1
        run 1s
        {later_writes}
        run 5s
        "
    ));

    let drawing = draw_large(Figure::Votes, &player);

    let labels = all_texts(&drawing);
    assert!(labels.contains(&"4 of 5"), "{labels:?}");
    assert!(!labels.contains(&"1 of 5"), "{labels:?}");
}
