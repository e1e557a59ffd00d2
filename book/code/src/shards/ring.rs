//! Consistent hashing: servers and keys are hashed to positions on a ring.
//!
//! Each server has one or more places on the ring (virtual nodes). A key belongs to the next place clockwise, and the
//! keys of one place form a shard. Adding a server therefore moves only the keys just before its places.

use kvs_zoo::NodeId;
use serde::Deserialize;

/// The places on the ring, clockwise, each with its server.
#[derive(Clone, Debug, Deserialize)]
pub struct Ring(Vec<(u64, NodeId)>);

impl Ring {
    // ANCHOR: ring
    /// Gives each server its places. They depend only on its own name, and not on the other servers.
    pub fn new(servers: &[NodeId], places_each: u32) -> Self {
        let mut places = Vec::new();
        for &server in servers {
            for place in 0..places_each {
                places.push((hash(&format!("S{}#{place}", server.index() + 1)), server));
            }
        }
        places.sort_unstable();
        Self(places)
    }

    /// Returns the number of the next place clockwise from the key. After the last place comes the first.
    pub fn shard_of(&self, key: &str) -> usize {
        let position = hash(key);
        self.0.partition_point(|(place, _)| *place < position) % self.0.len()
    }
    // ANCHOR_END: ring

    /// Returns the server at that place.
    pub fn server_of(&self, key: &str) -> NodeId {
        self.0[self.shard_of(key)].1
    }

    /// Returns the server of each place.
    pub fn servers(&self) -> impl Iterator<Item = NodeId> {
        self.0.iter().map(|(_, server)| *server)
    }
}

/// Computes FNV-1a, and stirs the result as MurmurHash3 does, so that similar texts land far apart.
fn hash(text: &str) -> u64 {
    let mut hash: u64 = 0xcbf2_9ce4_8422_2325;
    for byte in text.bytes() {
        hash = (hash ^ u64::from(byte)).wrapping_mul(0x100_0000_01b3);
    }
    hash = (hash ^ (hash >> 33)).wrapping_mul(0xff51_afd7_ed55_8ccd);
    hash = (hash ^ (hash >> 33)).wrapping_mul(0xc4ce_b9fe_1a85_ec53);
    hash ^ (hash >> 33)
}
