use kvs_maelstrom::{Program, ProgramStore};
use kvs_sim::check::play_within;
use kvs_sim::schedule::{RunLimits, Schedule};
use yew::platform::spawn_local;
use yew::prelude::*;

use super::dialog::Dialog;
use super::file::{FileInput, read_text};
use super::value_of;
use super::with_texts::WithTexts;
use crate::model::lessons::{FIRST, LessonText, lesson, tracks};
use crate::model::open_lesson::Lesson;
use crate::model::share::encode_schedule;
use crate::ui::program;
use crate::ui::saved::use_draft;
use kvs_draw::command::Command;

#[derive(Properties, PartialEq)]
pub struct ScheduleDialogProps {
    /// The program in the editor, for a schedule that runs one.
    pub program: Option<Program>,
    pub send: Callback<Command>,
    /// Called with the lesson if the schedule has text for readers.
    pub on_lesson: Callback<Lesson>,
    pub on_close: Callback<()>,
}

/// Maximum file size in bytes.
const FILE_MAX: f64 = 1_000_000.0;

/// A dialog in which the user writes, pastes or drops a schedule, and runs it.
#[component]
pub fn ScheduleDialog(props: &ScheduleDialogProps) -> Html {
    let text = use_draft("schedule");
    let verdict = use_state(|| None::<(bool, String)>);
    let edit = {
        let text = text.clone();
        Callback::from(move |event: InputEvent| text.set(value_of(&event)))
    };
    let on_pick = {
        let (text, verdict) = (text.clone(), verdict.clone());
        Callback::from(move |lesson: &'static LessonText| {
            text.set(lesson.text.into());
            verdict.set(None);
        })
    };
    let file_input = {
        let (text, verdict) = (text.clone(), verdict.clone());
        FileInput::new(move |file| {
            if file.size() > FILE_MAX {
                verdict.set(Some((false, "This file is too long for a schedule.".into())));
                return;
            }
            let (text, verdict) = (text.clone(), verdict.clone());
            read_text(&file, move |read| match read {
                Some(read) => {
                    // Shows errors at once. A valid schedule doesn't run until the user clicks.
                    verdict.set(Schedule::parse(&read).err().map(|error| (false, error.to_string())));
                    text.set(read);
                }
                None => verdict.set(Some((false, "This file cannot be read.".into()))),
            });
        })
    };
    let run = {
        let (text, verdict, send, on_lesson) =
            (text.clone(), verdict.clone(), props.send.clone(), props.on_lesson.clone());
        let program = props.program.clone();
        Callback::from(move |_: MouseEvent| {
            let (text, verdict, send, on_lesson, program) =
                (text.clone(), verdict.clone(), send.clone(), on_lesson.clone(), program.clone());
            spawn_local(async move { verdict.set(Some(run(&text, program, &send, &on_lesson).await)) });
        })
    };
    html! {
        <Dialog title="Run a schedule" testid="schedule" class="schedule" on_close={props.on_close.clone()}
            ondrop={file_input.ondrop} ondragover={file_input.ondragover}>
            <p>{ "One statement per line: requests, cuts, crashes, lost messages, and what you expect. Write one, drop \
                  a file here, or start from a lesson. After running it, use the time bar to go back and forth. If it \
                  has text for readers, it becomes a lesson, and the address of the page is a link to it for your \
                  class." }</p>
            <WithTexts><Samples text={(*text).clone()} {on_pick} /></WithTexts>
            <textarea data-testid="schedule-input" aria-label="The schedule" autocapitalize="off" spellcheck="false"
                rows="16" value={(*text).clone()} oninput={edit} />
            if let Some((holds, sentence)) = &*verdict {
                <p class={if *holds { "fine" } else { "trouble" }} role="status" data-testid="schedule-verdict">
                    { sentence.clone() }
                </p>
            }
            <div class="verbs"><button class="primary" data-testid="run-schedule" onclick={run}>{ "Run it" }</button>
                <label class="file">{ "Open a file " }<input type="file" data-testid="schedule-file"
                    accept=".kvs,text/plain" onchange={file_input.onchange} /></label></div>
        </Dialog>
    }
}

#[derive(Properties, PartialEq)]
struct SamplesProps {
    /// The schedule in the dialog.
    text: String,
    on_pick: Callback<&'static LessonText>,
}

/// The menu of lessons to start from. Picks one if the user has written nothing yet.
#[component]
fn Samples(props: &SamplesProps) -> Html {
    let pick = {
        let on_pick = props.on_pick.clone();
        move |name: &str| lesson(name).into_iter().for_each(|lesson| on_pick.emit(lesson))
    };
    {
        let (pick, is_needed) = (pick.clone(), props.text.is_empty());
        use_effect_with((), move |()| {
            if is_needed {
                pick(FIRST);
            }
        });
    }
    html! {
        <label>{ "Start from" }
            <select data-testid="lesson" onchange={move |event: Event| pick(&value_of(&event))}>
                { for tracks().iter().map(|track| html! {
                    <optgroup label={track.title}>
                        { for track.lessons.iter().map(|lesson| html! {
                            <option value={lesson.file} selected={lesson.text == props.text}>
                                { lesson.title.clone() }
                            </option>
                        }) }
                    </optgroup>
                }) }
            </select>
        </label>
    }
}

/// Runs a schedule and loads the run up to its end or first failure. If it exceeds a limit, the current run stays.
/// Returns whether all expectations hold, and a sentence that says so.
async fn run(
    text: &str,
    program: Option<Program>,
    send: &Callback<Command>,
    on_lesson: &Callback<Lesson>,
) -> (bool, String) {
    let mut schedule = match Schedule::parse(text) {
        Ok(schedule) => schedule,
        Err(error) => return (false, error.to_string()),
    };
    if schedule.architecture.program().is_some() {
        if let Err(why) = program::load().await {
            return (false, why.into());
        }
        schedule.architecture = schedule.architecture.with_program(program.unwrap_or_default());
    }
    let outcome = play_within(RunLimits::PAGE, &schedule, &mut ());
    if let Some(refused) = outcome.failure.as_ref().filter(|failure| failure.problem.is_limit()) {
        return (false, refused.to_string());
    }
    let (end, failure) = (outcome.end, outcome.failure.clone());
    if failure.is_none() && schedule.front.level.is_some() && schedule.architecture.program().is_none() {
        let is_open =
            web_sys::window().is_some_and(|window| window.location().set_hash(&encode_schedule(text)).is_ok());
        if is_open {
            return (
                true,
                "The solution works. The page now shows the challenge, and its address is a link to it.".into(),
            );
        }
    }
    let lesson = match failure {
        None => Lesson::new(&schedule, &outcome, None),
        Some(failure) => Err(failure),
    };
    send.emit(Command::Open(Box::new(outcome.recording), end));
    match lesson {
        Ok(lesson) => {
            // An address has no room for a program and a lesson.
            let lesson = lesson
                .map(|lesson| if schedule.architecture.program().is_none() { lesson.with_text(text) } else { lesson });
            lesson.into_iter().for_each(|lesson| on_lesson.emit(lesson));
            (true, format!("All expectations hold. The run ends at {end}."))
        }
        Err(failure) => (false, failure.to_string()),
    }
}
