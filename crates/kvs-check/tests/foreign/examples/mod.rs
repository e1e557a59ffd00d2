//! Example histories in the formats of other tools, with their verdicts.

mod edn;
mod json;
mod logs;

use kvs_check::foreign::CheckOptions;

use super::verdict;

#[derive(Clone, Debug)]
pub(super) struct Example {
    pub(super) name: &'static str,
    verdict: &'static str,
    pub(super) text: &'static str,
}

pub(super) fn examples() -> Vec<Example> {
    [edn::EXAMPLES, json::EXAMPLES, logs::EXAMPLES].concat()
}

#[test]
fn each_example_gets_its_verdict() {
    for example in examples() {
        let found = verdict(example.text, &CheckOptions::default());

        assert_eq!(found, Ok(example.verdict), "{}", example.name);
    }
}

#[test]
fn empty_history_is_linearizable() {
    assert_eq!(verdict("[]", &CheckOptions::default()), Ok("linearizable"));
}
