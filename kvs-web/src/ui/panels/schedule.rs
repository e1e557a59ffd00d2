use gloo_timers::callback::Timeout;
use kvs_draw::command::Command;
use kvs_lesson::scene::{Moments, Scene, Still};
use kvs_lesson::share::encode_schedule;
use kvs_sim::check::play_within;
use kvs_sim::schedule::{RunLimits, Schedule};
use yew::prelude::*;

use super::clipboard::use_copied;
use super::dialog::Dialog;
use super::file::{FileInput, read_text};
use super::picture_files::{address_of, picture_files};
use super::value_of;
use crate::model::front::PUZZLE;
use crate::model::snippet;
use crate::ui::library;
use crate::ui::saved::use_draft;

#[derive(Properties, PartialEq)]
pub struct ScheduleDialogProps {
    pub send: Callback<Command>,
    pub on_close: Callback<()>,
}

/// Maximum file size in bytes.
const FILE_MAX: f64 = 1_000_000.0;

/// The picture is drawn when the text has not changed for this long.
const DRAW_AFTER_MS: u32 = 200;

/// A dialog in which the user writes, pastes or drops a schedule, sees its picture, and runs it or takes it along.
#[component]
pub fn ScheduleDialog(props: &ScheduleDialogProps) -> Html {
    let text = use_draft("schedule");
    let verdict = use_state(|| None::<(bool, String)>);
    // While the text has an error, its last picture stays.
    let picture = use_state(|| None::<String>);
    let error = use_state(|| None::<String>);
    let (copied, copy_text) = use_copied();
    {
        let (picture, error, verdict) = (picture.clone(), error.clone(), verdict.clone());
        use_effect_with((*text).clone(), move |text| {
            verdict.set(None);
            let text = text.clone();
            let timer = Timeout::new(DRAW_AFTER_MS, move || {
                let drawn = draw(&text);
                error.set(drawn.as_ref().err().cloned());
                if let Ok(svg) = drawn {
                    picture.set(Some(svg));
                }
            });
            move || drop(timer)
        });
    }
    let edit = {
        let text = text.clone();
        Callback::from(move |event: InputEvent| text.set(value_of(&event)))
    };
    {
        let text = text.clone();
        use_effect_with((), move |()| {
            if text.is_empty() {
                text.set(PUZZLE.into());
            }
        });
    }
    let file_input = {
        let (text, verdict) = (text.clone(), verdict.clone());
        FileInput::new(move |file| {
            if file.size() > FILE_MAX {
                verdict.set(Some((false, "This file is too long for a schedule.".into())));
                return;
            }
            let (text, verdict) = (text.clone(), verdict.clone());
            read_text(&file, move |read| match read {
                Some(read) => text.set(read),
                None => verdict.set(Some((false, "This file cannot be read.".into()))),
            });
        })
    };
    let run = {
        let (text, verdict, send) = (text.clone(), verdict.clone(), props.send.clone());
        Callback::from(move |_: MouseEvent| verdict.set(Some(run(&text, &send))))
    };
    let tag = snippet::scene(&text);
    let is_stale = error.is_some();
    let said = (*verdict).clone().or_else(|| Some((false, (*error).clone()?)));
    html! {
        <Dialog title="Write a schedule" testid="schedule" class="schedule" on_close={props.on_close.clone()}
            ondrop={file_input.ondrop} ondragover={file_input.ondragover}>
            <div>
                <p class="hint">{ "One statement per line: requests, faults, and what you expect. " }
                    <a href="book/reference/schedules.html" target="_blank">{ "All statements" }</a></p>
                <textarea data-testid="schedule-input" aria-label="The schedule" autocapitalize="off"
                    spellcheck="false" rows="18" wrap="off" value={(*text).clone()} oninput={edit} />
                <div class="verbs">
                    <button class="primary" data-testid="run-schedule" onclick={run}>{ "Play it" }</button>
                    <label class="file">{ "Open a file " }<input type="file" data-testid="schedule-file"
                        accept=".kvs,text/plain" onchange={file_input.onchange} /></label>
                </div>
                <div role="status">if let Some((holds, sentence)) = said {
                    <p class={if holds { "fine" } else { "trouble" }} data-testid="schedule-verdict">
                        { sentence }
                    </p>
                }</div>
            </div>
            if let Some(svg) = (*picture).clone() { <div>
                <img class={is_stale.then_some("stale")} src={address_of(&svg)} data-testid="schedule-picture"
                    alt="The picture at the end of the schedule" />
                <div class="verbs small">
                    <button onclick={copy_text.reform(move |_| (tag.clone(), "Tag copied."))}>{ "Copy a tag" }</button>
                    { picture_files(&Callback::from(move |()| svg.clone())) }
                </div>
                { copied }
            </div> }
        </Dialog>
    }
}

/// Returns the stage and the figure at the end of a schedule as SVG, or else why it fails.
fn draw(text: &str) -> Result<String, String> {
    let schedule = Schedule::parse(text, library().catalog()).map_err(|error| error.to_string())?;
    let scene = Scene::new(&schedule, library()).map_err(|failure| failure.to_string())?;
    Ok(Still::new(&scene.pictures()).of_scene(&scene, &scene.parts[0], Moments::End))
}

/// Opens a schedule as a scene. If it fails, loads the run up to there, unless it exceeds a limit. Returns whether all
/// expectations hold, and a sentence that says so.
fn run(text: &str, send: &Callback<Command>) -> (bool, String) {
    let schedule = match Schedule::parse(text, library().catalog()) {
        Ok(schedule) => schedule,
        Err(error) => return (false, error.to_string()),
    };
    let failure = Scene::new(&schedule, library()).err();
    if let Some(refused) = failure.as_ref().filter(|failure| failure.problem.is_limit()) {
        return (false, refused.to_string());
    }
    if failure.is_none()
        && web_sys::window().is_some_and(|window| window.location().set_hash(&encode_schedule(text)).is_ok())
    {
        return (true, "All expectations hold.".into());
    }
    let outcome = play_within(RunLimits::PAGE, &schedule, &mut ());
    send.emit(Command::Open(Box::new(outcome.recording), outcome.end));
    match failure {
        None => (true, format!("All expectations hold. The run ends at {}.", outcome.end)),
        Some(failure) => (false, failure.to_string()),
    }
}
