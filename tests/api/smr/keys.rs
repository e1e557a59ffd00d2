//! The requests of `KVStoreSMR` that concern its set of keys.

use kvs_zoo::prelude::*;

use super::cluster_of_each_protocol;

#[test]
fn queries_see_exactly_the_keys_that_were_put() -> Result<(), Error> {
    for (protocol, mut cluster) in cluster_of_each_protocol() {
        let mut alice = cluster.client("Alice");

        alice.put("b", "1")?;
        alice.put("a", "2")?;

        assert!(alice.exists("a")?, "{protocol}");
        assert!(!alice.exists("c")?, "{protocol}");
        assert_eq!(alice.size()?, 2, "{protocol}");
        assert_eq!(alice.list_keys()?, ["a", "b"], "{protocol}");
    }
    Ok(())
}

#[test]
fn clear_removes_all_keys() -> Result<(), Error> {
    for (protocol, mut cluster) in cluster_of_each_protocol() {
        let mut alice = cluster.client("Alice");
        alice.put("b", "1")?;
        alice.put("a", "2")?;

        alice.clear()?;

        assert!(!alice.exists("a")?, "{protocol}");
        assert_eq!(alice.size()?, 0, "{protocol}");
    }
    Ok(())
}
