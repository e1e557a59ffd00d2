//! The frame of a scene with a hole: the code on one side, and on the other its puzzle or the verdict with its run.

mod assistant;
mod code;
mod editor;
mod lattice;
mod run;
mod versions;

use std::mem;
use std::rc::Rc;

use gloo_events::EventListener;
use gloo_timers::callback::Timeout;
use kvs_interpreter::Completion;
use kvs_sim::moves::Move;
use web_sys::Element;
use yew::prelude::*;

use self::assistant::Assistant;
use self::editor::EditorEvent;
use self::versions::Versions;
use crate::model::scene::Script;
use crate::model::sentence;
use crate::model::work::{Job, Report, Search};
use crate::model::workbench::lattice::{Help, Move as LatticeMove};
use crate::model::workbench::{Answer, Draft, Origin, Picture, Reply, Shared, Task, Verdict, Workbench, name_of};
use crate::ui::fetch;
use crate::ui::worker::{Team, Worker};

/// The text is checked when the reader hasn't typed for this long.
const PAUSE_MS: u32 = 600;
/// A verdict that may still change is held back until the test is this old, so that the picture seldom jumps.
const SUSPENSE_MS: u32 = 2_400;
/// Workers that are silent for this long are terminated: they are idle, or a text has got past all other limits.
const SILENCE_MS: u32 = 30_000;

#[derive(Clone, PartialEq, Properties)]
pub struct WorkbenchProps {
    pub script: Rc<Script>,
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
    /// The puzzle or the stage.
    pub children: Html,
}

pub enum Msg {
    Editor(EditorEvent),
    Open(Tab),
    Toggle(Drawer),
    ToggleWholeFile,
    TryIdea(usize),
    Restore(Answer),
    Reset,
    Show(usize),
    Search,
    Make(LatticeMove),
    /// The replicas go back to the bottom of their lattice.
    Clear,
    Help(Help),
    /// The address may have got an answer.
    Navigated,
    /// The reader has stopped typing.
    Paused,
    EndSuspense,
    Silence,
    /// The book's scenes have been fetched for the test with this number.
    Fetched(u32, Rc<[String]>),
    Tested(Report),
    Assisted(Report),
}

/// The part of the frame that is in front. A wide frame shows the code and the run together.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Tab {
    Scene,
    Code,
    Run,
}

/// A part that opens below the code.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Drawer {
    Ideas,
    More,
}

/// The work of a test. Its workers are terminated when this is dropped.
enum Activity {
    None,
    Fetching,
    Testing(Worker),
    /// `shrinker` is the worker of the test, while it makes the run of a difference smaller.
    Searching {
        _team: Team,
        passed: u32,
        shrinker: Option<Worker>,
    },
    /// The long search has passed this many runs. The text says what they have tested.
    Searched(u32, String),
}

/// Shows the workbench, or tells the author what its scene lacks.
pub struct WorkbenchView(Result<Frame, String>);

type Link = html::Scope<WorkbenchView>;

struct Frame {
    link: Link,
    script: Rc<Script>,
    bench: Workbench,
    versions: Versions,
    /// The attack that tests begin with: the reader's, or that of a link.
    attack: Vec<Move>,
    tab: Tab,
    drawer: Option<Drawer>,
    is_whole_file: bool,
    /// The number of texts that have replaced the one in the editor.
    revision: u32,
    completions: (String, Vec<Completion>),
    /// A problem that is none of the code.
    notice: Option<String>,
    /// The number of tests that have begun.
    tests: u32,
    activity: Activity,
    assistant: Assistant,
    room: NodeRef,
    picture: Option<Picture>,
    is_picture_new: bool,
    /// The task of the last picture that was asked for.
    drawn: Option<Task>,
    pause: Option<Timeout>,
    suspense: Option<Timeout>,
    silence: Option<Timeout>,
    _on_navigation: Option<EventListener>,
}

impl Component for WorkbenchView {
    type Message = Msg;
    type Properties = WorkbenchProps;

    fn create(ctx: &Context<Self>) -> Self {
        Self(Workbench::new(&ctx.props().script).map(|bench| Frame::new(bench, ctx)))
    }

