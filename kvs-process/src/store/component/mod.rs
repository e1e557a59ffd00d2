//! The options of the components that several stores share.
//!
//! A [`ClusterConfig`](crate::store::ClusterConfig) holds them as plain data, so that recordings can encode them and
//! checks can read them. The components themselves are in `kvs-core`. The options of a protocol are not here: they
//! implement [`StoreProtocol`](crate::store::StoreProtocol).

pub mod engine;
pub mod group;
pub mod server;
pub mod sharding;
pub mod smr;
pub mod transactions;
pub mod values;
pub mod versioned;
