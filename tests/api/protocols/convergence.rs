//! A protocol converges only if it makes up for lost messages.

use kvs_zoo::prelude::*;
use kvs_zoo::time::Time;

use crate::{assert_contains, assert_inputs_at_most, assert_passes, failure_of};

type SendsRepeatedly = Spreading<true>;
type SendsOnce = Spreading<false>;

/// The write with the latest timestamp wins. Servers send a write once, or all their data again and again.
#[derive(Clone, Debug)]
struct Spreading<const REPEATS: bool> {
    data: BTreeMap<Key, (Time, Value)>,
    rounds: u32,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
enum Spread {
    Data { entries: BTreeMap<Key, (Time, Value)> },
    // These carry no data. They keep changing `rounds`, which must not count as divergence.
    Round(u32),
    Hello,
}

impl<const REPEATS: bool> Process for Spreading<REPEATS> {
    type Message = Spread;
    type Timer = &'static str;
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        if REPEATS {
            cx.set_timer("round", Duration::from_millis(500));
            cx.set_timer("never", Duration::from_millis(100));
            cx.cancel_timer("never");
        }
        Self {
            data: BTreeMap::new(),
            rounds: 0,
        }
    }

    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Context<'_, Self>) {
        match op {
            KVSOperation::Get(key) => {
                let value = self.data.get(&key).map(|(_, value)| value.clone());
                cx.reply(id, KVSResponse::found(value));
            }
            KVSOperation::Put(key, value) => {
                let message = Spread::Data {
                    entries: [(key, (cx.wall_clock(), value))].into(),
                };
                self.on_message(cx.me(), message.clone(), cx);
                cx.broadcast(message);
                cx.reply(id, KVSResponse::PutOk);
            }
            _ => cx.refuse(id),
        }
    }

    fn on_message(&mut self, _from: NodeId, message: Spread, _cx: &mut Context<'_, Self>) {
        match message {
            Spread::Data { entries } => {
                for (key, entry) in entries {
                    let mine = self.data.entry(key).or_default();
                    *mine = entry.max(mine.clone());
                }
            }
            Spread::Round(_) | Spread::Hello => self.rounds += 1,
        }
    }

    fn on_timer(&mut self, timer: &'static str, cx: &mut Context<'_, Self>) {
        assert_eq!(timer, "round", "a canceled timer has fired");
        cx.broadcast(Spread::Data {
            entries: self.data.clone(),
        });
        cx.broadcast(if self.rounds == 0 {
            Spread::Hello
        } else {
            Spread::Round(self.rounds)
        });
        cx.set_timer(timer, Duration::from_millis(500));
    }
}

#[test]
fn protocol_that_repeats_its_data_converges() {
    let store = Servers::<SendsRepeatedly>::new(3);

    assert_passes(hunt(&store).runs(40).check(Guarantee::Convergence));
}

#[test]
fn protocol_that_sends_each_write_once_diverges() {
    let store = Servers::<SendsOnce>::new(3);

    let failure = failure_of(hunt(&store).runs(40).check(Guarantee::Convergence));

    assert_contains(failure.reason(), "not eventually consistent");
    assert_inputs_at_most(&failure, 5);
}
