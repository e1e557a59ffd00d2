//! The statement `packet-loss` makes the clients and the server of the versioned store drop their own messages. `@1` is
//! a version. S1 is the server, and C1 and C2 are clients.
//!
//! `run` plays a schedule, and fails unless each `expect` in it holds.

use kvs_sim::schedule::Schedule;

use crate::helpers::{failure_of, parse_error, run};

#[test]
fn write_takes_effect_although_its_reply_is_dropped() {
    run("zoo versioned engine=flat-file
         C1: put x=a @0 expect ok @1
         packet-loss replies=100%
         C1: put x=b @1
         run 100ms
         expect S1 x = b
         expect mark \"handles the request, but drops its reply\" S1");
}

#[test]
fn restarted_server_drops_replies_until_the_loss_is_switched_off() {
    run("zoo versioned engine=flat-file
         C1: put x=a @0 expect ok @1
         packet-loss replies=100%
         C1: put x=b @1
         run 100ms
         crash S1
         restart S1
         C2: get x expect unavailable
         packet-loss replies=0%
         C2: get x expect b @2");
}

#[test]
fn client_drops_requests_until_the_loss_is_switched_off() {
    run("zoo versioned engine=flat-file
         packet-loss requests=100%
         C2: put y=c @0 expect unavailable
         expect mark \"drops the request before sending it\" C2
         expect S1 y = none
         packet-loss requests=0% replies=0%
         C2: put y=c @0 expect ok @1");
}

#[test]
fn setting_one_rate_keeps_the_other() {
    let outcome = run("zoo versioned
        packet-loss replies=25%
        packet-loss requests=100%");

    let recorded = Schedule::from_recording(&outcome.recording).to_string();
    assert!(recorded.contains("packet-loss requests=100% replies=25%"), "{recorded}");
}

#[test]
fn other_stores_refuse_packet_loss() {
    let why = failure_of("zoo replicated\npacket-loss requests=10%");

    assert!(why.contains("only the network loses messages"), "{why}");
}

#[test]
fn malformed_packet_loss_does_not_parse() {
    for (text, expected) in [
        ("packet-loss", "`requests=` or `replies=`"),
        ("packet-loss replies=7", "a percentage"),
    ] {
        let error = parse_error(&format!("zoo versioned\n{text}"));

        assert!(error.contains(expected), "{text}: {error}");
    }
}
