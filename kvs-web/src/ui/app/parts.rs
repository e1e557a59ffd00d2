//! The parts from which the [layouts](super::layouts) are put together.

use kvs_lesson::library::AuthorFile;
use kvs_player::Player;
use kvs_process::message::Caption;
use yew::prelude::*;

use super::anomaly_card::{AnomalyCard, stop_switch};
use super::panel_cache::PanelGroup;
use super::{Msg, Parts};
use crate::model::compare::{ComparisonEvent, Runs, Side};
use crate::model::glossary::Term;
use crate::model::guide::{GuideEvent, GuidedPlayer};
use crate::ui::library;
use crate::ui::panels::emphasis::{colored, rich_text_with_words};
use crate::ui::panels::notice::notice;
use crate::ui::panels::run_controls::RunControls;
use crate::ui::panels::store_tabs::{OpenStore, onward};
use crate::ui::panels::suggestion::{definition, hint, suggestion};
use crate::ui::panels::verdict::VerdictLine;

/// A caption with more bytes than this gets smaller type, so that it fits above the stage on a phone.
const SHORT_CAPTION_MAX: usize = 170;

impl Parts<'_> {
    /// Returns a callback whose messages are about the side that these parts show.
    pub(super) fn callback<T>(&self, message: impl Fn(T) -> Msg + 'static) -> Callback<T> {
        let side = self.player.side;
        self.ctx
            .link()
            .batch_callback(move |value| vec![Msg::TurnTo(side), message(value)])
    }

    pub(super) fn is_comparison(&self) -> bool {
        self.player.runs(Runs::is_comparison)
    }

    /// Whether this is the playground's own page in free play, which has room for drawers.
    pub(super) fn is_full_playground(&self) -> bool {
        self.ctx.props().embedding().is_none() && self.player.guided(|run| run.playthrough().is_none())
    }

    pub(super) fn notice_bar(&self) -> Html {
        notice(self.notice, self.ctx.link().callback(|()| Msg::Notice(None)))
    }

    /// Renders the explanation of a broken guarantee.
    pub(super) fn anomaly_card(&self) -> Html {
        let send = self.ctx.link().callback(Msg::Command);
        let on_event = self.ctx.link().callback(Msg::Guide);
        let on_point = self.ctx.link().callback(Msg::ShowEvidence);
        let is_embedded = self.ctx.props().embedding().is_some();
        let on_compare = self.callback(|fix| Msg::Compare(ComparisonEvent::AddFix(fix)));
        html! { <AnomalyCard player={self.player.clone()} {send} {on_event} {on_point} {on_compare} {is_embedded} /> }
    }

    /// Returns the callback that opens a store, where a link would change a chapter's URL, or would end a comparison.
    pub(super) fn on_open_store(&self) -> OpenStore {
        let has_links = self.ctx.props().embedding().is_none() && !self.is_comparison();
        (!has_links).then(|| self.callback(|name| Msg::Guide(GuideEvent::OpenStore(name))))
    }

    /// Renders the playback controls, with one more button at their end.
    pub(super) fn playback_controls(&self, button: Html) -> Html {
        self.panels.render(PanelGroup::Time, || {
            let send = self.ctx.link().callback(Msg::Command);
            html! { <RunControls player={self.player.on(Side::First)} {send}>{ button }</RunControls> }
        })
    }

    /// Renders the headline and the reason that go with the picture.
    pub(super) fn caption(&self) -> Html {
        self.panels.render(PanelGroup::Caption, || {
            let Caption { headline, reason, .. } = self.player.runs(Runs::caption);
            let colors = self.player.guided(GuidedPlayer::value_colors);
            // A definition takes the place of the suggestion, which a plain run in a chapter doesn't have.
            let explains_terms = self.is_comparison() || self.player.guided(GuidedPlayer::is_zoo);
            let mut terms = Vec::new();
            let mut term_button = |word: &str| {
                let term = Term::for_word(word).filter(|term| explains_terms && !terms.contains(term))?;
                terms.push(term);
                let onclick = self.ctx.link().callback(move |_: MouseEvent| Msg::Explain(Some(term)));
                Some(html! { <button class="glossary" title="What does this mean?" {onclick}>{ word }</button> })
            };

            let is_long = headline.len() + reason.len() > SHORT_CAPTION_MAX;
            let is_round = self.player.read(|player| player.round().is_some());
            let headline = rich_text_with_words(&headline, &mut |word| {
                colored(word, &colors).or_else(|| term_button(word))
            });
            let class = classes!("narration", is_long.then_some("long"), is_round.then_some("round"));
            let reason = rich_text_with_words(&reason, &mut term_button);
            html! {
                <div {class} tabindex="-1">
                    <p data-testid="caption">{ headline }</p>
                    <p class="reason" data-testid="reason">{ reason }</p>
                </div>
            }
        })
    }

    /// Renders the line below the stage. A gesture that has begun, or a term that the reader has asked for, comes
    /// before the suggestion.
    pub(super) fn suggestion(&self) -> Html {
        self.panels.render(PanelGroup::Suggestion, || {
            if let Some(text) = self.stage.picking_hint() {
                return hint(text);
            }
            if let Some(term) = self.explained_term {
                return definition(term, &self.ctx.link().callback(|()| Msg::Explain(None)));
            }
            let onward = if self.is_comparison() {
                Html::default()
            } else {
                self.player
                    .read(|player| onward(player.config(), &self.on_open_store()))
            };
            // The task of a comparison is written for its first store.
            let send = self
                .ctx
                .link()
                .batch_callback(|command| vec![Msg::TurnTo(Side::First), Msg::Command(command)]);
            let is_playing = self.player.read(Player::is_playing);
            suggestion(self.player.runs(Runs::suggestion), is_playing, onward, &send)
        })
    }

    /// Renders the words that say whether the run keeps its guarantees.
    pub(super) fn verdict(&self) -> Html {
        self.panels.render(PanelGroup::Verdict, || {
            let on_verdicts = self.ctx.link().callback(Msg::Judged);
            html! { <VerdictLine player={self.player.clone()} {on_verdicts} /> }
        })
    }

    /// Renders the button that goes back to the latest anomaly, if the run has had one that isn't being explained.
    pub(super) fn why_button(&self) -> Html {
        let is_offered = self
            .player
            .guided(|run| run.player.latest_anomaly().is_some() && run.explanation().is_none());
        let onclick = self
            .ctx
            .link()
            .callback(|_: MouseEvent| Msg::Guide(GuideEvent::ReturnToAnomaly));
        html! {
            if is_offered { <button class="quiet" data-testid="why" {onclick}>{ "Explain what went wrong" }</button> }
        }
    }

    /// Renders the switch "Stop when a guarantee breaks". It is left out while an anomaly is explained, because the
    /// explanation has the same switch.
    pub(super) fn stop_setting(&self) -> Html {
        self.player.guided(|run| match run.explanation() {
            Some(_) => Html::default(),
            None => stop_switch(
                run.preferences.stops_at_anomalies,
                &self.ctx.link().callback(Msg::Guide),
            ),
        })
    }

    /// Returns the store's source file, if the embedding page supplied it. The playground's own page doesn't have that
    /// file, so such a run can't be linked to.
    pub(super) fn authors_file(&self) -> Option<&'static AuthorFile> {
        library().file(self.player.read(|player| player.config().name()))
    }
}
