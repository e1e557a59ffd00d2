//! One short run for each guard of a store that the random runs don't reliably check.
//!
//! Retries, resends and anti-entropy repair much of what a broken guard does. So these tests switch off or slow down
//! whatever would hide the guard, and they also check what a server must *not* send.

mod anti_entropy;
mod clerk;
mod clients;
mod dependencies;
mod forwarding;
mod handoffs;
mod journal;
mod lattices;
mod lost_shards;
mod paxos;
mod primary_backup;
mod rabia;
mod routers;
mod rumors;
mod run;
mod subscriptions;
mod tombstones;
