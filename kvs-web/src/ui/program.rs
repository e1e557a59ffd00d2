//! Users' programs: connects the simulator with the engine that runs them, and the page with its editor.
//!
//! Both are JavaScript modules beside this program, which are loaded when a page shows a store of the user's own: see
//! [`load`]. The engine's source is in `kvs-web/program`.

use std::cell::RefCell;

use js_sys::Promise;
use kvs_core::time::Time;
use kvs_core::zoo::Architecture;
use kvs_maelstrom::{Program, ProgramStep, ProgramStore, set_engine};
use kvs_sim::Recording;
use wasm_bindgen::prelude::*;
use web_sys::Element;

use crate::model::embed::Start;
use crate::model::share;
use crate::ui::fetch;

#[wasm_bindgen]
extern "C" {
    /// Executes programs: the class `Engine` in `engine.js`.
    #[wasm_bindgen(typescript_type = "ProgramEngine")]
    pub type ProgramEngine;
    /// Returns what a program does in a step, or undefined if the state before the step is unknown.
    #[wasm_bindgen(method)]
    fn step(this: &ProgramEngine, before: u64, after: u64, input: &str) -> Option<String>;
    /// Prepares the state after these inputs.
    #[wasm_bindgen(method)]
    fn recall(this: &ProgramEngine, program: &str, states: Vec<u64>, inputs: Vec<String>);

    /// Creates editors, and has the challenges. `editor.js` passes this object to `setEditors`.
    #[derive(Clone, PartialEq)]
    pub type Editors;
    #[wasm_bindgen(method, getter)]
    fn challenges(this: &Editors) -> Vec<JsChallenge>;
    /// Returns the program that the user last wrote for a challenge.
    #[wasm_bindgen(method)]
    fn recall(this: &Editors, challenge: &str) -> Option<String>;
    /// Saves the program that the user has written for a challenge, by editing the one `before`. Keeps the saved one if
    /// that is different.
    #[wasm_bindgen(method)]
    fn remember(this: &Editors, challenge: &str, program: &str, before: &str);
    /// Returns the program that the user typed just before she reloaded the page, if the address doesn't have it yet.
    #[wasm_bindgen(method, js_name = typedLate)]
    fn typed_late(this: &Editors) -> Option<String>;
    /// Returns the name of the challenge that the user has begun last. With `name`, saves that.
    #[wasm_bindgen(method)]
    fn present(this: &Editors, name: Option<&str>) -> Option<String>;
    /// Returns a program of the user's for a challenge that isn't the shown one. With `now`, that is the saved one from
    /// now on.
    #[wasm_bindgen(method)]
    fn other(this: &Editors, challenge: &str, shown: &str, now: bool) -> Option<String>;
    /// Whether the user has solved a challenge. With `now`, saves that.
    #[wasm_bindgen(method, js_name = isSolved)]
    fn is_solved(this: &Editors, challenge: &str, now: bool) -> bool;
    /// Shows an editor in an element. Calls `on_change` with the new text and the one before after an edit.
    #[wasm_bindgen(method)]
    fn open(this: &Editors, container: &Element, text: &str, on_change: &Closure<OnChange>) -> Editor;

    /// An entry of `challenges.js`.
    type JsChallenge;
    #[wasm_bindgen(method, getter)]
    fn name(this: &JsChallenge) -> String;
    #[wasm_bindgen(method, getter)]
    fn title(this: &JsChallenge) -> String;
    #[wasm_bindgen(method, getter)]
    fn goal(this: &JsChallenge) -> String;
    #[wasm_bindgen(method, getter)]
    fn hint(this: &JsChallenge) -> String;
    #[wasm_bindgen(method, getter)]
    fn options(this: &JsChallenge) -> String;
    #[wasm_bindgen(method, getter)]
    fn start(this: &JsChallenge) -> Option<String>;

    /// An editor.
    pub type Editor;
    /// Replaces the text, unless it is the same.
    #[wasm_bindgen(method, js_name = setText)]
    pub fn set_text(this: &Editor, text: &str);
    /// Marks a line with a sentence. Without a line, removes the mark.
    #[wasm_bindgen(method)]
    pub fn mark(this: &Editor, line: Option<u32>, why: &str);
    /// Removes the editor.
    #[wasm_bindgen(method)]
    pub fn close(this: &Editor);
}

