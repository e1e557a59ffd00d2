//! The side with the run, for a value that merges: the task or the verdict, the figure, and each replica's buttons.

use kvs_draw::colors::hue;
use kvs_lesson::workbench::Bench;
use kvs_lesson::workbench::lattice::{Help, LatticeMove, LatticeSession, LatticeVerdict, ReplicaView};
use kvs_sim::schedule::{LatticeCheck, LatticeScene};
use yew::prelude::*;

use super::tools::{Action, Head, Tools, button};
use super::{Frame, Msg, Tab};
use crate::ui::panels::emphasis::with_people;

impl Frame {
    /// Whether the figure shows the goal of its puzzle.
    pub(super) fn is_lattice_broken(&self) -> bool {
        self.bench.session().and_then(LatticeSession::view).is_some_and(|view| view.is_won)
    }

    pub(super) fn lattice(&self, scene: &LatticeScene, session: &LatticeSession, clients: &[String]) -> Html {
        let head = if self.tab == Tab::Scene { self.lattice_task(scene, session) } else { self.lattice_verdict(scene) };
        let mut help = Vec::new();
        if self.tab == Tab::Scene && scene.goal.is_some() {
            let hint = (!self.is_lattice_broken()).then(|| self.on(|| Msg::Help(Help::Hint)));
            help.push(button("Hint", "scene-hint", hint));
            help.push(button("Show me", "scene-show", Some(self.on(|| Msg::Help(Help::Solution)))));
        }
        self.tools.lattice(&head, session, &scene.checks, clients, help)
    }

    fn lattice_task(&self, scene: &LatticeScene, session: &LatticeSession) -> Head {
        let is_original = *self.bench.draft() == self.bench.exercise().start;
        let changed = if is_original { "" } else { "The replicas run your version of the code." };
        let remark = self.tools.notice.clone().unwrap_or_else(|| changed.into());
        match &scene.goal {
            Some((_, done)) if self.is_lattice_broken() => {
                let who = if session.is_readers() { "You did it." } else { "My solution." };
                Head::new("won", &format!("**{who}** {}", if is_original { done } else { "" }), &remark)
            }
            _ => Head::new("task", &scene.text, &remark),
        }
    }

    fn lattice_verdict(&self, scene: &LatticeScene) -> Head {
        let head = verdict(&self.bench, self.is_busy(), scene.searched);
        match (self.bench.suggestion(), judgment(&self.bench)) {
            (Some(suggestion), Some(_)) => Head { remark: suggestion.answer.why.clone(), ..head },
            _ => head,
        }
    }

    pub(super) fn demands(&self) -> Option<Html> {
        let scene = self.scene.header.lattice.as_ref()?;
        (self.tab != Tab::Scene).then(|| demands(&scene.checks, &self.bench))
    }
}

impl Tools {
    /// Renders the side with the figure. `more` ends its footer.
    pub fn lattice(
        &self,
        head: &Head,
        session: &LatticeSession,
        checks: &[LatticeCheck],
        clients: &[String],
        more: Vec<Html>,
    ) -> Html {
        let (view, shown) = (session.view(), session.shown());
        let violation = view.and_then(|view| view.violation.as_deref()).filter(|words| *words != head.headline);
        let caption = view.map(|view| [&view.caption, " ", violation.unwrap_or_default()].concat()).unwrap_or_default();
        let replicas = view.iter().flat_map(|view| &view.replicas);
        let legend = match (session.is_full(), checks.contains(&LatticeCheck::Monotonic)) {
            (true, _) => "This run has reached its maximum length.",
            (false, true) => "Green: a replica makes a promise.",
            (false, false) => "Each dot marks an update that has arrived.",
        };
        let show = |moves| self.on(move || Action::Show(moves));
        html! { <>
            { head.view(false, clients) }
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
                { button("Back", "step-before", shown.checked_sub(1).map(show)) }
                { button("Next", "step-after", (shown < session.moves().len()).then(|| show(shown + 1))) }
                { button("Reset", "scene-again", (!session.moves().is_empty()).then(|| self.on(|| Action::Clear))) }
                <span class="bench-key">{ legend }</span>
                { for more }
            </footer>
        </> }
    }

    fn replica(
        &self,
        ReplicaView { name, heard, buttons }: &ReplicaView,
        session: &LatticeSession,
        people: &[String],
    ) -> Html {
        let dots =
            (0..).zip(heard).zip(people).filter(|((_, count), _)| **count > 0).map(|((client, count), person)| {
                let words = format!("{count} of {person}'s updates");
                let dots = if *count > 3 { format!("{count}×●") } else { "●".repeat(*count as usize) };
                html! { <i class={format!("f-{}", hue(client))} role="img" aria-label={words}>{ dots }</i> }
            });
        let button = |(label, words, next): &(String, String, Option<LatticeMove>)| {
            let class = match next {
                Some(LatticeMove::Update { replica, .. }) => Some(format!("f-{}", hue(*replica as u64))),
                _ => None,
            };
            let onclick = next.map(|next| self.on(move || Action::Make(next)));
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
}

fn judgment(bench: &Bench) -> Option<&LatticeVerdict> {
    bench.test()?.judgment.as_ref().filter(|_| !bench.is_stale())
}

/// Returns the verdict of a search whose short runs have `searched` updates.
fn verdict(bench: &Bench, is_busy: bool, searched: u8) -> Head {
    let Some(judgment) = judgment(bench) else {
        return match bench.error() {
            _ if is_busy => Head::new("testing", "Testing your code…", ""),
            Some(_) => Head::new("error", "The code can't run here. See the marked line.", ""),
            None => Head::new("none", "The figure updates as you type. Test it to search other runs.", ""),
        };
    };
    if let Some(found) = &judgment.counterexample {
        return Head::new("fails", &found.headline, "");
    }
    // The reader has gone back to the figure, and the run that fails is on the other tab.
    if let Some(replay) = bench.test().and_then(|test| test.replay()) {
        return Head::new("fails", &replay.headline, "");
    }
    // Without the laws, gossip alone can lead to ever new states.
    let short = if judgment.is_exhaustive && !judgment.breaks_other_law { "all" } else { "some" };
    let longer = match judgment.random_runs {
        0 => String::new(),
        runs => format!(", and {runs} random runs of a store that gossips"),
    };
    let tested = format!("The test tried {short} runs with up to {searched} updates{longer}. That is not a proof.");
    let more = if judgment.breaks_other_law { " But it breaks a law that we'll get to later." } else { "" };
    Head::new("passes", &format!("**Your code passes this scene's checks.**{more}"), &tested)
}

/// Renders checks, each with its result.
fn demands(checks: &[LatticeCheck], bench: &Bench) -> Html {
    let judgment = judgment(bench);
    let has_panicked = bench.error().is_some();
    let item = |(index, check): (usize, &LatticeCheck)| {
        let class = match judgment {
            Some(judgment) if !has_panicked && index < judgment.passed => "done",
            Some(judgment) if !has_panicked && index == judgment.passed => "failed",
            _ => "open",
        };
        html! { <li {class}>{ check.title() }</li> }
    };
    html! { <ul class="bench-demands" data-testid="checks">{ for checks.iter().enumerate().map(item) }</ul> }
}
