//! A search says so if its runs test nothing, for example because the store never returns a value.

use kvs_zoo::Hunt;
use kvs_zoo::backend::Local;
use kvs_zoo::prelude::*;

use crate::assert_starts_with;

const FORGETS: u8 = 0;
const REFUSES: u8 = 1;
const IGNORES: u8 = 2;

/// Confirms each put, and has an excuse for each get that would find a value.
#[derive(Clone, Debug)]
struct Miser<const EXCUSE: u8>(KeyValue);

impl<const EXCUSE: u8> Process for Miser<EXCUSE> {
    type Message = ();
    type Timer = ();
    type Options = ();

    fn boot(_: &mut Context<'_, Self>) -> Self {
        Self(KeyValue::default())
    }

    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Context<'_, Self>) {
        note!("got {op}");
        let reply = self.0.apply_command(&op);
        match EXCUSE {
            _ if reply.values().is_none_or(<[_]>::is_empty) => cx.reply(id, reply),
            FORGETS => cx.reply(id, KeyValue::default().apply_command(&op)),
            REFUSES => cx.refuse(id),
            _ => {}
        }
    }

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<'_, Self>) {}
}

fn miser<const EXCUSE: u8>() -> Hunt {
    let store = Servers::<Miser<EXCUSE>>::new(1);
    hunt(&store).runs(20).without_faults()
}

#[test]
fn a_store_that_never_returns_a_value_does_not_pass() {
    for (excuse, result) in [
        ("forgets", miser::<FORGETS>().check(Guarantee::MonotonicReads)),
        ("refuses", miser::<REFUSES>().check(Guarantee::Linearizability)),
        ("ignores", miser::<IGNORES>().check(Guarantee::Linearizability)),
    ] {
        assert_eq!(
            result.unwrap_err().to_string(),
            "no read returned a value in any run, so nothing was tested",
            "a store that {excuse}"
        );
    }
}

#[test]
fn a_process_without_invariant_and_status_has_only_its_assertions() {
    let error = miser::<FORGETS>().check_invariants().unwrap_err().to_string();
    assert!(error.starts_with("there is no invariant to check"), "{error}");
    miser::<FORGETS>().check_assertions().unwrap();
}

#[test]
fn the_report_has_each_note_of_its_run_once() {
    let report = miser::<FORGETS>()
        .check(Guarantee::Linearizability)
        .unwrap_err()
        .to_string();

    let (_, notes) = report.split_once("Your notes in this run:\n").unwrap();
    let [put, get, "", ..] = notes.lines().collect::<Vec<_>>()[..] else {
        panic!("{report}")
    };
    assert_starts_with(put, "  S1: got put");
    assert_starts_with(get, "  S1: got get");
}

#[test]
fn pass_that_has_tested_nothing_is_an_error() {
    let store = KVSServer::<KeyValue, _, _>::new(Local, Sticky);
    for result in [
        hunt(&store).runs(0).check(Guarantee::Linearizability).map(drop),
        hunt(&store).requests(0).check(Guarantee::Linearizability).map(drop),
        Cluster::new(&store, Seed(1)).unwrap().check(Guarantee::Linearizability),
    ] {
        assert!(
            matches!(&result, Err(Error::Invalid(why)) if why.contains("nothing")),
            "{result:?}"
        );
    }
}
