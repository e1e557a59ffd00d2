//! Sliders that change the packet loss at clients and servers in the middle of a run.

use kvs_player::Command;
use kvs_process::message::PacketLoss;
use kvs_process::options::OptionValue;
use kvs_process::random::Probability;
use kvs_sim::Input;
use yew::prelude::*;

use crate::ui::panels::field_value;
use crate::ui::shared_player::SharedPlayer;

/// Probabilities are stored in parts per million.
const PPM_PER_PERCENT: u32 = 10_000;

/// Renders two sliders, for the loss rates of requests and of replies. Renders nothing if the store doesn't simulate
/// packet loss at its clients and servers.
pub(super) fn loss_sliders(player: &SharedPlayer, send: &Callback<Command>) -> Html {
    let Some(current) = player.read(|player| player.sim().packet_loss()) else {
        return html! {};
    };
    let set_loss = send.reform(|loss| Command::input(Input::PacketLoss(loss)));
    let set_requests = set_loss.reform(move |requests| PacketLoss { requests, ..current });
    let set_replies = set_loss.reform(move |replies| PacketLoss { replies, ..current });
    html! {
        <fieldset class="loss">
            <legend>{ "Packet loss" }</legend>
            <LossSlider label="Requests, before they are sent" id="loss-requests"
                loss={current.requests} on_change={set_requests} />
            <LossSlider label="Replies, after the request was executed" id="loss-replies"
                loss={current.replies} on_change={set_replies} />
        </fieldset>
    }
}

#[derive(Properties, PartialEq)]
struct LossSliderProps {
    label: &'static str,
    id: &'static str,
    loss: Probability,
    on_change: Callback<Probability>,
}

#[component]
fn LossSlider(props: &LossSliderProps) -> Html {
    // The slider's value while the user drags it. The run changes only when the user lets go.
    let dragged = use_state(|| None::<Probability>);
    let parse_percent = |text: String| text.parse().ok().map(Probability::from_percent);
    let oninput = {
        let dragged = dragged.clone();
        Callback::from(move |event: InputEvent| dragged.set(parse_percent(field_value(&event))))
    };
    let onchange = {
        let dragged = dragged.clone();
        let on_change = props.on_change.clone();
        Callback::from(move |event: Event| {
            dragged.set(None);
            if let Some(loss) = parse_percent(field_value(&event)) {
                on_change.emit(loss);
            }
        })
    };

    let shown = dragged.unwrap_or(props.loss);
    let text = OptionValue::Percent(shown).to_string();
    let value = (shown.as_ppm() / PPM_PER_PERCENT).to_string();
    html! {
        <label>
            <span>{ props.label }</span><output>{ text.clone() }</output>
            <input type="range" min="0" max="100" step="5" data-testid={props.id} aria-valuetext={text} {value}
                {oninput} {onchange} />
        </label>
    }
}
