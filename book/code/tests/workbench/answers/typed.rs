//! Reads the answers in `answers.txt`, and submits them to the page.

use std::env;

use kvs_lesson::workbench::TestVerdict;

use crate::effort::effort;
use crate::scenes::{assert_book_has, line_after, scenes_with};
use crate::sweep::sweep;
use crate::workbench::{Page, RUNS_TO_REFUTE};

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Verdict {
    /// The answer breaks the store.
    Fails,
    /// The answer acts differently from the book's, but no run fails.
    Differs,
    /// The answer always acts like the book's.
    Alike,
    /// The answer is a lattice that passes all checks.
    Passes,
}

impl Verdict {
    fn shown_on(page: &Page) -> Self {
        match page.verdict() {
            TestVerdict::Fails(_) => Self::Fails,
            TestVerdict::Differs(_) => Self::Differs,
            TestVerdict::MatchesReference(1..) => Self::Alike,
            TestVerdict::Judged(lattice) if lattice.counterexample.is_some() => Self::Fails,
            TestVerdict::Judged(_) => Self::Passes,
            other => panic!("`{}` hasn't run: {other:?}", page.bench.draft().code),
        }
    }
}

/// A line of `answers.txt`, such as `fails "sends nothing": return;`.
pub(super) struct TypedAnswer {
    pub(super) verdict: Verdict,
    /// What the answer does in the step that the page blames. Empty if the line doesn't say.
    pub(super) blamed_action: String,
    code: String,
}

impl TypedAnswer {
    fn parse(line: &str) -> Self {
        let (head, code) = line.split_once(": ").expect(line);
        let (verdict, action) = head.split_once(' ').unwrap_or((head, ""));
        let verdict = match verdict {
            "fails" => Verdict::Fails,
            "differs" => Verdict::Differs,
            "alike" => Verdict::Alike,
            _ => panic!("unknown verdict: {line}"),
        };
        Self { verdict, blamed_action: action.trim_matches('"').into(), code: code.into() }
    }

    fn runs_to_search(&self) -> u32 {
        let usual = if self.verdict == Verdict::Fails { RUNS_TO_REFUTE } else { effort(4, 100) };
        env::var("KVS_RUNS").map_or(usual, |runs| runs.parse().unwrap())
    }
}

/// The answers below a heading such as `[raft/two_votes]`.
pub(super) struct Section {
    scene: String,
    is_lattice: bool,
    answers: Vec<TypedAnswer>,
}

fn selected_sections() -> Vec<Section> {
    // An indented line continues the line above it.
    let text = include_str!("../../answers.txt").replace("\n    ", " ");
    let selected = scenes_with("hole");

    let mut sections = Vec::new();
    for section in text.split("\n[").skip(1) {
        let (heading, lines) = section.split_once("]\n").expect(section);
        let scene = format!("{heading}.kvs");
        if let Some((_, schedule)) = selected.iter().find(|(name, _)| *name == scene) {
            let is_lattice = line_after(schedule, "lattice ").is_some();
            sections.push(Section { scene, is_lattice, answers: lines.lines().map(TypedAnswer::parse).collect() });
        }
    }
    sections
}

/// Returns the answers for holes in servers that are listed with this verdict.
pub(super) fn server_answers(verdict: Verdict) -> Vec<Section> {
    let mut sections = selected_sections();
    for section in &mut sections {
        section.answers.retain(|answer| answer.verdict == verdict);
    }
    sections.retain(|section| !section.is_lattice && !section.answers.is_empty());
    sections
}

pub(super) fn lattice_answers() -> Vec<Section> {
    selected_sections().into_iter().filter(|section| section.is_lattice).collect()
}

/// Runs `check` on each answer with the page of its scene, and then reports all answers that have failed it.
pub(super) fn for_each_answer(sections: &[Section], check: fn(&mut Page, &TypedAnswer)) {
    assert_book_has(sections, "answer of this kind");
    sweep(sections.iter().map(|section| (&section.scene, &section.answers)), |scene, answers| {
        let mut page = Page::open(scene);
        sweep(answers.iter().map(|answer| (&answer.code, answer)), |_, answer| check(&mut page, answer));
    });
}

/// The page gives a quick verdict first, and may revise it after a random search.
pub(super) struct Verdicts {
    pub(super) quick: Verdict,
    pub(super) after_search: Verdict,
}

pub(super) fn submit(page: &mut Page, answer: &TypedAnswer) -> Verdicts {
    page.write(&answer.code).test_quickly();
    let quick = Verdict::shown_on(page);
    if matches!(quick, Verdict::Alike | Verdict::Differs) {
        page.search(answer.runs_to_search());
    }
    let after_search = Verdict::shown_on(page);

    println!("{quick:?}, then {after_search:?}: {}", answer.code);
    if let TestVerdict::Fails(_) | TestVerdict::Differs(_) = page.verdict() {
        println!("{}", page.refutation());
    }
    Verdicts { quick, after_search }
}
