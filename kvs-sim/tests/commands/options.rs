//! Which options of the replicated state machine (the store `smr`) go together.

use crate::helpers::parse_error;
use crate::support::parse_schedule;

#[test]
fn contradictory_options_get_clear_errors() {
    let refusals = [
        (
            "expiry=local expiration=off",
            "`expiry` has no effect without `expiration=on`",
        ),
        (
            "touches=local reads=local",
            "`touches` has no effect without `eviction=lru`",
        ),
        (
            "touches=local eviction=lru",
            "`touches` has no effect without `reads=local`",
        ),
    ];

    for (options, sentence) in refusals {
        let error = parse_error(&format!("zoo smr {options}"));

        assert!(error.contains(sentence), "{options}: {error}");
    }
}

#[test]
fn reads_with_a_lease_are_refused() {
    for store in ["smr", "linearizable"] {
        let error = parse_error(&format!("zoo {store} reads=lease"));

        assert!(error.contains("reads must be log or local"), "{error}");
    }
}

#[test]
fn compatible_options_are_accepted() {
    for options in [
        "reads=local touches=local eviction=lru",
        "expiry=local",
        "max-entries=1 eviction=lru",
    ] {
        parse_schedule(&format!("zoo smr {options}")).expect(options);
    }
}
