//! The meaning of statements.

use kvs_process::store::Guarantee;
use kvs_process::time::Time;
use kvs_sim::schedule::Narration;
use kvs_sim::{Fate, Input, Recording};

use crate::support::parse_schedule;

/// Runs a schedule, in which all expectations must hold.
fn holds(text: &str) -> Recording {
    let outcome = parse_schedule(text)
        .unwrap_or_else(|error| panic!("{error}\n{text}"))
        .run(&mut ());
    assert_eq!(outcome.failure.map(|failure| failure.to_string()), None, "{text}");
    outcome.recording
}

#[test]
fn comments_begin_at_a_separate_hash_sign() {
    holds("\u{feff}#1 one\r\n  #2 two\r\nput k=a#1 -> R1 expect ok #3 three\nget k -> R1 expect a#1 # four\n\n\t\n");
    holds(
        "hold Request\nput k=x -> R1\nhold Response # all\nrelease Request #1 # the first\nrun 1s\ndeliver Response#1 \
         #1",
    );
}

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
fn names_are_case_insensitive() {
    holds(
        "zoo REPLICATED Replicas=3 values=LWW\nc1: put k=x -> r1 expect ok\nfire gossiptick r1\nexpect c1 ok\nexpect \
         r1 k = x",
    );
}

#[test]
fn any_text_can_be_a_key_or_value() {
    for text in [
        "\"\"",
        "\"none\"",
        "🦓",
        "مرحبا",
        "\"a b\\t\\\"c\\\"\\\\ \\u{1f993}\"",
        "a->",
        "50%",
        "-",
    ] {
        if text == "a->" {
            parse_schedule(&format!("put k={text} -> R1")).expect_err("an arrow is part of the syntax");
            continue;
        }
        holds(&format!(
            "put {text}={text} -> R1 expect ok\nget {text} -> R1 expect {text}\nexpect R1 {text} = {text}"
        ));
    }
}

#[test]
fn expectations_wait_for_their_own_operation() {
    holds("zoo local\nput k=1\nput k=2\nget k expect 2\nput k=3 expect ok\nC2: get k expect 3\nexpect C1 ok");
}

