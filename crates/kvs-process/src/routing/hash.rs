//! The hash function that places keys and virtual nodes. It must never change: servers and clients of different builds
//! must agree on it.

use crate::model::Key;

const FNV_OFFSET_BASIS: u64 = 0xcbf2_9ce4_8422_2325;
const FNV_PRIME: u64 = 0x0000_0100_0000_01b3;

/// Returns the hash by which a key is assigned to a shard.
pub fn position_of(key: &Key) -> u64 {
    mix64(fnv1a64(key.as_str().as_bytes()))
}

/// Computes the 64-bit FNV-1a hash. Fowler, Noll, Vo: <http://www.isthe.com/chongo/tech/comp/fnv/>.
pub(super) const fn fnv1a64(bytes: &[u8]) -> u64 {
    fnv1a64_extend(FNV_OFFSET_BASIS, bytes)
}

/// Feeds more bytes into an FNV-1a hash.
pub(super) const fn fnv1a64_extend(mut hash: u64, bytes: &[u8]) -> u64 {
    let mut index = 0;
    while index < bytes.len() {
        hash = (hash ^ bytes[index] as u64).wrapping_mul(FNV_PRIME);
        index += 1;
    }
    hash
}

/// The finalizer of MurmurHash3: each input bit flips each output bit with probability one half.
pub(super) const fn mix64(mut hash: u64) -> u64 {
    hash = (hash ^ (hash >> 33)).wrapping_mul(0xff51_afd7_ed55_8ccd);
    hash = (hash ^ (hash >> 33)).wrapping_mul(0xc4ce_b9fe_1a85_ec53);
    hash ^ (hash >> 33)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn matches_the_published_values() {
        assert_eq!(fnv1a64(b""), 0xcbf2_9ce4_8422_2325);
        assert_eq!(fnv1a64(b"a"), 0xaf63_dc4c_8601_ec8c);
        assert_eq!(fnv1a64(b"foobar"), 0x8594_4171_f739_67e8);
        assert_eq!(mix64(1), 0xb456_bcfc_34c2_cb2c);
    }
}
