//! The layout that the [`App`] uses for a plain run, without a scene, that is embedded in a chapter. It has to fit in a
//! column of text, so the larger panels are collapsed.

use kvs_draw::command::Command;
use kvs_draw::player::Player;
use kvs_process::time::Time;
use yew::prelude::*;

use super::panel_cache::PanelGroup;
use super::{App, Embedding, Msg};
use crate::model::guide::GuidedPlayer;
use crate::ui::panels::disclosure::Disclosure;
use crate::ui::panels::guarantees::Guarantees;
use crate::ui::panels::operations::Operations;

impl App {
    pub(super) fn chapter(&self, ctx: &Context<Self>, embedding: &Embedding) -> Html {
        let send = ctx.link().callback(Msg::Command);
        let has_figure = self.player.guided(|run| run.figure.is_some());
        let follows_request = self.player.read(|player| player.followed().is_some());

        // When the user points at the operations that break a guarantee, seek to the moment at which the last of them
        // ended.
        let player = self.player.clone();
        let on_point = ctx.link().batch_callback(move |operations: Vec<usize>| {
            let end = player.read(|player| end_of(player, &operations))?;
            Some(Msg::Command(Command::Seek(end)))
        });

        html! {
            <div class={classes!("page", "compact", has_figure.then_some("figure-alone"))} data-testid="embedded">
                { self.notice_bar(ctx) }
                { self.stage(ctx) }
                if has_figure { { self.figure_frame(ctx) } }
                { self.code(ctx) }
                { self.anomaly_card(ctx) }
                if follows_request {
                    { self.caption(ctx) }
                } else {
                    { self.panels.render(PanelGroup::Messages, || self.message_list(ctx)) }
                }
                { self.playback_controls(ctx) }
                <Disclosure summary="Requests">
                    <Operations player={self.player.clone()} {send} selected={self.selection} />
                </Disclosure>
                <Disclosure summary="Guarantees">
                    { self.verdict(ctx) }
                    <Guarantees player={self.player.clone()} verdicts={self.verdicts.clone()} {on_point}>
                        { self.stop_setting(ctx) }
                    </Guarantees>
                </Disclosure>
                { self.panels.render(PanelGroup::PlaygroundLink, || self.playground_link(embedding)) }
            </div>
        }
    }

    /// Renders a link that opens this run in the standalone playground. Renders nothing if the store comes from an
    /// author's file, which the playground doesn't have.
    fn playground_link(&self, embedding: &Embedding) -> Html {
        if self.authors_file().is_some() {
            return Html::default();
        }

        let title = self.player.read(|player| player.config().info().title);
        let href = format!("{}#{}", embedding.page, self.player.guided(GuidedPlayer::link));
        html! {
            <p class="origin">
                { title }{ " in the " }
                <a {href} target="_blank" rel="noopener" data-testid="open-page">{ "KVS Zoo Playground" }</a>
            </p>
        }
    }
}

/// Returns when the last of these operations ended. For a pending operation, the time of its call is used instead.
fn end_of(player: &Player, operations: &[usize]) -> Option<Time> {
    operations
        .iter()
        .filter_map(|number| player.history().operation(*number))
        .map(|operation| operation.ended.as_ref().map_or(operation.called, |ended| ended.at))
        .max()
}
