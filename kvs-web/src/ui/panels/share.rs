use std::borrow::Cow;

use kvs_draw::player::Player;
use kvs_lesson::scene::{Still, StillKind};
use kvs_lesson::share;
use kvs_sim::{History, Runner, export};
use yew::prelude::*;

use super::clipboard::{download, use_copied};
use super::picture_files::picture_files;
use super::value_of;
use crate::model::guide::GuidedPlayer;
use crate::model::snippet;
use crate::ui::shared_player::SharedPlayer;

#[derive(Properties, PartialEq)]
pub struct SharePanelProps {
    pub store: SharedPlayer,
}

/// The choices of pictures: their name, their label, and whether they have the stage and the figure.
const PICTURES: [(&str, &str, bool, bool); 3] = [
    ("both", "the stage and the figure", true, true),
    ("stage", "only the stage", true, false),
    ("figure", "only the figure", false, true),
];

/// Shares the run up to its present: as a link, a tag, a schedule, a picture, or a Jepsen history.
#[component]
pub fn SharePanel(props: &SharePanelProps) -> Html {
    let (copied, copy_text) = use_copied();
    let choice = use_state(|| PICTURES[0]);
    let (chosen, _, has_stage, has_figure) = *choice;
    let figure = has_figure.then(|| props.store.guided(GuidedPlayer::shown_figure));
    let (fragment, schedule) = props.store.guided(|run| (run.link(), run.schedule(figure).to_string()));
    let link = format!("{}#{fragment}", address());
    let (element, frame) = (snippet::scene(&schedule), snippet::frame(&address(), &share::encode_schedule(&schedule)));
    let copy = |text: String, what: &'static str| copy_text.reform(move |_: MouseEvent| (text.clone(), what));
    let choose = move |event: Event| {
        choice.set(PICTURES.into_iter().find(|(name, ..)| *name == value_of(&event)).unwrap_or(PICTURES[0]));
    };
    let store = props.store.clone();
    let draw = Callback::from(move |()| {
        let pictures = [has_stage.then_some(StillKind::Stage), figure.map(StillKind::Figure)];
        let pictures: Vec<StillKind> = pictures.into_iter().flatten().collect();
        store.guided(|run| Still::new(&pictures).of_player(&run.player, &run.stage_options()))
    });
    let store = props.store.clone();
    let export = move |_: MouseEvent| download("history.edn", &store.read(jepsen));
    html! {
        <section class="panel share" aria-labelledby="share-title">
            <h2 id="share-title">{ "Share this run" }</h2>
            <label>{ "This link opens the run at this moment." }
                <input data-testid="link" readonly=true value={link.clone()} />
            </label>
            <div class="verbs">
                <button class="primary" data-testid="copy-link" onclick={copy(link, "Link copied.")}>
                    { "Copy the link" }
                </button>
            </div>
            <label>{ "Export the run so far, showing: " }
                <select data-testid="share-pictures" onchange={choose}>
                    { for PICTURES.map(|(name, label, ..)| html! {
                        <option value={name} selected={name == chosen}>{ label }</option>
                    }) }
                </select>
            </label>
            <div class="verbs small">
                <button data-testid="copy-element" onclick={copy(element.clone(), "Tag copied.")}>
                    { "Copy a tag" }
                </button>
                <button data-testid="copy-schedule" onclick={copy(schedule.clone(), "Schedule copied.")}>
                    { "Copy the schedule" }
                </button>
                { picture_files(&draw) }
            </div>
            { copied }
            <details data-testid="embed"><summary>{ "The tag" }</summary>
                <p class="hint">{ "Paste this into your page, and put the built playground beside it in a folder named \
                                   kvs. The tag always shows the picture of the servers. If your site can't host \
                                   files, use an iframe." }</p>
                <pre data-testid="embed-element">{ element }</pre>
                <div class="verbs small">
                    <button data-testid="copy-frame" title={frame.clone()} onclick={copy(frame, "Frame copied.")}>
                        { "Copy an <iframe>" }
                    </button>
                </div>
            </details>
            <details class="exports"><summary>{ "For other tools" }</summary>
                <div class="verbs small">
                    <button data-testid="export-jepsen" onclick={export}>{ "Save a Jepsen history" }</button>
                </div>
                <p class="hint">{ "The clients' requests and replies up to this moment, for history checkers." }</p>
            </details>
            <details><summary>{ "The schedule" }</summary><pre data-testid="schedule-text">{ schedule }</pre></details>
        </section>
    }
}

/// Returns the operations of the run as a Jepsen history.
fn jepsen(player: &Player) -> String {
    let mut text = String::new();
    // Writing to a string can't fail, but the format may. Then the text ends where it failed.
    match export::jepsen(&mut text, player.config(), &history(player)) {
        Ok(()) => text,
        Err(std::fmt::Error) => text + "\n",
    }
}

/// Returns all operations of the run. A long run no longer has its first ones, so it is replayed.
fn history(player: &Player) -> Cow<'_, History> {
    if let Some(history) = player.history().whole() {
        return Cow::Borrowed(history);
    }
    let (_, history) = Runner::until(player.recording().clone(), player.now()).finish();
    Cow::Owned(history)
}

/// The address of the page, without its fragment.
pub(super) fn address() -> String {
    let location = web_sys::window().map(|window| window.location());
    let href = location.and_then(|location| location.href().ok()).unwrap_or_default();
    href.split('#').next().unwrap_or_default().to_owned()
}
