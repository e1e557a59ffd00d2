//! The field in which an author edits a scene in the schedule language.
//!
//! Once she has changed the text, it is hers, and no longer follows the run or the form. If she then changes one of
//! those, she has to choose between the two versions before she can copy either.

use std::rc::Rc;

use yew::functional::UseForceUpdateHandle;
use yew::prelude::*;

use super::preview::ScenePreview;
use super::saved_draft::SavedDraft;
use super::steps::kept_words;
use super::storage_warning;
use crate::ui::panels::field_value;
use crate::ui::shared_player::SharedPlayer;

/// Shows the author's own text, or the run's until the author changes it.
pub(super) fn editor(draft: &Rc<SavedDraft>, redraw: &UseForceUpdateHandle, player: &SharedPlayer) -> Html {
    let own_text = SavedDraft::own_text();
    let is_edited = own_text.is_some();
    let is_outdated = player.guided(|run| draft.is_own_text_outdated(run));
    let text = own_text.unwrap_or_else(|| match &*draft.scene.borrow() {
        Ok(scene) => scene.text(),
        Err(_) => player.guided(|run| run.schedule().to_string()),
    });
    let left_out = match &*draft.scene.borrow() {
        Ok(scene) => kept_words(&scene.unused_words(), None),
        Err(_) => kept_words(&draft.edits().texts(), None),
    };

    let set_text = Callback::from({
        let draft = draft.clone();
        let redraw = redraw.clone();
        let player = player.clone();
        move |text: String| {
            player.guided(|run| draft.set_own_text(&text, run));
            redraw.force_update();
        }
    });
    let on_keep = {
        let draft = draft.clone();
        let redraw = redraw.clone();
        let player = player.clone();
        move |_| {
            player.guided(|run| draft.confirm_own_text(run));
            redraw.force_update();
        }
    };
    let oninput = set_text.reform(|event: InputEvent| field_value(&event));
    html! { <>
        <div>
            { storage_warning(draft) }
            <p class="hint">
                { "Here you can also add questions and tasks. " }
                <a href="book/reference/schedules.html" target="_blank">{ "All statements" }</a>
            </p>
            if is_outdated {
                <p class="trouble" data-testid="text-outdated">
                    { "Your text doesn't have what you have played or edited since you wrote it. " }
                    { "Choose which scene to copy." }
                </p>
            }
            <div class="verbs small">
                if is_outdated { <button data-testid="keep-text" onclick={on_keep}>{ "Keep my text" }</button> }
                <button data-testid="discard-text" disabled={!is_edited} onclick={set_text.reform(|_| String::new())}>
                    { "Discard my text, and start from this run" }
                </button>
            </div>
            <textarea data-testid="schedule-input" aria-label="The scene" autocapitalize="off" spellcheck="false"
                rows="18" wrap="off" value={text.clone()} {oninput} />
            if !is_edited { { left_out } }
        </div>
        <ScenePreview {text} is_held={is_outdated} />
    </> }
}
