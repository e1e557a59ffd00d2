//! The note on the picture that shows the progress of a long seek, or says why the run doesn't go on.

use gloo_timers::callback::Interval;
use kvs_player::Player;
use yew::prelude::*;

use super::{Msg, Parts};
use crate::ui::panels::time_controls::clock;
use crate::ui::shared_player::SharedPlayer;

const UPDATE_EVERY_MS: u32 = 200;
const OVERLOADED: &str = "This run has stopped, because it has more messages or values than a page can handle. Go \
                          back or start again, with less traffic or fewer servers.";

pub(super) fn view(parts: &Parts<'_>) -> Html {
    // A scene can't stop on its way, because its words and its goals are about the destination.
    let on_stop = (!parts.player.has_scene()).then(|| parts.ctx.link().callback(|_| Msg::StopSeek));
    html! {
        if parts.player.read(Player::is_seeking) {
            <SeekProgress player={parts.player.clone()} {on_stop} />
        } else if parts.player.read(|player| player.is_overloaded() && !player.is_playing()) {
            <p class="travelling" role="status" data-testid="overloaded">{ OVERLOADED }</p>
        }
    }
}

#[derive(Properties, PartialEq)]
struct SeekProgressProps {
    player: SharedPlayer,
    on_stop: Option<Callback<MouseEvent>>,
}

/// Has a timer of its own, because the app doesn't render during a seek.
#[component]
fn SeekProgress(props: &SeekProgressProps) -> Html {
    let update = use_force_update();
    use_effect_with((), move |()| {
        let timer = Interval::new(UPDATE_EVERY_MS, move || update.force_update());
        move || drop(timer)
    });

    let destination = props.player.read(Player::destination);
    let destination = destination.map_or_else(|| "an earlier step".into(), clock);
    html! {
        <p class="travelling">
            <span role="status">{ format!("Going to {destination}… ") }</span>
            <span data-testid="seek-progress">{ format!("Now at {}. ", clock(props.player.read(Player::now))) }</span>
            if let Some(onclick) = &props.on_stop {
                <button data-testid="stop-seek" {onclick}>{ "Stop" }</button>
            }
        </p>
    }
}
