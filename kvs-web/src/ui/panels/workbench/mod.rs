//! The frame of a scene with a hole: the code on one side, and on the other its puzzle or the verdict with its run.

pub(super) mod assistant;
pub(super) mod cluster;
mod code;
pub(super) mod editor;
mod ending;
pub(super) mod lattice;
mod rules;
mod run;
mod solved;
pub(super) mod tools;
mod versions;

use std::mem;
use std::rc::Rc;

use gloo_events::EventListener;
use gloo_timers::callback::Timeout;
use kvs_lesson::playthrough::Success;
use kvs_lesson::scene::Scene;
use kvs_lesson::words::sentence;
use kvs_lesson::work::{Job, JobReport, SearchJob};
use kvs_lesson::workbench::lattice::Help;
use kvs_lesson::workbench::live::LiveMode;
use kvs_lesson::workbench::{
    Answer, AnswerLink, Chapter, Draft, TaskReply, TestVerdict, TextOrigin, Workbench, WorkerTask, name_of,
    schedules_of,
};
use kvs_lesson::workshop::WorkshopFile;
use kvs_sim::moves::Move;
use kvs_sim::schedule::ChapterRole;
use web_sys::{Element, ScrollLogicalPosition};
use yew::prelude::*;

use self::assistant::{SILENCE_MS, TOO_SLOW};
use self::editor::EditorEvent;
use self::rules::{RULE_EVENT, Replaced, with_kept_rules};
use self::tools::{Action, Tools, download_crate};
use self::versions::Versions;
use super::problem_report;
use crate::ui::worker::{Worker, WorkerPool};
use crate::ui::{fetch, focus, library};

/// A verdict that may still change is held back until the test is this old, so that the picture seldom jumps.
const SUSPENSE_MS: u32 = 2_400;

#[derive(Clone, PartialEq, Properties)]
pub struct WorkbenchProps {
    pub scene: Rc<Scene>,
    /// The address of the playground's page.
    pub page: String,
    /// The names of the people.
    pub clients: Vec<String>,
    /// The moves with which the reader has won the puzzle.
    pub attack: Vec<Move>,
    /// Whether the puzzle is won, or the scene has played to its end.
    pub is_finished: bool,
    /// Gets the winning moves of an earlier visit.
    pub on_restore: Callback<Vec<Move>>,
    /// Is called when the puzzle or the stage comes back into sight.
    pub on_reveal: Callback<()>,
    /// Is told after each render who has solved the hole.
    pub on_solved: Callback<Option<Success>>,
    /// Gets a link to the reader's code when the reader wants to report a problem.
    pub on_report: Callback<String>,
    /// The puzzle or the stage.
    pub children: Html,
}

pub enum Msg {
    Tool(Action),
    Open(Tab),
    Toggle(Drawer),
    ToggleWholeFile,
    TrySuggestion(usize),
    ShowSolution,
    /// The chapter's rule with this index comes into the editor.
    OpenRule(usize),
    /// Another frame or tab may have changed a rule.
    RulesChanged,
    /// The book's scenes have been fetched, with the other holes of the chapter.
    Loaded(Rc<[String]>),
    /// The reader has broken her program by hand, and wants to see why.
    Explained(TestVerdict),
    /// The reader wants to keep code that differs from the book's, although it is unproven.
    Accept,
    Download,
    ToWorkshop,
    /// The reader wants to report a problem. The callback gets a link to the code.
    ReportProblem(Callback<String>),
    Restore(Answer),
    Reset,
    Search,
    Help(Help),
    /// The address may have got an answer.
    Navigated,
    EndSuspense,
    Silence,
    /// The book's scenes have been fetched for the test with this number.
    Fetched(u32, Rc<[String]>),
    Tested(JobReport),
}

/// The part of the frame that is in front. A wide frame shows the code and the run together.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Tab {
    Scene,
    Code,
    Run,
    Cluster(LiveMode),
}

/// A part that opens below the code.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Drawer {
    Suggestions,
    More,
}

/// The work of a test. Its workers are terminated when this is dropped.
enum Activity {
    None,
    Fetching,
    Testing(Worker),
    /// `shrinker` is the worker of the test, while it makes the run of a difference smaller.
    Searching {
        _team: WorkerPool,
        passed: u32,
        shrinker: Option<Worker>,
    },
    /// The long search has passed this many runs. The text says what they have tested.
    Searched(u32, String),
}

