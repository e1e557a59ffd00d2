//! The figure of votes: who has answered in each round, and whether that is a quorum.

use kvs_draw::player::Player;
use kvs_process::store::Figure;

use super::{column, roomy};
use crate::drawing::texts;
use crate::runs::{played, run, saved};

#[test]
fn votes_count_the_replicas_that_were_reached_and_know_the_size_of_a_quorum() {
    for (options, read, write) in [
        ("", "majority", "majority"),
        ("read-quorum=2 write-quorum=4", "quorum", "no quorum"),
        ("read-quorum=3 write-quorum=2", "majority", "quorum"),
    ] {
        let player = run(&format!(
            "zoo abd replicas=5 {options}\nisolate R4\nisolate R5\nput x=1 -> R1\nrun 500ms"
        ));
        let drawing = roomy(Figure::Votes, &player);

        for (round, result) in [("read quorum", read), ("write quorum", write)] {
            assert!(
                column(&drawing, round).ends_with(&["3 of 5", result]),
                "{options}: {:?}",
                texts(&drawing, "")
            );
        }
    }
}

#[test]
fn votes_say_that_a_proposer_leads_only_if_the_promises_have_arrived() {
    for (faults, expected) in [("", true), ("hold P1b", false)] {
        let drawing = roomy(Figure::Votes, &run(&format!("zoo paxos\n{faults}\nrun 1s")));
        let said = texts(&drawing, "");

        assert!(said.contains(&"3 of 3"), "`{faults}`: {said:?}");
        let leads = said.iter().any(|text| text.ends_with(" leads"));
        assert_eq!(leads, expected, "`{faults}`: {said:?}");
    }
}

#[test]
fn votes_count_the_leader_of_servers_with_all_roles() {
    let drawing = roomy(
        Figure::Votes,
        &run("zoo paxos roles=together\nisolate R3\nput x=1 expect ok"),
    );
    let texts = texts(&drawing, "");

    assert!(texts.contains(&"R1 leads"), "{texts:?}");
    assert!(texts.iter().any(|text| text.ends_with("chosen")), "{texts:?}");
    assert_eq!(texts.iter().filter(|text| **text == "2 of 3").count(), 2, "{texts:?}");
}

#[test]
fn votes_say_that_an_acceptor_has_forgotten_only_if_it_has() {
    let schedule = saved("acceptor_amnesia");
    let forgot = |player: &Player| texts(&roomy(Figure::Votes, player), "").contains(&"forgot");

    assert_eq!(
        schedule.parts().map(|half| forgot(&played(half))).collect::<Vec<_>>(),
        [true, false]
    );
    // The new leader knows that the slot is chosen, and doesn't ask about it.
    assert!(!forgot(&run(
        "zoo paxos\nput x=1 expect ok\nrun 3s\ncrash A2\nrestart A2\ncrash L1\nrun 4s"
    )));
}
