//! Random numbers for the comparisons with brute force, which need more cases than a property test can shrink.

use proptest::test_runner::{Config, RngSeed};

/// SplitMix64 (Steele, Lea and Flood, 2014).
pub(crate) struct Random(u64);

impl Random {
    pub(crate) fn new(seed: u64) -> Self {
        Self(seed)
    }

    /// Returns a number from 0 to `end`, exclusive.
    pub(crate) fn below(&mut self, end: u32) -> u32 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        u32::try_from((mixed ^ (mixed >> 31)) % u64::from(end)).expect("it is below the end")
    }

    pub(crate) fn index(&mut self, length: usize) -> usize {
        self.below(u32::try_from(length).expect("the list is short")) as usize
    }

    pub(crate) fn pick<T: Clone>(&mut self, options: &[T]) -> T {
        options[self.index(options.len())].clone()
    }

    pub(crate) fn one_in(&mut self, cases: u32) -> bool {
        self.below(cases) == 0
    }
}

/// Returns the seeds of a comparison.
pub(crate) fn seeds() -> std::ops::Range<u64> {
    0..crate::effort::effort(100_000, 500_000)
}

/// Returns the settings of a property test that tries the same cases in each run, and more with more effort.
pub(crate) fn fixed_cases(usual: u32) -> Config {
    let cases = crate::effort::effort(usual, 10 * usual);
    Config {
        cases,
        rng_seed: RngSeed::Fixed(0),
        failure_persistence: None,
        ..Config::default()
    }
}
