use kvs_core::time::Time;
use kvs_core::zoo::Architecture;
use kvs_maelstrom::ProgramStore;
use kvs_sim::Recording;
use yew::prelude::*;

use super::term::term;
use crate::model::share;
use crate::model::work::after_ok::{MEANING, QUESTION};
use crate::model::work::{CrashAnswer, Job, Report};
use crate::ui::worker::Worker;

#[derive(Properties, PartialEq)]
pub struct AfterOkProps {
    pub architecture: Architecture,
}

/// Says whether a write is safe if the server crashes right after its OK. The answer for default options is known; a
/// worker measures others.
#[component]
pub fn AfterOk(props: &AfterOkProps) -> Html {
    let measured = use_state(|| None::<(Architecture, Option<CrashAnswer>)>);
    let worker = use_mut_ref(|| None::<Worker>);
    {
        let (measured, worker) = (measured.clone(), worker.clone());
        use_effect_with(props.architecture.clone(), move |architecture| {
            let needs_runs = architecture.program().is_none() && CrashAnswer::known(architecture).is_none();
            *worker.borrow_mut() = needs_runs.then(|| measure(architecture, measured)).flatten();
        });
    }
    let architecture = &props.architecture;
    if architecture.program().is_some() {
        return html! {};
    }
    let of_these_options = measured.as_ref().filter(|(measured, _)| measured == architecture);
    if of_these_options.is_some() {
        // The worker has finished.
        *worker.borrow_mut() = None;
    }
    let answer = match (CrashAnswer::known(architecture), of_these_options) {
        (Some(known), _) => view(&known),
        (None, None) => html! { "measuring…" },
        (None, Some((_, Some(answer)))) => view(answer),
        (None, Some((_, None))) => html! { "not known, because clients got no reply" },
    };
    html! { <div class="after-ok" data-testid="after-ok">{ term(QUESTION, MEANING) }<div>{ answer }</div></div> }
}

fn measure(
    architecture: &Architecture,
    measured: UseStateHandle<Option<(Architecture, Option<CrashAnswer>)>>,
) -> Option<Worker> {
    let run = share::encode(&Recording::new(architecture.clone(), 1), Time::ZERO);
    let architecture = architecture.clone();
    let on_report = move |report| {
        let answer = if let Report::AfterOk(answer) = report { answer } else { None };
        measured.set(Some((architecture.clone(), answer)));
    };
    Worker::start(Job::AfterOk(run), on_report).ok()
}

/// Returns the answer, with links to the runs that show it.
fn view(answer: &CrashAnswer) -> Html {
    html! { <>
        <a href={format!("#{}", answer.run)}><b>{ answer.words() }</b></a>
        if let Some((later, when)) = answer.later.as_ref().zip(answer.when()) {
            { " (" }<a href={format!("#{later}")}>{ when }</a>{ ")" }
        }
    </> }
}
