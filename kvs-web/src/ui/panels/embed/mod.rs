//! The dialog in which an author turns the current run into something to paste into a page.
//!
//! A scene is edited either as `steps`, which takes no knowledge of the schedule language, or as `text`. Both have the
//! same `preview`, with the buttons that copy the result.

mod preview;
mod saved_draft;
mod steps;
mod text;

use yew::prelude::*;

use self::preview::ScenePreview;
use self::saved_draft::SavedDraft;
use super::clipboard::use_clipboard;
use super::dialog::Dialog;
use super::share::offer_file;
use crate::model::compare::{Runs, Side};
use crate::model::guide::GuidedPlayer;
use crate::model::snippet;
use crate::ui::shared_player::SharedPlayer;

#[derive(Properties, PartialEq)]
pub struct EmbedDialogProps {
    pub player: SharedPlayer,
    pub on_close: Callback<()>,
}

/// A tab of the dialog.
#[derive(Clone, Copy, PartialEq)]
enum Tab {
    Steps,
    Text,
    Zoo,
}

impl Tab {
    /// Each tab with its test ID and its label.
    const ALL: [(Self, &str, &str); 3] = [
        (Self::Steps, "embed-steps", "A scene of this run"),
        (Self::Text, "embed-text", "A scene as text"),
        (Self::Zoo, "embed-zoo", "The whole zoo"),
    ];
}

/// Offers a scene or the whole zoo. A comparison can only be embedded as the zoo.
#[component]
pub fn EmbedDialog(EmbedDialogProps { player, on_close }: &EmbedDialogProps) -> Html {
    html! {
        <Dialog title="Embed" testid="embed" class="embed" {on_close}>
            if player.runs(Runs::is_comparison) {
                <ZooTag player={player.clone()} />
            } else {
                <Tabs player={player.clone()} />
            }
        </Dialog>
    }
}

/// Shows the tabs, and the editor and the preview of the chosen one.
#[component]
fn Tabs(RunProps { player }: &RunProps) -> Html {
    let tab = use_state(|| Tab::Steps);
    let redraw = use_force_update();
    let draft = use_memo(player.guided(GuidedPlayer::recording_so_far), |_| {
        player.guided(SavedDraft::open)
    });

    let contents = match *tab {
        Tab::Steps => html! { <>
            { steps::editor(&draft, redraw) }
            if let Ok(scene) = &*draft.scene.borrow() { <ScenePreview text={scene.text()} /> }
        </> },
        Tab::Text => text::editor(&draft, &redraw, player),
        Tab::Zoo => html! { <ZooTag player={player.clone()} /> },
    };

    let tabs = Tab::ALL.map(|(choice, testid, label)| {
        let is_chosen = (choice == *tab).to_string();
        let tab = tab.setter();
        let onclick = move |_| tab.set(choice);
        html! { <button data-testid={testid} aria-pressed={is_chosen} {onclick}>{ label }</button> }
    });
    html! { <>
        <div class="verbs small choices" role="group">{ for tabs }</div>
        { contents }
    </> }
}

/// Says if the author's work can't be saved or read.
fn storage_warning(draft: &SavedDraft) -> Html {
    html! {
        <div role="status">
            if let Some(warning) = draft.warning() { <p class="trouble" data-testid="draft-warning">{ warning }</p> }
        </div>
    }
}

#[derive(Properties, PartialEq)]
struct RunProps {
    player: SharedPlayer,
}

/// Offers the tag of the zoo with the current run.
#[component]
fn ZooTag(RunProps { player }: &RunProps) -> Html {
    let (copy_status, copy) = use_clipboard();
    let tag = player.runs(|runs| {
        let run = runs.side(Side::First);
        // The store's name alone stands for its opening.
        let link = (runs.is_comparison() || !run.is_opening()).then(|| runs.checked_link());
        Ok(snippet::zoo(run.player.config().name(), link.transpose()?.as_deref()))
    });
    let tag = match tag {
        Ok(tag) => tag,
        Err(reason) => return offer_file(player, reason),
    };
    let copy_tag = copy.reform({
        let tag = tag.clone();
        move |_: MouseEvent| (tag.clone(), "Tag copied.")
    });

    html! {
        <div>
            <p>{ "With this tag, your readers get what you see now, and can play on from here." }</p>
            <pre data-testid="zoo-tag" translate="no">{ tag }</pre>
            <p class="hint">
                { "The guide says " }
                <a href="book/reference/embedding.html#the-files-of-the-element">{ "where to get the script" }</a>
                { ". In MDX and mdBook, you need only the second line." }
            </p>
            <div class="verbs">
                <button class="primary" data-testid="copy-zoo-tag" onclick={copy_tag}>{ "Copy the tag" }</button>
            </div>
            { copy_status }
        </div>
    }
}
