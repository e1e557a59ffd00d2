//! The typed traits for state machines and whole protocols, and their adapters to the [erased ones](crate::custom).
//!
//! The crate `kvs-zoo` re-exports them, with examples. They are here so that the catalog can run the
//! [`examples`](crate::examples), which are written with them.

#[doc(hidden)]
pub mod host;
mod machine;
mod process;
mod simulated;

pub use crate::data::{BROKEN_CONTRACT, Data, Random, decode, encode, fail, span, to_bytes};
pub use machine::{
    KVSOperation, KVSResponse, KeyValue, StateMachine, from_answer, from_op, is_key_value, to_answer, to_op,
};
pub use process::{Context, Process, RequestId, Setting};
pub use simulated::process_of;
pub(crate) use simulated::{Setup, new_server};
