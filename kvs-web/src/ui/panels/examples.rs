//! The guarantees that a store doesn't claim, each with an example.
//!
//! The button "Show me" plays a run that breaks the guarantee. A handwritten example is used if one fits the store.
//! Otherwise, workers search for one. While the example plays, its steps replace the list.

use kvs_lesson::words::sentence;
use kvs_lesson::work::JobReport;
use kvs_process::store::{ClusterConfig, Guarantee};
use yew::prelude::*;

use super::emphasis::rich_text;
use super::term::term;
use crate::model::examples::written_example;
use crate::model::guide::{GuideEvent, GuidedPlayer};
use crate::model::zoo::guarantees::{lacking, search_against};
use crate::ui::library;
use crate::ui::shared_player::SharedPlayer;
use crate::ui::worker::WorkerPool;

#[derive(Properties, PartialEq)]
pub struct ExamplesProps {
    pub player: SharedPlayer,
    pub on_event: Callback<GuideEvent>,
}

/// The state of the search for a run that breaks a guarantee.
#[derive(Clone, PartialEq)]
enum ExampleSearch {
    Idle,
    Searching(Guarantee),
    /// The search has ended without an example. The text explains why.
    NotFound(Guarantee, String),
}

/// Shows the missing guarantees, or the steps of the example that is playing.
#[component]
pub fn Examples(props: &ExamplesProps) -> Html {
    let config = props.player.read(|player| player.config().clone());
    let search = use_example_search(&config, &props.on_event);
    let lacking = lacking(&config);
    html! {
        <div class="examples" data-testid="examples">
            if let Some(steps) = props.player.guided(example_steps) {
                { steps }
            } else if !lacking.is_empty() {
                <h3>{ "It doesn't claim" }</h3>
                <ul>{ for lacking.iter().map(|guarantee| lacking_row(*guarantee, &search)) }</ul>
            }
        </div>
    }
}

/// Returns a handle to the state of the search for an example. Set the state to [`ExampleSearch::Searching`] to start a
/// search, or to any other value to cancel the search. The state is reset when `config` changes.
#[hook]
fn use_example_search(config: &ClusterConfig, on_event: &Callback<GuideEvent>) -> UseStateHandle<ExampleSearch> {
    let search = use_state_eq(|| ExampleSearch::Idle);
    let setter = search.setter();
    use_effect_with(config.clone(), move |_| setter.set(ExampleSearch::Idle));

    let setter = search.setter();
    let config = config.clone();
    let on_event = on_event.clone();
    let goal = if let ExampleSearch::Searching(goal) = *search {
        Some(goal)
    } else {
        None
    };
    use_effect_with(goal, move |goal| {
        let pool = goal.and_then(|goal| find_example(goal, &config, setter, on_event));
        move || drop(pool)
    });
    search
}

/// Looks for a run that breaks `goal`, and plays it. Uses a handwritten example if one fits. Otherwise starts a search,
/// and returns its workers, which the caller must keep alive.
fn find_example(
    goal: Guarantee,
    config: &ClusterConfig,
    setter: UseStateSetter<ExampleSearch>,
    on_event: Callback<GuideEvent>,
) -> Option<WorkerPool> {
    let on_report = move |report| match report {
        JobReport::Found(found) => {
            setter.set(ExampleSearch::Idle);
            on_event.emit(GuideEvent::ShowExample(found));
        }
        JobReport::NoViolation(runs, _) => {
            let message = format!("It held in {runs} random runs. That doesn't prove that it always holds.");
            setter.set(ExampleSearch::NotFound(goal, message));
        }
        JobReport::Refused(why) => setter.set(ExampleSearch::NotFound(goal, sentence(&why))),
        _ => {}
    };

    if let Some(written) = written_example(goal, config, library()) {
        on_report(JobReport::Found(written));
        return None;
    }
    match WorkerPool::search(&search_against(goal, config), on_report.clone()) {
        Ok(pool) => Some(pool),
        Err(error) => {
            on_report(error.into());
            None
        }
    }
}

/// Lists all steps of the example so far, because the run may play faster than the user can read.
fn example_steps(run: &GuidedPlayer) -> Option<Html> {
    let steps = run.example()?.steps(run.player.now());
    Some(html! { <>
        <h3>{ "A run that shows it" }</h3>
        <ol>{ for steps.map(|step| html! { <li>{ rich_text(step) }</li> }) }</ol>
    </> })
}

/// Renders a guarantee that the store lacks, with a button that starts or cancels the search for an example.
fn lacking_row(guarantee: Guarantee, search: &UseStateHandle<ExampleSearch>) -> Html {
    let (label, state_after_click, status) = match &**search {
        ExampleSearch::Searching(goal) if *goal == guarantee => {
            ("Cancel", ExampleSearch::Idle, "Searching for the smallest run…")
        }
        ExampleSearch::NotFound(goal, why) if *goal == guarantee => {
            ("Show me", ExampleSearch::Searching(guarantee), why.as_str())
        }
        _ => ("Show me", ExampleSearch::Searching(guarantee), ""),
    };
    let setter = search.setter();
    html! {
        <li key={guarantee.title()} data-lacking={guarantee.name()}>
            <i aria-hidden="true">{ "–" }</i>
            { term(guarantee.title(), guarantee.meaning()) }
            <button class="quiet" aria-label={format!("{label}: {}", guarantee.title())}
                onclick={move |_: MouseEvent| setter.set(state_after_click.clone())}>{ label }</button>
            <small role="status">{ status }</small>
        </li>
    }
}
