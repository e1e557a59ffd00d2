//! `KVStoreSMR` applies all operations of a batch, or none.

use kvs_zoo::prelude::*;
use kvs_zoo::smr::{BatchOperation, BatchResult};
use kvs_zoo::values::KVStoreError;

use super::{cluster_of_each_protocol, key, value};

#[test]
fn batch_with_an_invalid_operation_changes_nothing() -> Result<(), Error> {
    for (protocol, mut cluster) in cluster_of_each_protocol() {
        let mut alice = cluster.client("Alice");
        alice.put("old", "1")?;

        let refused = alice.batch([
            BatchOperation::Delete(key("old")),
            BatchOperation::Put(key(""), value("no key")),
        ]);

        assert_eq!(refused, Err(Error::Refused(KVStoreError::InvalidKey)), "{protocol}");
        assert_eq!(
            alice.batch([BatchOperation::Get(key("old"))])?,
            [BatchResult::success(value("1"))],
            "{protocol}"
        );
    }
    Ok(())
}

#[test]
fn batch_applies_its_operations_in_order() -> Result<(), Error> {
    for (protocol, mut cluster) in cluster_of_each_protocol() {
        let mut alice = cluster.client("Alice");
        alice.put("old", "1")?;

        let results = alice.batch([
            BatchOperation::Put(key("new"), value("1")),
            BatchOperation::Delete(key("old")),
            BatchOperation::Delete(key("old")),
        ])?;

        assert_eq!(
            results,
            [BatchResult::DONE, BatchResult::DONE, BatchResult::NotFound],
            "{protocol}"
        );
        assert_eq!(alice.list_keys()?, ["new"], "{protocol}");
    }
    Ok(())
}
