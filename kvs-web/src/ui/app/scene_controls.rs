//! The controls of a scene: the standard buttons that move through it, and the switches, sliders and buttons that its
//! author has declared in its header.

use kvs_lesson::playthrough::{PassageState, Playthrough, SceneAction, slider_clock_offset};
use kvs_player::{Command, Player};
use kvs_process::options::OptionKind;
use kvs_sim::schedule::{Control, OptionControl, Slider};
use yew::prelude::*;

use super::{App, Msg};
use crate::model::guide::GuidedPlayer;
use crate::ui::panels::emphasis::rich_text_with_clients;
use crate::ui::panels::field_value;

/// Renders the controls for the current state of a scene.
pub(super) struct SceneControls<'a> {
    pub(super) ctx: &'a Context<App>,
    pub(super) run: &'a GuidedPlayer,
    pub(super) playthrough: &'a Playthrough,
    /// The names of the clients, which are emphasized in labels.
    pub(super) clients: &'a [String],
    pub(super) on_action: &'a Callback<SceneAction>,
    /// Disables everything except for the playback buttons.
    pub(super) disabled: bool,
}

impl SceneControls<'_> {
    /// Renders the step back, "Next", "Show me", "Again" and "Pause". A button that doesn't apply at the moment is
    /// disabled instead of hidden, so that the other buttons don't move.
    pub(super) fn playback_buttons(&self) -> Html {
        let Self {
            playthrough, on_action, ..
        } = self;
        let has_next = playthrough.has_next();
        let is_passage_over =
            matches!(playthrough.state(), PassageState::Waiting | PassageState::End) || playthrough.success().is_some();
        let next_class = (has_next && is_passage_over).then_some("primary");

        html! {
            <div class="scene-verbs">
                if let Some((step, count)) = playthrough.step_number() {
                    <span class="scene-count" data-testid="scene-count">{ format!("{step} of {count}") }</span>
                }
                { self.previous_button() }
                if playthrough.scene().has_stops() {
                    <button class={next_class} data-testid="scene-next" disabled={!has_next}
                        onclick={on_action.reform(|_| SceneAction::Next)}>{ "Next" }</button>
                }
                if playthrough.scene().has_task() {
                    <button data-testid="scene-show" disabled={!playthrough.has_task()}
                        onclick={on_action.reform(|_| SceneAction::ShowMe)}>{ "Show me" }</button>
                }
                <button data-testid="scene-again"
                    onclick={on_action.reform(|_| SceneAction::Again)}>{ "Again" }</button>
                { self.pause_button() }
            </div>
        }
    }

    pub(super) fn previous_button(&self) -> Html {
        let onclick = self.on_action.reform(|_| SceneAction::Previous);
        html! {
            <button class="scene-previous" data-testid="scene-previous" aria-label="One step back"
                title="One step back" disabled={!self.playthrough.has_previous()} {onclick}>{ "◀" }</button>
        }
    }

    pub(super) fn pause_button(&self) -> Html {
        let label = if self.run.preferences.reduces_motion {
            "Step"
        } else if self.run.player.is_playing() {
            "Pause"
        } else {
            "Play"
        };
        let disabled = matches!(self.playthrough.state(), PassageState::Asking | PassageState::Waiting);
        let onclick = self
            .ctx
            .link()
            .callback(|_: MouseEvent| Msg::Command(Command::TogglePlay));
        html! { <button class="scene-pause" data-testid="scene-pause" {disabled} {onclick}>{ label }</button> }
    }

    /// Renders the caption of the current round, between buttons for the previous and the next step.
    pub(super) fn path_steps(&self) -> Html {
        let followed = self.run.player.followed();
        let sentence = match self.run.player.narration() {
            Some(narration) => narration.to_string(),
            None => "The steps of a request appear here.".into(),
        };
        let previous = followed.and_then(|followed| followed.round_index.checked_sub(1));
        let next = followed
            .filter(|followed| followed.round().is_some())
            .map(|followed| followed.next_round(self.run.player.is_playing()));
        html! {
            <div class="scene-path" data-testid="scene-path">
                { self.step_button(previous, "◀", "Previous step") }
                <p aria-live="polite">{ rich_text_with_clients(&sentence, self.clients) }</p>
                { self.step_button(next, "▶", "Next step") }
            </div>
        }
    }

    fn step_button(&self, step: Option<usize>, symbol: &'static str, label: &'static str) -> Html {
        let disabled = step.is_none() || self.disabled;
        let onclick = self
            .ctx
            .link()
            .batch_callback(move |_: MouseEvent| Some(Msg::Command(Command::ShowRound(step?))));
        html! { <button aria-label={label} title={label} {disabled} {onclick}>{ symbol }</button> }
    }

    /// Renders the author's controls in one row.
    pub(super) fn settings_and_buttons(&self) -> Html {
        let disabled = self.disabled;
        let mut controls = self.settings();
        for (index, button) in self.playthrough.scene().header.buttons.iter().enumerate() {
            // A button that only sends one request is drawn on the stage instead.
            if button.is_single_request() {
                continue;
            }
            let onclick = self.on_action.reform(move |_: MouseEvent| SceneAction::Press(index));
            let label = rich_text_with_clients(button.label.as_deref().unwrap_or_default(), self.clients);
            controls.push(html! { <button data-testid="scene-button" {disabled} {onclick}>{ label }</button> });
        }

        html! {
            if !controls.is_empty() {
                <div class="scene-controls">{ for controls }</div>
            }
        }
    }

    /// Renders each of the author's switches, choices and sliders.
    pub(super) fn settings(&self) -> Vec<Html> {
        let player = &self.run.player;
        let mut settings = Vec::new();
        for (index, control) in self.playthrough.scene().header.controls.iter().enumerate() {
            let state = ControlState {
                position: self.playthrough.control_position(index, player),
                disabled: self.disabled,
                on_pick: self.on_action.reform(move |position| SceneAction::SetControl {
                    control: index,
                    position,
                }),
            };
            settings.push(match control {
                Control::Setting(control) => state.option_control(control, player),
                Control::Slider(slider) => state.number_slider(slider, player),
            });
        }
        settings
    }
}

