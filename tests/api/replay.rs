//! Saved runs, after the code of their store has changed.

use kvs_zoo::Hunt;
use kvs_zoo::prelude::*;

/// Passes each request to the first server, which executes a duplicated one twice. It sends `GREETINGS` harmless
/// messages at its start.
#[derive(Clone, Debug)]
struct Forwarder<const GREETINGS: u32, const REPLIES: bool>(KeyValue);

impl<const GREETINGS: u32, const REPLIES: bool> Process for Forwarder<GREETINGS, REPLIES> {
    type Message = Option<(RequestId, KVSOperation)>;
    type Timer = ();
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        for _ in 0..GREETINGS {
            cx.broadcast(None);
        }
        Self(KeyValue::default())
    }

    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Context<'_, Self>) {
        cx.send(NodeId(0), Some((id, op)));
    }

    fn on_message(&mut self, _: NodeId, message: Self::Message, cx: &mut Context<'_, Self>) {
        if REPLIES && let Some((id, op)) = message {
            cx.reply(id, self.0.apply_command(&op));
        }
    }
}

fn search<const GREETINGS: u32, const REPLIES: bool>() -> Hunt {
    hunt(&Servers::<Forwarder<GREETINGS, REPLIES>>::new(3)).without(Fault::Crash)
}

fn saved_run(first_seed: u64) -> String {
    let error = search::<0, true>()
        .seed(Seed(first_seed))
        .check(Guarantee::Linearizability)
        .unwrap_err();
    error.failure().unwrap().saved_run().unwrap().into()
}

#[test]
fn harmless_messages_do_not_hide_the_bug() {
    for first_seed in [1, 1_000, 2_000] {
        let saved = saved_run(first_seed);
        for changed in [search::<1, true>(), search::<2, true>()] {
            let result = changed.replay(&saved).check(Guarantee::Linearizability);
            assert!(matches!(result, Err(Error::Failed(_))), "{saved}{result:?}");
        }
    }
}

#[test]
fn store_that_answers_nothing_does_not_pass() {
    let result = search::<0, false>()
        .replay(&saved_run(1))
        .check(Guarantee::Linearizability);
    assert!(result.unwrap_err().to_string().contains("nothing was tested"));
}
