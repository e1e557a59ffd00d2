//! The side with the run: the verdict, the picture, and the buttons that step through it.

use web_sys::Element;
use yew::prelude::*;

use super::{Activity, Frame, Msg, Tab};
use crate::model::work::RUNS;
use crate::model::workbench::{Replay, Stage, Step, Test, Verdict};
use crate::ui::panels::emphasis::with_people;

impl Frame {
    fn verdict(&self) -> Option<&Verdict> {
        if self.suspense.is_some() { None } else { self.bench.test()?.verdict.as_ref() }
    }

    /// Returns the run that is shown, and the index of its step.
    pub(super) fn shown(&self) -> Option<(&Replay, usize)> {
        let test = self.bench.test()?;
        (self.tab != Tab::Scene && self.suspense.is_none()).then_some((test.replay()?, test.step))
    }

    pub(super) fn run(&self, clients: &[String]) -> Html {
        let (kind, headline) = match self.verdict() {
            None if self.is_busy() => ("testing", "Testing your code…".into()),
            None | Some(Verdict::Judged(_)) => {
                ("none", "Write your rule, and test it. If a run fails, you will see it here, step by step.".into())
            }
            Some(Verdict::Error(_)) => ("error", "The code has an error. Its line is marked.".into()),
            Some(Verdict::Fails(replay)) => ("fails", replay.headline.clone()),
            Some(Verdict::Differs(_)) => ("differs", self.despite_difference()),
            Some(Verdict::ActsAlike(steps)) => {
                ("alike", format!("**Your code acts like the book's rule** in all {steps} steps that were compared."))
            }
        };
        let has_tried = self.bench.test().is_some_and(|test| test.code.draft != self.bench.exercise().start);
        let mistake = self.shown().and_then(|(replay, _)| difference(&replay.steps[replay.run.mistake?], has_tried));
        let remark = match (self.bench.idea(), self.verdict()) {
            _ if self.bench.is_stale() && self.verdict().is_some() => "This was before your last change.",
            (_, Some(Verdict::Fails(_))) if self.is_busy() => "Looking for a smaller run…",
            (Some(idea), Some(verdict)) if idea.answer.is_right != matches!(verdict, Verdict::Fails(_)) => {
                &idea.answer.why
            }
            _ => "",
        };
        html! { <>
            <div class={classes!("bench-verdict", self.bench.is_stale().then_some("stale"))} role="status"
                data-testid="verdict" data-verdict={kind}>
                <p>{ with_people(&headline, clients) }</p>
                if let Some(mistake) = mistake { <p>{ with_people(&mistake, clients) }</p> }
                <small>{ remark }</small>
            </div>
            if let Some((replay, step)) = self.shown() {
                { self.debugger(replay, step, clients) }
            } else if let Some(test) = self.bench.test() && matches!(kind, "testing" | "alike") {
                { self.checklist(test) }
            }
        </> }
    }

    fn despite_difference(&self) -> String {
        let search = match self.activity {
            Activity::Searched(runs, _) => format!("but none of {runs} random runs fails. That is no proof."),
            Activity::Searching { .. } => "with no failure so far. The search goes on, also while you read.".into(),
            _ => "with no failure so far.".into(),
        };
        format!("Your code differs from the book's rule, {search}")
    }

    /// Renders the stages of a test.
    fn checklist(&self, test: &Test) -> Html {
        let item = |runs: Option<u32>, words: &str| match runs {
            Some(runs) => html! { <li class="done">{ format!("{runs} {words}") }</li> },
            None => html! { <li>{ format!("The {words}") }</li> },
        };
        let (runs, tested) = match &self.activity {
            Activity::Searched(runs, tested) => (Some(*runs), format!("Tested: {tested} That is no proof.")),
            _ => (test.runs_of(Stage::Search), "That is no proof: other steps may differ.".into()),
        };
        html! {
            <div class="bench-checks" data-testid="checks">
                <ul>
                    if test.runs_of(Stage::Attack).is_some() { <li class="done">{ "Your own attack" }</li> }
                    { item(test.runs_of(Stage::Scenes), "runs from the book's scenes") }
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

    fn progress(&self) -> Option<Html> {
        let Activity::Searching { passed, .. } = self.activity else { return None };
        Some(html! {
            <label class="bench-progress">
                <progress max={RUNS.to_string()} value={passed.to_string()} />{ format!("{passed} runs") }
            </label>
        })
    }

    fn debugger(&self, replay: &Replay, index: usize, clients: &[String]) -> Html {
        let (step, last) = (&replay.steps[index], replay.steps.len() - 1);
        let onkeydown = self.link.batch_callback(move |event: KeyboardEvent| {
            let step = match event.key().as_str() {
                "ArrowLeft" | "ArrowUp" => index.saturating_sub(1),
                "ArrowRight" | "ArrowDown" => index + 1,
                "Home" => 0,
                "End" => last,
                _ => return None,
            };
            event.prevent_default();
            event.stop_propagation();
            Some(Msg::Show(step))
        });
        let (room, picture) = (self.room.clone(), self.picture.clone());
        let point = self.link.batch_callback(move |event: MouseEvent| {
            if event.buttons() != 1 {
                return None;
            }
            let bounds = room.cast::<Element>()?.first_element_child()?.get_bounding_client_rect();
            let (x, y) = (f64::from(event.client_x()) - bounds.left(), f64::from(event.client_y()) - bounds.top());
            picture.as_ref()?.step_at(x, y).map(Msg::Show)
        });
        let button = |to: Option<usize>, testid: &'static str, label: &'static str| {
            let onclick = to.filter(|to| *to != index && *to <= last).map(|to| self.on(move || Msg::Show(to)));
            html! { <button data-testid={testid} disabled={onclick.is_none()} {onclick}>{ label }</button> }
        };
        let caption = format!("**{}:** {}", capitalized(&step.place), step.caption);
        html! { <>
            <div class="bench-picture" ref={self.room.clone()} data-testid="run" role="slider" tabindex="0"
                aria-label="Step of the run" aria-valuemin="0" aria-valuemax={last.to_string()}
                aria-valuenow={index.to_string()} aria-valuetext={step.place.clone()}
                {onkeydown} onmousedown={point.clone()} onmousemove={point}>
                // Its texts are escaped.
                { self.picture.as_ref().map(|picture| Html::from_html_unchecked(picture.svg.clone().into())) }
            </div>
            <p class="bench-caption" role="status" tabindex="0" data-testid="caption">
                { with_people(&caption, clients) }
            </p>
            <footer>
                { button(index.checked_sub(1), "step-before", "Back") }
                { button(Some(index + 1), "step-after", "Next") }
                { button(replay.run.mistake, "step-circled", "To the circle") }
                <span class="bench-legend">{ "Your lines ran here." }</span>
                if !replay.run.has_failed { { self.progress() } }
            </footer>
        </> }
    }
}

/// Says how the reader's code and the book's differ in a step. The book's part is a hint, so it waits until the
/// reader has tried something.
fn difference(step: &Step, has_tried: bool) -> Option<String> {
    let (server, (own, book)) = (step.server.as_ref()?, step.difference.as_ref()?);
    // Marks don't nest.
    let own = own.replace('`', "");
    let hint = if has_tried {
        format!("With the book's rule, it {book}.")
    } else {
        "The book's rule acts differently here.".into()
    };
    Some(format!("**{}, {server} {own}.** {hint}", capitalized(&step.place)))
}

fn capitalized(words: &str) -> String {
    let mut characters = words.chars();
    characters.next().map(|first| first.to_ascii_uppercase()).into_iter().chain(characters).collect()
}
