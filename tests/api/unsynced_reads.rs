//! Stores that let a client read a value before it is on disk.

use kvs_zoo::Summary;
use kvs_zoo::prelude::*;

use crate::{fails, passes};

const SERVERS: u32 = 3;
const OWNER: NodeId = NodeId(0);

#[derive(Clone, Debug)]
enum Message {
    Read(RequestId, KVSOperation),
    Answer(RequestId, KVSResponse),
}

/// The servers form a chain, along which reads travel to the owner of the data and back. The owner's replies to clients
/// wait for its disk, but its answers to the next server only do if the store `IS_RIGHT`.
#[derive(Clone, Debug)]
struct Relay<const IS_RIGHT: bool> {
    data: KeyValue,
    own_reads: Vec<RequestId>,
}

impl<const IS_RIGHT: bool> Process for Relay<IS_RIGHT> {
    type Message = Message;
    type Timer = ();
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        Self {
            data: cx.load().unwrap_or_default(),
            own_reads: Vec::new(),
        }
    }

    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Context<'_, Self>) {
        if cx.me() == OWNER {
            let response = self.data.apply_command(&op);
            if op.is_write() {
                cx.save(&self.data);
            }
            cx.durably().reply(id, response);
        } else if op.is_write() {
            cx.redirect(id, Some(OWNER));
        } else {
            self.own_reads.push(id);
            cx.send(NodeId(cx.me().0 - 1), Message::Read(id, op));
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, cx: &mut Context<'_, Self>) {
        let NodeId(position) = cx.me();
        match message {
            Message::Read(id, op) if cx.me() == OWNER => {
                let answer = Message::Answer(id, self.data.apply_command(&op));
                if IS_RIGHT {
                    cx.durably().send(from, answer);
                } else {
                    cx.send(from, answer);
                }
            }
            Message::Read(..) => cx.send(NodeId(position - 1), message),
            Message::Answer(id, response) if self.own_reads.contains(&id) => cx.reply(id, response),
            Message::Answer(..) if position + 1 < SERVERS => cx.send(NodeId(position + 1), message),
            // The last server has restarted, and forgotten this read.
            Message::Answer(..) => {}
        }
    }
}

/// Makes a fifth of the default search's runs.
fn search<const IS_RIGHT: bool>(first_seed: u64) -> Result<Summary, Error> {
    let store = Servers::<Relay<IS_RIGHT>>::minimal(SERVERS)
        .with_clone()
        .routing(RoundRobin);
    let search = hunt(&store).seed(Seed(first_seed)).runs(100);
    search.check(Guarantee::Linearizability)
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn value_that_leaks_through_another_server_is_found_from_any_seed() {
    for first_seed in (1..10_000).step_by(1_000) {
        fails(search::<false>(first_seed), "not linearizable", 7);
    }
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn store_whose_answers_wait_for_the_disk_passes() {
    passes(search::<true>(1));
}
