//! The methods of [`WorkbenchPanel`] that render its run pane, which shows the result of a test.
//!
//! A banner gives the verdict. If the test has found a run that fails, or in which the code behaves differently from
//! the book's, the debugger shows that run below the banner. Otherwise, a checklist shows what has been tested.

use kvs_interpreter::Difference;
use kvs_lesson::work::SCENE_SEARCH_RUNS;
use kvs_lesson::workbench::{TestPhase, TestState, TestVerdict, TracedRun};
use yew::prelude::*;

use super::banner::BannerKind;
use super::debugger::capitalized;
use super::editor::EditorEvent;
use super::tools::ToolMsg;
use super::widgets::{button, progress_bar};
use super::{Msg, TestActivity, WorkbenchPanel, WorkbenchProps, WorkbenchTab};
use crate::ui::panels::emphasis::{rich_text, rich_text_with_clients};

impl WorkbenchPanel {
    pub(super) fn test_result(&self, clients: &[String]) -> Html {
        let has_failed = matches!(
            self.visible_verdict(),
            Some(TestVerdict::Fails(_) | TestVerdict::Error(_))
        );
        if self.ends_chapter() && !has_failed {
            return self.attack_checklist();
        }

        let (kind, headline) = self.headline();
        let class = classes!("bench-verdict", self.bench.is_stale().then_some("stale"));
        let progress = if kind == BannerKind::Fails {
            None
        } else {
            self.search_progress()
        };
        let shows_checklist = matches!(kind, BannerKind::Testing | BannerKind::Alike);

        html! { <>
            <div {class} role="status" data-testid="verdict" data-verdict={kind.as_str()}>
                <p>{ rich_text_with_clients(&headline, clients) }</p>
                if let Some(mistake) = self.describe_mistake() { <p>{ rich_text_with_clients(&mistake, clients) }</p> }
                <small>{ rich_text(self.remark().unwrap_or_default()) }</small>
                { self.rule_status() }
            </div>
            if let Some((traced, step)) = self.visible_run() {
                { self.tools.debugger(traced, step, clients, progress) }
            } else if let Some(test) = self.bench.test() && shows_checklist {
                { self.test_checklist(test) }
            }
        </> }
    }

    /// Returns the run that the debugger shows, and the index of its current step.
    pub(super) fn visible_run(&self) -> Option<(&TracedRun, usize)> {
        let test = self.bench.test()?;
        let traced = test.traced_run()?;

        // At the end of a chapter, only failures matter, and differences from the book's code are not shown.
        let is_relevant = !self.ends_chapter() || traced.run.has_failed;
        let is_visible = matches!(self.tab, WorkbenchTab::Code | WorkbenchTab::Run) && self.verdict_delay.is_none();
        (is_relevant && is_visible).then_some((traced, test.step))
    }

    /// Whether the last test ran on something other than the starting code.
    fn has_tested_a_change(&self) -> bool {
        self.bench
            .test()
            .is_some_and(|test| test.code.draft != self.bench.exercise().start)
    }

    fn headline(&self) -> (BannerKind, String) {
        match self.visible_verdict() {
            None if self.is_busy() && !self.has_tested_a_change() => {
                (BannerKind::Testing, "Testing the starting code…".into())
            }
            None if self.is_busy() => (BannerKind::Testing, "Testing your code…".into()),
            None if self.bench.is_kept() => (
                BannerKind::Idle,
                "Your program has this rule. You can change it, and test it again.".into(),
            ),
            None | Some(TestVerdict::Judged(_)) => (
                BannerKind::Idle,
                "Write your rule, and test it. If a run fails, you will see it here, step by step.".into(),
            ),
            Some(TestVerdict::Error(_)) if self.bench.blamed_rule().is_some() => {
                (BannerKind::Error, "The code has an error.".into())
            }
            Some(TestVerdict::Error(_)) => (BannerKind::Error, "The code has an error on the marked line.".into()),
            Some(TestVerdict::Fails(traced)) => (BannerKind::Fails, traced.headline.clone()),
            Some(TestVerdict::Differs(traced)) => (BannerKind::Differs, self.difference_headline(traced)),
            Some(TestVerdict::MatchesReference(steps)) => (
                BannerKind::Alike,
                format!("**Your code acts like the book's rule** in all {steps} steps that were compared."),
            ),
        }
    }

