//! The interactive figure of a lattice, which is a value that replicas merge.
//!
//! A worker draws the figure from the reader's code. Below it, each replica has a row of buttons with which the reader
//! makes the next move, and colored dots that show which clients' updates have reached that replica.
//!
//! These methods of [`CodeTools`] only render. The moves so far and the latest drawing are in a [`LatticeSession`].

use kvs_draw::colors::hue;
use kvs_lesson::workbench::lattice::{LatticeMove, LatticeSession, LatticeView, ReplicaButton, ReplicaView};
use kvs_sim::schedule::LatticeCheck;
use yew::prelude::*;

use super::banner::Banner;
use super::tools::{CodeTools, ToolMsg};
use super::widgets::{button, caption};

/// A client's updates are shown as one dot each, up to this many. A larger count is written as a number, as in `4×●`.
const DOTS_MAX: u32 = 3;

impl CodeTools {
    /// Renders the figure with its banner and its controls. `extra_buttons` are placed at the end of the footer.
    pub fn lattice_figure(
        &self,
        banner: &Banner,
        session: &LatticeSession,
        checks: &[LatticeCheck],
        clients: &[String],
        extra_buttons: Vec<Html>,
    ) -> Html {
        let view = session.view();
        let class = classes!("bench-picture", session.is_stale().then_some("stale"));
        // The SVG is safe to insert, because all text in it was escaped when it was drawn.
        let svg = view.map(|view| Html::from_html_unchecked(view.svg.clone().into()));
        let description = view.map(|view| describe_move(view, banner)).unwrap_or_default();
        let replica_rows = view
            .iter()
            .flat_map(|view| &view.replicas)
            .map(|replica| self.replica_row(replica, session, clients));

        html! { <>
            { banner.view(clients) }
            <div {class} ref={self.picture_area.clone()} data-testid="lattice" role="group" aria-label="The lattice"
                tabindex="0">
                { svg }
            </div>
            { caption(&description, clients) }
            <div class="bench-replicas">{ for replica_rows }</div>
            { self.lattice_footer(session, checks, extra_buttons) }
        </> }
    }

    fn replica_row(&self, replica: &ReplicaView, session: &LatticeSession, clients: &[String]) -> Html {
        let mut dots = Vec::new();
        for (index, (&count, client)) in replica.update_counts.iter().zip(clients).enumerate() {
            if count > 0 {
                dots.push(dots_for_client(index, client, count));
            }
        }

        let buttons = replica.buttons.iter().map(|button| self.move_button(button, session));
        html! {
            <div role="group" aria-label={replica.name.clone()} data-testid="replica">
                <b>{ &replica.name }<span>{ for dots }</span></b>
                { for buttons }
            </div>
        }
    }

    fn move_button(&self, button: &ReplicaButton, session: &LatticeSession) -> Html {
        let action = button.action;
        let class = match action {
            Some(LatticeMove::Update { replica, .. }) => Some(color_class(replica)),
            _ => None,
        };
        let disabled = action.is_none() || session.is_full();
        let onclick = action.map(|action| self.on_click(move || ToolMsg::MakeMove(action)));
        html! {
            <button title={button.description.clone()} {disabled} {onclick}>
                <span {class}>{ &button.label }</span>
            </button>
        }
    }

    fn lattice_footer(&self, session: &LatticeSession, checks: &[LatticeCheck], extra_buttons: Vec<Html>) -> Html {
        let shown_moves = session.shown();
        let total_moves = session.moves().len();
        let on_back = (shown_moves > 0).then(|| self.on_click(|| ToolMsg::StepBy(-1)));
        let on_next = (shown_moves < total_moves).then(|| self.on_click(|| ToolMsg::StepBy(1)));
        let on_reset = (total_moves > 0).then(|| self.on_click(|| ToolMsg::ResetLattice));

        let legend = if session.is_full() {
            "This run has reached its maximum length."
        } else if checks.contains(&LatticeCheck::Monotonic) {
            "Green: a replica makes a promise."
        } else {
            "Each dot marks an update that has arrived."
        };

        html! {
            <footer>
                { button("Back", "step-before", on_back) }
                { button("Next", "step-after", on_next) }
                { button("Reset", "scene-again", on_reset) }
                <span class="bench-key">{ legend }</span>
                { for extra_buttons }
            </footer>
        }
    }
}

/// Returns the caption of the current move, followed by any violation that the banner doesn't already report.
fn describe_move(view: &LatticeView, banner: &Banner) -> String {
    let violation = view
        .violation
        .as_deref()
        .filter(|violation| *violation != banner.headline);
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

/// Returns the CSS class that shows text in the color of the client with this index.
fn color_class(index: usize) -> String {
    format!("f-{}", hue(index as u64))
}
