//! Which rounds a request or a fault has, and for how long they are shown.

use kvs_explain::rounds::{FlightKind, Round, Tally, pill_of};
use kvs_player::{Command, Player, Speed};
use kvs_process::time::{Span, Time};

use super::{FRAME_MS, act, captions, play_frame, round_names, settled, watch};
use crate::apply;

#[test]
fn a_healthy_put_in_paxos_has_five_rounds_and_takes_about_nine_seconds() {
    for seed in 1..=10 {
        let mut player = settled("linearizable", seed);
        act(&mut player, "Alice: put cart=milk");
        let names = round_names(player.followed().unwrap());
        assert_eq!(
            names,
            ["put milk", "accept milk?", "yes", "apply milk", "ok"],
            "seed {seed}"
        );

        let seconds = watch(&mut player).iter().map(|(_, ms)| ms).sum::<f64>() / 1_000.0;

        assert!((8.0..11.0).contains(&seconds), "seed {seed}: {seconds} s");
    }
}

#[test]
fn each_headline_stays_long_enough_to_be_read() {
    let mut player = settled("raft replicas=5", 1);
    act(&mut player, "crash leader");
    let rounds = player.followed().unwrap().episode.rounds.clone();

    let shown = watch(&mut player);

    assert_eq!(shown.len(), rounds.len());
    for (round, (caption, ms)) in rounds.iter().zip(shown) {
        let words = round.caption.headline.split(' ').count() as f64;
        // Three hundred words a minute is a brisk pace.
        assert!(ms + FRAME_MS >= 200.0 * words, "{ms} ms for: {caption}");
    }
}

#[test]
fn an_election_in_the_middle_of_a_request_has_rounds_of_its_own() {
    let mut player = settled("raft pre-vote=off", 1);
    act(&mut player, "Alice: put cart=milk");
    play_frame(&mut player);

    act(&mut player, "crash leader");

    let names = round_names(player.followed().unwrap());
    let position = |name| names.iter().position(|other| *other == name).expect(name);
    let order = ["put milk", "crash", "timeout", "vote for me?", "yes", "add milk", "ok"].map(position);
    assert!(order.is_sorted(), "{names:?}");
}

#[test]
fn a_full_tally_stays_after_the_deciding_vote() {
    let mut player = settled("linearizable", 1);
    act(&mut player, "Alice: put cart=milk");
    let leader = player.names().node("Proposer1").unwrap();

    let mut counts = Vec::new();
    while player.round().is_some() {
        play_frame(&mut player);
        let tallies = player.episode().unwrap().tallies_of(leader, player.progress(), None, 1);
        counts.push(tallies.first().map(|Tally { answered, .. }| answered.len()));
    }

    counts.dedup();
    assert_eq!(counts, [None, Some(0), Some(1), Some(2)]);
}

/// Plays to the end of the last round, and returns the labels of the full tallies on a card with this many lines.
fn final_tallies(player: &mut Player, server: &str, lines: usize) -> Vec<String> {
    watch(player);
    let server = player.names().node(server).unwrap();
    let tallies = player
        .episode()
        .unwrap()
        .tallies_of(server, player.progress(), None, lines);
    let full = tallies.into_iter().filter(|tally| tally.is_full());
    full.map(Tally::words).collect()
}

#[test]
fn the_three_tallies_of_a_slot_in_rabia_all_stay() {
    let mut player = settled("smr clients=2", 1);

    act(&mut player, "Alice: put cart=milk");

    assert_eq!(
        final_tallies(&mut player, "Berlin", 3),
        ["proposals", "reports", "votes"]
    );
}

#[test]
fn a_new_leader_keeps_its_votes_above_its_first_commit() {
    let mut player = settled("raft replicas=5 pre-vote=off", 1);

    act(&mut player, "crash leader");

    assert_eq!(
        final_tallies(&mut player, "Berlin", 2),
        ["votes in term 2", "copies of entry 3"]
    );
}

