//! One short run for each guard (a condition in the code of a store) that the random runs don't reliably check.
//!
//! Retries, resends and anti-entropy repair much of what a broken guard does. So these tests switch off or slow down
//! whatever would hide the guard, and they also check what a server must *not* send.

mod anti_entropy;
mod clerk;
mod clients;
mod dependencies;
mod handoffs;
mod journal;
mod lattices;
mod lost_shards;
mod misrouted;
mod paxos;
mod primary_backup;
mod rabia;
mod routing;
mod rumors;
mod run;
mod subscriptions;
mod tombstones;
