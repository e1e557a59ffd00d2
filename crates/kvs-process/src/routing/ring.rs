//! Consistent hashing on a ring of virtual nodes.
//!
//! The ring is the range of 64-bit hashes, wrapping around at the end. Each member (a shard) is hashed to many
//! positions, its *virtual nodes*. A key belongs to the member with the next virtual node on the ring.
//!
//! Karger et al., *Consistent Hashing and Random Trees*, STOC 1997; virtual nodes as in DeCandia et al., *Dynamo*, SOSP
//! 2007, section 4.2.
//!
//! **Guarantee**: when a member joins, keys move only to it. When a member leaves, only its keys move.

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt::Write;

use super::hash::{fnv1a64, fnv1a64_extend, mix64};
use crate::options::{CLUSTER, options};

options! {
    /// Options of a hash ring.
    #[derive(Copy)]
    pub struct RingOptions {
        /// How many places each shard has on the ring. More places spread the keys more evenly.
        #[option(CLUSTER.named("virtual-nodes", "Virtual nodes").between(1, 1_000))]
        pub virtual_nodes: u32 = 100,
    }
}

/// A hash ring. Members are numbered in the order in which they were given.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RingRouter {
    /// The virtual nodes of all members, sorted by position.
    points: Arc<[VirtualNode]>,
}

/// One of a member's places on the ring. It owns the positions after the previous virtual node, up to and including
/// its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct VirtualNode {
    /// The position on the ring.
    pub position: u64,
    /// The index of the member.
    pub member: u32,
}

impl RingRouter {
    /// Creates a ring from the names of its members.
    pub fn new<'a>(options: RingOptions, members: impl IntoIterator<Item = &'a str>) -> Self {
        let mut points = Vec::new();
        let mut digits = String::new();
        for (member, name) in (0..).zip(members) {
            // A virtual node is placed at the hash of a text such as `name#7`. The common prefix is hashed only once.
            let prefix_hash = fnv1a64(format!("{name}#").as_bytes());

            points.reserve(options.virtual_nodes as usize);
            for index in 0..options.virtual_nodes {
                digits.clear();
                // Writing to a string can't fail.
                let _ = write!(digits, "{index}");
                // Without `mix64`, texts that differ only in the last digit would land close together.
                let position = mix64(fnv1a64_extend(prefix_hash, digits.as_bytes()));
                points.push(VirtualNode { position, member });
            }
        }

        points.sort_unstable();
        Self { points: points.into() }
    }

    /// Returns the member whose virtual node is the first at or after `position`, or `None` if the ring is empty.
    pub fn owner(&self, position: u64) -> Option<u32> {
        let index = self.points.partition_point(|point| point.position < position);
        self.member_at(index)
    }

    /// Returns all virtual nodes, sorted by position.
    pub fn points(&self) -> &[VirtualNode] {
        &self.points
    }

    /// Compares who owns each range of hashes in the two rings. Yields one pair per range: its owner in this ring, and
    /// its owner in `other`. The same pair can occur many times.
    pub fn overlaps<'a>(&'a self, other: &'a Self) -> impl Iterator<Item = (u32, u32)> + 'a {
        // Owners change only at virtual nodes, so it is enough to visit the virtual nodes of both rings in order.
        let mut index = 0;
        let mut other_index = 0;
        core::iter::from_fn(move || {
            let upcoming = [self.position_at(index), other.position_at(other_index)];
            let arc_end = upcoming.into_iter().flatten().min()?;
            let owners = (self.member_at(index)?, other.member_at(other_index)?);

            while self.position_at(index) == Some(arc_end) {
                index += 1;
            }
            while other.position_at(other_index) == Some(arc_end) {
                other_index += 1;
            }
            Some(owners)
        })
    }

    fn position_at(&self, index: usize) -> Option<u64> {
        self.points.get(index).map(|point| point.position)
    }

    /// Returns the member of the virtual node at `index`. Past the last virtual node, the ring wraps to the first.
    fn member_at(&self, index: usize) -> Option<u32> {
        let point = self.points.get(index).or(self.points.first())?;
        Some(point.member)
    }
}
