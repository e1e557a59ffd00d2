//! The option `fifo` keeps the messages of each link in order.

use kvs_zoo::Summary;
use kvs_zoo::prelude::*;

use crate::{assert_contains, assert_inputs_at_most, failure_of};

/// Numbers its messages, and panics if one arrives after a later one.
#[derive(Clone, Debug, Default)]
struct Ordered {
    sent: u32,
    seen: BTreeMap<NodeId, u32>,
    data: KeyValue,
}

impl Process for Ordered {
    type Message = u32;
    type Timer = ();
    type Options = ();

    fn boot(_: &mut Context<'_, Self>) -> Self {
        Self::default()
    }

    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Context<'_, Self>) {
        self.sent += 1;
        cx.broadcast(self.sent);
        if cx.me() == NodeId(0) {
            cx.reply(id, self.data.apply_command(&op));
        } else {
            cx.refuse(id);
        }
    }

    fn on_message(&mut self, from: NodeId, number: u32, _: &mut Context<'_, Self>) {
        let last = self.seen.insert(from, number).unwrap_or(0);
        assert!(number >= last, "{number} arrives after {last}");
    }
}

fn search(store: &Servers<Ordered>) -> Result<Summary, Error> {
    hunt(store)
        .runs(200)
        .without(Fault::Crash)
        .without(Fault::EarlyTimer)
        .check(Guarantee::Linearizability)
}

#[test]
fn message_can_overtake_another_by_default() {
    let failure = failure_of(search(&Servers::new(3)));

    assert_contains(failure.reason(), "arrives after");
    assert_inputs_at_most(&failure, 6);
}

#[test]
fn no_fault_lets_a_message_overtake_on_a_fifo_link() {
    let store = Servers::new(3).option("fifo", "on");

    search(&store).unwrap();
}