    fn changed(&mut self, ctx: &Context<Self>, old: &WorkbenchProps) -> bool {
        let WorkbenchProps { script, attack, .. } = ctx.props();
        if !Rc::ptr_eq(script, &old.script) {
            let revision = self.0.as_ref().map_or(0, |frame| frame.revision + 1);
            self.0 = <Self as Component>::create(ctx).0.map(|frame| Frame { revision, ..frame });
        } else if let Ok(frame) = &mut self.0
            && *attack != old.attack
            && !attack.is_empty()
        {
            frame.versions.save_attack(attack);
            if frame.bench.origin() != Origin::Link {
                frame.attack.clone_from(attack);
            }
        }
        true
    }

    fn update(&mut self, ctx: &Context<Self>, msg: Msg) -> bool {
        if matches!(msg, Msg::Open(Tab::Scene)) {
            ctx.props().on_reveal.emit(());
        }
        self.0.as_mut().map(|frame| frame.update(msg)).is_ok()
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        match &self.0 {
            Ok(frame) => frame.view(ctx.props()),
            Err(why) => html! { <>{ ctx.props().children.clone() }<p class="trouble">{ sentence(why) }</p></> },
        }
    }

    fn rendered(&mut self, _: &Context<Self>, _first_render: bool) {
        if let Ok(frame) = &mut self.0 {
            frame.draw();
        }
    }
}

impl Frame {
    fn new(mut bench: Workbench, ctx: &Context<WorkbenchView>) -> Self {
        let (link, script) = (ctx.link().clone(), ctx.props().script.clone());
        let versions = Versions::new(script.store().name(), &name_of(&script));
        if let Some(answer) = versions.latest_first().first() {
            bench.replace(bench.exercise().with_answer(answer), Origin::Reader);
        }
        if let Some(moves) = versions.attack() {
            ctx.props().on_restore.emit(moves);
        }
        let navigated = link.callback(|()| Msg::Navigated);
        navigated.emit(());
        Self {
            _on_navigation: web_sys::window()
                .map(|it| EventListener::new(&it, "hashchange", move |_| navigated.emit(()))),
            tab: if bench.origin() == Origin::Start { Tab::Scene } else { Tab::Code },
            assistant: Assistant::new(link.callback(Msg::Assisted)),
            attack: ctx.props().attack.clone(),
            link,
            script,
            bench,
            versions,
            drawer: None,
            is_whole_file: false,
            revision: 0,
            completions: Default::default(),
            notice: None,
            tests: 0,
            activity: Activity::None,
            room: NodeRef::default(),
            picture: None,
            is_picture_new: false,
            drawn: None,
            pause: None,
            suspense: None,
            silence: None,
        }
    }

