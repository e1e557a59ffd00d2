//! A reader who follows the advice of a report gets a store that passes the search.

use kvs_process::options::OptionValue;
use kvs_process::random::{Choose, Stream, StreamPurpose};
use kvs_process::store::ClusterConfig;
use kvs_search::Report;
use kvs_search::explore::{CheckTarget, first_violation};
use kvs_search::moves::ReportedRun;
use kvs_search::search::{Search, SearchVerdict};
use kvs_zoo::catalog::{self, Store};

use crate::runs::{parse_schedule, runs_without};
use crate::sweep::sweep;

/// Bob reads `new`, and then `old`. If the write asked first, it would get stuck before it stores anything.
const NEW_THEN_OLD: &str = "
    Alice: put x=old -> Berlin expect ok
    run 1s
    cut Berlin | Tokyo Lima
    Alice: put x=new -> Berlin
    run 3s
    heal
    Bob: get x -> Berlin expect new
    crash Berlin
    Bob: get x -> Tokyo expect old";

fn advice_for(schedule: &str) -> String {
    let outcome = parse_schedule(schedule).run(&mut ());
    let found = first_violation(&outcome.recording, outcome.end, false).expect("a violation");
    found.explanation().unwrap().advice().expect("advice")
}

#[test]
fn rule_that_only_avoids_the_run_is_not_advised_alone() {
    let store = "zoo small-quorums ask-first=off write-back-reads=off read-repair=off";

    let advice = advice_for(&format!("{store}{NEW_THEN_OLD}"));

    assert_eq!(
        advice,
        "To prevent the anomaly, turn “A write asks first” on and turn “A read writes back” on (ask-first=on \
         write-back-reads=on). To be safe, also turn “Read repair” on (read-repair=on). That store passes 100 random \
         runs."
    );
}

#[test]
fn violated_invariant_gets_advice_too() {
    let config = runs_without(&crate::library().catalog().get("small-raft"), &["vote-once"]).config;

    let report = Report::explained(&failure_of(&config, true).unwrap());

    assert_eq!(advised_settings(&report), [("vote-once", "on")]);
}

#[test]
fn quorums_that_need_not_overlap_are_raised_until_they_do() {
    for options in ["replicas=4", "replicas=4 ask-first=off", "replicas=7 w=3", "r=1 w=1"] {
        let mut config = parse_schedule(&format!("zoo small-quorums {options}")).config;

        let report = Report::explained(&failure_of(&config, false).unwrap());

        for (option, value) in advised_settings(&report) {
            config.set(option, value).unwrap();
        }
        let size = |option| config.option(option).unwrap().to_string().parse::<u32>().unwrap();
        assert!(size("r") + size("w") > config.servers, "{options}: {report}");
        assert!(!report.to_string().contains("To be safe, also set"), "{report}");
    }
}

/// Returns the first failure of the default search. Without invariants, it is one that a client sees.
fn failure_of(config: &ClusterConfig, checks_invariants: bool) -> Option<ReportedRun> {
    let mut search = Search::new(config.clone(), CheckTarget::Claims, &[]);
    search.settings.checks_invariants = checks_invariants;
    search.settings.checks_progress = checks_invariants;
    match search.run(&mut |_| true) {
        SearchVerdict::Passed(_) => None,
        SearchVerdict::Failed { run, .. } => Some(*run),
        SearchVerdict::Invalid(why) => panic!("{why}"),
    }
}

/// Returns the `name=value` pairs in the advice of a report, as a reader would copy them.
fn advised_settings(report: &Report) -> Vec<(&str, &str)> {
    let in_parentheses = report.conclusion.iter().flat_map(|line| line.split(['(', ')']).skip(1).step_by(2));
    in_parentheses.flat_map(str::split_whitespace).filter_map(|setting| setting.split_once('=')).collect()
}

fn stores_with_rules() -> Vec<(&'static Store, Vec<&'static str>)> {
    let built_in: Vec<&str> = catalog::built_in().stores().iter().map(|store| store.name).collect();
    let mut stores = Vec::new();
    for store in crate::library().catalog().stores() {
        let config = store.config();
        let switches = config.options().filter(|(_, value)| *value == OptionValue::Switch(true));
        let options = switches.map(|(option, _)| option);
        let rules: Vec<_> = options.filter(|option| option.mark.is_some()).map(|option| option.name).collect();
        if !built_in.contains(&store.name) && !config.claims().is_empty() {
            stores.push((store, rules));
        }
    }
    stores
}

/// Switches the rules of each case off, follows the advice on the first failure, and searches again.
fn assert_advice_works(cases: Vec<(&Store, Vec<&str>)>) {
    let mut passed = Vec::new();
    let named = cases.into_iter().map(|(store, rules)| (format!("{} {rules:?}", store.name), (store, rules)));
    sweep(named, |name, (store, rules)| {
        let mut config = runs_without(store, &rules).config;
        let Some(failure) = failure_of(&config, false).or_else(|| failure_of(&config, true)) else {
            return println!("{name}: the search passes");
        };

        let report = Report::explained(&failure);
        for (option, value) in advised_settings(&report) {
            config.set(option, value).unwrap();
        }

        println!("{name}: {:?}", report.conclusion.last());
        if !passed.contains(&config) {
            assert!(failure_of(&config, true).is_none(), "it still fails after:\n{report}");
            passed.push(config);
        }
    });
    assert!(!passed.is_empty(), "no search has found a failure");
}

#[test]
fn advice_works_for_each_rule() {
    let mut cases = Vec::new();
    for (store, rules) in stores_with_rules() {
        cases.extend(rules.into_iter().map(|rule| (store, vec![rule])));
    }

    assert_advice_works(cases);
}

#[test]
fn advice_works_for_random_pairs_of_rules() {
    let mut pairs = Vec::new();
    for (store, rules) in stores_with_rules() {
        for (index, first) in rules.iter().enumerate() {
            pairs.extend(rules[..index].iter().map(|second| (store, vec![*first, *second])));
        }
    }
    let mut random = Stream::new(1, StreamPurpose::Workload);
    let count = u32::try_from(pairs.len()).unwrap();

    let drawn = (0..10).map(|_| pairs[random.choose(count) as usize].clone());

    assert_advice_works(drawn.collect());
}
