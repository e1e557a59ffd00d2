//! The Workshop: a whole file on one side, and on the other its cluster or its tests.

mod files;
mod lab;
mod verdict;

use kvs_interpreter::LineValues;
use kvs_lesson::work::JobReport;
use kvs_lesson::workbench::live::LiveMode;
use kvs_lesson::workbench::{Bench, Draft, Submission, TaskReply, cast};
use kvs_lesson::workshop::{LabProgress, OpenFile};
use kvs_process::store::Names;
use yew::prelude::*;

use self::files::{Change, with_shelf};
use self::verdict::Tests;
use super::workbench::cluster::{Cluster, News};
use super::workbench::editor::EditorEvent;
use super::workbench::tools::{Action, Head, Tools, whose_values};
use crate::ui::nav::nav;

#[derive(PartialEq, Properties)]
pub struct WorkshopProps {
    /// Counts the navigations.
    pub number: u32,
    /// The part of the address after `workshop/`.
    pub file: String,
}

pub enum Msg {
    Tool(Action),
    Open(Side),
    /// On a phone, the code comes to the front, or goes behind the run.
    ShowCode(bool),
    ToggleMore,
    File(Change),
    Cluster(News),
    /// The tests of a lab begin at the part with this number.
    TestPart(usize),
    /// The tests with this number have news.
    Tested(u32, JobReport),
    Stop,
}

/// The part that stands beside the code.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Side {
    Cluster(LiveMode),
    /// The figure of a value that merges.
    Lattice,
    /// The list of a lab's tests.
    Parts,
    Verdict,
}

pub struct Workshop {
    link: html::Scope<Self>,
    open: OpenFile,
    bench: Bench,
    tools: Tools,
    tests: Tests,
    /// The last text without an error. The cluster runs it.
    valid: Option<Submission>,
    /// The server that has taken the last step of the reader's moves, and its values.
    moved: Option<(String, Vec<LineValues>)>,
    people: Vec<String>,
    side: Side,
    shows_code: bool,
    shows_more: bool,
}

impl Component for Workshop {
    type Message = Msg;
    type Properties = WorkshopProps;

    fn create(ctx: &Context<Self>) -> Self {
        let (link, open, cast) = (ctx.link().clone(), with_shelf(|shelf| shelf.latest()), cast());
        let mut workshop = Self {
            bench: Bench::of_file(&open.file.text),
            tools: Tools::new(None, link.callback(Msg::Tool)),
            tests: Tests::default(),
            link,
            open,
            valid: None,
            moved: None,
            people: cast.client_ids().map(|client| Names::new(&cast).name(client).into()).collect(),
            side: Side::Verdict,
            shows_code: true,
            shows_more: false,
        };
        workshop.follow(&ctx.props().file);
        workshop
    }

    fn changed(&mut self, ctx: &Context<Self>, _: &WorkshopProps) -> bool {
        self.follow(&ctx.props().file);
        true
    }

    fn update(&mut self, _: &Context<Self>, msg: Msg) -> bool {
        match msg {
            Msg::Tool(Action::Editor(EditorEvent::Edit(draft))) => self.edit(draft.text()),
            Msg::Tool(Action::Editor(EditorEvent::Test)) => {
                self.test(self.open.file.lab().map(|lab| LabProgress::resumed(lab, self.tests.part().unwrap_or(1))));
            }
            Msg::Tool(action) => {
                if let Action::Assisted(JobReport::Workbench(TaskReply::Checked(text, None))) = &action
                    && *text == self.bench.draft().text()
                {
                    self.valid = Some(self.bench.submission());
                }
                self.tools.update(action, &mut self.bench);
            }
            Msg::Open(side) => (self.side, self.shows_code) = (side, false),
            Msg::ShowCode(shows_code) => self.shows_code = shows_code,
            Msg::ToggleMore => self.shows_more = !self.shows_more,
            Msg::File(change) => self.change(change),
            Msg::Cluster(News::Values(values)) => self.moved = values,
            Msg::Cluster(News::Explained(verdict)) => self.show_own_run(verdict),
            Msg::TestPart(part) => self.test(self.open.file.lab().map(|lab| LabProgress::new(lab, part))),
            Msg::Tested(number, report) => self.take_from_test(number, report),
            Msg::Stop => self.tests.stop(),
        }
        self.follow_side();
        true
    }

    fn view(&self, _: &Context<Self>) -> Html {
        let tab = |shows_code: bool, testid, label| {
            self.tab(self.shows_code == shows_code, testid, label, move || Msg::ShowCode(shows_code))
        };
        let class = classes!("workbench", self.bench.is_lattice().then_some("lattice"));
        html! {
            <div class="page workshop">
                { nav("Workshop") }
                <main>
                    <div {class} data-testid="workshop" data-tab={if self.shows_code { "code" } else { "run" }}>
                        <header>{ self.file_menu() }{ for self.sides() }</header>
                        <div class="bench-tabs">{ tab(true, "code-tab", "Code") }{ tab(false, "run-tab", "Run") }</div>
                        <div class="bench-code">{ self.code() }</div>
                        <div class="bench-run">{ self.run() }{ self.cluster().unwrap_or_default() }</div>
                    </div>
                </main>
            </div>
        }
    }

    fn rendered(&mut self, _: &Context<Self>, _first_render: bool) {
        self.tools.draw(&self.bench);
    }
}

