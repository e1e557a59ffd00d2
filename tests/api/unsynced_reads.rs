//! The search finds a store that leaks a write: it lets a client read the write before it is on disk.

use kvs_zoo::Summary;
use kvs_zoo::prelude::*;

use crate::{assert_contains, assert_inputs_at_most, assert_passes};

const SERVERS: u32 = 3;
const OWNER: NodeId = NodeId(0);
/// Far enough apart that no two searches share a run.
const FIRST_SEEDS: [u64; 5] = [1, 1_001, 2_001, 3_001, 4_001];

// What a store leaks. A const parameter can't be an enum.
const NOTHING: u8 = 0;
const VALUES: u8 = 1;
const DELETES: u8 = 2;

#[derive(Clone, Debug)]
enum Message {
    Read(RequestId, KVSOperation),
    Answer(RequestId, KVSResponse),
}

/// The servers form a chain, along which reads travel to the owner of the data and back. The owner's replies to clients
/// wait for its disk, but its answers to the next server don't if they are of the kind that `LEAKS`.
#[derive(Clone, Debug)]
struct Relay<const LEAKS: u8> {
    data: KeyValue,
    own_reads: Vec<RequestId>,
}

impl<const LEAKS: u8> Process for Relay<LEAKS> {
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
            let NodeId(position) = cx.me();
            cx.send(NodeId(position - 1), Message::Read(id, op));
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, cx: &mut Context<'_, Self>) {
        let NodeId(position) = cx.me();
        match message {
            Message::Read(id, op) if cx.me() == OWNER => {
                let response = self.data.apply_command(&op);
                let kind = if response == KVSResponse::found(None) {
                    DELETES
                } else {
                    VALUES
                };
                if kind == LEAKS {
                    cx.send(from, Message::Answer(id, response));
                } else {
                    cx.durably().send(from, Message::Answer(id, response));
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

/// Makes half of the default search's runs.
fn search<const LEAKS: u8>(first_seed: u64) -> Result<Summary, Error> {
    let store = Servers::<Relay<LEAKS>>::minimal(SERVERS)
        .with_clone()
        .with_deletes()
        .routing(RoundRobin);
    let search = hunt(&store).seed(Seed(first_seed)).runs(250);
    search.check(Guarantee::Linearizability)
}

#[test]
fn store_whose_answers_wait_for_the_disk_passes() {
    let first_seed = 1;

    assert_passes(search::<NOTHING>(first_seed));
}

#[test]
fn value_that_leaks_through_another_server_is_found_from_any_seed() {
    for first_seed in FIRST_SEEDS {
        let result = search::<VALUES>(first_seed);

        let Err(Error::Failed(failure)) = &result else {
            panic!("no failure from seed {first_seed}: {result:?}")
        };
        assert_contains(failure.reason(), "not linearizable");
        assert_inputs_at_most(failure, 7);
    }
}

#[test]
fn delete_that_leaks_through_another_server_is_found_from_any_seed() {
    for first_seed in FIRST_SEEDS {
        let result = search::<DELETES>(first_seed);

        let Err(Error::Failed(failure)) = &result else {
            panic!("no failure from seed {first_seed}: {result:?}")
        };
        assert_contains(failure.reason(), "not linearizable");
        assert_inputs_at_most(failure, 8);
    }
}
