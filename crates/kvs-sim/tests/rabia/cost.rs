//! How many phases and messages Rabia needs to agree on one slot of the log.

use std::collections::{BTreeMap, BTreeSet};

use kvs_core::stores::rabia::RabiaOptions;
use kvs_core::stores::rabia::agreement::{AgreementStep, Parameters, SlotAgreement, SlotMessage};
use kvs_process::process::NodeId;
use kvs_process::random::{Choose, Stream, StreamPurpose};
use kvs_process::replication::LogCommand;

use super::command;
use crate::helpers::sent_messages;

const REPLICAS: u32 = 3;

struct Envelope {
    from: NodeId,
    to: NodeId,
    message: SlotMessage,
}

/// The sender's own copy is delayed like all others.
fn broadcast(in_flight: &mut Vec<Envelope>, from: NodeId, message: &SlotMessage) {
    for to in (0..REPLICAS).map(NodeId) {
        in_flight.push(Envelope {
            from,
            to,
            message: message.clone(),
        });
    }
}

struct Decision {
    value: bool,
    phase: u32,
}

/// Runs the agreement on a slot for which each replica proposes one of two commands, with messages in random order.
fn agree(slot: u64, commands: &[LogCommand; 2], random: &mut Stream) -> Vec<Decision> {
    let options = RabiaOptions::default();
    let parameters = Parameters {
        options: &options,
        replicas: REPLICAS,
        slot,
    };
    let mut replicas = vec![SlotAgreement::default(); REPLICAS as usize];
    let mut in_flight = Vec::new();
    for from in (0..REPLICAS).map(NodeId) {
        let proposal = commands[random.choose(2) as usize].clone();
        broadcast(&mut in_flight, from, &SlotMessage::Proposal(proposal));
    }

    let mut decisions = Vec::new();
    while !in_flight.is_empty() {
        let next = random.choose(u32::try_from(in_flight.len()).expect("few messages")) as usize;
        let Envelope { from, to, message } = in_flight.swap_remove(next);
        let replica = &mut replicas[to.index()];
        replica.record(from, message, parameters);
        loop {
            let phase = replica.phase();
            match replica.advance(parameters, &mut || panic!("the common coin needs no private toss")) {
                Some(AgreementStep::Broadcast { message, .. }) => broadcast(&mut in_flight, to, &message),
                Some(AgreementStep::Decide(value)) => decisions.push(Decision { value, phase }),
                None => break,
            }
        }
    }
    decisions
}

#[test]
fn replicas_mostly_agree_within_two_phases() {
    const SEED: u64 = 1;
    const RUNS: u32 = 20_000;
    const TOLERANCE_PER_MILLE: u32 = 15;
    let commands = [command(1), command(2)];
    let mut random = Stream::new(SEED, StreamPurpose::Workload);

    let mut runs_by_phases: BTreeMap<u32, u32> = BTreeMap::new();
    for slot in 0..u64::from(RUNS) {
        let decisions = agree(slot, &commands, &mut random);

        let values: BTreeSet<bool> = decisions.iter().map(|decision| decision.value).collect();
        assert_eq!(values.len(), 1, "slot {slot} is decided as {values:?}");
        let phases = decisions.iter().map(|decision| decision.phase).max().unwrap();
        *runs_by_phases.entry(phases).or_default() += 1;
    }

    for (phases, expected_per_mille) in [(1, 573), (2, 388), (3, 36), (4, 3)] {
        let per_mille = runs_by_phases.get(&phases).copied().unwrap_or(0) * 1_000 / RUNS;
        assert!(
            per_mille.abs_diff(expected_per_mille) <= TOLERANCE_PER_MILLE,
            "{phases} phases: {per_mille} of 1000, not {expected_per_mille}; {runs_by_phases:?}"
        );
    }
}

/// If three replicas propose the same command, each sends a proposal, a state and a vote to the two others.
#[test]
fn slot_takes_one_broadcast_per_replica_and_round_if_all_propose_the_same() {
    let sent = sent_messages(
        "zoo smr latency-min=20ms latency-max=20ms
         put k=x expect ok
         run 1s\n",
    );

    for kind in ["Proposal", "State", "Vote"] {
        assert_eq!(sent[kind], 6, "{kind}");
    }
    assert_eq!(
        sent["Forward"], 2,
        "the contacted replica forwards the request to the others"
    );
    assert_eq!(
        sent["Decision"],
        6 + 3,
        "each sends its decision to the two others, and once more in reply to a late vote"
    );
}
