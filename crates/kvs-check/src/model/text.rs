//! The sequential model of a text that clients get, put and append to.
//!
//! The search creates and compares many states, and appends make texts long. So the model works on fingerprints of a
//! fixed size instead of on the texts themselves.

use alloc::sync::Arc;
use alloc::vec::Vec;

use super::{FutureEvent, Lookahead, Model};

/// One key of a store of texts: get, put, append, delete. A missing key reads as the empty text.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TextModel;

/// An operation on a text.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum TextOp {
    /// A read that returned this text.
    Get(ObservedText),
    /// A write of this text.
    Put(TextFingerprint),
    /// An append of this text.
    Append(TextFingerprint),
}

/// The fingerprint of a text. Appending takes the same time for long and short texts.
///
/// Consists of the length and of two polynomial hashes modulo 2⁶¹ − 1, which have different bases. In a history of n
/// texts of length l, the probability that two different texts have equal fingerprints is below n²·l²/2¹²².
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct TextFingerprint {
    length: u32,
    digests: [u64; 2],
    /// Each of the two hash bases raised to the power of `length`, for computing the fingerprint of a concatenation.
    powers: [u64; 2],
}

const PRIME: u64 = (1 << 61) - 1;
/// The bases of the two polynomial hashes. They are arbitrary constants, taken from the fractional parts of √2 and √3.
const BASES: [u64; 2] = [0x6a09_e667_f3bc_c908 % PRIME, 0xbb67_ae85_84ca_a73b % PRIME];

#[expect(
    clippy::cast_possible_truncation,
    reason = "the product has at most 122 bits, so both halves have 61"
)]
fn multiply_mod_prime(a: u64, b: u64) -> u64 {
    // 2⁶¹ is 1 modulo the prime, so the high bits can simply be added to the low 61 bits.
    let product = u128::from(a) * u128::from(b);
    let low = (product & u128::from(PRIME)) as u64;
    let high = (product >> 61) as u64;
    reduce(low + high)
}

/// Returns `sum` modulo the prime. `sum` must be less than twice the prime.
fn reduce(sum: u64) -> u64 {
    if sum >= PRIME { sum - PRIME } else { sum }
}

fn extend_digests(digests: [u64; 2], byte: u8) -> [u64; 2] {
    // Add 1 to the byte, so that leading zero bytes change the digest, too.
    let lane = |i: usize| reduce(multiply_mod_prime(digests[i], BASES[i]) + u64::from(byte) + 1);
    [lane(0), lane(1)]
}

impl TextFingerprint {
    pub(crate) const EMPTY: Self = Self {
        length: 0,
        digests: [0; 2],
        powers: [1; 2],
    };

    /// A placeholder for any text that is overwritten before an operation reads it. No real text has this fingerprint.
    const UNSEEN: Self = Self {
        length: u32::MAX,
        digests: [0; 2],
        powers: [0; 2],
    };

    /// Returns the fingerprint of a text.
    pub fn new(text: &str) -> Self {
        let mut fingerprint = Self::EMPTY;
        for byte in text.bytes() {
            fingerprint.push(byte);
        }
        fingerprint
    }

    fn push(&mut self, byte: u8) {
        self.length = self.length.wrapping_add(1);
        self.digests = extend_digests(self.digests, byte);
        for (power, base) in self.powers.iter_mut().zip(BASES) {
            *power = multiply_mod_prime(*power, base);
        }
    }

    /// Returns the fingerprint of the concatenation of both texts.
    #[must_use]
    fn followed_by(&self, other: &Self) -> Self {
        if *self == Self::UNSEEN {
            return *self;
        }
        let lane = |i: usize| reduce(multiply_mod_prime(self.digests[i], other.powers[i]) + other.digests[i]);
        Self {
            length: self.length.wrapping_add(other.length),
            digests: [lane(0), lane(1)],
            powers: [
                multiply_mod_prime(self.powers[0], other.powers[0]),
                multiply_mod_prime(self.powers[1], other.powers[1]),
            ],
        }
    }
}

/// A text that was read: its fingerprint, and those of its prefixes.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ObservedText(Arc<IndexedText>);

#[derive(Debug, PartialEq, Eq, Hash)]
struct IndexedText {
    text: Arc<str>,
    fingerprint: TextFingerprint,
    /// The digests of the prefixes whose lengths are positive multiples of [`STRIDE`].
    prefix_digests: Vec<[u64; 2]>,
}

/// An `ObservedText` stores the digest of its prefix every this many bytes. The digest of any other prefix is computed
/// from the nearest shorter one.
const STRIDE: usize = 16;

impl ObservedText {
    /// Computes the fingerprints of a text.
    pub fn new(text: &str) -> Self {
        let mut fingerprint = TextFingerprint::EMPTY;
        let mut prefix_digests = Vec::new();
        for (length, byte) in (1..).zip(text.bytes()) {
            fingerprint.push(byte);
            if length % STRIDE == 0 {
                prefix_digests.push(fingerprint.digests);
            }
        }
        Self(Arc::new(IndexedText {
            text: text.into(),
            fingerprint,
            prefix_digests,
        }))
    }

