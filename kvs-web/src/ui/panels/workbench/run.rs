//! The side with the run: the verdict, the picture, and the buttons that step through it.

use kvs_lesson::work::RUNS;
use kvs_lesson::workbench::{TestPhase, TestState, TestVerdict, TracedRun, TracedStep};
use yew::prelude::*;

use super::editor::EditorEvent;
use super::tools::{Action, button, capitalized, progress};
use super::{Activity, Frame, Msg, Tab, WorkbenchProps};
use crate::ui::panels::emphasis::{with_people, with_terms};

impl Frame {
    pub(super) fn verdict(&self) -> Option<&TestVerdict> {
        if self.suspense.is_some() { None } else { self.bench.test()?.verdict.as_ref() }
    }

    /// Returns the run that is shown, and the index of its step.
    pub(super) fn shown(&self) -> Option<(&TracedRun, usize)> {
        let test = self.bench.test()?;
        let is_of_interest = !self.is_ending() || test.replay()?.run.has_failed;
        (is_of_interest && matches!(self.tab, Tab::Code | Tab::Run) && self.suspense.is_none())
            .then_some((test.replay()?, test.step))
    }

    pub(super) fn run(&self, clients: &[String]) -> Html {
        if self.is_ending() && !matches!(self.verdict(), Some(TestVerdict::Fails(_) | TestVerdict::Error(_))) {
            return self.report();
        }
        let has_tried = self.bench.test().is_some_and(|test| test.code.draft != self.bench.exercise().start);
        let (kind, headline) = match self.verdict() {
            None if self.is_busy() && !has_tried => ("testing", "Testing the starting code…".into()),
            None if self.is_busy() => ("testing", "Testing your code…".into()),
            None if self.bench.is_kept() => {
                ("none", "Your program has this rule. You can change it, and test it again.".into())
            }
            None | Some(TestVerdict::Judged(_)) => {
                ("none", "Write your rule, and test it. If a run fails, you will see it here, step by step.".into())
            }
            Some(TestVerdict::Error(_)) if self.bench.culprit().is_some() => ("error", "The code has an error.".into()),
            Some(TestVerdict::Error(_)) => ("error", "The code has an error on the marked line.".into()),
            Some(TestVerdict::Fails(replay)) => ("fails", replay.headline.clone()),
            Some(TestVerdict::Differs(replay)) => ("differs", self.despite_difference(replay, has_tried)),
            Some(TestVerdict::ActsAlike(steps)) => {
                ("alike", format!("**Your code acts like the book's rule** in all {steps} steps that were compared."))
            }
        };
        let mistake = self.shown().and_then(|(replay, _)| difference(&replay.steps[replay.run.mistake?], has_tried));
        let remark = match (self.bench.suggestion(), self.verdict()) {
            _ if self.bench.is_stale() && self.verdict().is_some() => "This result is from before your last change.",
            (_, Some(TestVerdict::Fails(_))) if self.is_busy() => "Looking for a smaller run…",
            _ if self.bench.culprit().is_some() => "",
            (Some(suggestion), Some(verdict))
                if suggestion.answer.is_right != matches!(verdict, TestVerdict::Fails(_)) =>
            {
                &suggestion.answer.why
            }
            _ => "",
        };
        let progress = if kind == "fails" { None } else { self.progress() };
        html! { <>
            <div class={classes!("bench-verdict", self.bench.is_stale().then_some("stale"))} role="status"
                data-testid="verdict" data-verdict={kind}>
                <p>{ with_people(&headline, clients) }</p>
                if let Some(mistake) = mistake { <p>{ with_people(&mistake, clients) }</p> }
                <small>{ with_terms(remark) }</small>
                { self.fate() }
            </div>
            if let Some((replay, step)) = self.shown() {
                { self.tools.debugger(replay, step, clients, progress) }
            } else if let Some(test) = self.bench.test() && matches!(kind, "testing" | "alike") {
                { self.checklist(test) }
            }
        </> }
    }

    /// Offers to play the attack, if the reader has skipped the puzzle. It takes the place of the verdict.
    pub(super) fn attack_offer(&self, props: &WorkbenchProps) -> Option<Html> {
        if self.tab == Tab::Scene || self.is_ending() || !self.is_untouched() || !self.has_open_puzzle(props) {
            return None;
        }
        let test = self.on(|| Msg::Tool(Action::Editor(EditorEvent::Test)));
        Some(html! {
            <div class="bench-offer">
                <p>{ "You haven't broken this code yet. Try that first, or see how it fails." }</p>
                { button("Show the attack", "show-attack", Some(test)) }
            </div>
        })
    }

    fn despite_difference(&self, replay: &TracedRun, has_tried: bool) -> String {
        let search = match self.activity {
            Activity::Searched(runs, _) => {
                format!("**No failure found** in {runs} random runs, though that is not a proof.")
            }
            Activity::Searching { .. } => "**No failure found so far.** The search is still running.".into(),
            _ => "**No failure found so far.**".into(),
        };
        let code = if has_tried { "Your code" } else { "The starting code" };
        let size = replay.servers.map(|servers| format!(" when there are {servers} servers")).unwrap_or_default();
        format!("{search} {code} acts differently from the book's rule{size}.")
    }

    /// Renders the stages of a test.
    fn checklist(&self, test: &TestState) -> Html {
        let item = |runs: Option<u32>, words: &str| match runs {
            Some(runs) => {
                let words = if runs == 1 { &words.replacen("runs", "run", 1) } else { words };
                html! { <li class="done">{ format!("{runs} {words}") }</li> }
            }
            None => html! { <li>{ format!("The {words}") }</li> },
        };
        let (runs, tested) = match &self.activity {
            Activity::Searched(runs, tested) => (Some(*runs), format!("Tested: {tested} That is not a proof.")),
            _ => (test.runs_of(TestPhase::Search), "That is not a proof: other steps may differ.".into()),
        };
        html! {
            <div class="bench-checks" data-testid="checks">
                <ul>
                    if test.runs_of(TestPhase::Attack).is_some() { <li class="done">{ "Your own attack" }</li> }
                    { item(test.runs_of(TestPhase::Scenes), "runs from the book's scenes") }
                    { item(runs, "random runs with faults") }
                </ul>
                if self.verdict().is_some() { <small>{ tested }</small> }
                { self.progress() }
                if matches!(self.activity, Activity::None) && !self.bench.is_stale() {
                    <button data-testid="search-code" onclick={self.on(|| Msg::Search)}>
                        { format!("Search {RUNS} random runs") }
                    </button>
                }
            </div>
        }
    }

    pub(super) fn progress(&self) -> Option<Html> {
        let Activity::Searching { passed, .. } = self.activity else { return None };
        Some(progress(passed, RUNS))
    }
}

/// Says how the reader's code and the book's differ in a step. The book's part is a hint, so it waits until the
/// reader has tried something.
fn difference(step: &TracedStep, has_tried: bool) -> Option<String> {
    let (server, (own, book)) = (step.server.as_ref()?, step.difference.as_ref()?);
    let hint = if has_tried {
        format!("With the book's rule, it {book}.")
    } else {
        "The book's rule acts differently here.".into()
    };
    Some(format!("**{}, {server} {own}.** {hint}", capitalized(&step.place)))
}
