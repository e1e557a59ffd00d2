//! The data that stores work with: operations, responses, clocks, and their encoding.
//!
//! Each block is both compiled and interpreted. It must have the same value both ways, or panic both ways.

use std::cmp::Ordering;

use kvs_process::model::transaction::TransactionOp;
use kvs_process::model::{
    Dot, KVSOperation, KVSResponse, KVStoreError, Key, KeyValue, Merge, ReplicaId, StateMachine, Value, VectorClock,
};
use kvs_process::process::NodeId;

use crate::tests::same_as_rustc;

same_as_rustc! { responses_are_constructed:
    { (KVSResponse::UNSUPPORTED, KVSResponse::found(None), KVSResponse::Refused(KVStoreError::Declined)) }
}

same_as_rustc! { state_machine_executes_each_operation:
    {
        // Each text is encoded as its length and its bytes.
        let (key, value): (Key, Value) = postcard::from_bytes(&[1, b'k', 1, b'v']).unwrap();
        let get = KVSOperation::Get(key.clone());
        let delete = KVSOperation::Delete(key.clone());
        let cas = KVSOperation::Cas(key.clone(), value.clone(), Value::default());
        let put = KVSOperation::Put(key, value);
        let begin = KVSOperation::Transaction(TransactionOp::Begin);
        let commit = KVSOperation::Transaction(TransactionOp::Commit);
        let abort = KVSOperation::Transaction(TransactionOp::Abort);

        // The compare-and-set meets a missing key, the expected value, and another value.
        let ops = [&cas, &put, &get, &cas, &cas, &delete, &get, &begin, &commit, &abort];
        let mut data = KeyValue::default();
        let kinds = ops.map(|op| (op.clone(), op.brief(), op.to_string(), op.is_write(), op.written() == op.key()));
        (kinds.to_vec(), ops.map(|op| (data.apply_command(op), data.clone())).to_vec())
    }
}

same_as_rustc! { vector_clocks_are_partially_ordered:
    {
        let [one, two] = [0, 1].map(|n| ReplicaId { node: NodeId(n), ..ReplicaId::default() });
        let mut a = VectorClock::default();
        let mut b = VectorClock::default();
        let mut c = VectorClock::default();

        // `a` and `b` become concurrent, and `c` comes after both.
        let changes = (a.bump(one), b.raise(two, 2), b.raise(one, 0), c.merge(&a), c.merge(&b), c.merge(&a));
        let orders = [(&a, &a), (&a, &b), (&a, &c), (&c, &b)].map(|(x, y)| {
            let rest = (x.has_seen(y), x.happened_before(y), x.is_concurrent(y), x.partial_cmp(y).map(Ordering::is_lt));
            (x < y, x <= y, x > y, x >= y, rest, x.covers(Dot { replica: two, count: 2 }))
        });
        (changes, orders.to_vec(), c)
    }
}

same_as_rustc! { keys_and_values_have_a_length_limit:
    {
        let long = "é".repeat(65);
        (Key::abridged(&long), Key::new(&long).ok(), Value::new(&long).ok(), Value::CHARS_MAX)
    }
}

same_as_rustc! { postcard_decodes_only_complete_values:
    {
        let b = postcard::to_allocvec(&(-300, "a".as_bytes())).unwrap();
        postcard::from_bytes::<(i32, String)>(&b).ok()
    }
    // This number takes two bytes, so its first byte alone is incomplete.
    { [1, 2].map(|n| postcard::take_from_bytes::<u16>(&[200, 1][..n]).ok().map(|item| item.0)).to_vec() }
}
