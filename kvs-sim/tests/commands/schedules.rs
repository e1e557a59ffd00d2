//! Which commands and options of the state machine a schedule may contain.

use kvs_process::message::Call;
use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;
use kvs_sim::{Input, Sim};

use super::{batch, key, set};
use crate::helpers::{failure_of, run};
use crate::support::{catalog, parse_schedule};

#[test]
fn simple_stores_refuse_state_machine_operations() {
    let config = catalog().find("local").expect("a store").config();
    let sim = Sim::new(&config, 1, &mut ());
    for op in [
        KVSOperation::Size,
        KVSOperation::Clear,
        batch(&[set("a", "1")]),
        KVSOperation::Exists(key("a")),
    ] {
        let call = Call { op, to: None };
        let input = Input::Call {
            client: NodeId(1),
            call: call.into(),
        };

        assert!(sim.check(&input).is_err(), "{input:?}");
    }
}

#[test]
fn simple_stores_refuse_a_ttl() {
    let failure = failure_of("zoo local\nput a=1 ttl=2s expect ok");

    assert!(failure.contains("only put, get and delete"), "{failure}");
}

#[test]
fn commands_in_schedules_round_trip() {
    let printed_verbatim = "\
        C1: put k=x ttl=2s expect ok\n\
        C1: exists k expect yes\n\
        C1: keys expect {k, l}\n\
        C1: size expect 2\n\
        C1: clear expect ok\n\
        C1: batch { put a=1 ttl=5ms, put \"\"=\"b c\", get a, delete b, exists c, keys, size, clear } expect refused\n";
    let others = "\
        C1: batch { get a, exists a } expect batch { 1, yes }\n\
        C1: batch { put batch=\"refused\" } -> S1 expect ok\n";
    let text = format!("zoo local\nseed 1\n{printed_verbatim}{others}");
    let schedule = parse_schedule(&text).expect("a valid schedule");

    let printed = schedule.to_string();
    assert_eq!(
        parse_schedule(&printed).expect("it parses again"),
        schedule,
        "{printed}"
    );
    for line in printed_verbatim.lines() {
        assert!(printed.contains(line), "{line}\n{printed}");
    }
}

#[test]
fn subscriptions_in_schedules_round_trip() {
    let text = "zoo smr\nseed 1\nC2: subscribe k -> N1\nC2: subscribe -> N1\nC2: unsubscribe \"a b\" -> N1\n\
        expect heard C2 \"k = 1\" \"too slow: 2 changes lost\"\nexpect heard C2 nothing\n";
    assert_eq!(parse_schedule(text).expect("a valid schedule").to_string(), text);
}

#[test]
fn malformed_subscriptions_do_not_parse() {
    for wrong in [
        "subscribe k",
        "C1: subscribe k -> C2",
        "expect heard N1 nothing",
        "expect heard C1",
        "expect heard C1 k",
    ] {
        assert!(parse_schedule(&format!("zoo smr\n{wrong}")).is_err(), "{wrong}");
    }
}

#[test]
fn malformed_commands_do_not_parse() {
    for wrong in [
        "batch put a=1",
        "batch { put a=1 delete b }",
        "batch { mget a }",
        "batch { get a",
        "put a=1 ttl=x",
    ] {
        assert!(parse_schedule(wrong).is_err(), "{wrong}");
    }
}

#[test]
fn batch_of_more_than_sixteen_commands_does_not_parse() {
    let long = format!("batch {{ {} }}", vec!["size"; 17].join(", "));
    assert!(parse_schedule(&long).is_err());
}

#[test]
fn stores_without_notifications_refuse_subscriptions() {
    for head in [
        "zoo local\nsubscribe k -> S1",
        "zoo smr notifications=off\nsubscribe k -> N1",
    ] {
        let failure = failure_of(head);
        assert!(failure.contains("can't subscribe to changes"), "{head}: {failure}");
    }
}

#[test]
fn store_with_notifications_accepts_subscriptions() {
    run("zoo smr\nsubscribe k -> N1");
}

#[test]
fn contradictory_options_get_clear_errors() {
    let refusals = [
        (
            "expiry=local expiration=off",
            "`expiry` has no effect without `expiration=on`",
        ),
        (
            "touches=local reads=local",
            "`touches` has no effect without `eviction=lru`",
        ),
        (
            "touches=local eviction=lru",
            "`touches` has no effect without `reads=local`",
        ),
        ("reads=lease", "reads must be log or local"),
    ];

    for (options, sentence) in refusals {
        let error = parse_schedule(&format!("zoo smr {options}"))
            .expect_err(options)
            .to_string();
        assert!(error.contains(sentence), "{options}: {error}");
    }
}

#[test]
fn compatible_options_are_accepted() {
    for options in [
        "reads=local touches=local eviction=lru",
        "expiry=local",
        "max-entries=1 eviction=lru",
    ] {
        parse_schedule(&format!("zoo smr {options}")).expect(options);
    }
}
