//! The editor and the picture of a run, which the workbench and the Workshop have in common.
//!
//! The reader's code must not run on the main thread, so [`CodeTools`] asks a worker to check the code, to complete
//! words, and to draw pictures. The component that owns the tools passes each [`ToolMsg`] to [`CodeTools::update`], and
//! calls [`CodeTools::refresh_picture`] after each render. The pictures are shown by [`debugger`](super::debugger) and
//! [`lattice_figure`](super::lattice_figure).
//!
//! If the reader writes a lattice (a value that replicas merge), the picture can be an interactive figure instead of a
//! test's run. [`Bench::session`] returns the state of that figure while it is selected.

use std::mem;

use gloo_timers::callback::Timeout;
use kvs_interpreter::{Completion, Error, LineValues};
use kvs_lesson::words::sentence;
use kvs_lesson::work::JobReport;
use kvs_lesson::workbench::lattice::{LatticeMove, LatticePicture};
use kvs_lesson::workbench::{Bench, Picture, TaskReply, WorkerTask};
use web_sys::Element;
use yew::prelude::*;

use super::editor::{Editor, EditorEvent, EditorState};
use super::task_queue::TaskQueue;
use crate::ui::fetch::EDITOR;
use crate::ui::panels::emphasis::rich_text;
use crate::ui::panels::with_element::WithElement;

/// The code is checked when the reader hasn't typed for this long.
const TYPING_PAUSE_MS: u32 = 600;
/// The height of the row of node names that covers the top of a scrolling diagram, in pixels.
const NAMES_HEIGHT: i32 = 20;

pub enum ToolMsg {
    Editor(EditorEvent),
    /// Goes to the step with this index, in the debugger or the lattice figure.
    ShowStep(usize),
    /// Goes forward or backward from the current step. A listener can't compute the new index: on a busy machine, the
    /// next key arrives before Yew has rendered the result of the last one.
    StepBy(isize),
    ShowShrunkRun,
    MakeMove(LatticeMove),
    /// Takes back all moves in the lattice figure.
    ResetLattice,
    ShowLattice(LatticePicture),
    TypingPaused,
    WorkerReport(JobReport),
}

/// The browser-side state of the editor and the picture. The code itself and its test results are in a [`Bench`].
pub struct CodeTools {
    send: Callback<ToolMsg>,
    pub(super) tasks: TaskQueue,
    /// The name of the store whose code is being edited. `None` for a Workshop file or a lattice.
    store: Option<String>,

    /// Increases whenever the editor has to replace its text. See [`EditorState::revision`].
    pub revision: u32,
    /// See [`EditorState::completions`].
    completions: (String, Vec<Completion>),
    /// A message to show below the editor that is not an error in the code, such as a failure to save.
    pub notice: Option<String>,
    /// A timer that is restarted with each edit. When it fires, the code is checked for errors.
    typing_timer: Option<Timeout>,

    /// The element that contains the picture.
    pub(super) picture_area: NodeRef,
    /// The width and height of `picture_area` when it was last visible, in pixels.
    picture_size: (u32, u32),
    pub(super) picture: Option<Picture>,
    /// Whether `picture` has just arrived, and hasn't been scrolled to the current step yet.
    is_picture_new: bool,
    /// The last request for a picture, kept to avoid asking for the same picture twice.
    last_draw_task: Option<WorkerTask>,
}

impl CodeTools {
    pub fn new(store: Option<String>, send: Callback<ToolMsg>) -> Self {
        Self {
            tasks: TaskQueue::new(send.reform(ToolMsg::WorkerReport)),
            send,
            store,
            revision: 0,
            completions: Default::default(),
            notice: None,
            typing_timer: None,
            picture_area: NodeRef::default(),
            picture_size: (0, 0),
            picture: None,
            is_picture_new: false,
            last_draw_task: None,
        }
    }

