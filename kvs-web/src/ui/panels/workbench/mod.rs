//! The workbench, where the reader fills a hole in a store's code and tests the result.
//!
//! The editor is on one side. The other side shows the scene's puzzle at first, and later the verdict of a test with
//! the run that fails. The reader's code is only ever checked and run on web workers.
//!
//! The moves that win the puzzle are an *attack*, which the fixed code has to survive. In some chapters, each hole is
//! one *rule* of the same program, and later exercises build on the reader's answers to the earlier ones.
//!
//! The work is divided among three types, each of which owns the next:
//!
//! 1. [`WorkbenchLoader`] is the Yew component. It loads the exercise, and opens the panel once that has succeeded.
//! 2. [`WorkbenchPanel`] is the user interface. It has everything that needs a browser: tabs, workers and storage.
//! 3. [`Workbench`], from `kvs-lesson`, is the model: the exercise, the reader's code and the test results.
//!
//! The panel's methods are in these modules:
//!
//! - [`message`] dispatches events, [`editing`] changes the code, [`testing`] takes it through the [`lifecycle`] of a
//!   test, and [`solved`] decides whether it counts as a solution.
//! - [`rules`] shares the reader's answers among the workbenches of a chapter, through [`saved_work`].
//! - [`layout`] renders the tabs, [`code`] the editor's side, and [`run`], [`lattice`] or [`ending`] the other side.
//!
//! The remaining modules are shared with the [Workshop](super::workshop). Start reading them at [`tools`].

pub(super) mod banner;
pub(super) mod cluster;
mod code;
mod component;
mod debugger;
mod editing;
pub(super) mod editor;
mod ending;
mod lattice;
mod lattice_figure;
mod lattice_timeline;
mod layout;
mod lifecycle;
mod message;
mod rules;
mod run;
mod saved_work;
mod solved;
pub(super) mod task_queue;
mod testing;
pub(super) mod tools;
pub(super) mod widgets;

use std::rc::Rc;

use gloo_events::EventListener;
use gloo_timers::callback::Timeout;
use kvs_lesson::playthrough::Success;
use kvs_lesson::scene::Scene;
use kvs_lesson::workbench::live::LiveMode;
use kvs_lesson::workbench::{TextOrigin, Workbench, scene_name};
use kvs_search::moves::Move;
use yew::html::Scope;
use yew::prelude::*;

pub use self::component::WorkbenchLoader;
use self::lifecycle::TestLifecycle;
use self::message::Msg;
use self::rules::RULE_EVENT;
use self::saved_work::SavedWork;
use self::tools::CodeTools;

#[derive(Clone, PartialEq, Properties)]
pub struct WorkbenchProps {
    pub scene: Rc<Scene>,
    /// The URL of the playground, for the link to the Workshop.
    pub playground_url: String,
    /// The names of the clients.
    pub clients: Vec<String>,
    /// The moves with which the reader has won the puzzle.
    pub attack: Vec<Move>,
    /// Whether the puzzle is won, or the scene has played to its end.
    pub is_finished: bool,
    /// Called with the winning moves if the reader won the puzzle on an earlier visit.
    pub on_restore: Callback<Vec<Move>>,
    /// Called when the reader returns to the tab that shows `children`.
    pub on_reveal: Callback<()>,
    /// Called after each render with whose code solves the exercise (the reader's or the author's), or with `None` if
    /// it is unsolved.
    pub on_solved: Callback<Option<Success>>,
    /// Called when a run refutes the code with which the reader had solved the exercise.
    pub on_refuted: Callback<()>,
    /// Called with a link to the reader's code when the reader wants to report a problem.
    pub on_report: Callback<String>,
    /// The scene's puzzle or stage, which is shown on the first tab.
    pub children: Html,
}

/// The user interface of a workbench whose exercise has been loaded.
struct WorkbenchPanel {
    link: Scope<WorkbenchLoader>,
    scene: Rc<Scene>,
    playground_url: String,
    /// The exercise, the code in the editor, and the result of the last test.
    bench: Workbench,
    tools: CodeTools,
    saved_work: SavedWork,
    /// Whether the chapter's other exercises are still being fetched. The editor is hidden in the meantime, because it
    /// has to fold away their answers and doesn't know yet which lines those are.
    is_loading_chapter: bool,
    /// The titles of the chapter's attacks. Empty unless this workbench ends a chapter.
    attack_titles: Vec<String>,

