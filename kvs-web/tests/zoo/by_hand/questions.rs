//! Questions from exams and forums, with the answers that the papers give.

use super::Student;

/// Berlin has all promises for Alice's `x=1`, has accepted it itself, and its `Accept`s are waiting.
const ALICE_PROPOSES: &str = "Alice: put x=1; round; round; round";
/// Berlin wins the first election of an empty Raft from scratch.
const BERLIN_LEADS: &str = "timeout Berlin; round; round; round";

#[test]
fn a_value_stays_chosen_when_one_of_its_acceptors_crashes() {
    let mut student = Student::start_empty("small-paxos");
    student.play(ALICE_PROPOSES);
    assert!(student.insight().starts_with("Nothing is chosen for slot 1 yet."));

    student.play("tap Berlin->Lima; crash Berlin");
    assert!(student.insight().starts_with("`x=1` is chosen for slot 1"));

    student.play("Bob: put x=2; round; round; round");
    assert_eq!(student.waiting().last().unwrap(), "accept x=1? Tokyo->Lima");
    insta::assert_snapshot!(student.transcript);
}

#[test]
fn a_late_proposal_can_be_accepted_but_not_chosen() {
    let mut student = Student::start_empty("small-paxos?replicas=5");
    student.play(ALICE_PROPOSES);
    student.play("Bob: put x=2; round; tap ballot 2.2? Tokyo->Lima; round; tap ballot 2.2? Tokyo->Oslo; round");
    student.play("tap x=2? Tokyo->Lima; tap x=2? Tokyo->Oslo");

    student.play("tap x=1? Berlin->Cairo");
    assert_eq!(
        student.headline(),
        "Cairo gets “accept x=1?” from Berlin, and answers “yes”."
    );
    assert!(
        student.insight().ends_with("So `x=1` can't be."),
        "{}",
        student.insight()
    );

    student.play("tap x=1? Berlin->Lima");
    let reason = student.page.run.caption().reason;
    assert!(reason.starts_with("Lima refuses, because it has promised a higher ballot."));
}

#[test]
fn a_majority_from_different_ballots_has_chosen_nothing() {
    let mut student = Student::start_empty("small-paxos");
    student.play(ALICE_PROPOSES);

    // Tokyo hears of Berlin's value, proposes it again, and accepts it itself.
    student.play("Bob: put x=2; round; tap Tokyo->Berlin; round");

    assert!(student.waiting().contains(&"accept x=1? Tokyo->Lima".into()));
    assert!(
        student.insight().starts_with("Nothing is chosen"),
        "{}",
        student.insight()
    );
}

#[test]
fn an_acceptor_that_forgets_lets_two_values_be_chosen() {
    let mut student = Student::start_empty("small-paxos?save-accepted=off");
    student.play(ALICE_PROPOSES);

    student.play("tap Berlin->Lima; crash Lima; restart Lima");
    student.play("Bob: put x=2; round; tap Tokyo->Lima; round; tap x=2? Tokyo->Lima");

    assert!(
        student
            .headline()
            .starts_with("Both `x=1` and `x=2` are chosen for slot 1")
    );
}

#[test]
fn a_committed_entry_outlives_the_only_server_that_knew_it() {
    let mut student = Student::start_empty("small-raft");
    student.play(BERLIN_LEADS);

    student.play("Alice: put x=1 -> Berlin; round; tap add x=1 Berlin->Lima; round; round; crash Berlin");
    assert!(student.insight().ends_with("Every future leader will have it."));

    student.play("timeout Tokyo; round");
    assert!(student.waiting().iter().all(|message| !message.starts_with("yes")));
    insta::assert_snapshot!(student.transcript);
}

#[test]
fn an_entry_of_an_old_term_is_not_committed_by_a_majority() {
    let mut student = Student::start_empty("small-raft");
    student.play(BERLIN_LEADS);
    student.play("Alice: put x=1 -> Berlin; round; drop add x=1 Berlin->Tokyo; drop add x=1 Berlin->Lima");

    student.play("crash Berlin; restart Berlin; timeout Berlin; round; round");
    while student.insight().contains("on only 1 of 3") {
        student.play("round");
    }

    let fact = "but isn't committed: only 1 stored it in its own term 1.";
    assert!(student.insight().ends_with(fact), "{}", student.transcript);
}

#[test]
fn only_the_full_raft_steps_down_without_followers() {
    for (store, steps_down) in [("raft", true), ("small-raft", false)] {
        let mut student = Student::start_empty(store);
        student.play("timeout Berlin; round; round; round; round; round");

        student.play("crash Tokyo; crash Lima; wait");

        let berlin = student.page.node("Berlin");
        let leads = student.page.run.player.world().node(berlin).status().leads;
        assert_eq!(leads, !steps_down, "{}", student.transcript);
        assert_eq!(student.transcript.contains("an extension of Raft"), steps_down);
    }
}

#[test]
fn a_rumor_can_die_before_it_has_reached_every_replica() {
    let mut student = Student::start_empty("replicated?replicas=12&anti-entropy=off&counter-limit=1");
    student.play("Alice: put cart=tea");

    while !student.headline().ends_with("nothing has changed.") {
        assert!(!student.insight().contains("died") || student.waiting().is_empty());
        student.play("round");
    }

    assert!(
        student.insight().contains("The rumor has died"),
        "{}",
        student.insight()
    );
}

