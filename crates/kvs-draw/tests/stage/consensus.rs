//! The state of consensus on a server's card: its term, its role, its log, and the tally of the answers that it needs.

use kvs_draw::stage::StageOptions;
use kvs_player::Following;

use super::{drawn, drawn_on_phone, stage_after};
use crate::picture::{assert_shows, card};
use crate::runs::run;

#[test]
fn an_acceptor_shows_its_promise_and_the_ballot_of_an_earlier_vote() {
    let stage = stage_after(
        "
        zoo linearizable
        run 2s
        put x=milk expect ok
        run 1s
        hold P2a
        crash leader
        run 3s
        ",
    );

    assert_shows(&stage, "A1", "promised 2.3");

    assert_shows(&stage, "A1", "milk 1.1");
}

#[test]
fn raft_leader_shows_its_term() {
    let stage = stage_after(
        "
        zoo raft
        fire Election S1
        run 500ms
        ",
    );

    assert_shows(&stage, "S1", "leader, term 1");
}

#[test]
fn isolated_raft_leader_shows_whom_its_uncommitted_entry_waits_for() {
    let stage = stage_after(
        "
        zoo raft
        fire Election S1
        run 500ms
        isolate S1
        put x=1 -> S1
        run 90ms
        ",
    );

    assert_shows(&stage, "S1", "#1 no-op #2 x=1");
    // The second seat is out of reach.
    assert_shows(&stage, "S1", "S1 × 1 of 2 copies of entry 2");
}

#[test]
fn an_answer_still_counts_after_its_sender_has_crashed() {
    let stage = stage_after(
        "
        zoo raft replicas=5
        fire Election S1
        run 500ms
        crash S4
        crash S5
        hold AppendEntries S1->S3
        put x=1 -> S1
        run 160ms
        crash S2
        ",
    );

    // The third seat has no cross, because S3 can still answer.
    assert_shows(&stage, "S1", "S1 S2 2 of 3");
}

#[test]
fn a_tally_on_a_single_line_says_what_it_counts() {
    let player = run("
        zoo raft replicas=5
        fire Election S1
        run 500ms
        isolate S1
        put x=1 -> S1
        run 90ms
    ");

    let stage = drawn_on_phone(&player);

    assert_shows(&stage, "S1", "1 of 3 copies");
}

#[test]
fn an_entry_of_an_earlier_term_is_labeled_with_that_term() {
    let stage = stage_after(
        "
        zoo raft pre-vote=off
        fire Election S1
        run 500ms
        crash S1
        fire Election S2
        run 500ms
        ",
    );

    assert_shows(&stage, "S3", "term 2");
    assert_shows(&stage, "S3", "#1 no-op term 1 #2 no-op");
}

#[test]
fn an_entry_stays_in_view_until_it_is_overwritten() {
    let mut player = run("
        zoo raft
        fire Election S1
        run 500ms
        isolate S1
        C1: put x=old -> S1
        run 5s
        C2: put x=a -> S2 expect ok
        C2: put x=b -> S2 expect ok
        C2: put x=c -> S2 expect ok
        heal
    ");
    player.set_following(Following::Rounds);

    let stage = drawn(&player, &StageOptions::default());

    assert_shows(&stage, "S1", "old");
}

#[test]
fn a_server_that_applies_its_log_again_after_a_restart_shows_its_end() {
    let mut player = run("
        zoo raft
        fire Election S1
        run 500ms
        put x=a expect ok
        put x=b expect ok
        put x=c expect ok
        run 500ms
        crash S2
        run 100ms
        restart S2
    ");
    player.set_following(Following::Rounds);

    let stage = drawn(&player, &StageOptions::default());

    assert_shows(&stage, "S2", "#3 b #4 c");
}

#[test]
fn the_votes_for_a_former_leader_are_not_shown() {
    let stage = stage_after(
        "
        zoo raft
        fire Election S1
        run 500ms
        crash S1
        restart S1
        ",
    );

    for server in ["S1", "S2", "S3"] {
        let card = card(&stage, server);
        assert!(card.contains("follower") && !card.contains("vote"), "{card}");
    }
}
