//! The types that belong to [`KVStoreSMR`](crate::values::KVStoreSMR): batches, notifications, metrics and snapshots.
//!
//! This state machine runs on any backend that orders requests. It can't be [`Sharded`](crate::backend::Sharded),
//! because a batch could use keys of several shards. Its clock advances with the requests in the log, so a read of an
//! expired value always goes through the log, regardless of the read mode.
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
