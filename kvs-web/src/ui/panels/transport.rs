use kvs_draw::command::{Command, Speed};
use kvs_process::time::Time;
use yew::prelude::*;

use super::value_of;
use crate::model::transcript::Announcer;
use crate::ui::frame;
use crate::ui::shared_player::SharedPlayer;

#[derive(Properties, PartialEq)]
pub struct TransportProps {
    pub store: SharedPlayer,
    pub send: Callback<Command>,
}

/// The icon of a step forward. It differs from the one of Play.
pub const STEP: &str = "▶︎❘";
/// The icon of a step back.
pub const STEP_BACK: &str = "❘◀︎";

/// The time controls: play, step, speed and seek.
#[component]
pub fn Transport(props: &TransportProps) -> Html {
    let send = |command: Command| {
        let send = props.send.clone();
        Callback::from(move |_: MouseEvent| send.emit(command.clone()))
    };
    let button =
        |id: &'static str, (icon, word): (&str, &str), title: &'static str, command: Command, enabled: bool| {
            html! {
                <button class="icon" data-testid={id} aria-label={title} {title} disabled={!enabled}
                    onclick={send(command)}>
                    { icon }<span class="word">{ word }</span>
                </button>
            }
        };
    // Here, because this panel is shown before anything has happened. Browsers announce only changes of elements that
    // exist.
    let announcer = use_mut_ref(Announcer::default);
    let speeds = props.send.reform(|event: Event| {
        let chosen = value_of(&event);
        Command::SetSpeed(Speed::all().find(|speed| speed.label() == chosen).unwrap_or_default())
    });
    let seek = props
        .send
        .reform(|event: InputEvent| Command::Seek(Time::from_us(value_of(&event).parse().unwrap_or_default())));
    props.store.read(|player| {
        let (now, horizon) = (player.now(), player.horizon());
        let is_playing = player.is_playing();
        let send_key = props.send.clone();
        let on_key = move |event: KeyboardEvent| {
            if let Some(to) = slider_key(&event, now, horizon) {
                send_key.emit(Command::Seek(to));
            }
        };
        let (icon, word, title) =
            if is_playing { ("❚❚", " Pause", "Pause (Space)") } else { ("▶︎", " Play", "Play (Space)") };
        let seed = player.recording().seed.wrapping_add(1);
        let said = announcer.borrow_mut().say(player, frame::elapsed_ms()).to_owned();
        html! {
            <section class="transport" aria-label="Time">
                <p class="sr-only" aria-live="polite" data-testid="said">{ said }</p>
                <div class="row">
                    <button class="primary play" data-testid="play" title={title} aria-label={title}
                        onclick={send(Command::TogglePlay)}>{ icon }<span class="word">{ word }</span></button>
                    { button("step-back", (STEP_BACK, " Back"), "One step back (←)", Command::StepBack,
                        player.can_step_back()) }
                    { button("step", (STEP, " Step"), "One step forward (→)", Command::StepForward, true) }
                    <label class="speed">
                        <select data-testid="speed" aria-label="Speed" onchange={speeds}>
                            { for Speed::all().rev().map(|speed| html! {
                                <option value={speed.label()} selected={speed == player.speed()}>
                                    { speed.label() }
                                </option>
                            }) }
                        </select>
                    </label>
                    <span class="grow"></span>
                    { button("undo", ("↶", " Undo"), "Undo your last action (u)", Command::Undo, player.can_undo()) }
                    { button("redo", ("↷", " Redo"), "Redo (r)", Command::Redo, player.can_redo()) }
                    { button("restart", ("⟲", " Restart"),
                        "Restart: the same cluster from the beginning, without requests and faults", Command::Restart,
                        true) }
                    { button("reseed", ("⚄", " New seed"), "New seed: restart the cluster with another random seed",
                        Command::Reseed(seed), true) }
                </div>
                <div class="row seek">
                    <output class="time" aria-live="off" data-testid="now" data-us={now.as_us().to_string()}>
                        { clock(now) }
                    </output>
                    <div class="bar">
                        <input type="range" data-testid="seek" aria-label="Time in the run" aria-valuetext={clock(now)}
                            min="0"
                            max={horizon.as_us().max(1).to_string()} step="1" value={now.as_us().to_string()}
                            oninput={seek} onkeydown={on_key}
                            disabled={horizon == Time::ZERO} />
                    </div>
                    <span class="time end" title="End of the run">{ clock(horizon) }</span>
                </div>
            </section>
        }
    })
}

/// Returns where an arrow key moves a time slider: by 1 % of the run. The browser would move it by its step, a
/// microsecond.
pub fn slider_key(event: &KeyboardEvent, now: Time, end: Time) -> Option<Time> {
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
