//! The verdicts on the book's answers, and on those of `answers.txt`.
//!
//! `KVS_SCENES=raft/,promise` selects scenes by their paths. With `--nocapture`, the tests print each refutation.
//! `KVS_RUNS=1000` searches as long as the page does.

use std::env;

use kvs_interpreter::Difference;
use kvs_lesson::author::first_different_run;
use kvs_lesson::workbench::TestVerdict;

use super::{Page, RUNS_TO_REFUTE, all_problems, check_holes};
use crate::effort::effort;
use crate::scenes::{Checked, check_all, scenes_with};

/// The radius of the circle that marks the mistake in a picture.
const CIRCLE: &str = "r=\"22\"";

/// Returns the name and the lines of each section of `answers.txt` that `KVS_SCENES` selects.
fn typed_answers() -> Vec<(String, String)> {
    // An indented line continues the line above it.
    let text = include_str!("../answers.txt").replace("\n    ", " ");
    let selected = scenes_with("hole");
    text.split("\n[")
        .skip(1)
        .map(|section| section.split_once("]\n").unwrap())
        .map(|(name, answers)| (format!("{name}.kvs"), answers.into()))
        .filter(|(name, _)| selected.iter().any(|(other, _)| other == name))
        .collect()
}

/// Returns the verdict as `answers.txt` names it, or an error if the code hasn't run.
fn verdict_name(page: &Page) -> Result<&'static str, String> {
    match page.verdict() {
        TestVerdict::Fails(_) => Ok("fails"),
        TestVerdict::Differs(_) => Ok("differs"),
        TestVerdict::MatchesReference(1..) => Ok("alike"),
        TestVerdict::Judged(lattice) if lattice.counterexample.is_some() => Ok("fails"),
        TestVerdict::Judged(_) => Ok("passes"),
        other => Err(format!("{other:?}")),
    }
}

/// Tests the code as the page does. It must get this verdict, and a run must have a circle and a picture.
fn check_verdict(page: &mut Page, expected: &str, words: &str) -> Checked {
    page.test_quickly();
    let quick = verdict_name(page)?;
    if ["alike", "differs"].contains(&quick) {
        let usual = if expected == "fails" { RUNS_TO_REFUTE } else { effort(4, 100) };
        page.search(env::var("KVS_RUNS").map_or(usual, |runs| runs.parse().unwrap()));
    }
    let verdict = verdict_name(page)?;

    let code = page.bench.draft().code.split_whitespace().collect::<Vec<_>>().join(" ");
    println!("{quick}, then {verdict}: {code}");
    if let TestVerdict::Fails(_) | TestVerdict::Differs(_) = page.verdict() {
        println!("{}", page.refutation());
    }
    if verdict != expected {
        return Err(format!("{verdict}, and not {expected}: {code}"));
    }
    if quick == "alike" && verdict == "fails" {
        return Err(format!("this counts as solved until the long search refutes it: {code}"));
    }
    if verdict == "alike" || page.bench.is_lattice() {
        return Ok(());
    }

    let difference = &page.step().difference;
    if page.replay().panic.is_none()
        && !difference.as_ref().is_some_and(|Difference { own, reference }| own != reference && own.contains(words))
    {
        return Err(format!("the circled step has {difference:?}: {code}"));
    }
    if page.picture().contains(CIRCLE) { Ok(()) } else { Err(format!("the picture has no circle: {code}")) }
}

#[test]
fn each_typed_answer_gets_its_verdict() {
    check_all(&typed_answers(), &|name, answers| {
        let mut page = Page::open(name);
        all_problems(answers.lines().map(|line| {
            let (head, code) = line.split_once(": ").unwrap();
            let (verdict, words) = head.split_once(' ').unwrap_or((head, ""));
            check_verdict(page.write(code), verdict, words.trim_matches('"'))
        }))
    });
}

#[test]
fn the_answer_of_a_hole_is_the_store_with_all_rules() {
    check_holes(&|Page { bench, .. }| {
        let exercise = bench.exercise();
        let answer = exercise.with_solution();
        let seed = first_different_run(&exercise.config, exercise, &answer, effort(2, 8))
            .map_err(|error| error.to_string())?;
        seed.map_or(Ok(()), |seed| Err(format!("the runs of seed {seed} differ")))
    });
}