#[test]
fn a_delete_from_a_clock_that_is_behind_loses_against_the_value_that_it_has_seen() {
    let mut student = Student::start_empty("replicated?values=lww&timestamps=wall-clock");
    student.play("Alice: put cart=tea -> Berlin; round; round; round");
    while !student.insight().is_empty() {
        student.play("round");
    }

    student.play("clock Tokyo -60s; Bob: delete cart -> Tokyo; round; round; round; round");

    insta::assert_snapshot!(student.transcript);
}

#[test]
fn a_message_that_changes_nothing_is_answered_too() {
    let mut student = Student::start_empty("small-paxos");
    student.play("Alice: put x=1; round; round; copy promise Tokyo; tap promise Tokyo");

    student.play("tap promise Tokyo");
    let reason = student.page.run.caption().reason;
    assert!(reason.starts_with("Berlin has had this message before"), "{reason}");

    student.play("tap promise Lima");
    let reason = student.page.run.caption().reason;
    assert!(
        reason.starts_with("This answer doesn't count toward what Berlin needs now."),
        "{reason}"
    );
}

#[test]
fn a_split_vote_leaves_both_candidates_short_of_a_majority() {
    let mut student = Student::start_empty("raft?pre-vote=off");

    student.play("crash Lima; timeout Berlin; timeout Tokyo; tap Berlin->Tokyo; tap Tokyo->Berlin; tap no Berlin");

    insta::assert_snapshot!(student.transcript);
}

#[test]
fn pre_votes_wait_like_all_other_messages() {
    let mut student = Student::start_empty("raft");

    student.play("crash Lima; timeout Berlin");

    assert_eq!(student.waiting(), ["could I win? Berlin->Tokyo"]);
}

#[test]
fn a_refused_proposer_gives_up_its_attempt() {
    let mut student = Student::start_empty("small-paxos");
    student.play(ALICE_PROPOSES);

    student.play("Bob: put x=2; round; tap Tokyo->Lima; tap x=1? Berlin->Lima; round");

    let reason = student.page.run.caption().reason;
    assert!(
        reason.starts_with("Berlin gives up this attempt to decide slot 1."),
        "{reason}"
    );
}

#[test]
fn a_new_leader_fills_a_gap_and_adopts_a_value_that_was_reported_in_an_earlier_move() {
    let mut student = Student::start_empty("linearizable");
    student.play("round; round; round; round; round");
    student.play("Alice: put cart=tea; round; Bob: put cart=jam; round");
    student.play(
        "tap jam? Proposer1->Acceptor1; tap jam? Proposer1->Acceptor2; round; tap yes; tap jam Proposer1->Berlin",
    );

    student
        .play("crash Proposer1; timeout Proposer2; tap Proposer2->Acceptor1; round; tap Proposer2->Acceptor3; round");

    insta::assert_snapshot!(student.transcript);
}

#[test]
fn a_failed_write_on_one_of_five_replicas_can_be_read_and_then_missed() {
    let mut student = Student::start_empty("small-quorums?replicas=5&r=3&w=3&write-back-reads=off&read-repair=off");
    student.play("Alice: put x=new; round; round; round");
    student.play("Bob: get x -> Berlin; round; round; round; round");
    assert_eq!(student.headline(), "Bob reads `new`.");

    student.play("Bob: get x -> Tokyo; round; tap value? Tokyo->Lima; round; tap value? Tokyo->Oslo; round; round");

    let caption = student.page.run.caption();
    assert_eq!(caption.headline, "Bob finds no value: reads have gone back in time.");
    assert_eq!(
        caption.reason,
        "Bob had already read `new`, but Tokyo's quorum has missed every replica that has it (Berlin)."
    );
}

#[test]
fn a_participant_that_has_voted_yes_is_blocked_while_the_coordinator_is_down() {
    let mut student = Student::start_empty("two-phase");
    student.play("Alice: put x=1; round; round; round; crash Berlin");
    assert_eq!(student.insight(), "", "the decision is still on its way");

    student.play("drop commit Berlin->Lima; timeout Lima");

    let fact = "To unlock `x`, Lima needs the coordinator's decision. Berlin is down.";
    assert!(student.insight().starts_with(fact), "{}", student.transcript);
}

#[test]
fn a_vote_survives_a_crash() {
    let mut student = Student::start_empty("small-raft");

    student.play("timeout Berlin; tap Berlin->Lima; crash Lima; restart Lima");

    let reason = student.page.run.caption().reason;
    assert_eq!(reason, "Its vote for Berlin has survived on its disk.");
}

#[test]
fn a_leader_behind_a_wall_does_not_know_that_it_has_been_replaced() {
    let mut student = Student::start_empty("small-raft");
    student.play(BERLIN_LEADS);
    student.play("cut Berlin | Tokyo Lima; timeout Tokyo; round");
    assert_eq!(student.insight(), "");

    student.play("round");

    let fact = "Berlin still acts as the leader, because it hasn't heard that Tokyo has taken over.";
    assert_eq!(student.insight(), fact);
}

#[test]
fn a_read_quorum_and_a_write_quorum_of_one_need_not_overlap() {
    let mut student = Student::start_empty("small-quorums?r=1&w=1");
    student.play("Alice: put x=1 -> Berlin; round; tap ok Berlin->Alice");

    student.play("Bob: get x -> Tokyo; round; tap Tokyo->Bob");

    let reason = student.page.run.caption().reason;
    assert!(
        reason.ends_with("need not overlap: their sum is no more than 3."),
        "{reason}"
    );
}
