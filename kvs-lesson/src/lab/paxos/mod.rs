//! The lab of Paxos. Most scripts let two proposers learn the first slot, and the invariants compare their values.

mod steps;

use kvs_process::routing::RoutingOptions;

use crate::lab::common::{all_restart, any_minority_lost, random_crashes, random_partitions};
use crate::lab::failure::Checked;
use crate::lab::grader::{Lab, LabPart, Test, tests};
use crate::lab::run::{PATIENCE, Run, S1, S2, S3, S4, S5, Server, get, link, put, replies};
use crate::lab::setup::Setup;

/// The lab of the chapter "Paxos from scratch".
pub static PAXOS: Lab = Lab {
    name: "paxos",
    title: "Paxos",
    skeleton: include_str!("../../../skeletons/paxos.rs"),
    parts: &[
        LabPart { title: "One proposer", tests: ONE_PROPOSER },
        LabPart { title: "Rivals", tests: RIVALS },
        LabPart { title: "Crashes", tests: CRASHES },
    ],
    routing: RoutingOptions::Sticky,
};

const ONE_PROPOSER: &[Test] = tests! {
    put_and_get, "paxos-store.html#from-one-decision-to-a-store",
        "Two of three servers must decide one slot after the other.";
    majorities, "paxos.html#ask-first", "Each phase needs replies from more than half of the servers (rule 1).";
};

const RIVALS: &[Test] = tests! {
    chosen_stays, "paxos.html#ask-first", "A proposer adopts a reported value instead of its own (rules 1 and 3).";
    promise_holds, "paxos.html#ask-first", "An acceptor refuses ballots below its promise (rule 2).";
    highest_report, "paxos.html#which-value", "A proposer adopts the reported value with the highest ballot (rule 3).";
    same_ballot, "paxos.html#where-ballots-come-from", "No two proposers use the same ballot (rule 4).";
    late_accept, "paxos-store.html#messages-from-the-past",
        "An acceptor that accepts a ballot also promises it (rule 5).";
    old_replies, "paxos-store.html#messages-from-the-past", "A reply counts only for its own ballot (rule 6).";
    stale_read, "paxos-store.html#from-one-decision-to-a-store", "A read needs a slot, too (rule 9).";
    duel, "paxos-store.html#dueling-proposers", "Proposers that compete must all get their requests into the log.";
    any_minority_lost, "paxos-store.html#dueling-proposers",
        "Any majority must be able to serve clients without losing a confirmed write.";
    => random_partitions, "paxos-proof.html#why-it-is-right",
        "The store must be linearizable and make progress on a bad network.";
};

const CRASHES: &[Test] = tests! {
    value_survives, "paxos-store.html#what-must-be-on-disk",
        "A value must be on disk before `Accepted` is sent (rules 7 and 8).";
    promise_survives, "paxos-store.html#what-must-be-on-disk",
        "A promise must be on disk before it is sent (rules 7 and 8).";
    ballot_survives, "paxos-store.html#what-must-be-on-disk",
        "A proposer never reuses a ballot after a crash (rules 7 and 8).";
    all_restart, "paxos-store.html#what-must-be-on-disk", "Servers that restart must relearn the log and continue.";
    => random_crashes, "paxos-proof.html#why-it-is-right",
        "The store must be linearizable and make progress despite crashes.";
};

fn put_and_get(setup: &Setup) -> Checked {
    let mut run = Run::by_hand(setup)?;
    run.cut_off(S3)?;
    run.decide(S1, "1", &[S1, S2])?;
    run.finish()
}

fn majorities(setup: &Setup) -> Checked {
    for count in [4, 5] {
        let mut run = Run::by_hand(&setup.servers(count))?;
        run.request(S1, put("x", "1"))?;
        ask_with_duplicate(&mut run, "Prepare")?;
        let has_proposed = run.is_in_phase_2(S1);
        run.expect(!has_proposed, format!("S1 sends `Accept` without the promises of 3 of {count} servers"))?;
        run.prepare(S1, &[S1, S2, S3])?;
        ask_with_duplicate(&mut run, "Accept")?;
        run.expect(run.executed(S1) == 0, format!("S1 learns a value that only 2 of {count} servers have accepted"))?;
        run.choose(S1, &[S3])?;
    }
    Ok(())
}

/// Lets S1 ask itself and S2, whose answer arrives twice.
fn ask_with_duplicate(run: &mut Run, question: &'static str) -> Checked {
    run.deliver(link(S1, S2).kind(question))?;
    run.deliver_and_keep(link(S2, S1))?;
    run.ask(S1, &[S1, S2], question)
}

fn chosen_stays(setup: &Setup) -> Checked {
    let mut run = Run::by_hand(setup)?;
    run.decide(S1, "1", &[S1, S2])?;
    run.decide(S3, "2", &[S3, S2])?;
    run.finish()
}

