//! The interactive picture of a lattice, which is a value that replicas merge.
//!
//! It has the parts of a puzzle: a card with buttons heads each replica's lane, and gossip waits at the lane's end
//! until the reader delivers it. Between them is the [timeline](super::lattice_timeline), or else the Hasse diagram
//! that a worker draws from the reader's code.
//!
//! These methods of [`CodeTools`] only render. The moves so far and the latest view are in a [`LatticeSession`].

use kvs_lesson::workbench::lattice::{
    LatticePicture, LatticeSession, LatticeView, ReplicaButton, ReplicaView, WaitingGossip,
};
use yew::prelude::*;

use super::banner::Banner;
use super::lattice_timeline::{color_class, timeline, value};
use super::tools::{CodeTools, ToolMsg};
use super::widgets::caption;
use crate::ui::panels::scene_frame::{Controls, Progress};

/// A client's updates are shown as one dot each, up to this many. A larger count is written as a number, as in `4×●`.
const DOTS_MAX: u32 = 3;

impl CodeTools {
    /// Renders the picture below the verdict on the code.
    pub fn lattice_figure(&self, banner: &Banner, session: &LatticeSession, clients: &[String]) -> Html {
        let description = session.view().map(|view| describe_move(view, &banner.headline));
        html! { <>
            { banner.view(clients) }
            { self.lattice_picture(session, clients) }
            { caption(&description.unwrap_or_default(), clients) }
            { self.lattice_controls(session).render() }
        </> }
    }

    pub(super) fn lattice_picture(&self, session: &LatticeSession, clients: &[String]) -> Html {
        let view = session.view();
        let replicas = view.map_or(&[][..], |view| &view.replicas);
        let names: Vec<&str> = replicas.iter().map(|replica| replica.name.as_str()).collect();
        let is_won = view.is_some_and(|view| view.is_won);
        let cards = replicas.iter().enumerate();
        let cards = cards.map(|(index, replica)| self.replica_card(index, replica, session, clients));
        let inboxes = replicas.iter().map(|replica| {
            html! { <div>{ for replica.inbox.iter().map(|gossip| self.waiting_gossip(gossip, session)) }</div> }
        });

        html! {
            <div class={classes!("lattice-picture", session.is_stale().then_some("stale"))}>
                <div data-lanes={replicas.len().to_string()}>
                    <div class="lattice-cards">{ for cards }</div>
                    if session.picture() == LatticePicture::Timeline {
                        { timeline(view.map_or(&[], |view| &view.events), &names) }
                    }
                    // This keeps its size while it is hidden, so that the worker can draw for that size.
                    <div class="bench-picture" ref={self.picture_area.clone()} data-testid="lattice" role="group"
                        aria-label="The lattice" tabindex="0">
                        if session.picture() == LatticePicture::Order {
                            // The SVG is safe to insert, because all text in it was escaped when it was drawn.
                            { view.map(|view| Html::from_html_unchecked(view.svg.clone().into())) }
                        }
                    </div>
                    <div class={classes!("lattice-inboxes", is_won.then_some("won"))}>{ for inboxes }</div>
                </div>
            </div>
        }
    }

    fn replica_card(&self, index: usize, replica: &ReplicaView, session: &LatticeSession, clients: &[String]) -> Html {
        let mut dots = Vec::new();
        for (index, (&count, client)) in replica.update_counts.iter().zip(clients).enumerate() {
            if count > 0 {
                dots.push(dots_for_client(index, client, count));
            }
        }

        let updates = replica.updates.iter();
        let buttons = updates.map(|button| self.move_button(button, html! { &button.label }, session));
        html! {
            <div class={replica.is_wrong.then_some("wrong")} role="group" aria-label={replica.name.clone()}
                data-testid="replica">
                <p><strong>{ &replica.name }</strong><span title="The updates that have arrived">{ for dots }</span></p>
                <div class="lattice-state">{ value(&replica.value) }</div>
                <div class={classes!("lattice-updates", color_class(index))}>{ for buttons }</div>
            </div>
        }
    }

    fn waiting_gossip(&self, gossip: &WaitingGossip, session: &LatticeSession) -> Html {
        let words = html! { <><b>{ &gossip.value.label }</b><span>{ &gossip.deliver.label }</span></> };
        html! {
            <div class={classes!("lattice-gossip", (!gossip.has_news).then_some("old"))}>
                { self.move_button(&gossip.deliver, words, session) }
                { gossip.cross.as_ref().map(|cross| self.move_button(cross, html! { &cross.label }, session)) }
            </div>
        }
    }

    fn move_button(&self, button: &ReplicaButton, words: Html, session: &LatticeSession) -> Html {
        let action = button.action;
        let first_button = session.view().and_then(|view| view.replicas.first()?.updates.first());
        let is_opening_move = session.moves().is_empty() && session.hint().is_none() && first_button == Some(button);
        let class = classes!(
            (session.hint() == Some(action)).then_some("hinted"),
            is_opening_move.then_some("primary")
        );
        html! {
            <button {class} title={button.description.clone()} disabled={session.is_full()}
                onclick={self.on_click(move || ToolMsg::MakeMove(action))}>{ words }</button>
        }
    }

    /// Returns the controls that go through the moves so far, and that switch the picture.
    pub(super) fn lattice_controls(&self, session: &LatticeSession) -> Controls {
        let step = session.shown();
        let steps = session.moves().len();
        let tab = |picture, name: &'static str, label: &'static str| {
            html! {
                <button aria-pressed={(session.picture() == picture).to_string()} data-pane={name}
                    onclick={self.on_click(move || ToolMsg::ShowLattice(picture))}>{ label }</button>
            }
        };
        Controls {
            back: (step > 0).then(|| self.on_click(|| ToolMsg::StepBy(-1))),
            next: (step < steps).then(|| self.on_click(|| ToolMsg::StepBy(1))),
            progress: Progress {
                step,
                steps,
                is_won: session.view().is_some_and(|view| view.is_won),
                on_seek: Some(self.on_event(|step| Some(ToolMsg::ShowStep(step)))),
            },
            start_over: (steps > 0).then(|| self.on_click(|| ToolMsg::ResetLattice)),
            views: html! {
                <div class="scene-tabs" role="group" aria-label="View">
                    { tab(LatticePicture::Timeline, "timeline", "Timeline") }
                    { tab(LatticePicture::Order, "lattice", "Lattice") }
                </div>
            },
            ..Controls::default()
        }
    }
}

/// Returns the caption of the current move, followed by any violation that the headline doesn't already report.
pub(super) fn describe_move(view: &LatticeView, headline: &str) -> String {
    let violation = view.violation.as_deref().filter(|violation| *violation != headline);
    format!("{} {}", view.caption, violation.unwrap_or_default())
}

fn dots_for_client(index: usize, name: &str, count: u32) -> Html {
    let description = format!("{count} of {name}'s updates");
    let dots = if count > DOTS_MAX {
        format!("{count}×●")
    } else {
        "●".repeat(count as usize)
    };
    html! { <i class={color_class(index)} role="img" aria-label={description}>{ dots }</i> }
}
