//! The code viewer. It shows one function from the store's source: the one that sent the selected message, or else the
//! one that has just run. [`code`] chooses the line.

use kvs_draw::Selection;
use kvs_lesson::library::AuthorFile;
use kvs_lesson::words::source_location;
use yew::prelude::*;

use super::panel_cache::PanelGroup;
use super::{Drawer, Msg, Parts};
use crate::model::code::{self, ExecutedLine};
use crate::model::shown_code;
use crate::ui::fetch::CODE;
use crate::ui::panels::time_controls::clock;
use crate::ui::panels::with_element::WithElement;

/// Renders the code viewer if the user or the author of a chapter has asked for it.
pub(super) fn viewer(parts: &Parts<'_>) -> Html {
    if !parts.drawers.is_open(Drawer::Code) && !parts.player.guided(|run| run.display.shows_code) {
        return Html::default();
    }
    parts.panels.render(PanelGroup::Drawer(Drawer::Code), || frame(parts))
}

fn frame(parts: &Parts<'_>) -> Html {
    let selected = match parts.stage.selection() {
        Selection::Message(id) => parts.player.read(|player| code::sending_line(player, id)),
        _ => None,
    };
    let executed = selected.or_else(|| parts.player.guided(shown_code::latest));
    let place = executed.as_ref().and_then(|executed| source_location(executed.line));
    let caption = executed.as_ref().map(describe);
    let rules = parts.player.guided(shown_code::rules_off);
    let is_playing = parts.player.guided(|run| run.player.is_playing());
    let authors_file = parts.authors_file();
    let file = authors_file.map(|file| file.path.as_str());
    let text = authors_file.map(AuthorFile::running_text);

    let onclick = parts
        .ctx
        .link()
        .callback(|_: MouseEvent| Msg::ToggleDrawer(Drawer::Code));
    html! {
        <section class="frame code" aria-label="Code" tabindex="-1" data-testid="code">
            if parts.drawers.is_open(Drawer::Code) {
                <button class="quiet close" aria-label="Close: Code" {onclick}>{ "✕" }</button>
            }
            <WithElement element={CODE}>
                <kvs-code {place} says={caption} {rules} {file} {text} playing={is_playing.then_some("")} />
            </WithElement>
        </section>
    }
}

fn describe(executed: &ExecutedLine) -> String {
    if executed.is_upcoming {
        format!("This code runs next: {}", executed.description)
    } else {
        format!("This code ran at {}: {}", clock(executed.time), executed.description)
    }
}
