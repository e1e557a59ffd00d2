//! The controls that move through simulated time: play, step, speed and seek.
//!
//! They only report [`TimeAction`]s to their parent, so they can drive a single run or all runs of a comparison.

use kvs_draw::command::Speed;
use kvs_process::time::Time;
use yew::prelude::*;

use super::field_value;

const STEP_ICON: &str = "▶︎❘";
const STEP_BACK_ICON: &str = "❘◀︎";

/// How many presses of an arrow key move the slider through the whole run.
const KEY_STEPS: u64 = 100;

/// An action of the reader on the time controls.
#[derive(Clone, Copy, PartialEq)]
pub enum TimeAction {
    TogglePlay,
    StepBack,
    StepForward,
    Seek(Time),
    SetSpeed(Speed),
}

#[derive(Properties, PartialEq)]
pub struct TimeControlsProps {
    pub now: Time,
    /// The time up to which the reader can seek.
    pub end: Time,
    pub is_playing: bool,
    pub can_step_back: bool,
    pub speed: Speed,
    pub on_action: Callback<TimeAction>,
    /// Whether the step buttons move along the path of a request, instead of by single events.
    #[prop_or_default]
    pub follows_request: bool,
    /// The time of a failure, which gets a mark on the slider.
    #[prop_or_default]
    pub failure: Option<Time>,
    /// A prefix for the test IDs, which keeps them unique when a comparison and a run are on the same page.
    #[prop_or_default]
    pub id_prefix: &'static str,
    /// More buttons, for the end of the first row.
    #[prop_or_default]
    pub children: Html,
}

/// Shows a row of buttons and the time slider.
#[component]
pub fn TimeControls(props: &TimeControlsProps) -> Html {
    let TimeControlsProps {
        speed, ref on_action, ..
    } = *props;
    let testid = |name: &str| format!("{}{name}", props.id_prefix);
    let on_click = |action: TimeAction| on_action.reform(move |_: MouseEvent| action);
    let on_speed = on_action.reform(|event: Event| {
        let chosen = field_value(&event);
        TimeAction::SetSpeed(Speed::all().find(|speed| speed.label() == chosen).unwrap_or_default())
    });
    let (icon, label, title) = if props.is_playing {
        ("❚❚", " Pause", "Pause (Space)")
    } else {
        ("▶︎", " Play", "Play (Space)")
    };
    let (step_label, step_title) = if props.follows_request {
        ("Next", "Next step of the request (→)")
    } else {
        ("Step", "One step forward (→)")
    };

    html! {
        <section class={classes!("transport", props.follows_request.then_some("on-path"))} aria-label="Time">
            <div class="row">
                <button class="primary play" data-testid={testid("play")} {title} aria-label={title}
                    onclick={on_click(TimeAction::TogglePlay)}>{ icon }<span class="word">{ label }</span></button>
                <IconButton testid={testid("step-back")} icon={STEP_BACK_ICON} label="Back" title="One step back (←)"
                    disabled={!props.can_step_back} onclick={on_click(TimeAction::StepBack)} />
                <IconButton testid={testid("step")} icon={STEP_ICON} label={step_label} title={step_title}
                    onclick={on_click(TimeAction::StepForward)} />
                <label class="speed">
                    <select data-testid={testid("speed")} aria-label="Speed" onchange={on_speed}>
                        { for Speed::all().rev().map(|each| html! {
                            <option value={each.label()} selected={each == speed}>{ each.label() }</option>
                        }) }
                    </select>
                </label>
                { props.children.clone() }
            </div>
            { seek_bar(props) }
        </section>
    }
}

fn seek_bar(props: &TimeControlsProps) -> Html {
    let TimeControlsProps {
        now,
        end,
        ref on_action,
        ..
    } = *props;
    let testid = |name: &str| format!("{}{name}", props.id_prefix);
    let on_slide = on_action.reform(|event: InputEvent| {
        let us = field_value(&event).parse().unwrap_or_default();
        TimeAction::Seek(Time::from_us(us))
    });
    let on_key = {
        let on_action = on_action.clone();
        move |event: KeyboardEvent| {
            if let Some(to) = slider_key(&event, now, end) {
                on_action.emit(TimeAction::Seek(to));
            }
        }
    };

    // Keep the slider's range from being empty while the run is still at time zero.
    let end_us = end.as_us().max(1);
    let failure_percent = props.failure.map(|time| time.as_us() as f64 / end_us as f64 * 100.0);
    html! {
        <div class="row seek">
            <output class="time" aria-live="off" data-testid={testid("now")} data-us={now.as_us().to_string()}>
                { clock(now) }
            </output>
            <div class="bar">
                <input type="range" data-testid={testid("seek")} aria-label="Time in the run"
                    aria-valuetext={clock(now)} min="0" max={end_us.to_string()} step="1"
                    value={now.as_us().to_string()} disabled={end == Time::ZERO} oninput={on_slide}
                    onkeydown={on_key} />
                if let Some(percent) = failure_percent {
                    <svg class="ticks" aria-hidden="true">
                        <rect class="fault" x={format!("{percent:.2}%")} width="3" height="9" />
                    </svg>
                }
            </div>
            <span class="time end" title="End of the run">{ clock(end) }</span>
        </div>
    }
}

#[derive(Properties, PartialEq)]
pub struct IconButtonProps {
    pub testid: AttrValue,
    pub icon: &'static str,
    /// A label that appears beside the icon if there is room.
    pub label: &'static str,
    pub title: &'static str,
    #[prop_or_default]
    pub disabled: bool,
    pub onclick: Callback<MouseEvent>,
}

/// A button of the time controls.
#[component]
pub fn IconButton(props: &IconButtonProps) -> Html {
    let IconButtonProps {
        icon,
        label,
        title,
        disabled,
        ..
    } = *props;
    html! {
        <button class="icon" data-testid={&props.testid} aria-label={title} {title} {disabled}
            onclick={&props.onclick}>
            { icon }<span class="word">{ " " }{ label }</span>
        </button>
    }
}

/// Handles an arrow key on the slider, and returns the time to seek to. By default, the browser would move the slider
/// by only one microsecond.
fn slider_key(event: &KeyboardEvent, now: Time, end: Time) -> Option<Time> {
    let step = end.as_us() / KEY_STEPS;
    let to = match event.key().as_str() {
        "ArrowLeft" | "ArrowDown" => now.as_us().saturating_sub(step),
        "ArrowRight" | "ArrowUp" => (now.as_us() + step).min(end.as_us()),
        _ => return None,
    };
    event.prevent_default();
    Some(Time::from_us(to))
}

/// Formats a time with three decimals, so that its width stays the same while the run plays.
pub fn clock(time: Time) -> String {
    let ms = time.as_us() / 1_000;
    format!("{:.3} s", ms as f64 / 1_000.0)
}
