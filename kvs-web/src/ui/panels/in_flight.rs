//! The messages in flight as a list: for screen readers, and for touch screens, where moving messages are hard to hit.

use kvs_draw::Selection;
use kvs_draw::stage::MESSAGES_MAX;
use kvs_process::store::Names;
use kvs_process::store::invariant::Sequence;
use kvs_sim::world::{Envelope, MessageStatus};
use yew::prelude::*;

use crate::ui::gesture::InputDevice;
use crate::ui::shared_player::SharedPlayer;

/// The maximum number of messages to list while the run is paused.
const LISTED_MAX: usize = 24;
/// The maximum number of messages to list while the run plays: about as many as fit side by side.
const LISTED_PLAYING_MAX: usize = 8;

/// Renders a button for each message in flight, oldest first.
pub fn messages_in_flight(
    player: &SharedPlayer,
    selected: Selection,
    on_pick: &Callback<(Sequence, InputDevice)>,
) -> Html {
    player.read(|player| {
        let names = player.names();
        let envelopes = player.world().in_flight();
        let listed = if player.is_playing() {
            LISTED_PLAYING_MAX
        } else {
            LISTED_MAX
        };
        let more = envelopes.len().saturating_sub(listed);
        let chips = envelopes
            .iter()
            .take(listed)
            .map(|&(id, status, envelope)| chip(id, status, envelope, names, selected, on_pick));

        html! {
            <section class="strip" aria-label="In flight">
                <h2>{ "In flight" }</h2>
                if envelopes.len() > MESSAGES_MAX {
                    <p class="hint" data-testid="drawn">
                        { format!("{}, about {MESSAGES_MAX} drawn", envelopes.len()) }
                    </p>
                }
                if envelopes.is_empty() {
                    <p class="hint">{ "nothing at this moment" }</p>
                } else {
                    <ul data-testid="in-flight">
                        { for chips }
                        if more > 0 { <li class="hint">{ format!("and {more} more") }</li> }
                    </ul>
                }
            </section>
        }
    })
}

fn chip(
    id: Sequence,
    status: MessageStatus,
    envelope: &Envelope,
    names: &Names,
    selected: Selection,
    on_pick: &Callback<(Sequence, InputDevice)>,
) -> Html {
    let message = &envelope.message;
    let meaning = message.label().look().meaning;
    let route = format!("{} → {}", names.name(envelope.from), names.name(envelope.to));
    let status = match status {
        MessageStatus::Traveling(_) => "",
        MessageStatus::Held => ", held",
        MessageStatus::Parked => ", waiting for the disk",
    };
    let is_selected = selected == Selection::Message(id);
    let onclick = on_pick.reform(move |event: MouseEvent| (id, InputDevice::from_click(&event)));

    html! {
        <li key={id.0}>
            <button class="chip" aria-pressed={is_selected.to_string()} data-chip={id.0.to_string()} {onclick}>
                <b title={meaning}>{ message.kind().into_owned() }</b>{ " " }
                <span>{ route }{ status }</span>{ " " }<bdi>{ message.to_string() }</bdi>
            </button>
        </li>
    }
}
