//! The parts that a hole and the Workshop share: the editor with its checks, and the picture of a run.

use std::mem;

use base64ct::{Base64, Encoding};
use gloo_timers::callback::Timeout;
use kvs_interpreter::{Completion, Error, LineValues};
use kvs_lesson::words::sentence;
use kvs_lesson::work::JobReport;
use kvs_lesson::workbench::lattice::LatticeMove;
use kvs_lesson::workbench::{Bench, Picture, TaskReply, TracedRun, WorkerTask};
use kvs_lesson::workshop::WorkshopFile;
use web_sys::Element;
use yew::prelude::*;

use super::assistant::Assistant;
use super::editor::{Editor, EditorEvent, EditorState};
use crate::ui::fetch::EDITOR;
use crate::ui::panels::clipboard::use_copied;
use crate::ui::panels::emphasis::{with_people, with_terms};
use crate::ui::panels::file::{download_from, warn_unless_saved};
use crate::ui::panels::with_element::WithElement;

/// The text is checked when the reader hasn't typed for this long.
const PAUSE_MS: u32 = 600;
/// The height of the names that cover the upper end of a long picture, in pixels.
const NAMES_HEIGHT: i32 = 20;

pub enum Action {
    Editor(EditorEvent),
    Show(usize),
    Make(LatticeMove),
    /// The replicas go back to the bottom of their lattice.
    Clear,
    /// The reader has stopped typing.
    Paused,
    Assisted(JobReport),
}

pub struct Tools {
    send: Callback<Action>,
    /// The name of the store whose file has the hole. None for a whole file, and for a value that merges.
    store: Option<String>,
    pub(super) assistant: Assistant,
    /// The number of texts that have replaced the one in the editor.
    pub revision: u32,
    completions: (String, Vec<Completion>),
    /// A problem that is none of the code.
    pub notice: Option<String>,
    pub(super) room: NodeRef,
    /// The width and the height of the room when it was last shown, in pixels.
    size: (u32, u32),
    picture: Option<Picture>,
    is_picture_new: bool,
    /// The task of the last picture that was asked for.
    drawn: Option<WorkerTask>,
    pause: Option<Timeout>,
}

impl Tools {
    pub fn new(store: Option<String>, send: Callback<Action>) -> Self {
        Self {
            assistant: Assistant::new(send.reform(Action::Assisted)),
            send,
            store,
            revision: 0,
            completions: Default::default(),
            notice: None,
            room: NodeRef::default(),
            size: (0, 0),
            picture: None,
            is_picture_new: false,
            drawn: None,
            pause: None,
        }
    }

    /// Handles an action, except for edits and tests: those are up to the frame.
    pub fn update(&mut self, action: Action, bench: &mut Bench) {
        match action {
            Action::Editor(EditorEvent::Edit(_) | EditorEvent::Test) => {}
            Action::Editor(EditorEvent::Complete(before, after)) => {
                self.assistant.ask(WorkerTask::Complete { store: self.store.clone(), before, after });
            }
            Action::Editor(EditorEvent::TooLong) => self.notice = Some("That text is too long for this editor.".into()),
            Action::Show(step) => bench.show(step),
            Action::Make(next) => bench.session_mut().into_iter().for_each(|session| session.make(next)),
            Action::Clear => bench.session_mut().into_iter().for_each(|session| session.replace(Vec::new())),
            Action::Paused => self.check(bench),
            Action::Assisted(report) => self.take_from_assistant(report, bench),
        }
    }

    /// Checks the text, unless the reader goes on typing.
    pub fn check_soon(&mut self) {
        let send = self.send.clone();
        self.pause = Some(Timeout::new(PAUSE_MS, move || send.emit(Action::Paused)));
    }

    pub fn check(&mut self, bench: &Bench) {
        self.pause = None;
        if bench.session().is_some() {
            // The figure of a lattice is drawn anew, which checks the text.
            self.drawn = None;
        }
        if !bench.is_lattice() || bench.is_whole_file() {
            self.assistant.ask(WorkerTask::Check { store: self.store.clone(), text: bench.draft().text() });
        }
    }

    /// Lets the editor take the text of the bench.
    pub fn replace_text(&mut self) {
        (self.revision, self.drawn) = (self.revision + 1, None);
    }

    pub fn clear_picture(&mut self) {
        (self.picture, self.drawn) = (None, None);
    }