/// The function that an editor calls after an edit, with the new text and the one before.
pub type OnChange = dyn FnMut(String, String);

thread_local! {
    static ENGINE: RefCell<Option<ProgramEngine>> = const { RefCell::new(None) };
    static EDITORS: RefCell<Option<Editors>> = const { RefCell::new(None) };
    /// For each call of [`load`] that waits for the editor: the functions to call when it is loaded, and when that
    /// fails.
    static WAITING: RefCell<Vec<[js_sys::Function; 2]>> = const { RefCell::new(Vec::new()) };
}

/// Sets the engine that runs programs, in this thread.
#[wasm_bindgen(js_name = setEngine)]
pub fn connect_engine(engine: ProgramEngine) {
    ENGINE.set(Some(engine));
    set_engine(execute);
}

/// Sets the object that creates editors, or none if the engine could not be started. Completes every call of [`load`]
/// that waits for it.
#[wasm_bindgen(js_name = setEditors, skip_typescript)]
pub fn connect_editors(editors: Option<Editors>) {
    EDITORS.set(editors);
    for [done, failed] in WAITING.take() {
        // Settling a promise doesn't throw.
        let _undefined = if is_here() { done } else { failed }.call0(&JsValue::NULL);
    }
}

fn execute(step: &ProgramStep<'_>) -> String {
    ENGINE.with_borrow(|engine| {
        let Some(engine) = engine else { return "stop the engine that runs programs is not loaded".into() };
        let run = || engine.step(step.before, step.after, step.input);
        run().unwrap_or_else(|| {
            let (mut states, mut inputs) = (Vec::new(), Vec::new());
            for (state, input) in step.past() {
                states.push(state);
                inputs.push(input.to_owned());
            }
            states.push(step.before);
            engine.recall(step.program, states, inputs);
            run().unwrap_or_else(|| "stop the engine has lost the program's state".into())
        })
    })
}

/// Whether the engine and the editor for users' programs are loaded.
pub fn is_here() -> bool {
    EDITORS.with_borrow(Option::is_some)
}

/// Loads the engine and the editor, unless they are loaded already. The error is a message to show to the user.
pub async fn load() -> Result<(), &'static str> {
    const FAILED: &str = "The editor could not be loaded. Is there a connection to the network?";
    if is_here() {
        return Ok(());
    }
    let loaded = Promise::new(&mut |done, failed| {
        WAITING.with_borrow_mut(|waiting| waiting.push([done, failed.clone()]));
        // The module calls `connect_engine` and `connect_editors`.
        fetch::add_script("editor", None, &failed);
    });
    fetch::wait_for_script(loaded, FAILED).await
}

/// The name under which the user's own task is saved. The name of no challenge.
const OWN_TASK: &str = "task";
/// The name under which the options of that task are saved, as a link without a program.
const OWN_OPTIONS: &str = "task/options";

/// A challenge for users' programs, or a task that the user has made by choosing options.
#[derive(Clone, PartialEq)]
pub struct ProgramChallenge {
    editors: Editors,
    name: String,
    /// The title.
    pub title: String,
    /// The goal, in a sentence or two.
    pub goal: String,
    /// Helps a user who is stuck.
    pub hint: String,
    /// The cluster, with the program that users begin with.
    architecture: Architecture,
}

impl ProgramChallenge {
    /// Returns all challenges, easiest first. Empty until the editor is loaded.
    pub fn all() -> Vec<Self> {
        let Some(editors) = EDITORS.with_borrow(Clone::clone) else { return Vec::new() };
        let new = |text: JsChallenge| {
            let (options, start) = (text.options(), text.start());
            let program = start.as_deref().map(|start| ("program", start));
            let pairs = [("store", "own"), ("options", &options)].into_iter().chain(program);
            // A test checks that the options are valid.
            let architecture = Start::parse(pairs).ok()?.recording.architecture;
            let (name, title, goal, hint) = (text.name(), text.title(), text.goal(), text.hint());
            Some(Self { editors: editors.clone(), name, title, goal, hint, architecture })
        };
        editors.challenges().into_iter().filter_map(new).collect()
    }

