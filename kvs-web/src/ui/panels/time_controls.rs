//! The controls that move through time, in one run or in all runs of a comparison.

use kvs_draw::command::Speed;
use kvs_process::time::Time;
use yew::prelude::*;

use super::value_of;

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
    /// Whether a step is one of a request's path, and not a single event.
    #[prop_or_default]
    pub is_on_path: bool,
    /// The time of a failure, which gets a mark on the slider.
    #[prop_or_default]
    pub failure: Option<Time>,
    /// Comes before each test ID. A comparison can be on the same page as a run.
    #[prop_or_default]
    pub id_prefix: &'static str,
    /// More buttons, for the end of the first row.
    #[prop_or_default]
    pub children: Html,
}

/// Play, step, speed and seek.
#[component]
pub fn TimeControls(props: &TimeControlsProps) -> Html {
    let TimeControlsProps { now, end, speed, ref on_action, .. } = *props;
    let id = |name: &str| format!("{}{name}", props.id_prefix);
    let on_click = |action: TimeAction| on_action.reform(move |_: MouseEvent| action);
    let on_speed = on_action.reform(|event: Event| {
        let chosen = value_of(&event);
        TimeAction::SetSpeed(Speed::all().find(|speed| speed.label() == chosen).unwrap_or_default())
    });
    let on_slide = on_action.reform(|event: InputEvent| {
        let us = value_of(&event).parse().unwrap_or_default();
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
    let (icon, word, title) =
        if props.is_playing { ("❚❚", " Pause", "Pause (Space)") } else { ("▶︎", " Play", "Play (Space)") };
    let (step_word, step_title) =
        if props.is_on_path { ("Next", "Next step of the request (→)") } else { ("Step", "One step forward (→)") };
    // A slider needs a range, even before anything has happened.
    let end_us = end.as_us().max(1);
    let failure_percent = props.failure.map(|time| time.as_us() as f64 / end_us as f64 * 100.0);
    html! {
        <section class={classes!("transport", props.is_on_path.then_some("on-path"))} aria-label="Time">
            <div class="row">
                <button class="primary play" data-testid={id("play")} {title} aria-label={title}
                    onclick={on_click(TimeAction::TogglePlay)}>{ icon }<span class="word">{ word }</span></button>
                <IconButton id={id("step-back")} icon={STEP_BACK} word="Back" title="One step back (←)"
                    disabled={!props.can_step_back} onclick={on_click(TimeAction::StepBack)} />
                <IconButton id={id("step")} icon={STEP} word={step_word} title={step_title}
                    onclick={on_click(TimeAction::StepForward)} />
                <label class="speed">
                    <select data-testid={id("speed")} aria-label="Speed" onchange={on_speed}>
                        { for Speed::all().rev().map(|each| html! {
                            <option value={each.label()} selected={each == speed}>{ each.label() }</option>
                        }) }
                    </select>
                </label>
                { props.children.clone() }
            </div>
            <div class="row seek">
                <output class="time" aria-live="off" data-testid={id("now")} data-us={now.as_us().to_string()}>
                    { clock(now) }
                </output>
                <div class="bar">
                    <input type="range" data-testid={id("seek")} aria-label="Time in the run"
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
        </section>
    }
}

/// The icon of a step forward. It differs from the one of Play.
const STEP: &str = "▶︎❘";
const STEP_BACK: &str = "❘◀︎";

#[derive(Properties, PartialEq)]
pub struct IconButtonProps {
    /// The test ID.
    pub id: AttrValue,
    pub icon: &'static str,
    /// Stands beside the icon where there is room.
    pub word: &'static str,
    pub title: &'static str,
    #[prop_or_default]
    pub disabled: bool,
    pub onclick: Callback<MouseEvent>,
}

/// A button of the time controls.
#[component]
pub fn IconButton(props: &IconButtonProps) -> Html {
    let IconButtonProps { icon, word, title, disabled, .. } = *props;
    html! {
        <button class="icon" data-testid={&props.id} aria-label={title} {title} {disabled} onclick={&props.onclick}>
            { icon }<span class="word">{ " " }{ word }</span>
        </button>
    }
}

/// Returns where an arrow key moves a time slider: by 1 % of the run. The browser would move it by its step, a
/// microsecond.
fn slider_key(event: &KeyboardEvent, now: Time, end: Time) -> Option<Time> {
    let step = end.as_us() / 100;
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
