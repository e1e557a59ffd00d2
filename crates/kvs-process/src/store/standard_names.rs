//! Assigns the short *standard names* that every node has. See [`Names`](super::Names) for the other kinds of names.
//!
//! If shards have several nodes, the name of a server begins with the letter of its shard.
//!
//! | role              | usual name | in shard B |
//! |-------------------|------------|------------|
//! | server or replica | `S1`       | `B1`       |
//! | proposer          | `L1`       | `BL1`      |
//! | acceptor          | `A1`       | `BA1`      |
//! | proxy             | `P1`       | `BP1`      |
//! | view service      | `VS`       | `BVS`      |
//! | timestamp server  | `T1`       |            |
//! | client            | `C1`       |            |
//!
//! A store can replace the `S` with [another letter](super::StoreInfo::letter).

use alloc::string::String;
use alloc::vec::Vec;

use super::shards::shard_letter;
use super::{ClusterConfig, Role};
use crate::data::SortedMap;

/// Returns the standard names of all nodes, in the order of their IDs.
pub(super) fn assign(config: &ClusterConfig) -> Vec<String> {
    let uses_shard_letters = config.shard_size().is_some_and(|size| size > 1);
    // Servers are numbered separately for each role within each shard.
    let mut counts: SortedMap<(Role, Option<char>), u32> = SortedMap::new();

    let mut names = Vec::with_capacity(config.servers as usize + config.clients as usize);
    for server in config.server_ids() {
        let role = config.role(server);
        let shard = if uses_shard_letters {
            config.shard_index(server).map(shard_letter)
        } else {
            None
        };
        let count = counts.entry((role, shard)).or_default();
        *count += 1;
        names.push(server_name(config, role, shard, *count));
    }
    names.extend((1..=config.clients).map(|number| format!("C{number}")));
    names
}

fn server_name(config: &ClusterConfig, role: Role, shard: Option<char>, number: u32) -> String {
    let prefix = shard.map(String::from).unwrap_or_default();
    match role {
        Role::ViewService => format!("{prefix}VS"),
        Role::TimestampServer => String::from("T1"),
        // Proposers get `L` for "leader", because `P` is taken by proxies.
        Role::Proposer => format!("{prefix}L{number}"),
        Role::Acceptor => format!("{prefix}A{number}"),
        Role::Proxy => format!("{prefix}P{number}"),
        _ => match shard {
            // `C1` is a client, so the replicas of shard C get an extra `R`.
            Some('C') => format!("CR{number}"),
            Some(shard) => format!("{shard}{number}"),
            None => format!("{}{number}", config.info().letter),
        },
    }
}
