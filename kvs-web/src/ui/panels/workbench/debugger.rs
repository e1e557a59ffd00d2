//! The debugger, which steps through the run that a test has found.
//!
//! It shows a diagram of the run, with a caption for the current step. The diagram works like a slider: the reader
//! picks a step with the arrow keys, by clicking or dragging, or with the buttons below it.
//!
//! The debugger is rendered by methods of [`CodeTools`], which gets the diagram from a worker.

use kvs_lesson::workbench::{Picture, TracedRun};
use web_sys::Element;
use yew::prelude::*;

use super::tools::{CodeTools, ToolMsg};
use super::widgets::{button, caption};

/// The value of [`MouseEvent::buttons`] while only the primary button is held down.
const PRIMARY_BUTTON: u16 = 1;

impl CodeTools {
    /// Renders a run at the step with the given index. `footer_end` is placed after the debugger's own buttons.
    pub fn debugger(&self, traced: &TracedRun, index: usize, clients: &[String], footer_end: Option<Html>) -> Html {
        let step = &traced.steps[index];
        let description = format!("**{}:** {}", capitalized(&step.when), step.caption);
        html! { <>
            { self.diagram(traced, index) }
            { caption(&description, clients) }
            { self.step_buttons(traced, index, footer_end) }
        </> }
    }

    fn diagram(&self, traced: &TracedRun, index: usize) -> Html {
        let last = traced.steps.len() - 1;
        let onkeydown = self.on_event(move |event: KeyboardEvent| {
            let step = match event.key().as_str() {
                "ArrowLeft" | "ArrowUp" => index.saturating_sub(1),
                "ArrowRight" | "ArrowDown" => index + 1,
                "Home" => 0,
                "End" => last,
                _ => return None,
            };
            event.prevent_default();
            event.stop_propagation();
            Some(ToolMsg::ShowStep(step))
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
        let go_to = |target: Option<usize>| {
            let target = target.filter(|&target| target != index && target < traced.steps.len())?;
            Some(self.on_click(move || ToolMsg::ShowStep(target)))
        };
        // `step.server` is only set for steps in which the reader's code was traced. A lattice exercise has no such
        // steps, because its servers are built in.
        let traces_readers_code = traced.steps.iter().any(|step| step.server.is_some());

        html! {
            <footer>
                { button("Back", "step-before", go_to(index.checked_sub(1))) }
                { button("Next", "step-after", go_to(Some(index + 1))) }
                if traces_readers_code {
                    { button("Go to the mistake", "step-circled", go_to(traced.run.mistake)) }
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
    let bounds = diagram.get_bounding_client_rect();
    let x = f64::from(event.client_x()) - bounds.left();
    let y = f64::from(event.client_y()) - bounds.top();
    picture.step_at(x, y)
}

/// Returns `text` with its first letter in upper case, if that letter is ASCII.
pub(super) fn capitalized(text: &str) -> String {
    let mut text = text.to_owned();
    if let Some(first) = text.get_mut(..1) {
        first.make_ascii_uppercase();
    }
    text
}
