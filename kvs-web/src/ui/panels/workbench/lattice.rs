//! The side with the run, for a value that merges: the task or the verdict, the figure, and each replica's buttons.

use kvs_draw::colors::hue;
use kvs_sim::schedule::{Check, LatticeScene};
use yew::prelude::*;

use super::{Frame, Msg, Tab};
use crate::model::workbench::Verdict;
use crate::model::workbench::lattice::{Help, Judgment, Move, ReplicaView, Session};
use crate::ui::panels::emphasis::with_people;

impl Frame {
    fn judgment(&self) -> Option<&Judgment> {
        match self.bench.test()?.verdict.as_ref()? {
            Verdict::Judged(judgment) if !self.bench.is_stale() => Some(judgment),
            _ => None,
        }
    }

    /// Whether the figure shows the goal of its puzzle.
    pub(super) fn is_lattice_broken(&self) -> bool {
        self.bench.session().and_then(Session::view).is_some_and(|view| view.is_won)
    }

    pub(super) fn lattice(&self, scene: &LatticeScene, session: &Session, clients: &[String]) -> Html {
        let (kind, headline, remark) =
            if self.tab == Tab::Scene { self.lattice_task(scene, session) } else { self.lattice_verdict(scene) };
        let (view, shown) = (session.view(), session.shown());
        let violation = view.and_then(|view| view.violation.as_deref()).filter(|words| *words != headline);
        let caption = view.map(|view| [&view.caption, " ", violation.unwrap_or_default()].concat()).unwrap_or_default();
        let button = |msg: Box<dyn Fn() -> Msg>, is_enabled: bool, testid: &'static str, label: &'static str| {
            html! { <button data-testid={testid} disabled={!is_enabled} onclick={self.on(msg)}>{ label }</button> }
        };
        let replicas = view.iter().flat_map(|view| &view.replicas);
        let legend = match (session.is_full(), scene.checks.contains(&Check::Monotonic)) {
            (true, _) => "A run can't be longer.",
            (false, true) => "Green: a replica makes a promise.",
            (false, false) => "A dot is an update that has arrived.",
        };
        html! { <>
            <div class="bench-verdict" role="status" data-testid="verdict" data-verdict={kind}>
                <p>{ with_people(&headline, clients) }</p>
                <small>{ with_people(&remark, clients) }</small>
            </div>
            <div class={classes!("bench-picture", session.is_stale().then_some("stale"))} ref={self.room.clone()}
                data-testid="lattice" role="group" aria-label="The lattice" tabindex="0">
                // Its texts are escaped.
                { view.map(|view| Html::from_html_unchecked(view.svg.clone().into())) }
            </div>
            <p class="bench-caption" role="status" tabindex="0" data-testid="caption">
                { with_people(&caption, clients) }
            </p>
            <div class="bench-replicas">{ for replicas.map(|it| self.replica(it, session, clients)) }</div>
            <footer>
                { button(Box::new(move || Msg::Show(shown.saturating_sub(1))), shown > 0, "step-before", "Back") }
                { button(Box::new(move || Msg::Show(shown + 1)), shown < session.moves().len(), "step-after", "Next") }
                { button(Box::new(|| Msg::Clear), !session.moves().is_empty(), "scene-again", "Reset") }
                <span class="bench-key">{ legend }</span>
                if self.tab == Tab::Scene && scene.goal.is_some() {
                    { button(Box::new(|| Msg::Help(Help::Hint)), !self.is_lattice_broken(), "scene-hint", "Hint") }
                    { button(Box::new(|| Msg::Help(Help::Solution)), true, "scene-show", "Show me") }
                }
            </footer>
        </> }
    }

    /// Returns the kind of the head, its headline, and its remark.
    fn lattice_task(&self, scene: &LatticeScene, session: &Session) -> (&'static str, String, String) {
        let is_original = *self.bench.draft() == self.bench.exercise().start;
        let changed = if is_original { "" } else { "The replicas run the code as you have changed it." };
        let remark = self.notice.clone().unwrap_or_else(|| changed.into());
        match &scene.goal {
            Some((_, done)) if self.is_lattice_broken() => {
                let who = if session.is_readers() { "You did it." } else { "My solution." };
                ("won", format!("**{who}** {}", if is_original { done } else { "" }), remark)
            }
            _ => ("task", scene.text.clone(), remark),
        }
    }

    fn lattice_verdict(&self, scene: &LatticeScene) -> (&'static str, String, String) {
        let Some(judgment) = self.judgment() else {
            let (kind, words) = match self.bench.error() {
                _ if self.is_busy() => ("testing", "Testing your code…"),
                Some(_) => ("error", "The code can't run here. Its line is marked."),
                None => ("none", "The figure follows your code as you type. Test it to search other runs."),
            };
            return (kind, words.into(), String::new());
        };
        let remark = self.bench.idea().map(|idea| idea.answer.why.clone());
        if let Some(found) = &judgment.counterexample {
            return ("fails", found.headline.clone(), remark.unwrap_or_default());
        }
        // Without the laws, gossip alone can lead to ever new states.
        let short = if judgment.is_exhaustive && !judgment.breaks_other_law { "the" } else { "some" };
        let tested = format!(
            "Tried: {short} runs with up to {} of the updates below, and {} longer ones. That is no proof.",
            scene.searched, judgment.random_runs
        );
        let more = if judgment.breaks_other_law { " But it breaks a law that is yet to come." } else { "" };
        ("passes", format!("**Your code passes this scene's checks.**{more}"), remark.unwrap_or(tested))
    }

    fn replica(
        &self,
        ReplicaView { name, heard, buttons }: &ReplicaView,
        session: &Session,
        people: &[String],
    ) -> Html {
        let dots =
            (0..).zip(heard).zip(people).filter(|((_, count), _)| **count > 0).map(|((client, count), person)| {
                let words = format!("{count} of {person}'s updates");
                let dots = if *count > 3 { format!("{count}×●") } else { "●".repeat(usize::from(*count)) };
                html! { <i class={format!("f-{}", hue(client))} role="img" aria-label={words}>{ dots }</i> }
            });
        let button = |(label, words, next): &(String, String, Option<Move>)| {
            let class = match next {
                Some(Move::Update { replica, .. }) => Some(format!("f-{}", hue(*replica as u64))),
                _ => None,
            };
            let onclick = next.map(|next| self.on(move || Msg::Make(next)));
            html! {
                <button title={words.clone()} disabled={next.is_none() || session.is_full()} {onclick}>
                    <span {class}>{ label }</span>
                </button>
            }
        };
        html! {
            <div role="group" aria-label={name.clone()} data-testid="replica">
                <b>{ name }<span>{ for dots }</span></b>{ for buttons.iter().map(button) }
            </div>
        }
    }

    /// Renders the scene's checks, each with its result.
    pub(super) fn demands(&self) -> Option<Html> {
        let (scene, judgment) = (self.script.front.lattice.as_ref()?, self.judgment());
        let has_panicked = judgment.and_then(|it| it.counterexample.as_ref()?.panic.as_ref()).is_some();
        let item = |(index, check): (usize, &Check)| {
            let class = match judgment {
                Some(judgment) if !has_panicked && index < judgment.passed => "done",
                Some(judgment) if !has_panicked && index == judgment.passed => "failed",
                _ => "open",
            };
            html! { <li {class}>{ check.title() }</li> }
        };
        let items = scene.checks.iter().enumerate().map(item);
        (self.tab != Tab::Scene).then(|| html! { <ul class="bench-demands" data-testid="checks">{ for items }</ul> })
    }
}