impl Workshop {
    /// Opens the file of an address. If there is none, the present file stays.
    fn follow(&mut self, address: &str) {
        let opened = with_shelf(|shelf| shelf.open(address));
        let notice = opened.as_ref().err().map(ToString::to_string);
        self.show(opened.unwrap_or_else(|_| self.open.clone()));
        self.tools.notice = notice;
    }

    fn show(&mut self, open: OpenFile) {
        (self.bench, self.open) = (Bench::of_file(&open.file.text), open);
        (self.valid, self.moved, self.shows_more, self.tools.notice) = (None, None, false, None);
        self.side = self.first_side();
        self.tests.clear();
        self.tools.replace_text();
        self.follow_side();
        self.tools.check(&self.bench);
    }

    fn first_side(&self) -> Side {
        match self.open.file.lab() {
            Some(_) => Side::Parts,
            None if self.bench.is_lattice() => Side::Lattice,
            None => Side::Cluster(LiveMode::Running),
        }
    }

    /// Tells the bench which of its runs is shown. An edit can turn a value that merges into a store.
    fn follow_side(&mut self) {
        if self.side == Side::Lattice && !self.bench.is_lattice() {
            self.side = self.first_side();
        }
        self.bench.show_figure(self.side == Side::Lattice);
    }

    fn edit(&mut self, text: String) {
        self.bench.edit(Draft::whole(&text));
        self.tests.stop();
        self.tools.check_soon();
        self.save(self.open.file.clone().with_text(text));
    }

    /// Whether the cluster runs the text in the editor.
    fn is_cluster_current(&self) -> bool {
        self.valid.as_ref().is_some_and(|valid| valid.draft == *self.bench.draft())
    }

    /// Returns the handler of a button.
    fn on(&self, msg: impl Fn() -> Msg + 'static) -> Callback<MouseEvent> {
        self.link.callback(move |_| msg())
    }

    fn tab(&self, is_open: bool, testid: &'static str, label: &'static str, msg: impl Fn() -> Msg + 'static) -> Html {
        let onclick = self.on(msg);
        html! { <button aria-pressed={is_open.to_string()} data-testid={testid} {onclick}>{ label }</button> }
    }

    /// Renders the tabs of the side beside the code.
    fn sides(&self) -> Vec<Html> {
        let tab = |side, testid, label| self.tab(self.side == side, testid, label, move || Msg::Open(side));
        let mut tabs = vec![
            tab(Side::Cluster(LiveMode::Running), "to-cluster", "Cluster"),
            tab(Side::Cluster(LiveMode::Network), "to-network", "Be the network"),
        ];
        if self.bench.is_lattice() {
            tabs.insert(0, tab(Side::Lattice, "to-lattice", "Lattice"));
        }
        if self.open.file.lab().is_some() {
            tabs.push(tab(Side::Parts, "to-parts", "Parts"));
        }
        tabs.push(tab(Side::Verdict, "to-verdict", "Verdict"));
        tabs
    }

    fn code(&self) -> Html {
        let (whose, values) = match (self.side, &self.moved) {
            (Side::Verdict | Side::Lattice, _) => (whose_values(&self.bench), self.bench.values()),
            (Side::Cluster(LiveMode::Network), Some((server, values))) if self.is_cluster_current() => {
                (Some(format!("Showing the values from {server}'s last step.")), values.clone())
            }
            _ => (None, Vec::new()),
        };
        let shows_more = self.shows_more;
        let onkeydown = self.link.batch_callback(move |event: KeyboardEvent| {
            (shows_more && event.key() == "Escape").then_some(Msg::ToggleMore)
        });
        html! { <>
            <p class="bench-prompt"><small>{ whose.map_or_else(|| self.origin(), Html::from) }</small></p>
            { self.tools.editor(self.tools.editor_state(&self.bench, values)) }
            <footer {onkeydown}>
                { self.tools.test_button() }
                <a href="book/reference/rust.html#a-whole-store" target="_blank">{ "Reference" }</a>
                <a href="book/reference/workshop.html" target="_blank">{ "Help" }</a>
                <button aria-expanded={shows_more.to_string()} data-testid="more" onclick={self.on(|| Msg::ToggleMore)}>
                    { "Share, save…" }
                </button>
                if shows_more { { self.more() } }
            </footer>
        </> }
    }

    fn run(&self) -> Html {
        if let Some(session) = self.bench.session() {
            let head = match self.bench.error() {
                Some(_) => Head::new("error", "The code can't run here. See the marked line.", ""),
                None => Head::new("none", "The figure updates as you type. Test it to search other runs.", ""),
            };
            return self.tools.lattice(&head, session, &[], &self.people, Vec::new());
        }
        match self.side {
            Side::Parts if let Some(lab) = self.open.file.lab() => self.parts(lab),
            Side::Lattice | Side::Parts | Side::Verdict => self.verdict(),
            Side::Cluster(_) if self.valid.is_some() => Html::default(),
            Side::Cluster(_) => {
                Head::new("none", "The cluster starts once the code has no errors.", "").view(false, &[])
            }
        }
    }

    /// Renders the cluster. It keeps its runs while another side hides it.
    fn cluster(&self) -> Option<Html> {
        let mode = match self.side {
            Side::Cluster(mode) => Some(mode),
            _ => None,
        };
        Some(html! {
            <Cluster code={self.valid.clone()?} {mode} is_current={self.is_cluster_current()}
                people={self.people.clone()} on_news={self.link.callback(Msg::Cluster)} />
        })
    }
}
