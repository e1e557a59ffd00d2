//! The coin that breaks ties in Rabia's agreement.
//!
//! A replica tosses the coin when all the votes that it has received are `?`, which means "I saw no majority". The coin
//! is *common*: every replica gets the same result, so all that toss it enter the next phase with the same value.

use kvs_process::options::choices;
use xxhash_rust::xxh64::xxh64;

choices! {
    /// The coin that a replica tosses if all votes received are `?`.
    pub enum Coin {
        /// The common coin, which shows the same at all replicas.
        Common = ("common", "Common"),
        /// The replica's own coin.
        Private = ("private", "Private"),
    }
}

/// Returns the common coin's result for a phase of a slot: one bit of a hash, so replicas agree on it without messages.
///
/// `epoch` identifies the set of replicas. This store never changes that set, so it always passes the same epoch.
pub fn common_coin(shared_seed: u32, epoch: u32, slot: u64, phase: u32) -> bool {
    let mut bytes = [0; 20];
    bytes[..4].copy_from_slice(&shared_seed.to_le_bytes());
    bytes[4..8].copy_from_slice(&epoch.to_le_bytes());
    bytes[8..16].copy_from_slice(&slot.to_le_bytes());
    bytes[16..].copy_from_slice(&phase.to_le_bytes());
    xxh64(&bytes, 0) & 1 == 1
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn common_coin_is_fair_and_tosses_are_independent() {
        let tosses =
            |seed| (0..100).flat_map(move |slot| (1..=100).map(move |phase| common_coin(seed, 1, slot, phase)));
        let ones = tosses(7).filter(|shows_one| *shows_one).count();
        assert!((4_800..=5_200).contains(&ones), "{ones} of 10000");
        let alike = tosses(7).zip(tosses(8)).filter(|(one, other)| one == other).count();
        assert!((4_800..=5_200).contains(&alike), "{alike} of 10000");
    }
}
