//! A key-value store for state machine replication. It is independent of the protocol that orders its commands.
//!
//! Each replica executes the decided slots in order: [`begin_slot`](KVStoreSMR::begin_slot) with the time decided for
//! the slot, then the slot's commands. **Equal slots lead to equal states**, equal snapshot bytes and equal
//! notifications, because the store has no other input: time comes from the log, iteration is in key order, and memory
//! use is computed by a formula.
//!
//! ```
//! use kvs_core::storage::smr::{KVStoreConfig, KVStoreSMR};
//! use kvs_process::model::{BatchOperation, BatchResult, Key, Queued, Value};
//! use kvs_process::time::{Span, Time};
//!
//! let mut store = KVStoreSMR::new_with_notifications(KVStoreConfig::default());
//! let changes = store.subscribe_to_changes(None).expect("there are notifications");
//! let key = Key::new("k")?;
//! let value = Value::new("x")?;
//!
//! store.begin_slot(1, Time::from_us(10), Time::ZERO);
//! let set = BatchOperation::PutFor(key.clone(), value.clone(), Span::from_secs(2));
//! let results = store.apply_commands(&[set, BatchOperation::Get(key.clone())]);
//! assert_eq!(results, [BatchResult::DONE, BatchResult::success(value)]);
//! assert!(matches!(store.take_notification(changes), Some(Queued::Change(_))));
//!
//! // The value expires when a slot with a later time begins.
//! store.begin_slot(2, Time::from_us(3_000_000), Time::ZERO);
//! assert_eq!(store.apply(&BatchOperation::Size), BatchResult::success(0));
//! # Ok::<(), kvs_process::model::TooLong>(())
//! ```

mod limits;
mod notifications;
mod options;
mod smr_impl;
mod snapshot;
mod state;
mod store;
pub mod subscriptions;
mod value_type;

pub use self::limits::{ENTRY_OVERHEAD, entry_size};
pub use self::notifications::{Backlog, NotificationBus};
pub use self::options::{Dates, Eviction, KVStoreConfig};
pub use self::snapshot::SnapshotError;
pub use self::state::{KVStoreState, ValueEntry};
pub use self::store::{KVStoreSMR, Metrics};
