//! The option `fifo` keeps the messages of each link in order.

use kvs_zoo::prelude::*;

use crate::fails;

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

#[test]
fn no_fault_lets_a_message_overtake_on_a_fifo_link() {
    let store = Servers::<Ordered>::new(3);
    let check = |store| {
        hunt(&store)
            .runs(200)
            .without(Fault::Crash)
            .without(Fault::EarlyTimer)
            .check(Guarantee::Linearizability)
    };

    fails(check(store.clone()), "arrives after", 6);
    check(store.option("fifo", "on")).unwrap();
}
