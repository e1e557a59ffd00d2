//! The dialog in which the user writes a schedule: a script of requests, faults and expectations.
//!
//! The text can be typed, pasted or loaded from a file. A preview of the end of the run follows the text as it changes.
//! The user can then play the schedule, copy a tag that embeds it, or save the picture.

use gloo_timers::callback::Timeout;
use kvs_draw::command::Command;
use kvs_lesson::scene::{Moments, Scene, Still};
use kvs_lesson::share::encode_schedule;
use kvs_sim::check::play_within;
use kvs_sim::schedule::{LineError, ParseError, RunLimits, Schedule};
use yew::prelude::*;

use super::clipboard::use_clipboard;
use super::dialog::Dialog;
use super::file::{FileInput, read_text};
use super::input::bind;
use super::picture_files::{save_picture_buttons, svg_data_url};
use crate::model::front::PUZZLE;
use crate::model::snippet;
use crate::ui::library;
use crate::ui::saved::use_draft;

#[derive(Properties, PartialEq)]
pub struct ScheduleDialogProps {
    pub send: Callback<Command>,
    pub on_close: Callback<()>,
}

/// The maximum size of a schedule file. Larger files are rejected without being read.
const FILE_BYTES_MAX: f64 = 1_000_000.0;

/// The preview is drawn when the text has not changed for this long.
const DRAW_AFTER_MS: u32 = 200;

/// The status message below the editor, which says whether the schedule passed or failed.
#[derive(Clone)]
enum ScheduleStatus {
    Passed(String),
    Failed(String),
}

/// Shows the editor and the preview.
#[component]
pub fn ScheduleDialog(props: &ScheduleDialogProps) -> Html {
    let text = use_draft("schedule");
    let status = use_state(|| None::<ScheduleStatus>);
    let preview = use_preview(&text);
    let (copy_status, copy_text) = use_clipboard();

    // Editing the text makes the status obsolete.
    let status_setter = status.setter();
    use_effect_with((*text).clone(), move |_| status_setter.set(None));
    // Without a saved draft, start with the front page's puzzle as an example.
    use_effect_with((), {
        let text = text.clone();
        move |()| {
            if text.is_empty() {
                text.set(PUZZLE.into());
            }
        }
    });

    let file_input = file_input(text.setter(), status.setter());
    let on_play = {
        let text = text.clone();
        let status = status.clone();
        let send = props.send.clone();
        Callback::from(move |_: MouseEvent| status.set(Some(play(&text, &send))))
    };
    let tag = snippet::scene(&text);
    let copy_tag = copy_text.reform(move |_| (tag.clone(), "Tag copied."));
    let shown_status = (*status)
        .clone()
        .or_else(|| preview.error.clone().map(ScheduleStatus::Failed));

    html! {
        <Dialog title="Write a schedule" testid="schedule" class="schedule" on_close={props.on_close.clone()}
            ondrop={file_input.ondrop} ondragover={file_input.ondragover}>
            <div>
                <p class="hint">{ "One statement per line: requests, faults, and what you expect. " }
                    <a href="book/reference/schedules.html" target="_blank">{ "All statements" }</a></p>
                <textarea data-testid="schedule-input" aria-label="The schedule" autocapitalize="off"
                    spellcheck="false" rows="18" wrap="off" value={(*text).clone()} oninput={bind(&text)} />
                <div class="verbs">
                    <button class="primary" data-testid="run-schedule" onclick={on_play}>{ "Play it" }</button>
                    <label class="file">{ "Open a file " }<input type="file" data-testid="schedule-file"
                        accept=".kvs,text/plain" onchange={file_input.onchange} /></label>
                </div>
                <div role="status">{ shown_status.map(status_line) }</div>
            </div>
            { preview.render(copy_tag, copy_status) }
        </Dialog>
    }
}

fn status_line(status: ScheduleStatus) -> Html {
    let (class, text) = match status {
        ScheduleStatus::Passed(text) => ("fine", text),
        ScheduleStatus::Failed(text) => ("trouble", text),
    };
    html! { <p {class} data-testid="schedule-verdict">{ text }</p> }
}

