//! The controls of a scene: the standard buttons that move through it, and the switches, sliders and buttons that its
//! author has declared in its header.

use kvs_lesson::playthrough::{PassageState, Playthrough, SceneAction, slider_clock_offset};
use kvs_player::{Command, Player};
use kvs_process::options::OptionKind;
use kvs_sim::schedule::{Control, OptionControl, Slider};
use yew::prelude::*;

use super::{App, Msg};
use crate::model::guide::{GuideEvent, GuidedPlayer};
use crate::ui::panels::emphasis::rich_text_with_clients;
use crate::ui::panels::field_value;
use crate::ui::panels::scene_frame::{Action, Controls, Progress};

/// Renders the controls for the current state of a scene.
pub(super) struct SceneControls<'a> {
    pub(super) ctx: &'a Context<App>,
    pub(super) run: &'a GuidedPlayer,
    pub(super) playthrough: &'a Playthrough,
    /// The names of the clients, which are emphasized in labels.
    pub(super) clients: &'a [String],
    pub(super) on_action: &'a Callback<SceneAction>,
    /// Disables the author's controls.
    pub(super) disabled: bool,
}

impl SceneControls<'_> {
    /// Returns the standard controls. In a scene that plays in rounds, "Back" and "Next" go through those first.
    pub(super) fn standard(&self) -> Controls {
        let playthrough = self.playthrough;
        let action = |is_possible: bool, action: SceneAction| -> Action {
            is_possible.then(|| self.on_action.reform(move |_| action.clone()))
        };
        let is_won = playthrough.success().is_some();
        let (step, steps) = playthrough.step_number();
        let [previous_round, next_round] = self.steps_through_rounds();
        Controls {
            back: previous_round.or(action(playthrough.has_previous(), SceneAction::Previous)),
            next: next_round.or(action(playthrough.has_next(), SceneAction::Next)),
            leads_on: is_won || matches!(playthrough.state(), PassageState::Waiting | PassageState::End),
            pause: self.pause_button(),
            progress: Progress {
                step,
                steps,
                is_won,
                on_seek: None,
            },
            start_over: action(true, SceneAction::Again),
            hint: action(playthrough.has_hint(), SceneAction::Hint),
            show_me: action(playthrough.has_task(), SceneAction::ShowMe),
            views: Html::default(),
        }
    }

    fn pause_button(&self) -> Html {
        let is_suspended = self.run.is_seek_suspended();
        let (label, symbol) = if self.run.preferences.reduces_motion {
            ("Step", "step")
        } else if self.run.player.is_playing() && !is_suspended {
            ("Pause", "pause")
        } else {
            ("Play", "play")
        };
        let disabled = matches!(self.playthrough.state(), PassageState::Asking | PassageState::Waiting);
        let onclick = self.ctx.link().callback(move |_: MouseEvent| {
            if is_suspended {
                Msg::Guide(GuideEvent::ResumeSeek)
            } else {
                Msg::Command(Command::TogglePlay)
            }
        });
        html! {
            <button class="scene-pause" data-symbol={symbol} data-testid="scene-pause" title={label} {disabled}
                {onclick}><span class="sr-only">{ label }</span></button>
        }
    }

    /// Returns the actions that show the previous and the next round.
    fn steps_through_rounds(&self) -> [Action; 2] {
        let player = &self.run.player;
        let followed = match player.followed() {
            Some(followed) if !self.disabled => followed,
            _ => return [None, None],
        };
        // Unless the rounds are the subject, "Back" takes back the action, and a completed task leads on.
        let is_subject = self.playthrough.scene().header.shows_path;
        let previous = if is_subject {
            followed.round_index.checked_sub(1)
        } else {
            None
        };
        let has_next = followed.round().is_some() && (is_subject || self.playthrough.success().is_none());
        let next = has_next.then(|| followed.next_round(player.is_playing()));
        let show = |round| {
            self.ctx
                .link()
                .callback(move |_| Msg::Command(Command::ShowRound(round)))
        };
        [previous.map(show), next.map(show)]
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
            Some(OptionKind::Switch) if control.labels.is_empty() => self.switch(control),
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

    /// Renders a button for each value. The author's label for it comes first, and then the store's, from `labels`.
    fn choice(&self, control: &OptionControl, labels: &[(&str, &str)]) -> Html {
        let buttons = control.values.iter().enumerate().map(|(position, value)| {
            let stores_label = labels.iter().find(|(name, _)| name == value).map(|(_, label)| *label);
            let label = control.label_of(value).or(stores_label).unwrap_or(value);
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
