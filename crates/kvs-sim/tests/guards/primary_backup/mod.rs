//! Primary-backup and chain replication.

mod replication;
mod view_changes;
mod view_service;