/// Returns the handlers that load a file into the editor.
fn file_input(text: UseStateSetter<String>, status: UseStateSetter<Option<ScheduleStatus>>) -> FileInput {
    FileInput::new(move |file| {
        if file.size() > FILE_BYTES_MAX {
            status.set(Some(ScheduleStatus::Failed(
                "This file is too long for a schedule.".into(),
            )));
            return;
        }

        let text = text.clone();
        let status = status.clone();
        read_text(&file, move |contents| match contents {
            Some(contents) => text.set(contents),
            None => status.set(Some(ScheduleStatus::Failed("This file cannot be read.".into()))),
        });
    })
}

struct SchedulePreview {
    /// The picture of the last valid text. It stays visible while the current text has an error.
    svg: Option<String>,
    error: Option<String>,
}

impl SchedulePreview {
    fn render(self, copy_tag: Callback<MouseEvent>, copy_status: Html) -> Option<Html> {
        let svg = self.svg?;
        let is_stale = self.error.is_some();
        Some(html! {
            <div>
                <img class={is_stale.then_some("stale")} src={svg_data_url(&svg)} data-testid="schedule-picture"
                    alt="The picture at the end of the schedule" />
                <div class="verbs small">
                    <button onclick={copy_tag}>{ "Copy a tag" }</button>
                    { save_picture_buttons(&Callback::from(move |()| svg.clone())) }
                </div>
                { copy_status }
            </div>
        })
    }
}

/// Redraws the preview whenever the user pauses typing.
#[hook]
fn use_preview(text: &str) -> SchedulePreview {
    let svg = use_state(|| None::<String>);
    let error = use_state(|| None::<String>);
    let preview = SchedulePreview {
        svg: (*svg).clone(),
        error: (*error).clone(),
    };

    use_effect_with(text.to_owned(), move |text| {
        let text = text.clone();
        let timer = Timeout::new(DRAW_AFTER_MS, move || match draw(&text) {
            Ok(picture) => {
                error.set(None);
                svg.set(Some(picture));
            }
            Err(failure) => error.set(Some(failure.to_string())),
        });
        move || drop(timer)
    });
    preview
}

#[derive(Debug, thiserror::Error)]
enum PreviewError {
    #[error(transparent)]
    Parse(#[from] ParseError),
    #[error(transparent)]
    Run(#[from] LineError),
}

/// Draws the stage and the figure at the end of a schedule, as SVG.
fn draw(text: &str) -> Result<String, PreviewError> {
    let schedule = Schedule::parse(text, library().catalog())?;
    let scene = Scene::new(&schedule, library())?;
    Ok(Still::new(&scene.pictures()).draw_scene(&scene, &scene.parts[0], Moments::End))
}

/// Opens a schedule as a scene. If a line fails, opens the run up to that line instead, so that the user can inspect
/// it. A schedule that exceeds a resource limit is not opened at all.
fn play(text: &str, send: &Callback<Command>) -> ScheduleStatus {
    let schedule = match Schedule::parse(text, library().catalog()) {
        Ok(schedule) => schedule,
        Err(error) => return ScheduleStatus::Failed(error.to_string()),
    };

    let failure = Scene::new(&schedule, library()).err();
    if let Some(refused) = failure.as_ref().filter(|failure| failure.problem.is_limit()) {
        return ScheduleStatus::Failed(refused.to_string());
    }
    if failure.is_none()
        && let Some(window) = web_sys::window()
    {
        // Navigating to the schedule's link opens it as a scene.
        let has_opened = window.location().set_hash(&encode_schedule(text)).is_ok();
        if has_opened {
            return ScheduleStatus::Passed("All expectations hold.".into());
        }
    }

    // A line has failed, or the browser has refused to navigate. Open the plain run, without the scene around it.
    let outcome = play_within(RunLimits::BROWSER, &schedule, &mut ());
    send.emit(Command::Open(Box::new(outcome.recording), outcome.end));
    match failure {
        None => ScheduleStatus::Passed(format!("All expectations hold. The run ends at {}.", outcome.end)),
        Some(failure) => ScheduleStatus::Failed(failure.to_string()),
    }
}
