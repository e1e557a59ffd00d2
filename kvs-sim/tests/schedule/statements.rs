//! The meaning of statements.

use kvs_process::process::NodeId;
use kvs_process::store::Fault::{
    BadLinks, Crash, CutLink, Delay, Duplicate, EarlyTimer, Loss, Partition, Pause, Skew, Wipe,
};
use kvs_sim::{Fate, Input, Links};

use super::helpers::holds;
use crate::support::parse_schedule;

#[test]
fn written_order_of_messages_holds_with_any_seed() {
    for seed in 1..=20 {
        holds(&format!(
            "zoo raft pre-vote=off election-timeout=60s
            seed {seed}
            hold all
            fire Election Berlin
            fire Election Lima
            deliver RequestVote from Lima to Tokyo Berlin
            deliver RequestVote from Berlin to Tokyo
            deliver VoteReply from Berlin Tokyo to Lima
            expect mark \"wins the election\" Lima
            Alice: put x=1 -> Lima
            deliver from Alice
            drop all
            run 200ms
            expect Alice pending
            release all
            settle
            expect Alice ok"
        ));
    }
}

#[test]
fn drop_all_drops_every_message_in_flight() {
    holds("C1: put a=1 -> R1\nC2: put b=1 -> R2\ndrop all\nrun 200ms\nexpect R1 a = none\nexpect R2 b = none");
}

#[test]
fn expectations_wait_for_their_own_operation() {
    holds("zoo local\nput k=1\nput k=2\nget k expect 2\nput k=3 expect ok\nC2: get k expect 3\nexpect C1 ok");
}

#[test]
fn drop_hits_a_message_in_flight() {
    let on_its_way = holds("zoo local\nput k=1\ndrop Request\nrun 1s\nexpect C1 ok");

    let inputs = on_its_way.inputs();
    let is_drop = |input: &Input| matches!(input, Input::Message { fate: Fate::Drop, .. });
    assert!(inputs.iter().any(|(_, input)| is_drop(input)), "{inputs:?}");
}

#[test]
fn drop_next_ignores_messages_in_flight() {
    let to_come = holds(
        "zoo local\nC1: put k=1\ndrop next Request\nC2: put k=2\nrun 100ms\nexpect S1 k = 1\nrun 2s\nexpect S1 k = 2",
    );

    let inputs = to_come.inputs();
    let has_drop_next = inputs.iter().any(|(_, input)| matches!(input, Input::DropNext(_)));
    assert!(has_drop_next, "{inputs:?}");
}

#[test]
fn links_keep_options_that_a_line_does_not_set() {
    let recording = holds("links R1->R2 loss=100%\nlinks R1 | R2 R3 latency-max=80ms\nlinks latency-min=5ms");
    let mut losses: Vec<u32> = Vec::new();
    for (_, input) in recording.inputs() {
        if let Input::LinksBetween(_, options) | Input::LinksEverywhere(options) = input {
            losses.push(options.loss.as_ppm());
        }
    }
    assert_eq!(
        losses,
        [1_000_000, 1_000_000, 0, 0, 0, 0],
        "R1 to R2, then each of four directions, then all"
    );
}

#[test]
fn repairs_do_not_count_as_faults() {
    let text = "zoo replicated
        traffic every 1s keys 2 reads 50%
        cut R1 | R2 R3
        heal
        isolate R2
        heal R2 | R1 R3
        crash R1
        restart R1
        wipe R1
        restart R1
        pause R2
        resume R2
        clock R3 +1s
        clock R3 +0s
        drop next Rumor
        hold Rumor
        put x=1 -> R2
        run 500ms
        release Rumor
        links loss=10%
        fire GossipTick R1
        C2: put y=1 -> R1
        duplicate Request
        hold Request #1
        release Request #1
        deliver Request #1
        drop Request #1";

    let recording = holds(text);

    let kinds: Vec<_> = recording
        .inputs()
        .iter()
        .filter_map(|(_, input)| input.fault())
        .collect();
    assert_eq!(
        kinds,
        [
            Partition, Partition, Crash, Wipe, Pause, Skew, Loss, Delay, BadLinks, EarlyTimer, Duplicate, Delay, Delay,
            Loss
        ]
    );
}

#[test]
fn cut_between_two_nodes_is_no_partition() {
    let cut = Input::Cut(Links::pair(NodeId(0), NodeId(1)));

    assert_eq!(cut.fault(), Some(CutLink));
}

#[test]
fn isolated_server_still_reaches_clients() {
    holds(
        "isolate R1
        put k=x -> R1 expect ok
        run 10s
        expect R2 k = none
        expect disagree
        heal
        settle
        expect R2 k = x
        expect agree",
    );
}

#[test]
fn statements_crash_and_restart_servers() {
    holds(
        "crash R2
        expect R2 down
        restart R2
        expect R2 up
        wipe R2
        restart R2
        pause R3
        run 1s
        resume R3
        clock R3 -500ms",
    );
}

#[test]
fn client_of_a_crashed_server_gives_up() {
    holds(
        "zoo local retries=1
        crash S1
        put k=x expect unknown
        expect mark \"gives up, because no result has arrived in time\" C1",
    );
}

#[test]
fn example_in_the_language_description_runs() {
    let description = include_str!("../../src/schedule/language.md");
    let example = description
        .split("```text\n")
        .nth(1)
        .and_then(|rest| rest.split("```").next())
        .expect("an example");
    let schedule = parse_schedule(example).expect("it is right");
    assert_eq!(schedule.run(&mut ()).failure, None);
}

/// At this length, work that grows quadratically shows as a slow test.
#[test]
fn schedule_of_99_000_lines_runs_and_round_trips() {
    let mut text = String::from("zoo local\nC2: put a=1 expect ok\n");
    for line in 0..33_000 {
        text += &format!(
            "put k{}=v{line} expect ok\nexpect C2 ok\nlinks S1->C1 loss=0%\n",
            line % 50
        );
    }
    let schedule = parse_schedule(&text).expect("a valid schedule");
    assert_eq!(schedule.run(&mut ()).failure, None);
    assert_eq!(
        parse_schedule(&schedule.to_string()).map(|again| again.lines.len()),
        Ok(schedule.lines.len())
    );
}
