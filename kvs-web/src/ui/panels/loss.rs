use kvs_draw::command::Command;
use kvs_process::message::PacketLoss;
use kvs_process::options::OptionValue;
use kvs_process::random::Probability;
use kvs_sim::Input;
use yew::prelude::*;

use super::value_of;
use crate::ui::shared_player::SharedPlayer;

/// Sets how many requests and replies clients and servers drop while the run goes on. Empty for stores without this
/// option.
pub fn loss(store: &SharedPlayer, send: &Callback<Command>) -> Html {
    let Some(now) = store.read(|player| player.sim().packet_loss()) else { return html! {} };
    let slide =
        |label: &'static str, id: &'static str, loss: Probability, with: fn(PacketLoss, Probability) -> PacketLoss| {
            let on_turn = send.reform(move |loss: Probability| Command::Input(Input::PacketLoss(with(now, loss))));
            html! { <Slider {label} {id} {loss} {on_turn} /> }
        };
    html! {
        <fieldset class="loss">
            <legend>{ "Packet loss" }</legend>
            { slide("Requests, before they are sent", "loss-requests", now.requests, |now,
                requests| PacketLoss { requests, ..now }) }
            { slide("Replies, after the request was executed", "loss-replies", now.replies, |now,
                replies| PacketLoss { replies, ..now }) }
        </fieldset>
    }
}

#[derive(Properties, PartialEq)]
struct SliderProps {
    label: &'static str,
    id: &'static str,
    loss: Probability,
    on_turn: Callback<Probability>,
}

#[component]
fn Slider(props: &SliderProps) -> Html {
    // The slider's value while the user drags it. The run changes only when the user lets go.
    let held = use_state(|| None::<Probability>);
    let percent = |text: String| text.parse().ok().map(Probability::from_percent);
    let oninput = {
        let held = held.clone();
        Callback::from(move |event: InputEvent| held.set(percent(value_of(&event))))
    };
    let onchange = {
        let (held, on_turn) = (held.clone(), props.on_turn.clone());
        Callback::from(move |event: Event| {
            held.set(None);
            if let Some(loss) = percent(value_of(&event)) {
                on_turn.emit(loss);
            }
        })
    };
    let shown = held.unwrap_or(props.loss);
    let words = OptionValue::Percent(shown).to_string();
    let value = (shown.as_ppm() / 10_000).to_string();
    html! {
        <label>
            <span>{ props.label }</span><output>{ words.clone() }</output>
            <input type="range" min="0" max="100" step="5" data-testid={props.id} aria-valuetext={words} {value}
                {oninput} {onchange} />
        </label>
    }
}