#[test]
fn drop_next_ignores_messages_in_flight() {
    let on_its_way = holds("zoo local\nput k=1\ndrop Request\nrun 1s\nexpect C1 ok");
    assert!(
        on_its_way
            .inputs()
            .iter()
            .any(|(_, input)| matches!(input, Input::Message { fate: Fate::Drop, .. }))
    );
    let to_come = holds(
        "zoo local\nC1: put k=1\ndrop next Request\nC2: put k=2\nrun 100ms\nexpect S1 k = 1\nrun 2s\nexpect S1 k = 2",
    );
    assert!(
        to_come
            .inputs()
            .iter()
            .any(|(_, input)| matches!(input, Input::DropNext(_)))
    );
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
fn next_expectation_answers_a_question() {
    let text =
        "ask \"What?\"\nwrong \"x\": \"no\"\nright \"none\": \"yes\"\nrun 1s\nget k -> R1 expect none\nexpect agree";
    let outcome = parse_schedule(text).expect("a valid schedule").run(&mut ());
    let [(at, Narration::Question { shown: Some(shown), .. })] = &outcome.narration[..] else {
        panic!("{:?}", outcome.narration)
    };
    assert_eq!((*at, shown.line.as_str()), (Time::ZERO, "C1: get k -> R1 expect none"));
    assert!(shown.at > Time::from_us(1_000_000), "an answer takes time");
}

const SCENE: &str = "zoo abd read-quorum=1
names C1=Alice C2=Bob
show quorums clocks path
speed 1/2
button Alice: put x=2 -> R1
button \"Reboot\" crash R1; restart R1
setting read-quorum \"R\" 1 to 3
dial \"Clock\" -200 to 200 by 100 from 0: clock R2 {}ms
cut R1 R2 | R3
Alice: put x=1 -> R1 expect ok
heal
Bob: get x -> R3 expect none
task \"Make Bob find it.\"
goal Bob 1
goal linearizable holds
done \"The quorums meet.\"
note R3 \"lacks it\"
set read-quorum=2
expect Bob 1
ask \"Why?\"
right \"R + W > N\": \"Yes.\"
wrong \"Luck\": \"No.\"";

#[test]
fn scenes_round_trip_as_text() {
    let scene = parse_schedule(SCENE).expect("a valid schedule");
    let again = parse_schedule(&scene.to_string()).unwrap_or_else(|error| panic!("{error}\n{scene}"));
    assert_eq!(again.header, scene.header);
    assert!(
        again
            .lines
            .iter()
            .map(|line| &line.statement)
            .eq(scene.lines.iter().map(|line| &line.statement))
    );
    assert_eq!(
        (scene.header.buttons[1].statements.len(), scene.header.controls.len()),
        (2, 2)
    );
}

#[test]
fn set_repeats_the_run_with_another_option() {
    assert_eq!(
        holds(SCENE)
            .config
            .option("read-quorum")
            .map(|r| r.to_string())
            .as_deref(),
        Some("2")
    );
}

#[test]
fn repairs_do_not_count_as_faults() {
    let text = "zoo replicated\ntraffic every 1s keys 2 reads 50%\ncut R1 | R2 R3\nheal\nisolate R2\nheal R2 | R1 R3\n\
                crash R1\nrestart R1\nwipe R1\nrestart R1\npause R2\nresume R2\n\
                clock R3 +1s\nclock R3 +0s\ndrop next Rumor\nhold Rumor\nput x=1 -> R2\nrun 500ms\nrelease Rumor\n\
                links loss=10%\nfire GossipTick R1\n\
                C2: put y=1 -> R1\nduplicate Request\nhold Request #1\nrelease Request #1\ndeliver Request #1\ndrop \
                Request #1";
    let run = parse_schedule(text).expect("a valid schedule").run(&mut ());
    assert_eq!(run.failure, None);
    let kinds: Vec<_> = run
        .recording
        .inputs()
        .iter()
        .filter_map(|(_, input)| input.fault())
        .collect();
    use kvs_process::store::Fault::{
        BadLinks, Crash, CutLink, Delay, Duplicate, EarlyTimer, Loss, Partition, Pause, Skew, Wipe,
    };
    assert_eq!(
        kinds[..8],
        [Partition, Partition, Crash, Wipe, Pause, Skew, Loss, Delay]
    );
    assert_eq!(kinds[8..], [BadLinks, EarlyTimer, Duplicate, Delay, Delay, Loss]);
    let [first, second] = [0, 1].map(kvs_process::process::NodeId);
    assert_eq!(Input::Cut(kvs_sim::Links::pair(first, second)).fault(), Some(CutLink));
}

#[test]
fn isolated_server_still_reaches_clients() {
    holds(
        "isolate R1\nput k=x -> R1 expect ok\nrun 10s\nexpect R2 k = none\nexpect disagree\nheal\nsettle\nexpect R2 k \
         = x\nexpect agree",
    );
}

#[test]
fn statements_crash_and_restart_servers() {
    holds(
        "crash R2\nexpect R2 down\nrestart R2\nexpect R2 up\nwipe R2\nrestart R2\npause R3\nrun 1s\nresume R3\nclock \
         R3 -500ms",
    );
    holds(
        "zoo local retries=1\ncrash S1\nput k=x expect unknown\n\
         expect mark \"gives up, because no result has arrived in time\" C1",
    );
}

#[test]
fn unexpected_verdict_fails_its_line() {
    use kvs_sim::check::play;
    let outcome = |text: &str| {
        let schedule = parse_schedule(text).unwrap_or_else(|error| panic!("{error}\n{text}"));
        play(&schedule, &mut ()).failure.map(|failure| failure.to_string())
    };
    let stale = "zoo replicated\nput k=x -> R1 expect ok\nget k -> R3 expect none\n";
    assert_eq!(
        outcome(&format!("{stale}expect linearizable broken\nexpect durable holds\n")),
        None
    );
    let wrong = outcome(&format!("{stale}expect linearizable holds\n")).expect("it fails");
    assert!(
        wrong.starts_with("line 4: expected linearizable holds, found it is broken: "),
        "{wrong}"
    );
    // A guarantee is judged by the history up to its line.
    assert_eq!(
        outcome("zoo replicated\nput k=x -> R1 expect ok\nexpect linearizable holds\nget k -> R3 expect none"),
        None
    );
    let wrong = outcome("zoo local\nput k=x expect ok\nexpect linearizable broken\nget k expect y").expect("it fails");
    assert_eq!(wrong, "line 3: expected linearizable broken, found it holds");
    let undecided = outcome("zoo replicated\nput k=x -> R1 expect ok\nexpect convergent holds").expect("it fails");
    assert_eq!(
        undecided,
        "line 3: expected convergent holds, found it is undecided: replicas still differ: updates take time"
    );
    // A single server can't diverge, so the guarantee doesn't apply and has no verdict.
    for verdict in ["holds", "broken"] {
        let missing = outcome(&format!("zoo local\nput k=x expect ok\nexpect convergent {verdict}")).expect("it fails");
        assert_eq!(
            missing,
            format!("line 3: expected convergent {verdict}, found this store isn't checked for it")
        );
    }
    for guarantee in Guarantee::ALL {
        let text = format!("zoo local\nseed 1\nexpect {} holds\n", guarantee.name());
        assert_eq!(
            parse_schedule(&text)
                .unwrap_or_else(|error| panic!("{error}"))
                .to_string(),
            text
        );
    }
    let error = parse_schedule("expect linearizable maybe").expect_err("it is one or the other");
    assert_eq!(
        error.to_string(),
        "line 1, column 21: expected holds or broken, not `maybe`"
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

#[test]
#[ignore = "slow: the second tier runs it"]
fn run_time_grows_linearly_with_length() {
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

#[test]
fn another_ending_goes_on_from_the_last_text() {
    let text =
        "zoo local\nsay \"a\"\nput x=1 expect ok\nsay \"b\"\nput x=2 expect ok\ninstead\nsay \"c\"\nget x expect 1";
    let schedule = parse_schedule(text).expect("a valid schedule");
    assert_eq!(
        schedule
            .parts()
            .map(|half| half.run(&mut ()).failure)
            .collect::<Vec<_>>(),
        [None, None]
    );
    let printed = schedule.to_string();
    assert!(
        printed.ends_with("x=2 expect ok\ninstead\nsay \"c\"\nC1: get x expect 1\n"),
        "{printed}"
    );
    assert!(parse_schedule(&format!("{text}\nfix dedupe=off")).is_err());
}
