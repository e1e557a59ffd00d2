//! The methods of [`WorkbenchPanel`] that render its run pane, which shows the result of a test.
//!
//! A banner gives the verdict. If the test has found a run that fails, or in which the code behaves differently from
//! the book's, the debugger shows that run below the banner. Otherwise, a checklist shows what has been tested.
//!
//! A *rule* is the code for one exercise. In some chapters, the rules [add up to one program](super::rules), and the
//! [last workbench](super::ending) tests that program as a whole.

use kvs_interpreter::Difference;
use kvs_lesson::work::SCENE_SEARCH_RUNS;
use kvs_lesson::workbench::{TestPhase, TestState, TestVerdict, TracedRun};
use kvs_sim::words::counted;
use yew::prelude::*;

use super::banner::BannerKind;
use super::debugger::capitalized;
use super::editor::EditorEvent;
use super::lifecycle::TestActivity;
use super::tools::ToolMsg;
use super::widgets::{button, progress_bar};
use super::{Msg, WorkbenchPanel, WorkbenchProps, WorkbenchTab};
use crate::ui::panels::emphasis::{rich_text, rich_text_with_clients};

/// The status of the latest test, as the run pane shows it.
#[derive(Clone, Copy)]
enum TestStatus<'a> {
    /// There is no verdict, and no test is running.
    Untested,
    /// Like `Untested`, but the code is already saved as a rule of the reader's program.
    Kept,
    /// A test is running, and has no verdict to show yet.
    Testing,
    /// The code can't run.
    Error,
    /// The code panics or violates a property in this run.
    Fails(&'a TracedRun),
    /// No run has failed, but the code behaves differently from the book's in this one.
    Differs(&'a TracedRun),
    /// The code has behaved like the book's in every step that was compared.
    Alike { steps: u32 },
}

impl TestStatus<'_> {
    fn banner_kind(self) -> BannerKind {
        match self {
            Self::Untested | Self::Kept => BannerKind::Idle,
            Self::Testing => BannerKind::Testing,
            Self::Error => BannerKind::Error,
            Self::Fails(_) => BannerKind::Fails,
            Self::Differs(_) => BannerKind::Differs,
            Self::Alike { .. } => BannerKind::Alike,
        }
    }

    fn has_verdict(self) -> bool {
        !matches!(self, Self::Untested | Self::Kept | Self::Testing)
    }
}

/// Whether a test ran on the code that the exercise starts with, or on a changed version.
#[derive(Clone, Copy)]
enum TestedCode {
    Starting,
    Changed,
}

