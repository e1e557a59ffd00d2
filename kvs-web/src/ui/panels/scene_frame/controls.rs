//! The row of controls at the bottom of a frame. They have the same names and places in every scene, and one that
//! doesn't apply is disabled, so that the others don't move.

use yew::prelude::*;

use crate::ui::panels::field_value;

/// A longer run has one mark for several steps.
const MARKS_MAX: usize = 24;

/// The effect of a button. Without one, the button is disabled.
pub type Action = Option<Callback<MouseEvent>>;

#[derive(Default)]
pub struct Controls {
    pub back: Action,
    pub next: Action,
    /// Whether "Next" is the one thing to press.
    pub leads_on: bool,
    /// The button that pauses a scene with a clock.
    pub pause: Html,
    pub progress: Progress,
    pub start_over: Action,
    pub hint: Action,
    pub show_me: Action,
    /// The switch between the scene's pictures, if it has several.
    pub views: Html,
}

/// How far the reader has come.
#[derive(Default)]
pub struct Progress {
    pub step: usize,
    /// The number of steps that there are, or that the author has needed.
    pub steps: usize,
    pub is_won: bool,
    /// Gets the step that the reader drags the bar to, if she can.
    pub on_seek: Option<Callback<usize>>,
}

impl Controls {
    pub fn render(self) -> Html {
        let next_class = (self.leads_on && self.next.is_some()).then_some("primary");
        html! {
            <footer class="scene-bar">
                <button class="scene-step back" data-testid="scene-previous" disabled={self.back.is_none()}
                    onclick={self.back}><span>{ "Back" }</span></button>
                <button class={classes!("scene-step", "next", next_class)} data-testid="scene-next"
                    disabled={self.next.is_none()} onclick={self.next}><span>{ "Next" }</span></button>
                { self.pause }
                { self.progress.render() }
                { button("Start over", "scene-again", self.start_over) }
                { button("Hint", "scene-hint", self.hint) }
                { button("Show me", "scene-show", self.show_me) }
                { self.views }
            </footer>
        }
    }
}

impl Progress {
    fn render(self) -> Html {
        let steps = self.steps.max(self.step);
        let marks = steps.min(MARKS_MAX);
        let filled = (self.step * marks).div_ceil(steps.max(1));
        let label = format!("Step {} of {steps}", self.step);
        let oninput = self.on_seek.map(|on_seek| {
            Callback::from(move |event: InputEvent| {
                if let Ok(step) = field_value(&event).parse() {
                    on_seek.emit(step);
                }
            })
        });
        html! {
            <div class={classes!("scene-progress", self.is_won.then_some("won"))} data-testid="scene-count">
                if marks > 1 {
                    for mark in 0..marks { <i class={(mark < filled).then_some("filled")}></i> }
                    if oninput.is_some() {
                        <input type="range" min="0" max={steps.to_string()} value={self.step.to_string()} {oninput}
                            aria-label="Step" aria-valuetext={label} data-testid="scene-seek" />
                    } else {
                        <span class="sr-only">{ label }</span>
                    }
                }
            </div>
        }
    }
}

fn button(label: &'static str, testid: &'static str, onclick: Action) -> Html {
    html! { <button data-testid={testid} disabled={onclick.is_none()} {onclick}>{ label }</button> }
}
