//! Rabia: the phases and messages of an agreement, and what a replica ignores or must remember.

use std::collections::BTreeMap;
use std::sync::Arc;

use kvs_core::consensus::Agreement;
use kvs_core::server::ReplicatedLog;
use kvs_core::stores::rabia::agreement::{AgreementStep, Parameters, SlotAgreement, SlotMessage};
use kvs_core::stores::rabia::{Message, Rabia, RabiaOptions, TOO_FAR};
use kvs_process::disk::{Disk, Honesty};
use kvs_process::message::PeerMessage;
use kvs_process::model::{ClientId, KVSOperation, Key, Request, RequestId, Value};
use kvs_process::process::{ClockReadings, Effect, Event, Host, NodeId, Server};
use kvs_process::random::{Choose, Stream, StreamPurpose};
use kvs_process::replication::LogCommand;
use kvs_process::store::ClusterConfig;

use crate::helpers::{run, sent_messages};

/// Returns a command that differs from others by its client.
fn command(client: u32) -> LogCommand {
    let op = KVSOperation::Put(Key::new("k").expect("short"), Value::new("v").expect("short"));
    let id = RequestId {
        client: ClientId {
            node: NodeId(client),
            session: 0,
        },
        sequence: 1,
    };
    let (called, context, seen) = Default::default();
    LogCommand::Op(
        Request {
            id,
            op,
            called,
            context,
            seen,
            epoch: 1,
        }
        .into(),
    )
}

/// Runs the agreement on one slot with messages in random order. Messages from a replica to itself are delayed like all
/// others. Returns the decision, and the last phase in which a replica decided by votes.
fn agree(proposals: [&LogCommand; 3], rules: Parameters<'_>, luck: &mut Stream) -> (bool, u32) {
    let mut replicas: Vec<SlotAgreement> = vec![SlotAgreement::default(); 3];
    let mut envelopes: Vec<(usize, usize, SlotMessage)> = Vec::new();
    let mut decided: Vec<(bool, u32)> = Vec::new();
    let say = |envelopes: &mut Vec<_>, from: usize, said: &SlotMessage| {
        envelopes.extend((0..3).map(|to| (from, to, said.clone())));
    };
    for (from, proposal) in proposals.into_iter().enumerate() {
        say(&mut envelopes, from, &SlotMessage::Proposal(proposal.clone()));
    }

    while !envelopes.is_empty() {
        let place = luck.choose(u32::try_from(envelopes.len()).expect("few")) as usize;
        let (from, to, said) = envelopes.swap_remove(place);
        replicas[to].record(NodeId(u32::try_from(from).expect("few")), said, rules);
        loop {
            let phase = replicas[to].phase();
            match replicas[to].advance(rules, &mut || panic!("the common coin needs no private toss")) {
                Some(AgreementStep::Broadcast { message, .. }) => say(&mut envelopes, to, &message),
                Some(AgreementStep::Decide(value)) => decided.push((value, phase)),
                None => break,
            }
        }
    }

    let value = decided.first().expect("one replica decides").0;
    assert!(
        decided.iter().all(|(other, _)| *other == value),
        "replicas disagree: {decided:?}"
    );
    (
        value,
        decided
            .iter()
            .map(|(_, phase)| *phase)
            .max()
            .expect("one replica decides"),
    )
}

/// In 20,000 random runs with two different requests, all replicas agree. 57 % of the runs need one phase, 39 % two,
/// and 3.6 % three.
#[test]
fn most_agreements_take_one_or_two_phases() {
    const RUNS: u32 = 20_000;
    let options = RabiaOptions::default();
    let q = command(1);
    let r = command(2);
    let mut luck = Stream::new(1, StreamPurpose::Workload);

    let mut phases: BTreeMap<u32, u32> = BTreeMap::new();
    for slot in 0..RUNS.into() {
        let rules = Parameters {
            options: &options,
            replicas: 3,
            slot,
        };
        let proposals = [(); 3].map(|()| if luck.choose(2) == 0 { &q } else { &r });
        let (_, phase) = agree(proposals, rules, &mut luck);
        *phases.entry(phase).or_default() += 1;
    }

    // The expected values are per thousand, with a tolerance of 15.
    for (phase, expected) in [(1, 573), (2, 388), (3, 36), (4, 3)] {
        let found = phases.get(&phase).copied().unwrap_or(0) * 1_000 / RUNS;
        assert!(
            found.abs_diff(expected) <= 15,
            "phase {phase}: {found} of 1000, not {expected}; {phases:?}"
        );
    }
}