    /// The moves that each test replays first: the reader's solution to the puzzle, or the moves from a shared link.
    attack: Vec<Move>,
    test: TestLifecycle,
    /// Terminates the workers of both `test` and `tools` if the panel receives no message for a long time.
    watchdog: Option<Timeout>,

    root: NodeRef,
    tab: WorkbenchTab,
    drawer: Option<EditorDrawer>,
    /// Whether the editor shows the whole file instead of only the exercise's functions.
    is_whole_file: bool,
    /// Whether the next render scrolls the verdict into view.
    needs_scroll: bool,
    _listeners: [Option<EventListener>; 3],
}

/// The selected tab. On a wide screen, both `Code` and `Run` show the code and the run side by side.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum WorkbenchTab {
    /// The puzzle or the stage, where the reader sees the problem before fixing it.
    Scene,
    Code,
    Run,
    /// A live cluster that runs the reader's program. Only offered at the end of a chapter.
    Cluster(LiveMode),
}

/// A drawer that opens from the editor's footer.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum EditorDrawer {
    Suggestions,
    More,
}

impl WorkbenchPanel {
    /// Creates the panel, and restores the code and the puzzle moves that the reader saved on an earlier visit.
    fn new(mut bench: Workbench, ctx: &Context<WorkbenchLoader>) -> Self {
        let link = ctx.link().clone();
        let scene = ctx.props().scene.clone();

        let saved_work = SavedWork::new(&scene, &scene_name(&scene));
        if let Some(answer) = saved_work.latest_first().first() {
            let draft = bench.exercise().with_answer(answer);
            if draft != bench.exercise().start {
                bench.replace(draft, TextOrigin::Reader);
            }
        }
        if let Some(moves) = saved_work.attack() {
            ctx.props().on_restore.emit(moves);
        }

        // The page may have been opened through a link that contains an answer.
        link.send_message(Msg::Navigated);
        let listeners = [
            listen_on_window(&link, "hashchange", || Msg::Navigated),
            listen_on_window(&link, "storage", || Msg::RulesChanged),
            listen_on_window(&link, RULE_EVENT, || Msg::RulesChanged),
        ];

        let store = if bench.is_lattice() {
            None
        } else {
            Some(scene.config().name().into())
        };
        // A reader who has already changed the code continues in the editor.
        let tab = if bench.origin() == TextOrigin::Start {
            WorkbenchTab::Scene
        } else {
            WorkbenchTab::Code
        };

        let mut tools = CodeTools::new(store, link.callback(Msg::Tool));
        tools.notice = saved_work.warning();

        Self {
            tools,
            is_loading_chapter: scene.header.chapter_role.is_some(),
            tab,
            link,
            scene,
            playground_url: ctx.props().playground_url.clone(),
            bench,
            saved_work,
            attack_titles: Vec::new(),
            attack: ctx.props().attack.clone(),
            test: TestLifecycle::default(),
            watchdog: None,
            root: NodeRef::default(),
            drawer: None,
            is_whole_file: false,
            needs_scroll: false,
            _listeners: listeners,
        }
    }

    fn on_click(&self, msg: impl Fn() -> Msg + 'static) -> Callback<MouseEvent> {
        self.link.callback(move |_| msg())
    }

    /// Sends `msg` to the panel after a delay, unless the returned timer is dropped first.
    fn send_after(&self, delay_ms: u32, msg: Msg) -> Timeout {
        let link = self.link.clone();
        Timeout::new(delay_ms, move || link.send_message(msg))
    }
}

fn listen_on_window(link: &Scope<WorkbenchLoader>, event: &'static str, msg: fn() -> Msg) -> Option<EventListener> {
    let window = web_sys::window()?;
    let link = link.clone();
    Some(EventListener::new(&window, event, move |_| link.send_message(msg())))
}
