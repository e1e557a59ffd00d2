//! The note on the picture that shows the progress of a long seek, or says why the run doesn't go on.

use gloo_timers::callback::Interval;
use kvs_player::Player;
use yew::prelude::*;

use super::{Msg, Parts};
use crate::model::guide::{GuideEvent, GuidedPlayer};
use crate::ui::panels::time_controls::clock;
use crate::ui::shared_player::SharedPlayer;

const UPDATE_EVERY_MS: u32 = 200;
const OVERLOADED: &str = "This run has stopped, because it has more messages or values than a page can handle. Go \
                          back or start again, with less traffic or fewer servers.";

pub(super) fn view(parts: &Parts<'_>) -> Html {
    let is_suspended = parts.player.guided(GuidedPlayer::is_seek_suspended);
    let onclick = parts.ctx.link().callback(move |_| {
        if is_suspended {
            Msg::Guide(GuideEvent::ResumeSeek)
        } else {
            Msg::StopSeek
        }
    });
    html! {
        if parts.player.read(Player::is_seeking) {
            <SeekProgress player={parts.player.clone()} {is_suspended} {onclick} />
        } else if parts.player.read(|player| player.is_overloaded() && !player.is_playing()) {
            <p class="travelling" role="status" data-testid="overloaded">{ OVERLOADED }</p>
        }
    }
}

#[derive(Properties, PartialEq)]
struct SeekProgressProps {
    player: SharedPlayer,
    is_suspended: bool,
    onclick: Callback<MouseEvent>,
}

/// Has a timer of its own, because the app doesn't render during a seek.
#[component]
fn SeekProgress(props: &SeekProgressProps) -> Html {
    let update = use_force_update();
    use_effect_with(props.is_suspended, move |is_suspended| {
        let timer = (!is_suspended).then(|| Interval::new(UPDATE_EVERY_MS, move || update.force_update()));
        move || drop(timer)
    });

    let destination = props.player.read(Player::destination);
    let destination = destination.map_or_else(|| "an earlier step".into(), clock);
    let (status, label) = if props.is_suspended {
        (format!("Stopped on the way to {destination}. "), "Go on")
    } else {
        (format!("Going to {destination}… "), "Stop")
    };
    html! {
        <p class="travelling">
            <span role="status">{ status }</span>
            <span data-testid="seek-progress">{ format!("Now at {}. ", clock(props.player.read(Player::now))) }</span>
            <button data-testid="stop-seek" onclick={&props.onclick}>{ label }</button>
        </p>
    }
}
