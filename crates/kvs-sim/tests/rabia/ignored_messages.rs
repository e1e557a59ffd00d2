//! The messages that a Rabia replica must ignore.
//!
//! In each phase, a replica broadcasts its *state*, which says whether it is for the proposed command, and then votes.

use std::sync::Arc;

use kvs_core::consensus::Agreement;
use kvs_core::server::ReplicatedLog;
use kvs_core::stores::rabia::{Message, Rabia, RabiaOptions, TOO_FAR};
use kvs_process::disk::{Disk, Honesty};
use kvs_process::message::PeerMessage;
use kvs_process::process::{ClockReadings, Effect, Event, Host, NodeId, Server};
use kvs_process::random::{Stream, StreamPurpose};
use kvs_process::replication::LogCommand;
use kvs_process::store::ClusterConfig;

use super::command;

const N1: NodeId = NodeId(0);
const N2: NodeId = NodeId(1);
const N3: NodeId = NodeId(2);
const UNKNOWN_NODE: NodeId = NodeId(9);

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
            me: N1,
            incarnation: 0,
            clocks: ClockReadings::default(),
            effects: &mut effects,
            disk: &mut self.disk,
            choices: &mut Stream::new(1, StreamPurpose::Workload),
        };
        self.server.step(event, host);
        effects
    }

    fn receive(&mut self, from: NodeId, message: Message) -> Vec<Effect> {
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

        let effects = replica.receive(N2, message.clone());

        let is_too_far = |effect: &Effect| matches!(effect, Effect::Mark { mark: TOO_FAR, .. });
        assert!(effects.iter().any(is_too_far), "{message:?}: {effects:?}");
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

    let effects = replica.receive(UNKNOWN_NODE, decision);

    assert!(effects.is_empty(), "{effects:?}");
    assert_eq!(replica.rabia().applied(), 0);
}

const ABSTAIN: Option<bool> = None;
const YES: Option<bool> = Some(true);

/// Returns the votes of a replica that hears a proposal, a state against it twice, and then a state for it.
fn votes_after_conflicting_states(options: RabiaOptions) -> Vec<Option<bool>> {
    let mut replica = Replica::boot(options);
    let proposal = Message::Proposal {
        slot: 0,
        command: command(1),
    };
    let state_against = Message::State {
        slot: 0,
        phase: 1,
        value: false,
        request: None,
    };
    let state_for = Message::State {
        slot: 0,
        phase: 1,
        value: true,
        request: Some(command(1)),
    };

    let mut effects = replica.receive(N2, proposal);
    effects.extend(replica.receive(N3, state_against.clone()));
    effects.extend(replica.receive(N3, state_against));
    effects.extend(replica.receive(N2, state_for));

    let votes = effects.iter().filter_map(|effect| match effect {
        Effect::Send { to: N2, message, .. } if let Some(Message::Vote { vote, .. }) = message.get() => Some(*vote),
        _ => None,
    });
    votes.collect()
}

/// A vote depends on the first `n - f` states. Later ones don't change it.
#[test]
fn later_states_do_not_change_a_vote() {
    assert_eq!(votes_after_conflicting_states(RabiaOptions::default()), [ABSTAIN]);
}

#[test]
fn without_frozen_votes_a_later_state_causes_a_second_vote() {
    let unfrozen = RabiaOptions {
        votes_are_frozen: false,
        ..RabiaOptions::default()
    };

    assert_eq!(votes_after_conflicting_states(unfrozen), [ABSTAIN, YES]);
}
