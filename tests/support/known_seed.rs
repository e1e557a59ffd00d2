//! Replays a known counterexample in place of searching for it again.

use std::io::Write;
use std::ops::RangeInclusive;

/// Returns what a search through `seeds` finds, and tries the seed `known` first.
///
/// After a change to a store or to the search, that seed may give another run. Then the test only takes longer, and
/// prints the new seed of the case `name`.
pub(crate) fn find_from<T>(
    name: &str,
    known: u64,
    mut seeds: RangeInclusive<u64>,
    run: impl Fn(u64) -> Option<T>,
) -> Option<T> {
    assert!(
        seeds.contains(&known),
        "{name}: a search through {seeds:?} doesn't reach the seed {known}"
    );
    run(known).or_else(|| {
        let (seed, found) = seeds.find_map(|seed| Some((seed, run(seed)?)))?;
        #[expect(clippy::explicit_write, reason = "a passing test hides the output of `eprintln!`")]
        writeln!(std::io::stderr(), "{name}: replace the known seed {known} with {seed}").unwrap();
        Some(found)
    })
}
