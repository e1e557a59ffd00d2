//! Checks the answers to "Is a write safe if the server crashes right after its OK?", also against schedules in which
//! exactly that happens.

use kvs_core::catalog;
use kvs_core::time::Span;
use kvs_core::zoo::{Architecture, Names};
use kvs_sim::TraceEvent;
use kvs_sim::check::play;
use kvs_sim::explore::after_ok::{AfterOk, CrashSafety};
use kvs_sim::export::trace_of;
use kvs_sim::schedule::Schedule;

fn architecture(name: &str, options: &[(&str, &str)]) -> Architecture {
    let mut architecture = catalog::find(name).expect("it is in the catalog").architecture();
    for (name, value) in options {
        architecture.set(name, value).unwrap_or_else(|error| panic!("{error}"));
    }
    architecture
}

fn safety(name: &str, options: &[(&str, &str)]) -> CrashSafety {
    AfterOk::of(&architecture(name, options), 1..4).unwrap_or_else(|| panic!("{name} gives no reply")).safety
}

#[test]
fn a_write_is_safe_if_a_majority_or_the_disk_has_it() {
    for name in ["primary-backup", "abd", "vr", "raft", "linearizable", "smr"] {
        assert_eq!(safety(name, &[]), CrashSafety::Safe, "{name}");
    }
    for name in ["local", "sharded", "versioned"] {
        assert_eq!(safety(name, &[]), CrashSafety::Lost, "{name}");
    }
    assert_eq!(safety("local", &[("journal", "on")]), CrashSafety::Safe);
    assert_eq!(safety("versioned", &[("engine", "flat-file")]), CrashSafety::Safe);
}

#[test]
fn a_write_is_safe_in_gossip_stores_once_another_replica_has_it() {
    for name in ["replicated", "sharded-replicated", "sharded-causal"] {
        let CrashSafety::OnceCopied(after) = safety(name, &[]) else { panic!("{name}: {}", safety(name, &[])) };
        assert!(after >= Span::from_ms(10) && after < Span::from_secs(5), "{name}: {after}");
    }
    // Without gossip, no other replica ever gets it.
    let off = [("rumors", "off"), ("anti-entropy", "off")];
    assert_eq!(safety("replicated", &off), CrashSafety::Lost);
}

/// Runs a schedule in which the server that has confirmed a write crashes so long after its OK. Returns what is wrong
/// with the final read.
fn failure(name: &str, seed: u64, after: Span, expected: &str) -> Option<String> {
    let write = format!("zoo {name}\nseed {seed}\nrun 2s\nC1: put x=1 expect ok\n");
    let outcome = play(&Schedule::parse(&write).expect("a schedule"), &mut ());
    let trace = trace_of(&outcome.recording, outcome.end);
    let responder = trace.entries().iter().rev().find_map(|entry| match &entry.what {
        TraceEvent::Delivered { from, message, .. } if message.as_response().is_some() => Some(*from),
        _ => None,
    });
    let server = Names::new(&outcome.recording.architecture).name(responder.expect("a server has replied")).to_string();
    let wait = if after > Span::ZERO { format!("run {after}\n") } else { String::new() };
    let text = format!("{write}{wait}crash {server}\nrun 2s\nrestart {server}\nrun 60s\nC2: get x expect {expected}");
    let schedule = Schedule::parse(&text).unwrap_or_else(|error| panic!("{error}\n{text}"));
    play(&schedule, &mut ()).failure.map(|failure| format!("{failure}\n{text}"))
}

#[test]
fn schedules_give_the_same_answers() {
    for store in catalog::composed() {
        let (name, answer) = (store.name, safety(store.name, &[]));
        // This store sends the write to the other replicas before its OK. In a schedule, these messages arrive.
        if name != "sharded-causal" {
            let expected = if answer == CrashSafety::Safe { "1" } else { "none" };
            assert_eq!(failure(name, 1, Span::ZERO, expected), None);
        }
        if let CrashSafety::OnceCopied(after) = answer {
            for seed in 1..4 {
                assert_eq!(failure(name, seed, after, "1"), None);
            }
        }
    }
}