impl WorkbenchPanel {
    pub(super) fn test_result(&self, clients: &[String]) -> Html {
        let status = self.test_status();
        let needs_fixing = matches!(status, TestStatus::Fails(_) | TestStatus::Error);
        if self.ends_chapter() && !needs_fixing {
            return self.attack_checklist();
        }

        let code = self.tested_code();
        let run = self.visible_run();
        let headline = self.headline(status, code);
        let mistake = run.and_then(|(traced, _)| describe_mistake(traced, code));
        let class = classes!("bench-verdict", self.bench.is_stale().then_some("stale"));
        let progress = match status {
            TestStatus::Fails(_) => None,
            _ => self.search_progress(),
        };
        let shows_checklist = matches!(status, TestStatus::Testing | TestStatus::Alike { .. });

        html! { <>
            <div {class} role="status" data-testid="verdict" data-verdict={status.banner_kind().as_str()}>
                <p>{ rich_text_with_clients(&headline, clients) }</p>
                if let Some(mistake) = mistake { <p>{ rich_text_with_clients(&mistake, clients) }</p> }
                <small>{ rich_text(self.remark(status).unwrap_or_default()) }</small>
                { self.rule_status() }
            </div>
            if let Some(test) = self.bench.test() && run.is_some() {
                { self.tools.debugger(test, clients, progress) }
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
        let is_visible = matches!(self.tab, WorkbenchTab::Code | WorkbenchTab::Run) && !self.test.is_verdict_hidden();
        (is_relevant && is_visible).then_some((traced, test.step))
    }

    fn test_status(&self) -> TestStatus<'_> {
        match self.visible_verdict() {
            None if self.test.is_running() => TestStatus::Testing,
            None if self.bench.is_kept() => TestStatus::Kept,
            // `Judged` is the verdict of a lattice exercise. `lattice_pane` shows it in place of this pane, so there is
            // nothing to report here.
            None | Some(TestVerdict::Judged(_)) => TestStatus::Untested,
            Some(TestVerdict::Error(_)) => TestStatus::Error,
            Some(TestVerdict::Fails(traced)) => TestStatus::Fails(traced),
            Some(TestVerdict::Differs(traced)) => TestStatus::Differs(traced),
            Some(TestVerdict::MatchesReference(steps)) => TestStatus::Alike { steps: *steps },
        }
    }

    fn tested_code(&self) -> TestedCode {
        match self.bench.test() {
            Some(test) if test.code.draft != self.bench.exercise().start => TestedCode::Changed,
            _ => TestedCode::Starting,
        }
    }

    fn headline(&self, status: TestStatus<'_>, code: TestedCode) -> String {
        match status {
            TestStatus::Untested => {
                "Write your rule, and test it. If a run fails, you will see it here, step by step.".into()
            }
            TestStatus::Kept => "Your program has this rule. You can change it, and test it again.".into(),
            TestStatus::Testing => match code {
                TestedCode::Starting => "Testing the starting code…".into(),
                TestedCode::Changed => "Testing your code…".into(),
            },
            // The error is in a different rule from the one in the editor.
            TestStatus::Error if self.bench.blamed_rule().is_some() => "The code has an error.".into(),
            TestStatus::Error => "The code has an error on the marked line.".into(),
            TestStatus::Fails(traced) => traced.headline.clone(),
            TestStatus::Differs(traced) => {
                let search = describe_search(self.test.activity());
                let difference = describe_difference(traced, code);
                format!("{search} {difference}")
            }
            TestStatus::Alike { steps } => {
                let caveat = if self.test.is_running() {
                    "A longer search is still running."
                } else {
                    "That is not a proof."
                };
                format!("**Your code acts like the book's rule** in all {steps} steps that were compared. {caveat}")
            }
        }
    }

    /// Returns the small print below the headline.
    fn remark(&self, status: TestStatus<'_>) -> Option<&str> {
        if status.has_verdict() && self.bench.is_stale() {
            Some("This result is from before your last change.")
        } else if matches!(status, TestStatus::Fails(_)) && self.test.is_running() {
            Some("Looking for a smaller run…")
        } else {
            self.explain_suggestion(status)
        }
    }

    /// If the reader has picked a suggested answer, returns the author's explanation of why it is right or wrong,
    /// provided that the test has come to the same conclusion.
    fn explain_suggestion(&self, status: TestStatus<'_>) -> Option<&str> {
        let answer = &self.bench.suggestion()?.answer;
        let test_agrees = match status {
            TestStatus::Alike { .. } | TestStatus::Differs(_) => answer.is_right,
            // A failure that is blamed on another rule says nothing about this one.
            TestStatus::Fails(_) => !answer.is_right && self.bench.blamed_rule().is_none(),
            // Code that can't run, or has no verdict yet, has been shown to be neither right nor wrong.
            TestStatus::Error | TestStatus::Untested | TestStatus::Kept | TestStatus::Testing => false,
        };
        test_agrees.then_some(&answer.why)
    }

    /// Renders the phases of a test, and checks off those that have passed.
    fn test_checklist(&self, test: &TestState) -> Html {
        let (random_runs, coverage) = match self.test.activity() {
            TestActivity::Searched { runs, coverage } => (Some(*runs), Some(coverage)),
            _ => (test.runs_of(TestPhase::Search), None),
        };

        html! {
            <div class="bench-checks" data-testid="checks">
                <ul>
                    if test.runs_of(TestPhase::Attack).is_some() { <li class="done">{ "Your own attack" }</li> }
                    { checklist_item(test.runs_of(TestPhase::Scenes), "run", "from the book's scenes") }
                    { checklist_item(random_runs, "random run", "with faults") }
                </ul>
                if let Some(coverage) = coverage { <small>{ format!("Tested: {coverage}") }</small> }
                { self.search_progress() }
            </div>
        }
    }

    pub(super) fn search_progress(&self) -> Option<Html> {
        let TestActivity::Searching { passed_runs, .. } = self.test.activity() else {
            return None;
        };
        Some(progress_bar(*passed_runs, SCENE_SEARCH_RUNS))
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

/// Says how far the search for a failing run has come, given that it hasn't found one.
fn describe_search(activity: &TestActivity) -> String {
    match activity {
        TestActivity::Searched { runs, .. } => {
            format!("**No failure found** in {runs} random runs, though that is not a proof.")
        }
        TestActivity::Searching { .. } => "**No failure found so far.** The search is still running.".into(),
        _ => "**No failure found so far.**".into(),
    }
}

/// Says that the code differs from the book's. Mentions the cluster's size if it is larger than in the scene.
fn describe_difference(traced: &TracedRun, code: TestedCode) -> String {
    let subject = match code {
        TestedCode::Starting => "The starting code",
        TestedCode::Changed => "Your code",
    };
    match traced.servers {
        Some(servers) => format!("{subject} acts differently from the book's rule when there are {servers} servers."),
        None => format!("{subject} acts differently from the book's rule."),
    }
}

/// Describes how the tested code and the book's code differ at the step that is marked as the mistake.
fn describe_mistake(traced: &TracedRun, code: TestedCode) -> Option<String> {
    let step = &traced.steps[traced.run.mistake?];
    let server = step.server.as_ref()?;
    // Both are verb phrases with the server as their subject, as in "In move 3, Lima sends nothing."
    let Difference {
        own: does_this,
        reference: does_that,
    } = step.difference.as_ref()?;
    let when = capitalized(&step.when);

    Some(match code {
        // Saying what the book's code does would hint at the solution before the reader has tried anything.
        TestedCode::Starting => format!("**{when}, {server} {does_this}.** The book's rule acts differently here."),
        TestedCode::Changed => format!("**{when}, {server} {does_this}.** With the book's rule, it {does_that}."),
    })
}

/// Renders one phase of a test, such as "20 random runs with faults". `noun` is the singular ("random run"), and
/// `passed_runs` is `None` until the phase has passed.
fn checklist_item(passed_runs: Option<u32>, noun: &str, detail: &str) -> Html {
    let runs = match passed_runs {
        Some(count) => counted(count as usize, noun),
        None => format!("The {noun}s"),
    };
    html! { <li class={passed_runs.is_some().then_some("done")}>{ format!("{runs} {detail}") }</li> }
}
