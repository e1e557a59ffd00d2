//! The options of the components that several stores share: the built-in servers, and shards.
//!
//! The components themselves are in `kvs-core`. The options of a protocol or of a type of values are not here: they
//! implement [`StoreProtocol`](super::StoreProtocol) or [`ValueType`](super::ValueType).

pub mod group;
pub mod server;
pub mod sharding;
