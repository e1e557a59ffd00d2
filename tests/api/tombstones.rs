//! The search finds a deleted value that comes back because its tombstone was dropped too early.

use kvs_zoo::prelude::*;

use crate::{assert_contains, assert_inputs_at_most, failure_of};

const GOSSIP_INTERVAL: Span = Span::from_ms(400);
/// For how many rounds of gossip a server remembers a deletion.
const TOMBSTONE_ROUNDS: u32 = 20;

/// A Lamport timestamp, and the server that has chosen it.
type Version = (u64, NodeId);

/// Keeps the last write of each key, and forgets a deletion after some rounds of gossip.
#[derive(Clone, Debug, Default)]
struct Forgetful {
    /// The version of each key, and its value. A tombstone has no value.
    entries: BTreeMap<Key, (Version, Option<Value>)>,
    /// The rounds since each deletion has arrived.
    ages: BTreeMap<Key, u32>,
    seen: Vec<RequestId>,
    clock: u64,
}

impl Process for Forgetful {
    type Message = BTreeMap<Key, (Version, Option<Value>)>;
    type Timer = ();
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        cx.set_timer((), GOSSIP_INTERVAL);
        Self::default()
    }

    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Context<'_, Self>) {
        let (key, value, response) = match op {
            KVSOperation::Put(key, value) => (key, Some(value), KVSResponse::PutOk),
            KVSOperation::Delete(key) => (key, None, KVSResponse::DeleteOk),
            KVSOperation::Get(key) => {
                let value = self.entries.get(&key).and_then(|(_, value)| value.clone());
                return cx.reply(id, KVSResponse::found(value));
            }
            _ => return cx.refuse(id),
        };
        if !self.seen.contains(&id) {
            self.seen.push(id);
            self.clock += 1;
            self.ages.remove(&key);
            self.entries.insert(key, ((self.clock, cx.me()), value));
        }
        cx.reply(id, response);
    }

    fn on_message(&mut self, _: NodeId, entries: Self::Message, _: &mut Context<'_, Self>) {
        for (key, (version, value)) in entries {
            let (timestamp, _) = version;
            self.clock = self.clock.max(timestamp);
            if self.entries.get(&key).is_none_or(|(own, _)| *own < version) {
                self.ages.remove(&key);
                self.entries.insert(key, (version, value));
            }
        }
    }

    fn on_timer(&mut self, (): (), cx: &mut Context<'_, Self>) {
        self.entries.retain(|key, (_, value)| {
            let age = self.ages.entry(key.clone()).or_default();
            *age += 1;
            value.is_some() || *age <= TOMBSTONE_ROUNDS
        });
        cx.broadcast(self.entries.clone());
        cx.set_timer((), GOSSIP_INTERVAL);
    }
}

#[test]
fn search_finds_a_deleted_value_that_comes_back() {
    // A crash, or a client that roams to another server, would break the guarantee even with tombstones.
    let claim = Claim::new(Guarantee::ReadYourWrites, &[Fault::Crash, Fault::Roaming]);
    let store = Servers::<Forgetful>::new(3).with_deletes().claiming(claim);

    let failure = failure_of(hunt(&store).check_all());

    assert_contains(failure.reason(), "not read your writes");
    assert_inputs_at_most(&failure, 8);
}
