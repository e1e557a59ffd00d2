//! The types that belong to [`KVStoreSMR`](crate::values::KVStoreSMR): batches, notifications, metrics and snapshots.
//!
//! It runs on each backend that orders requests, but not on [`Sharded`](crate::backend::Sharded) ones: a batch can use
//! any keys. Its time advances with the requests in the log. So a read of an expired value goes through the log in any
//! read mode.
//!
//! ```
//! use kvs_zoo::backend::Raft;
//! use kvs_zoo::prelude::*;
//! use kvs_zoo::values::KVStoreSMR;
//!
//! let mut cluster = Cluster::new(&KVSServer::<KVStoreSMR, _, _>::new(Raft, Leader), Seed(1))?;
//! cluster.client("Alice").put("x", "1")?;
//! cluster.settle()?;
//!
//! let mut restored = KVStoreSMR::default();
//! restored.deserialize_state(&cluster.snapshot(NodeId(0))?).unwrap();
//! assert_eq!(restored.size(), 1);
//! # Ok::<(), Error>(())
//! ```

pub use kvs_core::storage::smr::{Eviction, KVStoreConfig, Metrics, SnapshotError};
pub use kvs_process::message::Notice;
pub use kvs_process::model::{
    BatchData, BatchOperation, BatchResult, Cause, ChangeNotification, ChangePosition, PublishedChange, Queued,
};
