//! The methods of [`App`] that render the code viewer. The viewer shows one function from the store's source: the one
//! that sent the selected message, or else the one that has just run. [`code`] chooses the line.

use kvs_draw::Selection;
use kvs_lesson::library::AuthorFile;
use kvs_lesson::words::source_location;
use yew::prelude::*;

use super::panel_cache::PanelGroup;
use super::{App, Drawer, Msg};
use crate::model::code::{self, ExecutedLine};
use crate::ui::fetch::CODE;
use crate::ui::library;
use crate::ui::panels::time_controls::clock;
use crate::ui::panels::with_element::WithElement;

impl App {
    /// Returns the store's source file, if the embedding page supplied it. The playground's own page doesn't have that
    /// file, so such a run can't be linked to.
    pub(super) fn authors_file(&self) -> Option<&'static AuthorFile> {
        library().file(self.player.read(|player| player.config().name()))
    }

    /// Renders the code viewer if the user or the author of a chapter has asked for it. On the playground's own page,
    /// selecting a message also opens the viewer.
    pub(super) fn code(&self, ctx: &Context<Self>) -> Html {
        self.panels.render(PanelGroup::Drawer(Drawer::Code), || {
            self.code_frame(ctx).unwrap_or_default()
        })
    }

    fn code_frame(&self, ctx: &Context<Self>) -> Option<Html> {
        let is_on_page = ctx.props().embedding().is_none() && !self.has_scene();
        let is_open = self.drawers.contains(&Drawer::Code);
        // If true, the viewer stays open and shows the code as it runs. Otherwise it only appears while a message is
        // selected.
        let follows = is_open || self.player.guided(|run| run.shows_code);
        let selected = match self.selection {
            Selection::Message(id) if follows || is_on_page => {
                self.player.read(|player| code::sending_line(player, id))
            }
            _ => None,
        };
        if !follows && selected.is_none() {
            return None;
        }

        let executed = selected.or_else(|| self.player.guided(code::latest));
        let place = executed.as_ref().and_then(|executed| source_location(executed.line));
        let caption = executed.as_ref().map(describe);
        let rules = self.player.guided(code::rules_off);
        let is_playing = self.player.guided(|run| run.player.is_playing());
        let authors_file = self.authors_file();
        let file = authors_file.map(|file| file.path.as_str());
        let text = authors_file.map(AuthorFile::running_text);

        let onclick = ctx.link().callback(move |_: MouseEvent| {
            if is_open {
                Msg::ToggleDrawer(Drawer::Code)
            } else {
                Msg::Select(Selection::Nothing)
            }
        });
        Some(html! {
            <section class={classes!("frame", "code", follows.then_some("follows"))} aria-label="Code" tabindex="-1"
                data-testid="code">
                if is_on_page { <button class="quiet close" aria-label="Close: Code" {onclick}>{ "✕" }</button> }
                <WithElement element={CODE}>
                    <kvs-code {place} says={caption} {rules} {file} {text} playing={is_playing.then_some("")} />
                </WithElement>
            </section>
        })
    }
}

fn describe(executed: &ExecutedLine) -> String {
    if executed.is_upcoming {
        format!("This code runs next: {}", executed.description)
    } else {
        format!("This code ran at {}: {}", clock(executed.time), executed.description)
    }
}