    /// Handles a message. Edits and requests for a test are ignored, because the owning component handles them.
    pub fn update(&mut self, msg: ToolMsg, bench: &mut Bench) {
        match msg {
            ToolMsg::Editor(EditorEvent::Edit(_) | EditorEvent::Test) => {}
            ToolMsg::Editor(EditorEvent::Complete(before, after)) => {
                self.tasks.push(WorkerTask::Complete {
                    store: self.store.clone(),
                    before,
                    after,
                });
            }
            ToolMsg::Editor(EditorEvent::TooLong) => {
                self.notice = Some("That text is too long for this editor.".into());
            }
            ToolMsg::ShowStep(step) => bench.show_step(step),
            ToolMsg::StepBy(offset) => bench.step_by(offset),
            ToolMsg::ShowShrunkRun => {
                bench.show_shrunk_run();
                self.clear_picture();
            }
            ToolMsg::MakeMove(lattice_move) => {
                if let Some(session) = bench.session_mut() {
                    session.make_move(lattice_move);
                }
            }
            ToolMsg::ResetLattice => {
                if let Some(session) = bench.session_mut() {
                    session.replace(Vec::new());
                }
            }
            ToolMsg::ShowLattice(picture) => {
                if let Some(session) = bench.session_mut() {
                    session.show_picture(picture);
                }
            }
            ToolMsg::TypingPaused => self.check(bench),
            ToolMsg::WorkerReport(report) => self.handle_report(report, bench),
        }
    }

    fn handle_report(&mut self, report: JobReport, bench: &mut Bench) {
        match report {
            JobReport::Workbench(TaskReply::Completed(before, words)) => self.completions = (before, words),
            JobReport::Workbench(TaskReply::Drawn(picture)) => {
                self.picture = Some(picture);
                self.is_picture_new = true;
            }
            JobReport::Workbench(TaskReply::Solved(None, _)) => {
                self.notice = Some("The search finds no such run with this code.".into());
            }
            JobReport::Workbench(reply) => bench.receive(reply),
            JobReport::Refused(reason) => {
                self.tasks.stop();
                self.notice = Some(sentence(&reason));
            }
            _ => {}
        }
        self.tasks.start_next();
    }

    /// Checks the code for errors as soon as the reader stops typing.
    pub fn check_soon(&mut self) {
        let send = self.send.clone();
        self.typing_timer = Some(Timeout::new(TYPING_PAUSE_MS, move || send.emit(ToolMsg::TypingPaused)));
    }

    /// Asks the worker to check the code for errors.
    pub fn check(&mut self, bench: &Bench) {
        self.typing_timer = None;
        if bench.session().is_some() {
            // Drawing a lattice's figure also checks the code, so make the next render request a new figure.
            self.last_draw_task = None;
        }
        if !bench.is_lattice() || bench.is_standalone_file() {
            self.tasks.push(self.check_task(bench));
        }
    }

    pub fn check_task(&self, bench: &Bench) -> WorkerTask {
        WorkerTask::Check {
            store: self.store.clone(),
            text: bench.draft().text(),
        }
    }

    /// Makes the editor replace its text with `Bench::draft` on the next render.
    pub fn replace_text(&mut self) {
        self.revision += 1;
        self.last_draw_task = None;
    }

    pub fn clear_picture(&mut self) {
        self.picture = None;
        self.last_draw_task = None;
    }

    /// Updates the picture after a render. Scrolls a newly arrived picture to the current step, and asks the worker for
    /// another picture if the run, the step or the size has changed.
    pub fn refresh_picture(&mut self, bench: &Bench) {
        let Some(area) = self.picture_area.cast::<Element>() else {
            return;
        };
        if mem::take(&mut self.is_picture_new) {
            self.scroll_to_step(&area, bench);
        }

        let is_visible = area.client_width() > 0;
        if is_visible {
            self.picture_size = (area.client_width().unsigned_abs(), area.client_height().unsigned_abs());
        }

        // Most pictures are only needed while they are visible. A lattice's figure is needed even off screen, because
        // drawing it also produces the errors and values that the editor shows. So it is requested whenever the reader
        // isn't typing.
        let needs_picture = if bench.session().is_some() {
            self.typing_timer.is_none()
        } else {
            is_visible
        };
        if needs_picture
            && let Some(task) = bench.draw_task(self.picture_size)
            && self.last_draw_task.as_ref() != Some(&task)
        {
            self.last_draw_task = Some(task.clone());
            self.tasks.push(task);
        }
    }

