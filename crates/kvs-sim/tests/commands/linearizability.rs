//! The linearizability checker on hand-written histories with commands beyond put, get and delete.

use kvs_check::Verdict;
use kvs_core::storage::smr::{Eviction, KVStoreConfig, KVStoreSMR};
use kvs_process::model::{BatchResult, KVSOperation, KVSResponse, KVStoreError, Key, StateMachine};
use kvs_process::time::Span;

use super::history::HistoryBuilder;
use super::{batch, found, get, key, not_found, put, set, value};

const BROKEN: Verdict<()> = Verdict::Broken(());

/// An operation with its response.
type Step = (KVSOperation, KVSResponse);

/// Judges operations that run one after the other.
fn verdict(steps: &[Step]) -> Verdict<()> {
    HistoryBuilder::sequential(steps).verdict(KVStoreConfig::default())
}

#[test]
fn reader_must_not_see_half_of_a_batch() {
    const WRITER: u32 = 1;
    const READER: u32 = 2;
    let mut history = HistoryBuilder::default();
    let write = history.call(WRITER, 1, batch(&[set("a", "1"), set("b", "1")]));
    let read_a = history.call(READER, 1, get("a"));
    history.reply(read_a, found("1"));
    let read_b = history.call(READER, 2, get("b"));
    history.reply(read_b, not_found());

    let while_open = history.verdict(KVStoreConfig::default());
    history.reply(write, KVSResponse::Batch([BatchResult::DONE, BatchResult::DONE].into()));
    let after_reply = history.verdict(KVStoreConfig::default());

    assert_eq!(while_open, BROKEN);
    assert_eq!(after_reply, BROKEN);
}

#[test]
fn refused_put_must_have_no_effect() {
    let reading = |text: &str| {
        [
            (put("a", "1"), KVSResponse::PutOk),
            (put("a", "2"), KVSResponse::Refused(KVStoreError::StoreFull)),
            (get("a"), found(text)),
        ]
    };

    assert_eq!(verdict(&reading("1")), Verdict::Holds);
    assert_eq!(verdict(&reading("2")), BROKEN);
}

#[test]
fn failed_batch_must_be_rolled_back() {
    let mut store = KVStoreSMR::default();
    // The second command fails because of its empty key.
    let failing = batch(&[set("a", "2"), set("", "2"), set("b", "2")]);
    let ops = [put("a", "1"), failing, get("a"), KVSOperation::Size];
    let rolled_back = ops.map(|op| (op.clone(), store.apply_command(&op)));
    let mut torn = rolled_back.clone();
    torn[2] = (get("a"), found("2"));

    assert_eq!(verdict(&rolled_back), Verdict::Holds);
    assert_eq!(verdict(&torn), BROKEN);
}

#[test]
fn key_lists_and_sizes_must_match_the_writes() {
    let steps = |keys: &[&str], size| {
        let keys: Vec<Key> = keys.iter().map(|name| key(name)).collect();
        [
            (put("b", "1"), KVSResponse::PutOk),
            (put("a", "1"), KVSResponse::PutOk),
            (KVSOperation::ListKeys, KVSResponse::Keys(keys.into())),
            (KVSOperation::Size, KVSResponse::Size(size)),
            (KVSOperation::Clear, KVSResponse::Cleared),
            (KVSOperation::Exists(key("a")), KVSResponse::Exists(false)),
        ]
    };

    assert_eq!(verdict(&steps(&["a", "b"], 2)), Verdict::Holds);
    assert_eq!(verdict(&steps(&["a"], 2)), BROKEN, "the list lacks a key");
    assert_eq!(verdict(&steps(&["a", "b"], 1)), BROKEN, "the size is too small");
}

fn put_with_ttl(name: &str, text: &str) -> KVSOperation {
    KVSOperation::PutFor(key(name), value(text), Span::from_ms(1))
}

#[test]
fn value_with_a_ttl_may_disappear() {
    let steps = [(put_with_ttl("k", "x"), KVSResponse::PutOk), (get("k"), not_found())];

    assert_eq!(verdict(&steps), Verdict::Holds);
}

#[test]
fn value_without_a_ttl_may_disappear_only_from_a_store_that_evicts() {
    let history = HistoryBuilder::sequential(&[(put("k", "x"), KVSResponse::PutOk), (get("k"), not_found())]);
    let evicts = KVStoreConfig {
        eviction: Eviction::LruLogged,
        ..KVStoreConfig::default()
    };

    assert_eq!(history.verdict(evicts), Verdict::Holds);
    assert_eq!(history.verdict(KVStoreConfig::default()), BROKEN);
}

#[test]
fn expired_value_must_not_reappear() {
    let steps = [
        (put_with_ttl("k", "x"), KVSResponse::PutOk),
        (get("k"), not_found()),
        (get("k"), found("x")),
    ];

    assert_eq!(verdict(&steps), BROKEN);
}
