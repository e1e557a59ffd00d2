//! Plain data: the trait [`Data`] that a user's types need, its encoding, and the containers that nodes keep it in.
//!
//! - [`SortedMap`], [`SortedSet`], [`ChunkedMap`] and [`SharedVec`] are collections that are cheap to clone and iterate
//!   in the same order in every run.
//! - [`Erased`], [`Encoded`], [`Boxed`] and [`CustomPart`] hide a user's types, so that the simulator doesn't have to
//!   be generic over them.
//! - [`quotes`] formats keys and values so that they can be parsed again, and [`spelling`] corrects names.

mod boxed;
mod chunked;
mod custom_part;
mod encoded;
mod erased;
pub mod quotes;
mod shared;
mod sorted;
pub mod spelling;

use alloc::string::String;
use alloc::vec::Vec;
use core::any::type_name;
use core::fmt::Debug;

use serde::Serialize;
use serde::de::DeserializeOwned;

pub use self::boxed::{Boxable, Boxed};
pub use self::chunked::ChunkedMap;
pub use self::custom_part::CustomPart;
pub use self::encoded::Encoded;
pub use self::erased::{AnyData, Erased};
pub use self::shared::SharedVec;
pub use self::sorted::{MapEntry, MapIter, SortedMap, SortedSet};

/// The prefix of the panic message of [`fail`].
pub const BROKEN_CONTRACT: &str = "broken contract: ";

/// Aborts the current step and fails the run with `reason`. Call this when a user's type has broken the contract of a
/// trait that it implements.
///
/// # Panics
///
/// Always panics. A [`Guard`](crate::store::Guard) catches it.
#[expect(
    clippy::panic,
    clippy::needless_pass_by_value,
    reason = "callers make the reason for this call"
)]
pub fn fail(reason: String) -> ! {
    panic!("{BROKEN_CONTRACT}{reason}")
}

/// Plain data that can travel in messages and be stored on disks.
///
/// It is implemented automatically for types with `#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]`.
///
/// Failures show data as `Debug` prints it. The encoding is that of [postcard](https://docs.rs/postcard), which
/// supports neither `#[serde(untagged)]` nor `#[serde(flatten)]`. Use `BTreeMap` and `BTreeSet`: the order of a
/// `HashMap` differs from run to run.
pub trait Data: Clone + Debug + PartialEq + Serialize + DeserializeOwned + Send + Sync + 'static {}

impl<T: Clone + Debug + PartialEq + Serialize + DeserializeOwned + Send + Sync + 'static> Data for T {}

/// Encodes a value. Fails the run if its type can't be encoded.
pub fn to_bytes<T: Serialize>(value: &T) -> Vec<u8> {
    // Most messages and records fit, while an empty buffer would grow four times.
    append_bytes(Vec::with_capacity(128), value)
}

/// Like [`to_bytes`], at the end of a buffer.
pub fn append_bytes<T: Serialize>(buffer: Vec<u8>, value: &T) -> Vec<u8> {
    postcard::to_extend(value, buffer)
        .unwrap_or_else(|error| fail(format!("can't encode a `{}`: {error}", type_name::<T>())))
}

/// Decodes a value. Fails the run if the bytes are of another type.
pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> T {
    let name = type_name::<T>();
    match postcard::take_from_bytes(bytes) {
        Ok((value, [])) => value,
        Ok(_) => fail(format!(
            "can't decode a `{name}`: the value was saved with another, longer type"
        )),
        Err(error) => fail(format!("can't decode a `{name}`: {error}")),
    }
}

/// Encodes a value, together with its `Debug` text. Also checks that the bytes can be decoded, and fails the run if
/// not. Without that check, the only symptom would be that the receiver refuses the value.
pub fn encode<T: Data>(value: &T) -> Encoded {
    let bytes = to_bytes(value);
    decode::<T>(&bytes);
    Encoded {
        bytes: bytes.into(),
        text: format!("{value:?}").into(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[should_panic(expected = "can't decode a `u32`: the value was saved with another, longer type")]
    fn the_beginning_of_another_type_is_not_decoded() {
        decode::<u32>(&to_bytes(&(3_u32, Some(1_u32))));
    }
}