/// The state of a control that picks one value from a list.
struct ControlState {
    /// The index of the current value, if it is in the list.
    position: Option<usize>,
    disabled: bool,
    /// Called with the index of the value that the reader picks.
    on_pick: Callback<usize>,
}

impl ControlState {
    /// Renders the kind of control that suits an option of the store.
    fn option_control(&self, control: &OptionControl, player: &Player) -> Html {
        if control.is_range {
            return self.slider(control.option, &control.label, &control.values);
        }

        let option = player
            .config()
            .options()
            .find(|(option, _)| option.name == control.option);
        match option.map(|(option, _)| option.kind) {
            Some(OptionKind::Switch) => self.switch(control),
            Some(OptionKind::Choice(labels)) => self.choice(control, labels),
            _ => self.choice(control, &[]),
        }
    }

    fn number_slider(&self, slider: &Slider, player: &Player) -> Html {
        let mut numbers: Vec<String> = slider.positions.iter().map(|(number, _)| number.to_string()).collect();
        // A slider may set a server's clock offset. The reader can also drag that clock on the stage, to an offset
        // between the slider's positions, so label the current position with the actual offset.
        if let Some(position) = self.position
            && let Some(offset) = slider_clock_offset(slider, player)
        {
            numbers[position] = offset.to_string();
        }
        self.slider("dial", &slider.label, &numbers)
    }

    fn slider(&self, name: &'static str, label: &str, values: &[String]) -> Html {
        let on_pick = self.on_pick.clone();
        let oninput = move |event: InputEvent| {
            if let Ok(position) = field_value(&event).parse() {
                on_pick.emit(position);
            }
        };
        let shown = self.position.map_or("–", |position| &values[position]).to_owned();
        html! {
            <label class="scene-slider">
                <span>{ label }</span>
                <input type="range" min="0" max={(values.len() - 1).to_string()} disabled={self.disabled} {oninput}
                    value={self.position.unwrap_or(0).to_string()} aria-valuetext={shown.clone()}
                    data-testid={format!("scene-{name}")} />
                <b aria-hidden="true">{ shown }</b>
            </label>
        }
    }

    fn switch(&self, control: &OptionControl) -> Html {
        let is_on = self.position.is_some_and(|position| control.values[position] == "on");
        let other_position = if self.position == Some(0) { 1 } else { 0 };
        let onclick = self.on_pick.reform(move |_: MouseEvent| other_position);
        html! {
            <button class="switch" role="switch" aria-checked={is_on.to_string()}
                data-testid={format!("scene-{}", control.option)} disabled={self.disabled} {onclick}>
                <i aria-hidden="true"></i>{ &control.label }
            </button>
        }
    }

    /// Renders a button for each value. `labels` maps values to their labels; any other value is its own label.
    fn choice(&self, control: &OptionControl, labels: &[(&str, &str)]) -> Html {
        let buttons = control.values.iter().enumerate().map(|(position, value)| {
            let label = labels
                .iter()
                .find(|(name, _)| name == value)
                .map_or(value.as_str(), |(_, label)| label);
            let is_chosen = self.position == Some(position);
            let onclick = self.on_pick.reform(move |_: MouseEvent| position);
            html! {
                <button aria-pressed={is_chosen.to_string()} data-value={value.clone()} disabled={self.disabled}
                    {onclick}>{ label }</button>
            }
        });

        let testid = format!("scene-{}", control.option);
        html! {
            <div class="scene-choice" role="group" aria-label={control.label.clone()} data-testid={testid}>
                <span aria-hidden="true">{ &control.label }</span>
                { for buttons }
            </div>
        }
    }
}