#[test]
fn a_leader_that_proposes_several_slots_at_once_shows_the_one_in_the_caption() {
    let mut player = settled("linearizable", 1);

    act(&mut player, "crash leader");

    let rounds = &player.episode().unwrap().rounds;
    let proposal = rounds.iter().find(|round| round.name == "accept eggs?").unwrap();
    let labeled = proposal
        .flights
        .iter()
        .filter(|flight| flight.kind != FlightKind::Extra);
    let pills: Vec<String> = labeled.map(|flight| pill_of(&flight.message).text).collect();
    assert_eq!(pills, ["accept eggs?"; 3]);
    let votes = rounds.iter().find(|round| round.name == "yes").unwrap();
    assert!(
        proposal.caption.headline.ends_with("for slot 1."),
        "{:?}",
        proposal.caption
    );
    assert!(votes.caption.headline.ends_with("for slot 1."), "{:?}", votes.caption);
}

#[test]
fn a_put_that_succeeds_is_not_followed_by_the_election_of_a_minority() {
    let mut player = settled("linearizable", 1);
    act(
        &mut player,
        "cut Lima Proposer3 Acceptor3 | Berlin Tokyo Proposer1 Proposer2 Acceptor1 Acceptor2 Proxy",
    );

    act(&mut player, "Alice: put cart=milk");

    let names = round_names(player.followed().unwrap());
    assert_eq!(names, ["wall", "put milk", "accept milk?", "yes", "apply milk", "ok"]);
}

#[test]
fn a_recorded_action_waits_for_the_end_of_the_round_before_it() {
    let mut player = settled("local", 1);
    let start = player.now();
    act(&mut player, "Alice: put cart=milk");
    let alone = watch(&mut player);
    let reply = player
        .history()
        .latest(player.now())
        .next()
        .unwrap()
        .ended
        .as_ref()
        .unwrap()
        .at;
    apply(&mut player, Command::Seek(reply + Span::from_ms(1)));
    act(&mut player, "crash Berlin");

    apply(&mut player, Command::Seek(start));
    apply(&mut player, Command::Play);
    let interrupted = watch(&mut player);

    let (_, ms_alone) = alone[1];
    let (caption, ms) = &interrupted[1];
    assert!(*ms + 2.0 * FRAME_MS >= ms_alone, "{ms} of {ms_alone} ms for: {caption}");
}

#[test]
fn an_election_that_cannot_be_won_is_told_once() {
    let mut player = settled("raft pre-vote=off", 1);
    act(&mut player, "crash leader");
    captions(&mut player);

    act(&mut player, "crash leader");

    assert_eq!(
        round_names(player.followed().unwrap()),
        ["crash", "timeout", "vote for me?"]
    );
}

#[test]
fn two_actions_during_one_pause_both_get_their_rounds() {
    let mut player = settled("linearizable", 1);
    act(&mut player, "crash Acceptor3");

    act(&mut player, "Alice: put cart=milk");

    let captions = captions(&mut player);
    assert!(captions[0].starts_with("Acceptor3 crashes."), "{captions:#?}");
    assert!(captions[1].starts_with("Alice sends"), "{captions:#?}");
}

#[test]
fn a_reason_states_no_rule_while_a_safety_rule_is_off() {
    let reason_of_votes = |store| {
        let mut player = settled(store, 1);
        act(&mut player, "Alice: put cart=milk");
        let rounds = &player.followed().unwrap().episode.rounds;
        let votes = rounds.iter().find(|round| round.name == "got it").unwrap();
        votes.caption.reason.clone()
    };

    assert!(reason_of_votes("raft").contains("of the leader's term"));
    assert!(!reason_of_votes("raft commit-own-term=off").contains("of the leader's term"));
}

#[test]
fn retiming_leaves_the_run_as_it_is() {
    let mut slow = settled("smr clients=2", 1);
    let mut fast = settled("smr clients=2", 1);
    apply(&mut fast, Command::SetSpeed(Speed::REAL_TIME));
    for player in [&mut slow, &mut fast] {
        act(player, "Alice: put cart=milk");
        act(player, "Bob: put cart=tea");
    }

    watch(&mut slow);
    apply(&mut fast, Command::Seek(slow.now()));

    assert_eq!(slow.trace(), fast.trace());
}

#[test]
fn no_round_shows_a_message_that_dies_at_a_wall_that_is_gone() {
    let mut player = settled("replicated", 1);
    let start = player.now();
    act(&mut player, "cut Berlin Lima Alice | Tokyo Bob");
    act(&mut player, "Bob: put cart=tea");
    let mut flights = player.episode().unwrap().rounds.iter().flat_map(|round| &round.flights);
    let loss = flights.find(|flight| flight.loss.is_some()).unwrap().end.time;
    apply(&mut player, Command::Seek(loss));
    act(&mut player, "heal");

    apply(&mut player, Command::Seek(start));
    apply(&mut player, Command::Play);

    while player.now() <= loss + Span::from_ms(100) {
        let flights = player.round().into_iter().flat_map(|round| &round.flights);
        for lost in flights.filter(|flight| flight.loss.is_some()) {
            assert!(player.world().is_cut(lost.from, lost.to), "{lost:?}");
        }
        play_frame(&mut player);
    }
}

