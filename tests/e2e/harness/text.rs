//! Helpers for the texts that tests read from a page.

#[track_caller]
pub(crate) fn assert_contains(text: &str, words: &str) {
    assert!(text.contains(words), "`{words}` is not in `{text}`");
}

#[track_caller]
pub(crate) fn assert_starts_with(text: &str, words: &str) {
    assert!(text.starts_with(words), "`{text}` doesn't start with `{words}`");
}

/// Returns the part of an address after its `#`.
pub(crate) fn fragment_of(address: &str) -> &str {
    let (_, fragment) = address.split_once('#').expect("the address has a fragment");
    fragment
}