    fn take_from_assistant(&mut self, report: JobReport, bench: &mut Bench) {
        match report {
            JobReport::Workbench(TaskReply::Completed(before, words)) => self.completions = (before, words),
            JobReport::Workbench(TaskReply::Drawn(picture)) => {
                (self.picture, self.is_picture_new) = (Some(picture), true)
            }
            JobReport::Workbench(TaskReply::Solved(None)) => {
                self.notice = Some("The search finds no such run with this code.".into());
            }
            JobReport::Workbench(reply) => bench.receive(reply),
            JobReport::Refused(why) => {
                self.assistant.stop();
                self.notice = Some(sentence(&why));
            }
            _ => {}
        }
        self.assistant.next();
    }

    /// Asks for a picture if the step or the size of its room has changed. Scrolls a long one to its cursor.
    pub fn draw(&mut self, bench: &Bench) {
        let Some(room) = self.room.cast::<Element>() else { return };
        if mem::take(&mut self.is_picture_new)
            && let Some(Picture { runs_down: true, positions, .. }) = &self.picture
            && let Some(position) = bench.test().and_then(|test| positions.get(test.step))
        {
            // The cards cover the lower end of the room.
            let cards = room.query_selector("[data-figure=cards]").ok().flatten();
            let free = room.client_height() - cards.map_or(0, |cards| cards.client_height());
            room.set_scroll_top(position - free / 2 - NAMES_HEIGHT / 2);
        }
        let is_shown = room.client_width() > 0;
        if is_shown {
            self.size = (room.client_width().unsigned_abs(), room.client_height().unsigned_abs());
        }
        // The figure of a lattice also brings errors and values, so it is drawn while the code hides it.
        let is_due = if bench.session().is_some() { self.pause.is_none() } else { is_shown };
        if is_due
            && let Some(task) = bench.draw(self.size)
            && self.drawn.as_ref() != Some(&task)
        {
            self.drawn = Some(task.clone());
            self.assistant.ask(task);
        }
    }

    /// Returns the handler of a button.
    pub(super) fn on(&self, action: impl Fn() -> Action + 'static) -> Callback<MouseEvent> {
        self.send.reform(move |_| action())
    }

    fn on_some<E: 'static>(&self, action: impl Fn(E) -> Option<Action> + 'static) -> Callback<E> {
        let send = self.send.clone();
        Callback::from(move |event| {
            if let Some(action) = action(event) {
                send.emit(action);
            }
        })
    }

    /// Returns the state of an editor in which all lines are the reader's.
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
        let errors = state.error.iter().flat_map(Error::all);
        let errors: Vec<String> =
            errors.map(|error| format!("Line {}: {}", error.line, sentence(&error.message))).collect();
        // Several errors may not fit, and then the keyboard has to scroll them.
        let tabindex = (errors.len() > 1).then_some("0");
        html! { <>
            <WithElement element={EDITOR}><Editor {state} on_event={self.send.reform(Action::Editor)} /></WithElement>
            <p class="bench-error" role="status" {tabindex} data-testid="code-error">
                { for errors.iter().map(|error| html! { <span>{ with_terms(error) }</span> }) }
                if let Some(notice) = &self.notice { <span>{ with_terms(notice) }</span> }
            </p>
        </> }
    }

    pub fn test_button(&self) -> Html {
        html! { <>
            <button class="primary" data-testid="test-code" aria-keyshortcuts="Control+Enter"
                onclick={self.on(|| Action::Editor(EditorEvent::Test))}>{ "Test it" }</button>
            <span class="bench-key" aria-hidden="true">{ "Ctrl+Enter" }</span>
        </> }
    }

    /// Renders a run at one of its steps. `more` ends its footer.
    pub fn debugger(&self, replay: &TracedRun, index: usize, clients: &[String], more: Option<Html>) -> Html {
        let (step, last) = (&replay.steps[index], replay.steps.len() - 1);
        let onkeydown = self.on_some(move |event: KeyboardEvent| {
            let step = match event.key().as_str() {
                "ArrowLeft" | "ArrowUp" => index.saturating_sub(1),
                "ArrowRight" | "ArrowDown" => index + 1,
                "Home" => 0,
                "End" => last,
                _ => return None,
            };
            event.prevent_default();
            event.stop_propagation();
            Some(Action::Show(step))
        });
        let picture = self.picture.clone();
        let point = self.on_some(move |event: MouseEvent| {
            if event.buttons() != 1 {
                return None;
            }
            let diagram = event.target_dyn_into::<Element>()?.closest("[data-figure=time]").ok()??;
            let bounds = diagram.get_bounding_client_rect();
            let (x, y) = (f64::from(event.client_x()) - bounds.left(), f64::from(event.client_y()) - bounds.top());
            picture.as_ref()?.step_at(x, y).map(Action::Show)
        });
        let button = |to: Option<usize>, testid: &'static str, label: &'static str| {
            let onclick = to.filter(|to| *to != index && *to <= last).map(|to| self.on(move || Action::Show(to)));
            button(label, testid, onclick)
        };
        let caption = format!("**{}:** {}", capitalized(&step.place), step.caption);
        html! { <>
            <div class="bench-picture" ref={self.room.clone()} data-testid="run" role="slider" tabindex="0"
                aria-label="Step of the run" aria-valuemin="0" aria-valuemax={last.to_string()}
                aria-valuenow={index.to_string()} aria-valuetext={step.place.clone()}
                {onkeydown} onmousedown={point.clone()} onmousemove={point}>
                // Its texts are escaped.
                <div class="bench-sheets">
                    { self.picture.as_ref().map(|picture| Html::from_html_unchecked(picture.svg.clone().into())) }
                </div>
            </div>
            <p class="bench-caption" role="status" tabindex="0" data-testid="caption">
                { with_people(&caption, clients) }
            </p>
            <footer>
                { button(index.checked_sub(1), "step-before", "Back") }
                { button(Some(index + 1), "step-after", "Next") }
                // The servers of a value that merges are built in.
                if replay.steps.iter().any(|step| step.server.is_some()) {
                    { button(replay.run.mistake, "step-circled", "Go to the mistake") }
                    <span class="bench-legend">{ "Your lines ran here." }</span>
                }
                { more }
            </footer>
        </> }
    }
}

