//! Finds stores and guarantees. The book has a search of its own.

use kvs_process::store::{Catalog, Guarantee};

const FOUND_MAX: usize = 9;

/// Something that can be found.
pub struct Findable {
    /// Its kind: `Store` or `Guarantee`.
    pub kind: &'static str,
    /// Its name.
    pub title: String,
    /// A sentence about it.
    pub about: String,
    /// The page about it. None for a guarantee, whose meaning is all there is to read.
    pub address: Option<String>,
}

/// Returns everything that can be found.
pub fn entries(catalog: &Catalog) -> Vec<Findable> {
    let stores = catalog.stores().iter().map(|store| Findable {
        kind: "Store",
        title: store.title.into(),
        about: store.summary.into(),
        address: Some(format!("#{}", store.name)),
    });
    let guarantees = Guarantee::ALL.iter().map(|guarantee| Findable {
        kind: "Guarantee",
        title: guarantee.title().into(),
        about: guarantee.meaning().into(),
        address: None,
    });
    stores.chain(guarantees).collect()
}

/// Whether a word of the text begins like this. Both are in lower case.
fn has(text: &str, beginning: &str) -> bool {
    text.match_indices(beginning).any(|(index, _)| !text[..index].ends_with(char::is_alphanumeric))
}

/// Returns the entries with all words of the query: first those with the words in the title, then those with them in
/// the description.
pub fn find<'a>(entries: &'a [Findable], query: &str) -> Vec<&'a Findable> {
    let query = query.to_ascii_lowercase();
    let rank = |entry: &Findable| {
        let fields = [entry.title.to_ascii_lowercase(), entry.about.to_ascii_lowercase()];
        let last_field = |word| fields.iter().position(|field| has(field, word));
        query.split_whitespace().map(last_field).try_fold(0, |most, index| Some(most.max(index?)))
    };
    let mut found: Vec<_> = entries.iter().filter_map(|entry| Some((rank(entry)?, entry))).collect();
    found.sort_by_key(|(rank, _)| *rank);
    found.into_iter().map(|(_, entry)| entry).take(FOUND_MAX).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::test_library;

    #[test]
    fn finds_stores_and_guarantees() {
        let entries = entries(test_library().catalog());
        let first = |query: &str| find(&entries, query).first().map(|entry| (entry.kind, entry.title.as_str()));
        assert_eq!(first("raft"), Some(("Store", "Raft")));
        assert_eq!(first("LINEARIZABLE"), Some(("Guarantee", "Linearizable")));
        assert_eq!(first("no such words"), None);
    }
}
