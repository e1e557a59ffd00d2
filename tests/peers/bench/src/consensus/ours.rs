//! Our Raft, stepped directly with a queue of messages, without the simulator.

use std::collections::VecDeque;
use std::sync::Arc;

use kvs_core::catalog;
use kvs_process::disk::{Disk, Honesty};
use kvs_process::message::{Message, Timer};
use kvs_process::model::{Request, Response};
use kvs_process::process::{ClockReadings, Effect, Event, Host, NodeId};
use kvs_process::random::{Stream, StreamPurpose};
use kvs_process::store::Node;

use super::{SERVERS, SNAPSHOT_EVERY, Store};

const LEADER: NodeId = NodeId(0);

struct Member {
    node: Node,
    disk: Arc<Disk>,
    last_timer: Option<Timer>,
}

pub struct Cluster {
    members: Vec<Member>,
    /// The messages in flight, each with its sender and its receiver.
    envelopes: VecDeque<(NodeId, NodeId, Message)>,
    effects: Vec<Effect>,
    choices: Stream,
}

impl Cluster {
    pub fn new(clients: u32) -> Self {
        let mut config = catalog::built_in().get("raft").config();
        let options = [
            ("replicas", SERVERS.into()),
            ("snapshot-every", SNAPSHOT_EVERY),
            ("batch", clients.into()),
        ];
        for (name, value) in options {
            config.set(name, &value.to_string()).expect("Raft has this option");
        }
        let servers = config.build().into_iter().take(SERVERS as usize);
        let mut cluster = Self {
            members: servers
                .map(|node| Member {
                    node,
                    disk: Arc::new(Disk::new(Honesty::Honest)),
                    last_timer: None,
                })
                .collect(),
            envelopes: VecDeque::new(),
            effects: Vec::new(),
            choices: Stream::new(1, StreamPurpose::Workload),
        };
        for node in config.server_ids() {
            cluster.step(node, Event::Boot);
        }
        let election = cluster.members[LEADER.index()]
            .last_timer
            .take()
            .expect("a follower sets its election timer");
        cluster.step(LEADER, Event::Timer(election));
        while let Some((from, to, message)) = cluster.envelopes.pop_front() {
            cluster.step(to, Event::Receive { from, message });
        }
        cluster
    }

    fn step(&mut self, me: NodeId, event: Event) {
        let Self {
            members,
            envelopes,
            effects,
            choices,
        } = self;
        let Member { node, disk, last_timer } = &mut members[me.index()];
        node.step(
            event,
            Host {
                me,
                incarnation: 0,
                clocks: ClockReadings::default(),
                effects,
                disk,
                choices,
            },
        );
        // Writes are durable at once.
        let last = disk.last_write();
        if disk.durable() != last {
            Arc::make_mut(disk).reach_medium(last);
        }
        for effect in effects.drain(..) {
            match effect {
                Effect::Send { to, message, .. } => envelopes.push_back((me, to, message)),
                Effect::SetTimer { timer, .. } => *last_timer = Some(timer),
                _ => {}
            }
        }
    }
}

impl Store for Cluster {
    fn submit(&mut self, request: Request) {
        self.envelopes
            .push_back((request.id.client.node, LEADER, Message::Request(Arc::new(request))));
    }

    fn next_response(&mut self) -> Arc<Response> {
        loop {
            match self.envelopes.pop_front().expect("a request is open") {
                (_, _, Message::Response(response)) => return response,
                (from, to, message) => self.step(to, Event::Receive { from, message }),
            }
        }
    }
}