/// Says whose values stand beside the lines. None if there are none.
pub fn whose_values(bench: &Bench) -> Option<String> {
    if let Some(session) = bench.session().filter(|session| !session.is_stale()) {
        let (replica, _) = session.view()?.values.as_ref()?;
        return Some(format!("Showing the values at {replica} in move {}.", session.shown()));
    }
    let step = &bench.test()?.replay()?.steps[bench.test()?.step];
    Some(format!("Showing the values at {} {}.", step.server.as_ref()?, step.place))
}

/// The head of the side with the run.
pub struct Head {
    /// Decides its sign and its color, as `data-verdict` in `workbench.css`.
    pub kind: &'static str,
    pub headline: String,
    pub remark: String,
}

impl Head {
    pub fn new(kind: &'static str, headline: &str, remark: &str) -> Self {
        Self { kind, headline: headline.into(), remark: remark.into() }
    }

    pub fn view(&self, is_stale: bool, clients: &[String]) -> Html {
        html! {
            <div class={classes!("bench-verdict", is_stale.then_some("stale"))} role="status" data-testid="verdict"
                data-verdict={self.kind}>
                <p>{ with_people(&self.headline, clients) }</p>
                <small>{ with_people(&self.remark, clients) }</small>
            </div>
        }
    }
}

/// Renders a button. It is disabled without a handler.
pub fn button(label: &str, testid: &'static str, onclick: Option<Callback<MouseEvent>>) -> Html {
    html! { <button data-testid={testid} disabled={onclick.is_none()} {onclick}>{ label }</button> }
}

pub fn download_crate(file: &WorkshopFile) {
    let (name, archive) = file.to_crate();
    let address = format!("data:application/x-tar;base64,{}", Base64::encode_string(&archive));
    warn_unless_saved(download_from(&name, &address));
}

pub fn progress(passed: u32, runs: u32) -> Html {
    html! {
        <label class="bench-progress">
            <progress max={runs.to_string()} value={passed.to_string()} />{ format!("{passed} runs") }
        </label>
    }
}

pub(super) fn capitalized(words: &str) -> String {
    let mut characters = words.chars();
    characters.next().map(|first| first.to_ascii_uppercase()).into_iter().chain(characters).collect()
}

#[derive(PartialEq, Properties)]
pub struct ShareProps {
    pub link: String,
}

#[component]
pub fn ShareButton(props: &ShareProps) -> Html {
    let ((copied, copy), link) = (use_copied(), props.link.clone());
    let onclick = copy.reform(move |_: MouseEvent| (link.clone(), "Link copied."));
    html! { <><button data-testid="share-code" {onclick}>{ "Copy a link" }</button>{ copied }</> }
}
