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

#[test]
fn saved_run_is_the_run_of_the_report() {
    let steps = |error: &Error| {
        let report = error.to_string();
        let indented = report.lines().filter(|line| line.starts_with(' '));
        indented.map(String::from).collect::<Vec<_>>()
    };
    let found = search::<0, true>().check(Guarantee::Linearizability).unwrap_err();

    let replay = search::<0, true>().replay(found.failure().unwrap().saved_run().unwrap());
    let replayed = replay.check(Guarantee::Linearizability).unwrap_err();

    assert!(steps(&found).len() > 3, "{found}");
    assert_eq!(steps(&replayed), steps(&found));
}

#[test]
fn run_without_early_timers_keeps_its_times() {
    let search = search::<0, true>().without(Fault::EarlyTimer);

    let error = search.check(Guarantee::Linearizability).unwrap_err();

    assert!(error.to_string().contains(" ms "), "{error}");
}

/// Like [`Forwarder`], but a request goes through the last server first.
#[derive(Clone, Debug)]
struct Detour(KeyValue);

impl Process for Detour {
    type Message = Option<(RequestId, KVSOperation)>;
    type Timer = ();
    type Options = ();

    fn boot(_: &mut Context<'_, Self>) -> Self {
        Self(KeyValue::default())
    }

    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Context<'_, Self>) {
        cx.send(NodeId(2), Some((id, op)));
    }

    fn on_message(&mut self, _: NodeId, message: Self::Message, cx: &mut Context<'_, Self>) {
        match message {
            Some((id, op)) if cx.me() == NodeId(0) => cx.reply(id, self.0.apply_command(&op)),
            _ => cx.send(NodeId(0), message),
        }
    }
}

#[test]
fn further_hop_does_not_hide_the_bug() {
    for first_seed in [1, 1_000, 2_000] {
        let saved = saved_run(first_seed);

        let replay = hunt(&Servers::<Detour>::new(3)).without(Fault::Crash).replay(&saved);
        let result = replay.check(Guarantee::Linearizability);

        assert!(matches!(result, Err(Error::Failed(_))), "{saved}{result:?}");
    }
}