/// Shows the workbench, or tells the author what its scene lacks. None while the end of a chapter waits for its rules.
pub struct WorkbenchView(Option<Result<Frame, String>>);

type Link = html::Scope<WorkbenchView>;

struct Frame {
    link: Link,
    scene: Rc<Scene>,
    bench: Workbench,
    versions: Versions,
    replaced: Option<Replaced>,
    /// Whether the reader has accepted the code of the present test, although it is unproven.
    is_accepted: bool,
    /// Whether the other rules of the chapter are unknown, and so can't be folded yet.
    is_loading: bool,
    /// At the end of a chapter: the titles of its attacks.
    attacks: Vec<String>,
    page: String,
    /// The attack that tests begin with: the reader's, or that of a link.
    attack: Vec<Move>,
    tab: Tab,
    drawer: Option<Drawer>,
    is_whole_file: bool,
    root: NodeRef,
    /// Whether the next render scrolls the verdict into view.
    needs_scroll: bool,
    /// Whether the reader has started the present test, and its verdict is still to come.
    awaits_verdict: bool,
    /// The number of tests that have begun.
    tests: u32,
    activity: Activity,
    tools: Tools,
    suspense: Option<Timeout>,
    silence: Option<Timeout>,
    _listeners: [Option<EventListener>; 3],
}

impl Component for WorkbenchView {
    type Message = Msg;
    type Properties = WorkbenchProps;

    fn create(ctx: &Context<Self>) -> Self {
        let scene = &ctx.props().scene;
        if scene.header.carry.is_some() {
            ctx.link().send_future(async { Msg::Loaded(fetch::attacks().await) });
        }
        let has_hole = scene.header.carry != Some(ChapterRole::All);
        Self(has_hole.then(|| Workbench::new(scene).map(|bench| Frame::new(bench, ctx))))
    }

    fn changed(&mut self, ctx: &Context<Self>, old: &WorkbenchProps) -> bool {
        let WorkbenchProps { scene, attack, .. } = ctx.props();
        if !Rc::ptr_eq(scene, &old.scene) {
            let revision = self.frame().map_or(0, |frame| frame.tools.revision + 1);
            *self = <Self as Component>::create(ctx);
            if let Some(frame) = self.frame() {
                frame.tools.revision = revision;
            }
        } else if let Some(frame) = self.frame()
            && *attack != old.attack
            && !attack.is_empty()
        {
            frame.versions.save_attack(attack);
            if frame.bench.origin() != TextOrigin::Link {
                frame.attack.clone_from(attack);
            }
        }
        true
    }

    fn update(&mut self, ctx: &Context<Self>, msg: Msg) -> bool {
        if matches!(msg, Msg::Open(Tab::Scene)) {
            ctx.props().on_reveal.emit(());
        }
        match (&mut self.0, msg) {
            (Some(Ok(frame)), msg) => {
                frame.update(msg, ctx.props());
                frame.turn_to_failure();
            }
            (None, Msg::Loaded(scenes)) => self.0 = Some(Frame::of_ending(&scenes, ctx)),
            _ => return false,
        }
        true
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        match &self.0 {
            None => html! { <div class="workbench"></div> },
            Some(Ok(frame)) => {
                let on_report = ctx.props().on_report.clone();
                let report = problem_report::link(frame.on(move || Msg::ReportProblem(on_report.clone())));
                html! { <>{ frame.view(ctx.props()) }<p class="scene-links">{ report }</p></> }
            }
            Some(Err(why)) => html! { <>{ ctx.props().children.clone() }<p class="trouble">{ sentence(why) }</p></> },
        }
    }

    fn rendered(&mut self, ctx: &Context<Self>, _first_render: bool) {
        if let Some(frame) = self.frame() {
            frame.tools.draw(&frame.bench);
            if mem::take(&mut frame.needs_scroll) {
                frame.scroll_to_verdict();
            }
            ctx.props().on_solved.emit(frame.solved_by());
        }
    }
}

impl WorkbenchView {
    fn frame(&mut self) -> Option<&mut Frame> {
        self.0.as_mut()?.as_mut().ok()
    }
}

