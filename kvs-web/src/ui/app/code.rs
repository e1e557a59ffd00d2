//! The code beside the picture: the function that has sent the selected message, or that has just run.

use kvs_draw::Selection;
use kvs_lesson::library::AuthorFile;
use yew::prelude::*;

use super::turns::PanelGroup;
use super::{App, Drawer, Msg};
use crate::model::code;
use crate::ui::fetch::CODE;
use crate::ui::library;
use crate::ui::panels::time_controls::clock;
use crate::ui::panels::with_element::WithElement;

impl App {
    /// Returns the file of the store, if an author's page has brought it. No link to the playground can have it.
    pub(super) fn authors_file(&self) -> Option<&'static AuthorFile> {
        library().file(self.store.read(|player| player.config().name()))
    }

    /// Returns the code if the user or the author of a chapter has asked for it. On a page, a selected message shows
    /// it, too.
    pub(super) fn code(&self, ctx: &Context<Self>) -> Html {
        self.turns.show(PanelGroup::Drawer(Drawer::Code), || self.code_frame(ctx).unwrap_or_default())
    }

    fn code_frame(&self, ctx: &Context<Self>) -> Option<Html> {
        let is_on_page = ctx.props().embedded().is_none() && !self.has_scene();
        let is_open = self.drawers.contains(&Drawer::Code);
        let follows = is_open || self.store.guided(|run| run.shows_code);
        let selected = match self.selection {
            Selection::Message(id) if follows || is_on_page => self.store.read(|player| code::sending_line(player, id)),
            _ => None,
        };
        if !follows && selected.is_none() {
            return None;
        }
        let ran = selected.or_else(|| self.store.guided(code::latest));
        let place = ran.as_ref().and_then(|ran| kvs_lesson::words::place_of(ran.line));
        let says = ran.map(|ran| match ran.is_ahead {
            true => format!("This code runs next: {}", ran.words),
            false => format!("This code ran at {}: {}", clock(ran.time), ran.words),
        });
        let (rules, is_playing) = self.store.guided(|run| (code::rules_off(run), run.player.is_playing()));
        let onclick = ctx.link().callback(move |_: MouseEvent| match is_open {
            true => Msg::Toggle(Drawer::Code),
            false => Msg::Select(Selection::Nothing),
        });
        let (file, text) = self.authors_file().map(|file| (file.path.as_str(), file.running_text())).unzip();
        Some(html! {
            <section class={classes!("frame", "code", follows.then_some("follows"))} aria-label="Code" tabindex="-1"
                data-testid="code">
                if is_on_page { <button class="quiet close" aria-label="Close: Code" {onclick}>{ "✕" }</button> }
                <WithElement element={CODE}>
                    <kvs-code {place} {says} {rules} {file} {text} playing={is_playing.then_some("")} />
                </WithElement>
            </section>
        })
    }
}