    fn update(&mut self, msg: Msg) {
        self.silence = (!matches!(msg, Msg::Silence)).then(|| self.later(SILENCE_MS, Msg::Silence));
        let (store, exercise) = (self.script.store().name().into(), self.bench.exercise());
        match msg {
            Msg::Editor(EditorEvent::Edit(draft)) => self.edit(draft),
            Msg::Editor(EditorEvent::Complete(before, after)) => {
                let store = self.bench.session().is_none().then_some(store);
                self.assistant.ask(Task::Complete { store, before, after });
            }
            Msg::Editor(EditorEvent::Test) => self.test(),
            Msg::Editor(EditorEvent::TooLong) => self.notice = Some("That text is too long for this editor.".into()),
            // The figure of a lattice is drawn anew, which checks the text.
            Msg::Paused if self.bench.session().is_some() => (self.pause, self.drawn) = (None, None),
            Msg::Paused => self.assistant.ask(Task::Check { store, text: self.bench.draft().text() }),
            // The first test shows the attack on the code as it is, with the values that the rule can use.
            Msg::Open(Tab::Code)
                if self.tests == 0 && self.bench.origin() == Origin::Start && self.tab == Tab::Scene =>
            {
                self.test();
            }
            Msg::Open(tab) => self.tab = tab,
            Msg::Toggle(drawer) => {
                self.versions.load();
                self.drawer = (self.drawer != Some(drawer)).then_some(drawer);
            }
            Msg::ToggleWholeFile => {
                (self.is_whole_file, self.drawer, self.tab) = (!self.is_whole_file, None, Tab::Code);
            }
            Msg::TryIdea(index) => {
                self.replace(exercise.with_idea(&exercise.hole.ideas[index]), Origin::Idea(index));
                self.test();
            }
            Msg::Restore(answer) => {
                self.replace(exercise.with_answer(&answer), Origin::Reader);
                self.save();
            }
            Msg::Reset => self.replace(exercise.start.clone(), Origin::Start),
            Msg::Navigated => self.follow_link(),
            Msg::Show(step) => self.bench.show(step),
            Msg::Search => self.search(),
            Msg::Make(next) => self.bench.session_mut().into_iter().for_each(|session| session.make(next)),
            Msg::Clear => self.bench.session_mut().into_iter().for_each(|session| session.replace(Vec::new())),
            Msg::Help(help) => self.bench.solve(help).into_iter().for_each(|task| self.assistant.ask(task)),
            Msg::EndSuspense => self.suspense = None,
            Msg::Silence => {
                if self.assistant.stop() || self.is_busy() {
                    self.give_up("this code takes too long, so its test was stopped");
                }
            }
            Msg::Fetched(test, scenes) => {
                if test == self.tests && matches!(self.activity, Activity::Fetching) {
                    self.start_worker(scenes.to_vec());
                }
            }
            Msg::Tested(report) => self.take_from_test(report),
            Msg::Assisted(report) => self.take_from_assistant(report),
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
        (self.tab, self.pause) = (Tab::Code, Some(self.later(PAUSE_MS, Msg::Paused)));
        if self.is_busy() {
            self.activity = Activity::None;
        }
        self.save();
    }

    fn save(&mut self) {
        let is_saved = self.versions.save(self.bench.exercise().answer(self.bench.draft()));
        self.notice = (!is_saved).then(|| "This browser doesn't save your code. To keep it, copy a link.".into());
    }

    fn replace(&mut self, draft: Draft, origin: Origin) {
        if self.bench.origin() == Origin::Link {
            self.attack = self.versions.attack().unwrap_or_default();
        }
        self.bench.replace(draft, origin);
        self.versions.close();
        (self.revision, self.drawn) = (self.revision + 1, None);
        (self.activity, self.tab, self.drawer, self.notice) = (Activity::None, Tab::Code, None, None);
    }

    fn follow_link(&mut self) {
        match Shared::from_link(&address(), &self.script) {
            Some(Ok(Shared { answer, attack })) => {
                self.replace(self.bench.exercise().with_answer(&answer), Origin::Link);
                self.attack = attack;
                self.test();
            }
            Some(Err(why)) => (self.tab, self.notice) = (Tab::Code, Some(why.into())),
            None => {}
        }
    }

    fn test(&mut self) {
        self.bench.begin_test();
        self.versions.close();
        self.tests += 1;
        (self.activity, self.tab, self.drawer, self.notice) = (Activity::Fetching, Tab::Code, None, None);
        self.suspense = Some(self.later(SUSPENSE_MS, Msg::EndSuspense));
        let test = self.tests;
        if self.bench.session().is_some() {
            self.start_worker(Vec::new());
        } else {
            self.link.send_future(async move { Msg::Fetched(test, fetch::attacks().await) });
        }
        // This also starts the worker that will draw.
        self.update(Msg::Paused);
    }

    fn start_worker(&mut self, scenes: Vec<String>) {
        let (Some(test), link) = (self.bench.test(), self.link.clone()) else { return };
        let task = match self.bench.session() {
            Some(_) => Task::Judge(test.code.clone()),
            None => Task::Test { code: test.code.clone(), attack: self.attack.clone(), scenes },
        };
        match Worker::start(Job::Workbench(task), move |report| link.send_message(Msg::Tested(report))) {
            Ok(worker) => self.activity = Activity::Testing(worker),
            Err(why) => self.give_up(&why),
        }
    }

    fn search(&mut self) {
        let (Some(test), link) = (self.bench.test(), self.link.clone()) else { return };
        let search = Search::of_scene(&self.script, &self.bench.exercise().store, Some(test.code.clone()));
        let shrinker = if let Activity::Testing(worker) = mem::replace(&mut self.activity, Activity::None) {
            Some(worker)
        } else {
            None
        };
        match Team::search(&search, move |report| link.send_message(Msg::Tested(report))) {
            Ok(team) => self.activity = Activity::Searching { _team: team, passed: 0, shrinker },
            Err(why) => self.give_up(&why),
        }
    }

    fn give_up(&mut self, why: &str) {
        (self.activity, self.notice) = (Activity::None, Some(sentence(why)));
    }

    fn take_from_test(&mut self, report: Report) {
        match (report, &mut self.activity) {
            (Report::Workbench(reply), activity) => {
                match (&reply, activity) {
                    (Reply::Passed(..), _) => return self.bench.receive(reply),
                    (Reply::Preview(Verdict::Differs(_)), _) => self.search(),
                    (Reply::Preview(_) | Reply::Tested(Verdict::Differs(_)), Activity::Searching { shrinker, .. }) => {
                        *shrinker = None;
                    }
                    (Reply::Preview(_), _) => {}
                    _ => (self.activity, self.suspense) = (Activity::None, None),
                }
                (self.picture, self.drawn) = (None, None);
                self.bench.receive(reply);
            }
            (Report::Searching(runs), Activity::Searching { passed, .. }) => *passed = runs,
            (Report::Nothing(runs, tested), _) => self.activity = Activity::Searched(runs, tested),
            (Report::Refused(why), _) => self.give_up(&why),
            _ => {}
        }
    }

    fn take_from_assistant(&mut self, report: Report) {
        match report {
            Report::Workbench(Reply::Completed(before, words)) => self.completions = (before, words),
            Report::Workbench(Reply::Drawn(picture)) => (self.picture, self.is_picture_new) = (Some(picture), true),
            Report::Workbench(Reply::Solved(None)) => {
                self.notice = Some("The search finds no such run with this code.".into());
            }
            Report::Workbench(reply) => self.bench.receive(reply),
            Report::Refused(why) => {
                self.assistant.stop();
                self.notice = Some(sentence(&why));
            }
            _ => {}
        }
        self.assistant.next();
    }

    /// Asks for a picture if the step or the size of its room has changed. Scrolls a long one to its cursor.
    fn draw(&mut self) {
        let Some(room) = self.room.cast::<Element>() else { return };
        if mem::take(&mut self.is_picture_new)
            && let Some(Picture { runs_down: true, positions, .. }) = &self.picture
            && let Some(position) = self.bench.test().and_then(|test| positions.get(test.step))
        {
            room.set_scroll_top(position - room.client_height() / 2);
        }
        let size = (room.client_width().unsigned_abs(), room.client_height().unsigned_abs());
        // The figure of a lattice also brings errors and values, so it is drawn while the code hides it.
        let is_due = if self.bench.session().is_some() { self.pause.is_none() } else { size.0 > 0 };
        if is_due
            && let Some(task) = self.bench.draw(size)
            && self.drawn.as_ref() != Some(&task)
        {
            self.drawn = Some(task.clone());
            self.assistant.ask(task);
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
        let lattice = self.script.front.lattice.as_ref().zip(self.bench.session());
        let tab = match self.tab {
            Tab::Scene if lattice.is_some() => "run",
            Tab::Scene => "scene",
            Tab::Code => "code",
            Tab::Run => "run",
        };
        let is_mending = self.tab != Tab::Scene;
        let (first, second) = match lattice {
            Some((scene, _)) if scene.goal.is_none() => ("Play it", "Change it"),
            None if self.script.puzzle.is_none() => ("Watch it", "Mend it"),
            _ => ("Break it", "Mend it"),
        };
        let run =
            lattice.map_or_else(|| self.run(&props.clients), |(scene, run)| self.lattice(scene, run, &props.clients));
        let is_finished = if lattice.is_some() { self.is_lattice_broken() } else { props.is_finished };
        let done = if props.attack.is_empty() { "" } else { "done" };
        let due = if is_finished && !is_mending { "primary" } else { "" };
        html! {
            <div class={classes!("workbench", lattice.map(|_| "lattice"))} data-tab={tab} data-testid="workbench">
                <header>
                    <b>{ self.script.front.title.clone() }</b>
                    { self.tab_button(Tab::Scene, !is_mending, done, "break-it", first) }
                    { self.tab_button(Tab::Code, is_mending, due, "mend-it", second) }
                </header>
                <div class="bench-scene">{ props.children.clone() }</div>
                <div class="bench-tabs" hidden={!is_mending}>
                    { self.tab_button(Tab::Code, self.tab == Tab::Code, "", "code-tab", "Code") }
                    { self.tab_button(Tab::Run, self.tab == Tab::Run, "", "run-tab", "Run") }
                </div>
                <div class="bench-code">{ self.code() }</div>
                <div class="bench-run">{ run }</div>
            </div>
        }
    }
}

fn address() -> String {
    web_sys::window().and_then(|window| window.location().href().ok()).unwrap_or_default()
}
