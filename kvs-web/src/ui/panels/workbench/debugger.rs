//! The debugger, which steps through the run that a test has found.
//!
//! It shows a diagram of the run, with a caption for the current step. The diagram works like a slider: the reader
//! picks a step with the arrow keys, by clicking or dragging, or with the buttons below it.
//!
//! The debugger is rendered by methods of [`CodeTools`], which gets the diagram from a worker.

use kvs_lesson::workbench::{Picture, TestState, TracedRun};
use web_sys::Element;
use yew::prelude::*;

use super::tools::{CodeTools, ToolMsg};
use super::widgets::{button, caption};
use crate::ui::pointer::position_in;

/// The value of [`MouseEvent::buttons`] while only the primary button is held down.
const PRIMARY_BUTTON: u16 = 1;

impl CodeTools {
    /// Renders the run of a test at its current step. `footer_end` is placed after the debugger's own buttons.
    pub fn debugger(&self, test: &TestState, clients: &[String], footer_end: Option<Html>) -> Html {
        let Some(traced) = test.traced_run() else {
            return Html::default();
        };
        let index = test.step;
        let on_shrunk = self.on_click(|| ToolMsg::ShowShrunkRun);
        let step = &traced.steps[index];
        let description = format!("**{}:** {}", capitalized(&step.when), step.caption);
        html! { <>
            { self.diagram(traced, index) }
            { caption(&description, clients) }
            if test.shrunk.is_some() {
                <button class="quiet" data-testid="shrunk-run" onclick={on_shrunk}>{ "Show a simpler run" }</button>
            }
            { self.step_buttons(traced, index, footer_end) }
        </> }
    }

    fn diagram(&self, traced: &TracedRun, index: usize) -> Html {
        let last = traced.steps.len() - 1;
        let onkeydown = self.on_event(move |event: KeyboardEvent| {
            let msg = match event.key().as_str() {
                "ArrowLeft" | "ArrowUp" => ToolMsg::StepBy(-1),
                "ArrowRight" | "ArrowDown" => ToolMsg::StepBy(1),
                "Home" => ToolMsg::ShowStep(0),
                "End" => ToolMsg::ShowStep(last),
                _ => return None,
            };
            event.prevent_default();
            event.stop_propagation();
            Some(msg)
        });

        let picture = self.picture.clone();
        let on_drag =
            self.on_event(move |event: MouseEvent| dragged_step(&event, picture.as_ref()?).map(ToolMsg::ShowStep));

        // The SVG is safe to insert, because all text in it was escaped when it was drawn.
        let svg = self
            .picture
            .as_ref()
            .map(|picture| Html::from_html_unchecked(picture.svg.clone().into()));
        html! {
            <div class="bench-picture" ref={self.picture_area.clone()} data-testid="run" role="slider" tabindex="0"
                aria-label="Step of the run" aria-valuemin="0" aria-valuemax={last.to_string()}
                aria-valuenow={index.to_string()} aria-valuetext={traced.steps[index].when.clone()}
                {onkeydown} onmousedown={on_drag.clone()} onmousemove={on_drag}>
                <div class="bench-diagram">{ svg }</div>
            </div>
        }
    }

    fn step_buttons(&self, traced: &TracedRun, index: usize, footer_end: Option<Html>) -> Html {
        let on_back = (index > 0).then(|| self.on_click(|| ToolMsg::StepBy(-1)));
        let on_next = (index + 1 < traced.steps.len()).then(|| self.on_click(|| ToolMsg::StepBy(1)));
        let mistake = traced.run.mistake.filter(|&mistake| mistake != index);
        let on_mistake = mistake.map(|mistake| self.on_click(move || ToolMsg::ShowStep(mistake)));
        // `step.server` is only set for steps in which the reader's code was traced. A lattice exercise has no such
        // steps, because its servers are built in.
        let traces_readers_code = traced.steps.iter().any(|step| step.server.is_some());

        html! {
            <footer>
                { button("Back", "step-before", on_back) }
                { button("Next", "step-after", on_next) }
                if traces_readers_code {
                    { button("Go to the mistake", "step-circled", on_mistake) }
                    <span class="bench-legend">{ "Your lines ran here." }</span>
                }
                { footer_end }
            </footer>
        }
    }
}

/// Returns the index of the step nearest to the mouse, if the reader is clicking or dragging in the diagram.
fn dragged_step(event: &MouseEvent, picture: &Picture) -> Option<usize> {
    if event.buttons() != PRIMARY_BUTTON {
        return None;
    }

    let diagram = event
        .target_dyn_into::<Element>()?
        .closest("[data-figure=time]")
        .ok()??;
    let position = position_in(&diagram, event)?;
    picture.step_at(position.x, position.y)
}

/// Returns `text` with its first letter in upper case, if that letter is ASCII.
pub(super) fn capitalized(text: &str) -> String {
    let mut text = text.to_owned();
    if let Some(first) = text.get_mut(..1) {
        first.make_ascii_uppercase();
    }
    text
}