/// If three replicas propose the same command, each sends a proposal, a state and a vote to the two others.
#[test]
fn a_slot_takes_eighteen_messages_if_all_propose_the_same() {
    let sent = sent_messages("zoo smr latency-min=20ms latency-max=20ms\nput k=x expect ok\nrun 1s\n");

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

/// The first of three replicas, which gets its messages from the test.
struct Replica {
    server: Server,
    disk: Arc<Disk>,
}

impl Replica {
    fn boot(options: RabiaOptions) -> Self {
        let config = ClusterConfig {
            servers: 3,
            ..ClusterConfig::new(options)
        };
        let mut replica = Self {
            server: config.protocol.build(&config, &config.server_ids().collect()).remove(0),
            disk: Arc::new(Disk::new(Honesty::Honest)),
        };
        replica.step(Event::Boot);
        replica
    }

    fn step(&mut self, event: Event) -> Vec<Effect> {
        let mut effects = Vec::new();
        let host = Host {
            me: NodeId(0),
            incarnation: 0,
            clocks: ClockReadings::default(),
            effects: &mut effects,
            disk: &mut self.disk,
            choices: &mut Stream::new(1, StreamPurpose::Workload),
        };
        self.server.step(event, host);
        effects
    }

    fn hear(&mut self, from: NodeId, message: Message) -> Vec<Effect> {
        let message = kvs_process::message::Message::Peer(PeerMessage::new(message, Rabia::describe));
        self.step(Event::Receive { from, message })
    }

    fn rabia(&self) -> &Rabia {
        self.server
            .get::<ReplicatedLog<Rabia>>()
            .expect("a replica")
            .agreement()
    }
}

/// This keeps a replica's memory bounded.
#[test]
fn messages_too_far_ahead_are_ignored() {
    let mut replica = Replica::boot(RabiaOptions::default());
    for message in [
        Message::State {
            slot: u64::MAX,
            phase: 1,
            value: true,
            request: Some(command(1)),
        },
        Message::Vote {
            slot: 0,
            phase: u32::MAX,
            vote: None,
        },
        Message::Decision {
            slot: 1_000,
            command: LogCommand::Noop,
        },
    ] {
        let before = replica.rabia().clone();

        let effects = replica.hear(NodeId(1), message.clone());

        assert!(
            effects
                .iter()
                .any(|effect| matches!(effect, Effect::Mark { mark, .. } if *mark == TOO_FAR)),
            "{message:?}: {effects:?}"
        );
        assert_eq!(before.applied(), replica.rabia().applied(), "{message:?}");
        assert_eq!(before.agreement(), replica.rabia().agreement(), "{message:?}");
    }
}

#[test]
fn messages_from_unknown_nodes_are_ignored() {
    let mut replica = Replica::boot(RabiaOptions::default());
    let decision = Message::Decision {
        slot: 0,
        command: LogCommand::Noop,
    };

    let effects = replica.hear(NodeId(9), decision);

    assert!(effects.is_empty(), "{effects:?}");
    assert_eq!(replica.rabia().applied(), 0);
}

/// Returns the votes of a replica that hears a proposal, a state against it, and then a state for it.
fn votes_after_conflicting_states(options: RabiaOptions) -> Vec<Option<bool>> {
    let mut replica = Replica::boot(options);
    let proposal = Message::Proposal {
        slot: 0,
        command: command(1),
    };
    let state = |value, request| Message::State {
        slot: 0,
        phase: 1,
        value,
        request,
    };

    let mut effects = replica.hear(NodeId(1), proposal);
    effects.extend(replica.hear(NodeId(2), state(false, None)));
    effects.extend(replica.hear(NodeId(1), state(true, Some(command(1)))));

    let votes = effects.iter().filter_map(|effect| match effect {
        Effect::Send {
            to: NodeId(1), message, ..
        } if let Some(Message::Vote { vote, .. }) = message.get() => Some(*vote),
        _ => None,
    });
    votes.collect()
}

/// A vote depends on the first `n - f` states. Later ones don't change it.
#[test]
fn later_states_do_not_change_a_vote() {
    assert_eq!(votes_after_conflicting_states(RabiaOptions::default()), [None]);
}

#[test]
fn without_frozen_votes_a_later_state_causes_a_second_vote() {
    let unfrozen = RabiaOptions {
        votes_are_frozen: false,
        ..RabiaOptions::default()
    };

    assert_eq!(votes_after_conflicting_states(unfrozen), [None, Some(true)]);
}

/// A replica that announced a request must still have it after a crash. Otherwise the other replicas could not execute
/// the slot.
#[test]
fn announced_request_survives_a_crash() {
    let text = "zoo smr resend-after=10s retry-after=60s
        hold Forward
        hold Proposal
        hold State
        hold Vote
        hold Decision
        C1: put k=q -> N1
        C3: put k=r -> N3
        run 100ms
        deliver Forward N1->N2
        run 10ms
        deliver Proposal N1->N2
        deliver Proposal N2->N1
        deliver Proposal N2->N3
        run 10ms
        cut N1 | N2 N3 C1 C2 C3
        crash N2
        restart N2
        release Forward
        release Proposal
        release State
        release Vote
        release Decision
        run 5s
        expect C3 ok
        ";
    run(text);
}
