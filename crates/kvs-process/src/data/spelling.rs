//! Guesses which name a user meant to type.

use alloc::string::String;

/// The fewest characters that count as the beginning of a name.
const PREFIX_MIN: usize = 3;

/// Returns a hint such as ``did you mean `raft`?``, if a known name is a few typos away from `typed`, or begins alike.
pub fn did_you_mean<'a>(typed: &str, known: impl IntoIterator<Item = &'a str>) -> Option<String> {
    let typed = typed.to_lowercase();
    let (_, name) = known
        .into_iter()
        .filter_map(|name| Some((difference(&typed, name)?, name)))
        .min()?;
    Some(format!("did you mean `{name}`?"))
}

/// Returns the number of edits between two names, or None if they aren't similar.
fn difference(typed: &str, name: &str) -> Option<usize> {
    #[cfg(feature = "std")]
    {
        const LETTERS_PER_TYPO: usize = 3;
        let typos = strsim::osa_distance(typed, name);
        if typos <= name.len() / LETTERS_PER_TYPO {
            return Some(typos);
        }
    }
    let begins_alike = name.starts_with(typed) || typed.starts_with(name);
    (begins_alike && typed.len().min(name.len()) >= PREFIX_MIN).then(|| typed.len().abs_diff(name.len()))
}