fn promise_holds(setup: &Setup) -> Checked {
    overtake(setup, &[])
}

/// S3 gets S2's promise between the two phases of S1. Then these servers reboot, and both proposers go on.
fn overtake(setup: &Setup, rebooted: &[Server]) -> Checked {
    let mut run = Run::by_hand(setup)?;
    run.propose(S1, "1", &[S1, S2])?;
    run.request(S3, put("x", "2"))?;
    // Its first ballot could equal that of S1, which is the mistake of another test.
    run.retry(S3)?;
    run.prepare(S3, &[S3, S2])?;
    run.reboot(rebooted)?;
    run.ask(S1, &[S1, S2], "Accept")?;
    run.choose(S3, &[S3, S2])
}

fn highest_report(setup: &Setup) -> Checked {
    // The report of the chosen value is neither the first, nor the last, nor the most frequent one.
    let mut run = Run::by_hand(&setup.servers(5))?;
    run.propose(S1, "1", &[S1, S2, S3])?;
    run.ask(S1, &[S1, S2], "Accept")?;
    run.request(S5, put("x", "2"))?;
    run.retry(S5)?;
    run.prepare(S5, &[S5, S4, S3])?;
    run.choose(S5, &[S5, S4, S3])?;
    run.retry(S1)?;
    run.prepare(S1, &[S1, S3, S2])?;
    run.choose(S1, &[S1, S3, S2])
}

fn same_ballot(setup: &Setup) -> Checked {
    let mut run = Run::by_hand(setup)?;
    run.propose(S1, "1", &[S1, S2])?;
    run.propose(S3, "2", &[S3, S2])?;
    run.ask(S1, &[S1, S2], "Accept")?;
    run.choose(S3, &[S3, S2])
}

fn late_accept(setup: &Setup) -> Checked {
    let mut run = Run::by_hand(setup)?;
    run.propose(S1, "1", &[S1, S2])?;
    // S2 accepts a ballot whose first phase it has missed.
    run.propose(S3, "2", &[S3, S1])?;
    run.choose(S3, &[S3, S2])?;
    run.ask(S1, &[S2], "Accept")?;
    run.decide(S2, "3", &[S2, S1])
}

fn old_replies(setup: &Setup) -> Checked {
    let mut run = Run::by_hand(setup)?;
    run.request(S1, put("x", "1"))?;
    run.deliver(link(S1, S2))?;
    run.retry(S1)?;
    run.ask(S1, &[S1], "Prepare")?;
    run.deliver(link(S2, S1))?;
    let has_proposed = run.is_in_phase_2(S1);
    run.expect(!has_proposed, "S1 sends `Accept`, although S2's promise was for an earlier ballot")?;

    run.prepare(S1, &[S1, S2])?;
    run.deliver(link(S1, S2))?;
    run.retry(S1)?;
    run.prepare(S1, &[S1, S3])?;
    run.ask(S1, &[S1], "Accept")?;
    run.deliver(link(S2, S1))?;
    run.expect(run.executed(S1) == 0, "S1 learns a value, although S2 accepted it only in an earlier ballot")
}

fn stale_read(setup: &Setup) -> Checked {
    let mut run = Run::by_hand(setup)?;
    run.decide(S1, "1", &[S1, S2])?;
    run.request(S3, get("x"))?;
    run.deliver(replies())?;
    run.finish()
}

fn duel(setup: &Setup) -> Checked {
    let mut run = Run::in_real_time(setup)?;
    for (server, value) in [(S1, "1"), (S2, "2"), (S3, "3")] {
        run.send(server, put("x", value))?;
    }
    run.wait(PATIENCE)?;
    let decided = run.executed(S1).max(run.executed(S2)).max(run.executed(S3));
    run.expect(decided >= 3, format!("no progress: after {PATIENCE}, {decided} of 3 requests have a slot"))?;
    run.finish()
}

fn value_survives(setup: &Setup) -> Checked {
    let mut run = Run::by_hand(setup)?;
    run.decide(S1, "1", &[S1, S2])?;
    run.reboot(&[S2])?;
    run.decide(S3, "2", &[S3, S2])
}

fn promise_survives(setup: &Setup) -> Checked {
    overtake(setup, &[S2])
}

fn ballot_survives(setup: &Setup) -> Checked {
    let mut run = Run::by_hand(setup)?;
    run.request(S1, put("x", "1"))?;
    for acceptor in [S2, S3] {
        run.deliver(link(S1, acceptor))?;
    }
    run.reboot(&[S1])?;
    run.request(S1, put("x", "2"))?;
    for acceptor in [S2, S3] {
        run.deliver(link(acceptor, S1))?;
    }
    let has_proposed = run.is_in_phase_2(S1);
    run.expect(!has_proposed, "S1 sends `Accept` with promises that it asked for before its crash")
}