    /// Returns the headline for code that behaves differently from the book's, but hasn't failed.
    fn difference_headline(&self, traced: &TracedRun) -> String {
        let search = match self.activity {
            TestActivity::Searched { runs, .. } => {
                format!("**No failure found** in {runs} random runs, though that is not a proof.")
            }
            TestActivity::Searching { .. } => "**No failure found so far.** The search is still running.".into(),
            _ => "**No failure found so far.**".into(),
        };
        let code = if self.has_tested_a_change() {
            "Your code"
        } else {
            "The starting code"
        };
        let size = traced
            .servers
            .map(|servers| format!(" when there are {servers} servers"))
            .unwrap_or_default();
        format!("{search} {code} acts differently from the book's rule{size}.")
    }

    /// Describes how the tested code and the book's code differ at the step that is marked as the mistake.
    fn describe_mistake(&self) -> Option<String> {
        let (traced, _) = self.visible_run()?;
        let step = &traced.steps[traced.run.mistake?];
        let server = step.server.as_ref()?;
        let Difference { own, reference } = step.difference.as_ref()?;

        // Describing what the book's code does would hint at the solution, so only do that once the reader has tested a
        // change.
        let hint = if self.has_tested_a_change() {
            format!("With the book's rule, it {reference}.")
        } else {
            "The book's rule acts differently here.".into()
        };
        Some(format!("**{}, {server} {own}.** {hint}", capitalized(&step.when)))
    }

    /// Returns the small print below the headline.
    fn remark(&self) -> Option<&str> {
        let has_failed = matches!(self.visible_verdict()?, TestVerdict::Fails(_));
        if self.bench.is_stale() {
            return Some("This result is from before your last change.");
        }
        if has_failed && self.is_busy() {
            return Some("Looking for a smaller run…");
        }

        // Show the author's explanation of why the chosen suggestion is right or wrong. Omit it if the test's result
        // contradicts it, or if the test blames another exercise's code.
        let answer = &self.bench.suggestion()?.answer;
        let test_agrees = answer.is_right != has_failed;
        (test_agrees && self.bench.blamed_rule().is_none()).then_some(&answer.why)
    }

    /// Renders the phases of a test, and checks off those that have passed.
    fn test_checklist(&self, test: &TestState) -> Html {
        let (random_runs, caveat) = match &self.activity {
            TestActivity::Searched { runs, coverage } => {
                (Some(*runs), format!("Tested: {coverage} That is not a proof."))
            }
            _ => (
                test.runs_of(TestPhase::Search),
                "That is not a proof: other steps may differ.".into(),
            ),
        };
        let can_search = matches!(self.activity, TestActivity::Idle) && !self.bench.is_stale();

        html! {
            <div class="bench-checks" data-testid="checks">
                <ul>
                    if test.runs_of(TestPhase::Attack).is_some() { <li class="done">{ "Your own attack" }</li> }
                    { checklist_item(test.runs_of(TestPhase::Scenes), "runs from the book's scenes") }
                    { checklist_item(random_runs, "random runs with faults") }
                </ul>
                if self.visible_verdict().is_some() { <small>{ caveat }</small> }
                { self.search_progress() }
                if can_search {
                    <button data-testid="search-code" onclick={self.on_click(|| Msg::Search)}>
                        { format!("Search {SCENE_SEARCH_RUNS} random runs") }
                    </button>
                }
            </div>
        }
    }

    pub(super) fn search_progress(&self) -> Option<Html> {
        let TestActivity::Searching { passed_runs, .. } = self.activity else {
            return None;
        };
        Some(progress_bar(passed_runs, SCENE_SEARCH_RUNS))
    }

    /// If the reader has skipped the puzzle, renders an offer to show how the starting code fails.
    pub(super) fn attack_offer(&self, props: &WorkbenchProps) -> Option<Html> {
        let has_skipped_puzzle =
            self.tab != WorkbenchTab::Scene && self.is_untouched() && self.has_unsolved_puzzle(props);
        if self.ends_chapter() || !has_skipped_puzzle {
            return None;
        }

        let test = self.on_click(|| Msg::Tool(ToolMsg::Editor(EditorEvent::Test)));
        Some(html! {
            <div class="bench-offer">
                <p>{ "You haven't broken this code yet. Try that first, or see how it fails." }</p>
                { button("Show the attack", "show-attack", Some(test)) }
            </div>
        })
    }
}

/// Renders one phase of a test. `passed_runs` is `None` until the phase has passed.
fn checklist_item(passed_runs: Option<u32>, label: &str) -> Html {
    let Some(runs) = passed_runs else {
        return html! { <li>{ format!("The {label}") }</li> };
    };
    let label = if runs == 1 {
        &label.replacen("runs", "run", 1)
    } else {
        label
    };
    html! { <li class="done">{ format!("{runs} {label}") }</li> }
}
