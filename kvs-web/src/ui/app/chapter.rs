//! The layout of a run without a scene in a chapter. Panels that don't fit beside text are collapsed.

use kvs_draw::command::Command;
use kvs_draw::player::Player;
use kvs_process::time::Time;
use yew::prelude::*;

use super::turns::PanelGroup;
use super::{App, Embedded, Msg};
use crate::model::guide::GuidedPlayer;
use crate::ui::panels::disclosure::Disclosure;
use crate::ui::panels::{guarantees, notice, operations};

impl App {
    pub(super) fn chapter(&self, ctx: &Context<Self>, embedded: &Embedded) -> Html {
        let send = ctx.link().callback(Msg::Command);
        let store = &self.store;
        let on_point = ctx.link().batch_callback({
            let store = store.clone();
            move |operations: Vec<usize>| {
                Some(Msg::Command(Command::Seek(store.read(|player| end_of(player, &operations))?)))
            }
        });
        let title = store.read(|player| player.config().info().title);
        let has_figure = store.guided(|run| run.figure.is_some());
        html! {
            <div class={classes!("page", "compact", has_figure.then_some("figure-alone"))} data-testid="embedded">
                { notice::notice(self.notice.as_ref(), ctx.link().callback(|()| Msg::Notice(None))) }
                { self.stage(ctx) }
                if has_figure { { self.figure_frame(ctx) } }
                { self.code(ctx) }
                { self.anomaly_card(ctx) }
                if store.read(|player| player.followed().is_some()) {
                    { self.caption(ctx) }
                } else {
                    { self.turns.show(PanelGroup::Messages, || self.strip(ctx)) }
                }
                { self.transport(ctx) }
                <Disclosure summary="Requests">
                    <operations::Operations store={store.clone()} send={send.clone()} selected={self.selection} />
                </Disclosure>
                <Disclosure summary="Guarantees">
                    { self.verdict(ctx) }
                    <guarantees::Guarantees store={store.clone()} judged={self.judged.clone()} {on_point}>
                        { self.stops_switch(ctx) }
                    </guarantees::Guarantees>
                </Disclosure>
                { self.turns.show(PanelGroup::Origin, || {
                    if self.authors_file().is_some() {
                        return Html::default();
                    }
                    let link = format!("{}#{}", embedded.page, store.guided(GuidedPlayer::link));
                    html! {
                        <p class="origin">
                            { title }{ " in the " }<a href={link} target="_blank" rel="noopener"
                                data-testid="open-page">{ "KVS Zoo Playground" }</a>
                        </p>
                    }
                }) }
            </div>
        }
    }
}

/// Returns when the last of these operations ended. An operation without a reply counts from its call.
fn end_of(player: &Player, operations: &[usize]) -> Option<Time> {
    let ends = operations.iter().filter_map(|number| player.history().operation(*number));
    ends.map(|operation| operation.ended.as_ref().map_or(operation.called, |ended| ended.at)).max()
}
