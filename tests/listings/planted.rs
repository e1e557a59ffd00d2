//! The search finds the bugs of `planted.toml`.

use kvs_sim::explore::Hunt;
use serde::Deserialize;

use crate::known_seed::find_from;
use crate::{edited, panic_of};

#[derive(Deserialize)]
struct List {
    bug: Vec<Bug>,
}

#[derive(Deserialize)]
struct Bug {
    name: String,
    store: String,
    servers: u32,
    /// The seed of a run that shows the bug; None if the search is known to miss it.
    seed: Option<u64>,
    edits: Vec<Edit>,
}

#[derive(Deserialize)]
struct Edit {
    old: String,
    new: String,
}

impl Bug {
    fn hunt(&self) -> Hunt {
        let mut store = edited(&self.store, |text| {
            for Edit { old, new } in &self.edits {
                assert_eq!(text.matches(old).count(), 1, "{}: the listing must have `{old}` once", self.name);
                *text = text.replace(old, new);
            }
        });
        store.set("replicas", &self.servers.to_string()).unwrap();
        assert_eq!(store.validate(), Ok(()), "{}", self.name);
        Hunt::new(store)
    }
}

#[test]
fn each_bug_with_a_seed_is_found() {
    let mut missed = Vec::new();
    for bug in toml::from_str::<List>(include_str!("planted.toml")).unwrap().bug {
        let hunt = bug.hunt();
        let Some(seed) = bug.seed else { continue };
        match find_from(&bug.name, seed, 1..=1_000, |seed| hunt.run(seed)) {
            Some(finding) => assert_eq!(panic_of(Some(&finding.breach)), None, "{}", bug.name),
            None => missed.push(bug.name),
        }
    }
    assert!(missed.is_empty(), "the search misses {missed:?}");
}