    fn begins_with(&self, prefix: &TextFingerprint) -> bool {
        let length = prefix.length as usize;
        let Some(bytes) = self.0.text.as_bytes().get(..length) else {
            return false;
        };
        let strides = length / STRIDE;
        let mut digests = strides
            .checked_sub(1)
            .map_or([0; 2], |last| self.0.prefix_digests[last]);
        for byte in &bytes[strides * STRIDE..] {
            digests = extend_digests(digests, *byte);
        }
        digests == prefix.digests
    }
}

impl Model for TextModel {
    type State = TextFingerprint;
    type Op = TextOp;

    fn initial(&self) -> TextFingerprint {
        TextFingerprint::EMPTY
    }

    fn step(&self, state: &TextFingerprint, op: &TextOp) -> Option<TextFingerprint> {
        match op {
            TextOp::Get(observed) => (*state == observed.0.fingerprint).then_some(*state),
            TextOp::Put(text) => Some(*text),
            TextOp::Append(text) => Some(state.followed_by(text)),
        }
    }

    fn is_read(&self, op: &TextOp) -> bool {
        matches!(op, TextOp::Get(_))
    }

    fn absorbs(&self, op: &TextOp, _before: &TextOp) -> bool {
        matches!(op, TextOp::Put(_))
    }

    /// Checks the current text against the upcoming reads. Appends only extend the text, so the result of every later
    /// read must begin with either the current text or the text of a put that was called before the read returned.
    fn look_ahead<'a>(
        &self,
        state: TextFingerprint,
        remaining: impl Iterator<Item = FutureEvent<'a, TextOp>>,
    ) -> Lookahead<TextFingerprint> {
        /// The number of upcoming reads to examine. A wrong state is usually exposed by one of the first few.
        const READS_MAX: usize = 16;

        let mut puts: Vec<&TextFingerprint> = Vec::new();
        // Whether any read that has been called so far could have seen the current text.
        let mut may_be_seen = false;
        let mut reads = 0;
        for event in remaining {
            match event {
                FutureEvent::Called(TextOp::Put(text)) | FutureEvent::Open(TextOp::Put(text)) => puts.push(text),
                FutureEvent::Called(TextOp::Get(observed)) => may_be_seen |= observed.begins_with(&state),
                FutureEvent::Returned(TextOp::Get(observed)) => {
                    if reads == READS_MAX {
                        break;
                    }
                    reads += 1;
                    if observed.begins_with(&state) {
                        continue;
                    }

                    // The read's result doesn't begin with the current text, which is only possible if a put replaced
                    // that text first.
                    if !puts.iter().any(|text| observed.begins_with(text)) {
                        return Lookahead::DeadEnd;
                    }
                    if !may_be_seen {
                        return Lookahead::Unseen(TextFingerprint::UNSEEN);
                    }
                }
                FutureEvent::Called(_) | FutureEvent::Open(_) | FutureEvent::Returned(_) => {}
            }
        }
        Lookahead::Possible(state)
    }

    fn determines_state(&self, op: &TextOp) -> bool {
        matches!(op, TextOp::Put(_))
    }

    fn helps(&self, helper: &TextOp, op: &TextOp) -> bool {
        match (helper, op) {
            (TextOp::Get(_), _) | (_, TextOp::Put(_) | TextOp::Append(_)) => false,
            // A put or append can only be part of a read's result if its text is no longer than that result.
            (TextOp::Put(text) | TextOp::Append(text), TextOp::Get(observed)) => {
                text.length <= observed.0.fingerprint.length
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn concatenated_parts_equal_the_whole_text() {
        let whole = TextFingerprint::new("x 0 0 yx 1 0 y\0");
        for cut in 0..15 {
            let (left, right) = "x 0 0 yx 1 0 y\0".split_at(cut);
            assert_eq!(
                TextFingerprint::new(left).followed_by(&TextFingerprint::new(right)),
                whole
            );
        }
        assert_ne!(TextFingerprint::new("\0"), TextFingerprint::new("\0\0"));
        assert_ne!(TextFingerprint::new("ab"), TextFingerprint::new("ba"));
        assert_eq!(TextFingerprint::new(""), TextFingerprint::EMPTY);
    }

    #[test]
    fn text_begins_with_each_of_its_prefixes() {
        let text: alloc::string::String = (b'a'..=b'z').cycle().take(1_000).map(char::from).collect();
        let observed = ObservedText::new(&text);
        for end in [0, 1, STRIDE - 1, STRIDE, STRIDE + 1, 2 * STRIDE, 999, 1_000] {
            assert!(observed.begins_with(&TextFingerprint::new(&text[..end])), "{end}");
        }
        assert!(!observed.begins_with(&TextFingerprint::new("b")));
        assert!(!observed.begins_with(&TextFingerprint::new(&(text + "m"))));
    }
}
