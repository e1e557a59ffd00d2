//! Rabia: the phases and messages of an agreement, and schedules that fail without one of the rules.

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
use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::Time;
use kvs_sim::schedule::message_kinds;
use kvs_sim::world::Observer;

use crate::support::{catalog, parse_schedule};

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
    let options = RabiaOptions::default();
    let (q, r) = (command(1), command(2));
    let mut luck = Stream::new(1, StreamPurpose::Workload);
    let mut phases: BTreeMap<u32, u32> = BTreeMap::new();
    for slot in 0..20_000 {
        let rules = Parameters {
            options: &options,
            replicas: 3,
            slot,
        };
        let proposals = [(); 3].map(|()| if luck.choose(2) == 0 { &q } else { &r });
        let (_, phase) = agree(proposals, rules, &mut luck);
        *phases.entry(phase).or_default() += 1;
    }
    println!("{phases:?}");
    // The expected values are per thousand, with a tolerance of 15.
    for (phase, expected) in [(1, 573), (2, 388), (3, 36), (4, 3)] {
        let found = phases.get(&phase).copied().unwrap_or(0) / 20;
        assert!(
            found.abs_diff(expected) <= 15,
            "phase {phase}: {found} of 1000, not {expected}; {phases:?}"
        );
    }
}

/// Counts the sent messages of each kind.
#[derive(Default)]
struct Count(BTreeMap<&'static str, u32>);

impl Observer for Count {
    fn on_event(&mut self, _now: Time, event: WorldEvent<'_>) {
        if let WorldEvent::Sent { message, .. } = event {
            *self.0.entry(listed(&message.kind())).or_default() += 1;
        }
    }
}

fn run(text: &str, observer: &mut impl Observer) {
    let schedule = parse_schedule(text).unwrap_or_else(|error| panic!("{error}\n{text}"));
    let outcome = schedule.run(observer);
    assert_eq!(outcome.failure, None, "{text}");
}

/// If three replicas propose the same command, each sends a proposal, a state and a vote to the two others.
#[test]
fn a_slot_takes_eighteen_messages_if_all_propose_the_same() {
    let mut count = Count::default();
    run(
        "zoo smr latency-min=20ms latency-max=20ms\nput k=x expect ok\nrun 1s\n",
        &mut count,
    );
    let of = |kind| count.0.get(kind).copied().unwrap_or(0);
    assert_eq!([of("Proposal"), of("State"), of("Vote")], [6, 6, 6], "{:?}", count.0);
    assert_eq!(
        of("Forward"),
        2,
        "the contacted replica forwards the request to the others"
    );
    assert_eq!(
        of("Decision"),
        6 + 3,
        "each sends its decision to the two others, and once more in reply to a late vote"
    );
}

/// A single replica with its machine.
struct Alone(Option<Server>, RabiaOptions);

impl Alone {
    fn new(options: RabiaOptions) -> Self {
        Self(None, options)
    }

    fn hear(&mut self, from: u32, message: Message, disk: &mut Arc<Disk>) -> Vec<Effect> {
        let (mut effects, mut luck) = (Vec::new(), Stream::new(1, StreamPurpose::Workload));
        let mut step = |server: &mut Server, event| {
            let (effects, clocks) = (&mut effects, ClockReadings::default());
            server.step(
                event,
                Host {
                    me: NodeId(0),
                    incarnation: 0,
                    clocks,
                    effects,
                    disk,
                    choices: &mut luck,
                },
            );
        };
        let server = self.0.get_or_insert_with(|| {
            let config = ClusterConfig {
                servers: 3,
                ..ClusterConfig::new(self.1.clone())
            };
            let mut server = config.protocol.build(&config, &config.server_ids().collect()).remove(0);
            step(&mut server, Event::Boot);
            server
        });
        let message = kvs_process::message::Message::Peer(PeerMessage::new(message, Rabia::describe));
        step(
            server,
            Event::Receive {
                from: NodeId(from),
                message,
            },
        );
        effects
    }

    fn rabia(&self) -> &Rabia {
        self.0
            .as_ref()
            .and_then(Server::get::<ReplicatedLog<Rabia>>)
            .expect("it has heard a message")
            .agreement()
    }
}

/// Messages too far ahead and messages from unknown nodes are ignored, so that memory stays bounded.
#[test]
fn messages_too_far_ahead_are_ignored() {
    let mut disk = Arc::new(Disk::new(Honesty::Honest));
    let mut replica = Alone::new(RabiaOptions::default());
    // This boots the replica.
    replica.hear(
        9,
        Message::Decision {
            slot: 0,
            command: LogCommand::Noop,
        },
        &mut disk,
    );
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
        let effects = replica.hear(1, message, &mut disk);
        assert!(
            effects
                .iter()
                .any(|effect| matches!(effect, Effect::Mark { mark, .. } if *mark == TOO_FAR)),
            "{effects:?}"
        );
        assert_eq!(
            (before.applied(), before.agreement()),
            (replica.rabia().applied(), replica.rabia().agreement())
        );
    }
    let stranger = replica.hear(
        9,
        Message::Decision {
            slot: 0,
            command: LogCommand::Noop,
        },
        &mut disk,
    );
    assert!(stranger.is_empty(), "{stranger:?}");
    assert_eq!(replica.rabia().applied(), 0);
}

/// A vote depends on the first `n - f` states. Later ones don't change it.
#[test]
fn later_states_do_not_change_a_vote() {
    let votes = |options: RabiaOptions| {
        let mut disk = Arc::new(Disk::new(Honesty::Honest));
        let mut replica = Alone::new(options);
        let mut effects = Vec::new();
        for (from, message) in [
            (
                1,
                Message::Proposal {
                    slot: 0,
                    command: command(1),
                },
            ),
            (
                2,
                Message::State {
                    slot: 0,
                    phase: 1,
                    value: false,
                    request: None,
                },
            ),
            (
                1,
                Message::State {
                    slot: 0,
                    phase: 1,
                    value: true,
                    request: Some(command(1)),
                },
            ),
        ] {
            effects.extend(replica.hear(from, message, &mut disk));
        }
        let votes = effects.iter().filter_map(|effect| match effect {
            Effect::Send {
                to: NodeId(1), message, ..
            } if let Some(Message::Vote { vote, .. }) = message.get() => Some(*vote),
            _ => None,
        });
        votes.collect::<Vec<_>>()
    };
    assert_eq!(votes(RabiaOptions::default()), [None]);
    assert_eq!(
        votes(RabiaOptions {
            votes_are_frozen: false,
            ..RabiaOptions::default()
        }),
        [None, Some(true)]
    );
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
    run(text, &mut ());
}

fn listed(kind: &str) -> &'static str {
    let kinds = message_kinds(&catalog().get("rabia").config());
    kinds
        .iter()
        .map(|listed| listed.name)
        .find(|listed| *listed == kind)
        .expect("a listed kind")
}