    /// If time runs downward in the picture, scrolls the current step to the middle of `area`.
    fn scroll_to_step(&self, area: &Element, bench: &Bench) {
        let Some(Picture {
            runs_down: true,
            positions,
            ..
        }) = &self.picture
        else {
            return;
        };
        let Some(position) = bench.test().and_then(|test| positions.get(test.step)) else {
            return;
        };

        // The diagram scrolls behind a row of node names at the top, and behind cards with the servers' state at the
        // bottom. Center the step in the space between them.
        let cards = area.query_selector("[data-figure=cards]").ok().flatten();
        let height_above_cards = area.client_height() - cards.map_or(0, |cards| cards.client_height());
        area.set_scroll_top(position - height_above_cards / 2 - NAMES_HEIGHT / 2);
    }

    /// Returns the state of an editor that shows the whole file, and lets the reader change every line.
    pub fn editor_state(&self, bench: &Bench, values: Vec<LineValues>) -> EditorState {
        EditorState {
            draft: bench.draft().clone(),
            revision: self.revision,
            functions: Vec::new(),
            is_whole: true,
            has_hole: false,
            folds: Vec::new(),
            values,
            error: bench.error(),
            completions: self.completions.clone(),
        }
    }

    /// Renders the editor, and below it the errors and the notice.
    pub fn editor(&self, state: EditorState) -> Html {
        let errors: Vec<String> = state
            .error
            .iter()
            .flat_map(Error::all)
            .map(|error| format!("Line {}: {}", error.line, sentence(&error.message)))
            .collect();
        // Several errors may overflow their box. Make it focusable, so that it can be scrolled with the keyboard.
        let tabindex = (errors.len() > 1).then_some("0");

        html! { <>
            <WithElement element={EDITOR}><Editor {state} on_event={self.send.reform(ToolMsg::Editor)} /></WithElement>
            <p class="bench-error" role="status" {tabindex} data-testid="code-error">
                { for errors.iter().map(|error| html! { <span>{ rich_text(error) }</span> }) }
                if let Some(notice) = &self.notice { <span>{ rich_text(notice) }</span> }
            </p>
        </> }
    }

    pub fn test_button(&self) -> Html {
        html! { <>
            <button class="primary" data-testid="test-code" aria-keyshortcuts="Control+Enter"
                onclick={self.on_click(|| ToolMsg::Editor(EditorEvent::Test))}>{ "Test it" }</button>
            <span class="bench-key" aria-hidden="true">{ "Ctrl+Enter" }</span>
        </> }
    }

    pub(super) fn on_click(&self, msg: impl Fn() -> ToolMsg + 'static) -> Callback<MouseEvent> {
        self.send.reform(move |_| msg())
    }

    /// Returns an event handler that sends the result of `to_msg`, unless that is `None`.
    pub(super) fn on_event<E: 'static>(&self, to_msg: impl Fn(E) -> Option<ToolMsg> + 'static) -> Callback<E> {
        let send = self.send.clone();
        Callback::from(move |event| {
            if let Some(msg) = to_msg(event) {
                send.emit(msg);
            }
        })
    }
}

/// Returns a caption that says which server and step the runtime values beside the code come from. `None` if there are
/// no such values.
pub fn values_caption(bench: &Bench) -> Option<String> {
    if let Some(session) = bench.session().filter(|session| !session.is_stale()) {
        let (replica, _) = session.view()?.values.as_ref()?;
        return Some(format!("Showing the values at {replica} in move {}.", session.shown()));
    }

    let test = bench.test()?;
    let step = &test.traced_run()?.steps[test.step];
    Some(format!(
        "Showing the values at {} {}.",
        step.server.as_ref()?,
        step.when
    ))
}