impl Frame {
    fn of_ending(scenes: &[String], ctx: &Context<WorkbenchView>) -> Result<Self, String> {
        let scene = &ctx.props().scene;
        let chapter = Chapter::of(scene, scenes).ok_or("the rules of this chapter can't be loaded")?;
        let versions = Versions::new(scene.config().name(), &chapter.rules[chapter.open].name);
        let attacks = schedules_of(scene.config().name(), scenes, library().catalog())
            .filter_map(|scene| scene.header.title)
            .collect();
        let bench = Workbench::in_chapter(scene, with_kept_rules(chapter, scene))?;
        Ok(Self { versions, attacks, is_loading: false, tab: Tab::Run, ..Self::new(bench, ctx) })
    }

    fn new(mut bench: Workbench, ctx: &Context<WorkbenchView>) -> Self {
        let link = ctx.link().clone();
        let scene = ctx.props().scene.clone();
        let versions = Versions::new(library().written_name(scene.config()), &name_of(&scene));
        let latest = versions.latest_first().first().map(|answer| bench.exercise().with_answer(answer));
        if let Some(draft) = latest.filter(|draft| *draft != bench.exercise().start) {
            bench.replace(draft, TextOrigin::Reader);
        }
        if let Some(moves) = versions.attack() {
            ctx.props().on_restore.emit(moves);
        }
        link.send_message(Msg::Navigated);
        let listen = |event: &'static str, msg: fn() -> Msg| {
            let link = link.clone();
            web_sys::window().map(|window| EventListener::new(&window, event, move |_| link.send_message(msg())))
        };
        Self {
            _listeners: [
                listen("hashchange", || Msg::Navigated),
                listen("storage", || Msg::RulesChanged),
                listen(RULE_EVENT, || Msg::RulesChanged),
            ],
            is_loading: scene.header.carry.is_some(),
            tab: if bench.origin() == TextOrigin::Start { Tab::Scene } else { Tab::Code },
            tools: Tools::new((!bench.is_lattice()).then(|| scene.config().name().into()), link.callback(Msg::Tool)),
            attack: ctx.props().attack.clone(),
            link,
            scene,
            bench,
            versions,
            replaced: None,
            is_accepted: false,
            attacks: Vec::new(),
            page: ctx.props().page.clone(),
            drawer: None,
            is_whole_file: false,
            root: NodeRef::default(),
            needs_scroll: false,
            awaits_verdict: false,
            tests: 0,
            activity: Activity::None,
            suspense: None,
            silence: None,
        }
    }

    fn update(&mut self, msg: Msg, props: &WorkbenchProps) {
        self.silence = (!matches!(msg, Msg::Silence)).then(|| self.later(SILENCE_MS, Msg::Silence));
        let exercise = self.bench.exercise();
        match msg {
            Msg::Tool(Action::Editor(EditorEvent::Edit(draft))) => self.edit(draft),
            Msg::Tool(Action::Editor(EditorEvent::Test)) => self.test_and_show(),
            Msg::Tool(action) => self.tools.update(action, &mut self.bench),
            // The first test shows the attack on the code as it is, with the values that the rule can use.
            Msg::Open(Tab::Code) if self.tab == Tab::Scene && self.is_untouched() && !self.has_open_puzzle(props) => {
                self.test();
            }
            Msg::Open(tab) => {
                self.tab = tab;
                let has_replay =
                    self.bench.test().is_some_and(|test| test.replay().is_some()) && !self.bench.is_stale();
                self.bench.show_figure(tab == Tab::Scene || !has_replay);
            }
            Msg::Toggle(drawer) => {
                self.versions.load();
                self.drawer = (self.drawer != Some(drawer)).then_some(drawer);
            }
            Msg::ToggleWholeFile => {
                (self.is_whole_file, self.drawer, self.tab) = (!self.is_whole_file, None, Tab::Code);
            }
            Msg::TrySuggestion(index) => {
                self.replace(
                    exercise.with_suggestion(&exercise.hole.suggestions[index]),
                    TextOrigin::Suggestion(index),
                );
                self.test_and_show();
            }
            Msg::ShowSolution => {
                self.replace(exercise.with_solution(), TextOrigin::Book);
                self.test_and_show();
            }
            Msg::OpenRule(index) => self.open_rule(index),
            Msg::RulesChanged => self.load_rules(self.bench.chapter().clone()),
            Msg::Loaded(scenes) => {
                self.is_loading = false;
                self.load_rules(Chapter::of(&self.scene, &scenes).unwrap_or_default());
                if scenes.is_empty() {
                    self.tools.notice = Some("The chapter can't be loaded, so this rule won't carry over.".into());
                }
            }
            Msg::Explained(verdict) => {
                self.bench.begin_test();
                self.take_from_test(JobReport::Workbench(TaskReply::Tested(verdict)));
                self.tab = Tab::Run;
            }
            Msg::Accept => {
                self.is_accepted = true;
                self.follow_verdict();
            }
            Msg::Download => download_crate(&WorkshopFile::of_bench(&self.bench)),
            Msg::ToWorkshop => self.open_workshop(),
            Msg::ReportProblem(on_report) => on_report.emit(self.link_to_answer()),
            Msg::Restore(answer) => {
                self.replace(exercise.with_answer(&answer), TextOrigin::Reader);
                self.save();
            }
            Msg::Reset => self.start_over(),
            Msg::Navigated => self.follow_link(),
            Msg::Search => self.search(),
            Msg::Help(help) => self.bench.solve(help).into_iter().for_each(|task| self.tools.assistant.ask(task)),
            Msg::EndSuspense => self.suspense = None,
            Msg::Silence => {
                if self.tools.assistant.stop() || self.is_busy() {
                    self.give_up(TOO_SLOW);
                }
            }
            Msg::Fetched(test, scenes) => {
                if test == self.tests && matches!(self.activity, Activity::Fetching) {
                    self.start_worker(scenes.to_vec());
                }
            }
            Msg::Tested(report) => self.take_from_test(report),
        }
    }

    fn later(&self, ms: u32, msg: Msg) -> Timeout {
        let link = self.link.clone();
        Timeout::new(ms, move || link.send_message(msg))
    }

    fn is_busy(&self) -> bool {
        !matches!(self.activity, Activity::None | Activity::Searched(..))
    }

    fn edit(&mut self, draft: Draft) {
        self.bench.edit(draft);
        self.awaits_verdict = false;
        self.tab = Tab::Code;
        self.tools.check_soon();
        if self.is_busy() {
            self.activity = Activity::None;
        }
        self.save();
    }

    fn save(&mut self) {
        let is_saved = self.versions.save(self.bench.answer());
        self.tools.notice = (!is_saved).then(|| "This browser can't save your code. To keep it, copy a link.".into());
    }

    fn replace(&mut self, draft: Draft, origin: TextOrigin) {
        if self.bench.origin() == TextOrigin::Link {
            self.attack = self.versions.attack().unwrap_or_default();
        }
        self.bench.replace(draft, origin);
        self.versions.close();
        self.tools.replace_text();
        (self.activity, self.tab, self.drawer, self.tools.notice) = (Activity::None, Tab::Code, None, None);
    }

    /// Goes back to the starting code, also for the next visit. The reader's texts stay among her versions.
    fn start_over(&mut self) {
        if self.bench.chapter().open_rule().is_some_and(|rule| rule.answer.is_some()) {
            self.keep(None);
        }
        self.replace(self.bench.exercise().start.clone(), TextOrigin::Start);
        self.save();
        self.versions.close();
    }

    fn link_to_answer(&self) -> String {
        let shared = AnswerLink { answer: self.bench.answer(), attack: self.attack.clone() };
        shared.link(&address(), &self.scene)
    }

    fn follow_link(&mut self) {
        match AnswerLink::from_link(&address(), &self.scene) {
            Some(Ok(AnswerLink { answer, attack })) => {
                self.replace(self.bench.exercise().with_answer(&answer), TextOrigin::Link);
                self.attack = attack;
                self.test();
            }
            Some(Err(why)) => (self.tab, self.tools.notice) = (Tab::Code, Some(why.into())),
            None => {}
        }
    }

    /// Whether the starting code is neither changed nor tested.
    fn is_untouched(&self) -> bool {
        self.tests == 0 && self.bench.origin() == TextOrigin::Start
    }

    /// Whether a test of the starting code would give away the solution of the first tab.
    fn has_open_puzzle(&self, props: &WorkbenchProps) -> bool {
        match &self.scene.header.lattice {
            Some(lattice) => lattice.goal.is_some() && !self.is_lattice_broken(),
            None => {
                (self.scene.puzzle.is_some() || self.scene.has_task()) && !props.is_finished && props.attack.is_empty()
            }
        }
    }

    /// Starts a test that the reader has asked for, and brings its result into view.
    fn test_and_show(&mut self) {
        self.test();
        self.needs_scroll = true;
        self.awaits_verdict = true;
    }

    /// Scrolls to the frame, since a phone's keyboard may have pushed it up. In a low window, the verdict wins.
    fn scroll_to_verdict(&self) {
        let Some(root) = self.root.cast::<Element>() else { return };
        focus::scroll_to(&root, ScrollLogicalPosition::Nearest);
        if let Ok(Some(verdict)) = root.query_selector(".bench-verdict") {
            focus::scroll_to(&verdict, ScrollLogicalPosition::Nearest);
        }
    }

    /// Brings the run to the front when the awaited verdict is a failure, unless a line of the code is marked.
    fn turn_to_failure(&mut self) {
        let has_failed = match self.verdict() {
            None => return,
            Some(TestVerdict::Fails(_)) => true,
            Some(TestVerdict::Judged(judgment)) => judgment.counterexample.is_some(),
            Some(TestVerdict::Error(_) | TestVerdict::Differs(_) | TestVerdict::ActsAlike(_)) => false,
        };
        let is_watching = mem::take(&mut self.awaits_verdict) && self.tab == Tab::Code && self.drawer.is_none();
        if is_watching && has_failed && self.bench.error().is_none() {
            self.tab = Tab::Run;
        }
    }

    fn test(&mut self) {
        self.bench.begin_test();
        self.bench.show_figure(true);
        self.versions.close();
        self.tests += 1;
        self.is_accepted = false;
        self.tab = if self.is_ending() { Tab::Run } else { Tab::Code };
        (self.activity, self.replaced, self.drawer, self.tools.notice) = (Activity::Fetching, None, None, None);
        self.suspense = Some(self.later(SUSPENSE_MS, Msg::EndSuspense));
        let test = self.tests;
        if self.bench.is_lattice() {
            self.start_worker(Vec::new());
        } else {
            self.link.send_future(async move { Msg::Fetched(test, fetch::attacks().await) });
        }
        // This also starts the worker that will draw.
        self.tools.check(&self.bench);
    }

    fn start_worker(&mut self, scenes: Vec<String>) {
        let (Some(test), link) = (self.bench.test(), self.link.clone()) else { return };
        let code = test.code.clone();
        let task = if self.bench.is_lattice() {
            WorkerTask::Judge(code)
        } else {
            WorkerTask::Test { code, attack: self.attack.clone(), scenes }
        };
        match Worker::start_lesson(Job::Workbench(task), move |report| link.send_message(Msg::Tested(report))) {
            Ok(worker) => self.activity = Activity::Testing(worker),
            Err(error) => self.give_up(&error.to_string()),
        }
    }

    fn search(&mut self) {
        let (Some(test), link) = (self.bench.test(), self.link.clone()) else { return };
        let search = SearchJob::of_scene(&self.scene, &self.bench.exercise().config, Some(test.code.clone()));
        let shrinker = if let Activity::Testing(worker) = mem::replace(&mut self.activity, Activity::None) {
            Some(worker)
        } else {
            None
        };
        match WorkerPool::search(&search, move |report| link.send_message(Msg::Tested(report))) {
            Ok(team) => self.activity = Activity::Searching { _team: team, passed: 0, shrinker },
            Err(error) => self.give_up(&error.to_string()),
        }
    }

    fn open_workshop(&mut self) {
        let address = format!("{}#workshop/{}", self.page, WorkshopFile::of_bench(&self.bench).address());
        if web_sys::window().and_then(|window| window.open_with_url(&address).ok()?).is_none() {
            self.tools.notice =
                Some("This browser blocked the Workshop from opening. Allow pop-ups, and try again.".into());
        }
    }

    fn give_up(&mut self, why: &str) {
        (self.activity, self.tools.notice) = (Activity::None, Some(sentence(why)));
    }

    fn take_from_test(&mut self, report: JobReport) {
        let is_ending = self.is_ending();
        match (report, &mut self.activity) {
            (JobReport::Workbench(reply), activity) => {
                match (&reply, activity) {
                    (TaskReply::Passed(..) | TaskReply::Judged(_), _) => return self.bench.receive(reply),
                    (TaskReply::Preview(TestVerdict::Differs(_)), _) => self.search(),
                    (
                        TaskReply::Preview(_) | TaskReply::Tested(TestVerdict::Differs(_)),
                        Activity::Searching { shrinker, .. },
                    ) => {
                        *shrinker = None;
                    }
                    (TaskReply::Preview(_), _) => {}
                    (TaskReply::Tested(TestVerdict::ActsAlike(_)), _) if is_ending => self.search(),
                    _ => (self.activity, self.suspense) = (Activity::None, None),
                }
                self.tools.clear_picture();
                self.bench.receive(reply);
                self.follow_verdict();
            }
            (JobReport::Searching(runs), Activity::Searching { passed, .. }) => *passed = runs,
            (JobReport::Nothing(runs, tested), _) => self.activity = Activity::Searched(runs, tested),
            (JobReport::Refused(why), _) => self.give_up(&why),
            _ => {}
        }
    }

    /// Returns the handler of a button.
    fn on(&self, msg: impl Fn() -> Msg + 'static) -> Callback<MouseEvent> {
        self.link.callback(move |_| msg())
    }

    fn tab_button(
        &self,
        tab: Tab,
        is_open: bool,
        class: &'static str,
        testid: &'static str,
        label: &'static str,
    ) -> Html {
        html! {
            <button {class} aria-pressed={is_open.to_string()} data-testid={testid}
                onclick={self.on(move || Msg::Open(tab))}>
                { label }
            </button>
        }
    }

    fn view(&self, props: &WorkbenchProps) -> Html {
        let lattice = self.scene.header.lattice.as_ref().zip(self.bench.session());
        let tab = match self.tab {
            Tab::Scene if lattice.is_some() => "run",
            Tab::Scene => "scene",
            Tab::Code => "code",
            Tab::Run | Tab::Cluster(_) => "run",
        };
        let is_fixing = self.tab != Tab::Scene;
        let (first, second) = match &self.scene.header.lattice {
            Some(scene) if scene.goal.is_none() => ("Play it", "Change it"),
            None if self.scene.puzzle.is_none() => ("Watch it", "Fix it"),
            _ => ("Break it", "Fix it"),
        };
        let run = match (lattice, self.tab) {
            (Some((scene, run)), _) => self.lattice(scene, run, &props.clients),
            (None, Tab::Cluster(mode)) => self.cluster(mode, &props.clients),
            (None, _) => self.run(&props.clients),
        };
        let is_finished = if lattice.is_some() { self.is_lattice_broken() } else { props.is_finished };
        let done = if props.attack.is_empty() { "" } else { "done" };
        let due = if is_finished && !is_fixing { "primary" } else { "" };
        let class = classes!(
            "workbench",
            self.bench.is_lattice().then_some("lattice"),
            if self.is_ending() { "ending" } else { "exercise" }
        );
        html! {
            <div {class} ref={self.root.clone()} data-tab={tab} data-testid="workbench">
                <header>
                    <b>{ self.scene.header.title.clone() }</b>
                    if self.is_ending() {
                        { for self.ending_tabs() }
                    } else if let Some(way_back) = self.way_back() {
                        { way_back }
                    } else {
                        { self.tab_button(Tab::Scene, !is_fixing, done, "break-it", first) }
                        { self.tab_button(Tab::Code, is_fixing, due, "fix-it", second) }
                    }
                </header>
                <div class="bench-scene">{ props.children.clone() }</div>
                <div class="bench-tabs" hidden={!matches!(self.tab, Tab::Code | Tab::Run)}>
                    { self.tab_button(Tab::Code, self.tab == Tab::Code, "", "code-tab", "Code") }
                    { self.tab_button(Tab::Run, self.tab == Tab::Run, "", "run-tab", "Run") }
                </div>
                <div class="bench-code">if !self.is_loading { { self.code() } }</div>
                <div class="bench-run">{ self.attack_offer(props).unwrap_or_default() }{ run }</div>
            </div>
        }
    }
}

/// Returns the address of this page.
pub fn address() -> String {
    web_sys::window().and_then(|window| window.location().href().ok()).unwrap_or_default()
}