#[test]
fn a_frame_ends_at_a_recorded_action() {
    let mut player = settled("replicated", 1);
    let start = player.now();
    act(&mut player, "Alice: put cart=milk");
    // The film hurries through the wait for the first rumor.
    let read = start + Span::from_ms(250);
    apply(&mut player, Command::Seek(read));
    act(&mut player, "Bob: get cart");
    let inputs = player.inputs_done();
    apply(&mut player, Command::Seek(Time::from_us(start.as_us() - 1)));
    apply(&mut player, Command::Play);

    while player.inputs_done() < inputs {
        play_frame(&mut player);
    }

    assert_eq!(player.now(), read);
}

#[test]
fn a_lost_answer_is_not_excused_by_the_quorum_of_another_request() {
    let mut player = settled("abd", 1);
    act(&mut player, "Alice: put cart=milk -> Berlin");
    while player.round().is_some_and(|round| round.name != "store milk") {
        play_frame(&mut player);
    }
    act(&mut player, "crash Berlin");

    act(&mut player, "Bob: get cart -> Tokyo");

    let captions = captions(&mut player);
    let lost_answer = captions.iter().find(|caption| caption.contains("answers Berlin"));
    assert!(!lost_answer.unwrap().contains("enough"), "{captions:#?}");
}

#[test]
fn a_reply_from_a_server_that_has_crashed_since_says_so() {
    let mut player = settled("replicated", 1);
    act(&mut player, "Alice: put cart=milk -> Berlin");
    while player.round().is_some_and(|round| round.name != "ok") {
        play_frame(&mut player);
    }

    act(&mut player, "crash Berlin");

    let captions = captions(&mut player);
    let is_told = |caption: &String| caption.starts_with("Berlin sent “ok” just before its crash.");
    assert!(captions.iter().any(is_told), "{captions:#?}");
}

#[test]
fn a_wall_says_whether_clients_get_across() {
    let reason_of = |cut| {
        let mut player = settled("replicated", 1);
        act(&mut player, cut);
        player.round().unwrap().caption.reason.clone()
    };

    assert_eq!(
        reason_of("cut Lima | Berlin Tokyo"),
        "It lets the messages of clients through."
    );
    assert_eq!(
        reason_of("cut Lima | Berlin Tokyo Alice Bob"),
        "No message gets across."
    );
}

#[test]
fn replicas_of_rabia_with_different_proposals_only_compare_them() {
    let mut player = settled("smr clients=2", 1);

    act(&mut player, "Alice: put cart=milk -> Berlin");
    act(&mut player, "Bob: put cart=tea -> Tokyo");

    let captions = captions(&mut player);
    let proposals = captions.iter().find(|caption| caption.starts_with("The replicas"));
    assert!(
        proposals.unwrap().starts_with("The replicas compare their proposals"),
        "{captions:#?}"
    );
}

#[test]
fn answers_that_are_not_enough_are_worded_by_a_refusal() {
    let mut player = settled("raft replicas=5 pre-vote=off", 1);
    let leader = player
        .world()
        .node_ids()
        .find(|node| player.world().node(*node).status().leads)
        .unwrap();
    let mut followers = ["Berlin", "Tokyo", "Lima", "Oslo", "Cairo"].to_vec();
    followers.retain(|name| player.names().node(name) != Some(leader));
    for laggard in &followers[..2] {
        act(&mut player, &format!("hold AppendEntries to {laggard}"));
    }
    act(&mut player, "Alice: put cart=milk");
    while player.round().is_some_and(|round| round.name != "ok") {
        play_frame(&mut player);
    }

    act(&mut player, &format!("fire Election {}", followers[0]));

    let rounds = &player.episode().unwrap().rounds;
    let has_yes = |round: &&Round| {
        round
            .flights
            .iter()
            .any(|flight| pill_of(&flight.message).text == "yes")
    };
    assert_eq!(rounds.iter().find(has_yes).unwrap().name, "no");
}
