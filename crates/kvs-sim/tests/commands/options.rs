//! Which options of the replicated state machine (the store `smr`) go together.

use crate::helpers::parse_error;
use crate::support::parse_schedule;

#[test]
fn reads_with_a_lease_are_refused() {
    for store in ["smr", "linearizable"] {
        let error = parse_error(&format!("zoo {store} reads=lease"));

        assert!(error.contains("reads must be log or local"), "{error}");
    }
}

#[test]
fn compatible_options_are_accepted() {
    for options in ["reads=local eviction=lru", "max-entries=1 eviction=lru"] {
        parse_schedule(&format!("zoo smr {options}")).expect(options);
    }
}
