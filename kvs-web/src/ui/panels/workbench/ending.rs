//! The frame that ends a chapter: the reader's program against all attacks, and on the stage.

use kvs_lesson::work::RUNS;
use kvs_lesson::workbench::TestPhase;
use kvs_lesson::workbench::live::LiveMode;
use kvs_sim::schedule::ChapterRole;
use yew::prelude::*;

use super::cluster::{Cluster, News};
use super::editor::EditorEvent;
use super::tools::{Action, Head, button};
use super::{Activity, Frame, Msg, Tab};

impl Frame {
    pub(super) fn is_ending(&self) -> bool {
        self.scene.header.carry == Some(ChapterRole::All)
    }

    pub(super) fn ending_tabs(&self) -> [Html; 3] {
        let cluster = |mode, testid, label| {
            self.tab_button(Tab::Cluster(mode), self.tab == Tab::Cluster(mode), "", testid, label)
        };
        [
            self.tab_button(Tab::Run, !matches!(self.tab, Tab::Cluster(_)), "", "to-verdict", "Attacks"),
            cluster(LiveMode::Running, "to-cluster", "Cluster"),
            cluster(LiveMode::Network, "to-network", "Be the network"),
        ]
    }

    /// Renders a button for each rule.
    pub(super) fn rule_list(&self) -> Html {
        let chapter = self.bench.chapter();
        html! {
            <div class="bench-rules" role="group" aria-label="The rules of your program">
                for (index, rule) in chapter.rules.iter().enumerate() {
                    <button class={rule.answer.is_some().then_some("own")} title={chapter.label(index)}
                        aria-pressed={(index == chapter.open).to_string()} data-testid="rule"
                        onclick={self.on(move || Msg::OpenRule(index))}>
                        <b>{ rule.number.to_string() }</b><span>{ &rule.topic }</span>
                    </button>
                }
            </div>
        }
    }

    /// Renders the offer that takes the place of the editor while the book's answer stands in.
    pub(super) fn skipped_rule(&self) -> Html {
        html! {
            <div class="bench-checks">
                { "You haven't written this rule yet, so the book's version is used." }
                { button("Write it now", "write-rule", Some(self.on(|| Msg::Reset))) }
            </div>
        }
    }

    pub(super) fn cluster(&self, mode: LiveMode, people: &[String]) -> Html {
        let on_news = self.link.batch_callback(|news| match news {
            News::Explained(verdict) => Some(Msg::Explained(verdict)),
            News::Values(_) => None,
        });
        html! { <Cluster code={self.bench.submission()} {mode} is_current=true people={people.to_vec()} {on_news} /> }
    }

    /// Renders the attacks and the search, as long as none of them has broken the program.
    pub(super) fn report(&self) -> Html {
        let is_current = !self.bench.is_stale();
        let has_survived =
            is_current && self.bench.test().is_some_and(|test| test.runs_of(TestPhase::Scenes).is_some());
        let (attacks, authors) = (self.attacks.len(), self.authors());
        let head = match &self.activity {
            Activity::Searched(runs, tested) if is_current => Head::new(
                "passes",
                &format!("**Your program survived all {attacks} attacks, and {runs} random runs.** {authors}"),
                &format!("Tested: {tested} That is not a proof."),
            ),
            _ if self.is_busy() && has_survived => {
                let headline = format!("**Your program survived all {attacks} attacks.** {authors}");
                Head::new("won", &headline, "The search keeps running while you read or attack the cluster.")
            }
            _ if self.is_busy() => Head::new("testing", "Testing your program…", &authors),
            _ => Head::new("task", "**Each of these attacks has broken a store. Does yours survive them?**", &authors),
        };
        let test = self.on(|| Msg::Tool(Action::Editor(EditorEvent::Test)));
        html! { <>
            { head.view(false, &[]) }
            <div class="bench-checks bench-attacks" data-testid="checks" role="group" aria-label="Attacks" tabindex="0">
                if head.kind == "task" {
                    <button class="primary" data-testid="test-program" onclick={test}>{ "Test it" }</button>
                }
                { self.progress() }
                <ul>
                    for title in &self.attacks { <li class={has_survived.then_some("done")}>{ title }</li> }
                    <li class={(head.kind == "passes").then_some("done")}>
                        { format!("{RUNS} random runs with faults") }
                    </li>
                </ul>
            </div>
            <footer>{ for self.ways_out() }</footer>
        </> }
    }

    /// Renders the buttons that take the program along.
    pub(super) fn ways_out(&self) -> [Html; 2] {
        [
            button("Download", "download-code", Some(self.on(|| Msg::Download))),
            button("Open in the Workshop", "to-workshop", Some(self.on(|| Msg::ToWorkshop))),
        ]
    }

    fn authors(&self) -> String {
        let rules = &self.bench.chapter().rules;
        match (rules.iter().filter(|rule| rule.answer.is_some()).count(), rules.len()) {
            (0, _) => "So far, all of its rules come from the book. You can change them here.".into(),
            (own, all) if own == all => format!("You have filled all {all} holes."),
            (own, all) => format!("You have filled {own} of {all} holes, and the book has filled the rest."),
        }
    }
}
