//! The panel that exports the run up to its current moment: as a link, an HTML tag that embeds it, a schedule, a
//! picture, or a Jepsen history.

use std::borrow::Cow;

use kvs_draw::player::Player;
use kvs_lesson::scene::{Still, StillKind};
use kvs_lesson::share;
use kvs_process::store::Figure;
use kvs_sim::{History, Runner, export};
use yew::prelude::*;

use super::clipboard::use_clipboard;
use super::field_value;
use super::file::download;
use super::picture_files::save_picture_buttons;
use crate::model::compare::Runs;
use crate::model::guide::GuidedPlayer;
use crate::model::snippet;
use crate::ui::address::page_url;
use crate::ui::shared_player::SharedPlayer;

#[derive(Properties, PartialEq)]
pub struct SharePanelProps {
    pub player: SharedPlayer,
}

/// A choice of which pictures an export includes.
#[derive(Clone, Copy)]
struct PictureChoice {
    name: &'static str,
    label: &'static str,
    has_stage: bool,
    has_figure: bool,
}

/// The entries of the list from which the user picks the pictures to export. The first is the default.
const PICTURE_CHOICES: [PictureChoice; 3] = [
    PictureChoice {
        name: "both",
        label: "the stage and the figure",
        has_stage: true,
        has_figure: true,
    },
    PictureChoice {
        name: "stage",
        label: "only the stage",
        has_stage: true,
        has_figure: false,
    },
    PictureChoice {
        name: "figure",
        label: "only the figure",
        has_stage: false,
        has_figure: true,
    },
];

/// Shows the link to the run, and the buttons for the other formats.
#[component]
pub fn SharePanel(props: &SharePanelProps) -> Html {
    let (copy_status, copy_text) = use_clipboard();
    let copy = |text: String, confirmation| copy_text.reform(move |_: MouseEvent| (text.clone(), confirmation));

    let choice = use_state(|| PICTURE_CHOICES[0]);
    let has_stage = choice.has_stage;
    let figure = choice
        .has_figure
        .then(|| props.player.guided(GuidedPlayer::shown_figure));
    let player = props.player.clone();
    let draw = Callback::from(move |()| player.guided(|run| draw_svg(run, has_stage, figure)));

    let url = page_url();
    let link = format!("{url}#{}", props.player.runs(Runs::link));
    let schedule = props.player.guided(|run| run.schedule(figure).to_string());
    let tag = snippet::scene(&schedule);
    let iframe = snippet::frame(&url, &share::encode_schedule(&schedule));
    let copy_iframe = copy(iframe.clone(), "Frame copied.");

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
            { picture_select(&choice) }
            <div class="verbs small">
                <button data-testid="copy-element" onclick={copy(tag.clone(), "Tag copied.")}>
                    { "Copy a tag" }
                </button>
                <button data-testid="copy-schedule" onclick={copy(schedule.clone(), "Schedule copied.")}>
                    { "Copy the schedule" }
                </button>
                { save_picture_buttons(&draw) }
            </div>
            { copy_status }
            { embed_section(tag, iframe, copy_iframe) }
            { jepsen_section(props.player.clone()) }
            <details><summary>{ "The schedule" }</summary><pre data-testid="schedule-text">{ schedule }</pre></details>
        </section>
    }
}

fn picture_select(selected: &UseStateHandle<PictureChoice>) -> Html {
    let setter = selected.setter();
    let onchange = move |event: Event| {
        let name = field_value(&event);
        let choice = PICTURE_CHOICES.into_iter().find(|choice| choice.name == name);
        setter.set(choice.unwrap_or(PICTURE_CHOICES[0]));
    };
    html! {
        <label>{ "Export the run so far, showing: " }
            <select data-testid="share-pictures" {onchange}>
                { for PICTURE_CHOICES.map(|choice| html! {
                    <option value={choice.name} selected={choice.name == selected.name}>{ choice.label }</option>
                }) }
            </select>
        </label>
    }
}

fn draw_svg(run: &GuidedPlayer, has_stage: bool, figure: Option<Figure>) -> String {
    let mut pictures = Vec::new();
    if has_stage {
        pictures.push(StillKind::Stage);
    }
    if let Some(figure) = figure {
        pictures.push(StillKind::Figure(figure));
    }
    Still::new(&pictures).draw_player(&run.player, &run.stage_options())
}

fn embed_section(tag: String, iframe: String, copy_iframe: Callback<MouseEvent>) -> Html {
    html! {
        <details data-testid="embed"><summary>{ "The tag" }</summary>
            <p class="hint">{ "Paste this into your page, and put the built playground beside it in a folder named \
                               kvs. The tag always shows the picture of the servers. If your site can't host \
                               files, use an iframe." }</p>
            <pre data-testid="embed-element">{ tag }</pre>
            <div class="verbs small">
                <button data-testid="copy-frame" title={iframe} onclick={copy_iframe}>
                    { "Copy an <iframe>" }
                </button>
            </div>
        </details>
    }
}

fn jepsen_section(player: SharedPlayer) -> Html {
    let export = move |_: MouseEvent| download("history.edn", &player.read(jepsen));
    html! {
        <details class="exports"><summary>{ "For other tools" }</summary>
            <div class="verbs small">
                <button data-testid="export-jepsen" onclick={export}>{ "Save a Jepsen history" }</button>
            </div>
            <p class="hint">{ "The clients' requests and replies up to this moment, for history checkers." }</p>
        </details>
    }
}

/// Returns the operations of the run as a Jepsen history.
fn jepsen(player: &Player) -> String {
    let mut text = String::new();
    // Writing to a string can't fail, but the exporter itself can. In that case, keep what it has written.
    match export::jepsen(&mut text, player.config(), &history(player)) {
        Ok(()) => text,
        Err(std::fmt::Error) => text + "\n",
    }
}

/// Returns all operations of the run. The player discards the oldest operations of a long run, so such a run has to be
/// replayed.
fn history(player: &Player) -> Cow<'_, History> {
    if let Some(history) = player.history().whole() {
        return Cow::Borrowed(history);
    }
    let (_, history) = Runner::until(player.recording().clone(), player.now()).finish();
    Cow::Owned(history)
}
