//! What the doors ask of a user's types, and how these are encoded.

use kvs_core::custom::Encoded;
pub use kvs_core::data::{Data, Random};
pub(crate) use kvs_core::data::{decode, encode, to_bytes};

use crate::guard::fail;

/// Encodes a replica's state, and checks that decoding restores it.
pub(crate) fn encode_state<T: Data>(state: &T) -> Encoded {
    let encoded = encode(state);
    let restored: T = decode(&encoded.bytes);
    if restored != *state {
        fail(format!("the state doesn't survive serialization:\n  before: {state:?}\n  after:  {restored:?}"));
    }
    encoded
}

pub(crate) fn decode_or_default<T: Data + Default>(state: Option<&Encoded>) -> T {
    state.map_or_else(T::default, |state| decode(&state.bytes))
}

/// The seed of all randomness in a run. Equal seeds give equal runs, on every platform.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Seed(pub u64);