    /// Returns the challenge with this cluster, or else the user's own task. None until the editor is loaded.
    pub fn of(challenges: &[Self], architecture: &Architecture) -> Option<Self> {
        let known = challenges.iter().find(|each| each.is_of(architecture)).cloned();
        known.or_else(|| Self::own_task(architecture.clone()))
    }

    fn own_task(architecture: Architecture) -> Option<Self> {
        let editors = EDITORS.with_borrow(Clone::clone)?;
        let [title, goal, hint] = <[String; 3]>::default();
        let architecture = architecture.with_program(Program::default());
        Some(Self { editors, name: OWN_TASK.into(), title, goal, hint, architecture })
    }

    /// Returns the user's own task, if she has written a program for it.
    pub fn saved_task() -> Option<Self> {
        let options = EDITORS.with_borrow(|editors| editors.as_ref()?.recall(OWN_OPTIONS))?;
        Self::own_task(share::decode(&options).ok()?.0.architecture)
    }

    /// Whether a cluster is the one of this challenge, whatever its program.
    pub fn is_of(&self, other: &Architecture) -> bool {
        self.architecture.is_same_task(other)
    }

    /// Returns the cluster with the program that the user last wrote for this challenge. From now on, the store opens
    /// with this one.
    pub fn begin(&self) -> Architecture {
        self.editors.present(Some(&self.name));
        let own = self.editors.recall(&self.name).and_then(|text| Program::new(&text));
        let start = self.architecture.clone();
        match own {
            Some(program) => start.running(program),
            None => start,
        }
    }

    /// Returns the cluster with the program that the challenge begins with.
    pub fn start(&self) -> &Architecture {
        &self.architecture
    }

    /// Saves the user's program, which she has written by editing the one `before`.
    pub fn remember(&self, program: &str, before: &str) {
        self.editors.remember(&self.name, program, before);
        if self.name == OWN_TASK {
            let options = share::encode(&Recording::new(self.architecture.clone(), 1), Time::ZERO);
            let before = self.editors.recall(OWN_OPTIONS).unwrap_or_default();
            self.editors.remember(OWN_OPTIONS, &options, &before);
        }
    }

    /// Whether the user has a program for this challenge that isn't the shown one.
    pub fn has_other(&self, shown: &str) -> bool {
        self.editors.other(&self.name, shown, false).is_some()
    }

    /// Returns the cluster with another program of the user's. The shown one stays saved if it is hers.
    pub fn go_back(&self, shown: &str) -> Architecture {
        // `begin` reads it again.
        let _other = self.editors.other(&self.name, shown, true);
        self.begin()
    }

    /// Whether the user has solved it.
    pub fn is_solved(&self) -> bool {
        self.editors.is_solved(&self.name, false)
    }

    /// Saves that the user has solved it.
    pub fn solve(&self) {
        self.editors.is_solved(&self.name, true);
    }
}

/// Returns a cluster with the program that the user last wrote for it, or else with the one that its challenge begins
/// with. The usual cluster stands for the challenge that the user has begun last, or for the first one.
pub fn recall(architecture: Architecture) -> Architecture {
    let mut tasks: Vec<ProgramChallenge> =
        ProgramChallenge::all().into_iter().chain(ProgramChallenge::saved_task()).collect();
    let last = EDITORS.with_borrow(|editors| editors.as_ref()?.present(None));
    let is_usual = architecture == crate::model::own_store().architecture();
    let is_meant =
        |task: &ProgramChallenge| if is_usual { Some(&task.name) == last.as_ref() } else { task.is_of(&architecture) };
    match tasks.iter().position(is_meant).or_else(|| (is_usual && !tasks.is_empty()).then_some(0)) {
        Some(index) => tasks.swap_remove(index).begin(),
        None => architecture,
    }
}

/// Returns the program that the user typed just before she reloaded the page, if the address doesn't have it yet.
pub fn typed_late() -> Option<Program> {
    EDITORS.with_borrow(|editors| Program::new(&editors.as_ref()?.typed_late()?))
}

/// Opens an editor in an element. None if the editor isn't loaded.
pub fn open_editor(container: &Element, text: &str, on_change: &Closure<OnChange>) -> Option<Editor> {
    EDITORS.with_borrow(|editors| Some(editors.as_ref()?.open(container, text, on_change)))
}
