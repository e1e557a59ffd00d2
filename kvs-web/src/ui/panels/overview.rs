//! The overview beside the stage: what the store guarantees, what it doesn't claim, and the statistics of the run.
//!
//! Each guarantee that the store lacks has a "Show me" button, which plays an example run that breaks it. A handwritten
//! example is used if one fits the store. Otherwise, workers search for one. While the example plays, its steps replace
//! the overview.

use std::rc::Rc;

use kvs_lesson::words::sentence;
use kvs_lesson::work::JobReport;
use kvs_process::store::{Claim, ClusterConfig, Fault, Guarantee};
use yew::prelude::*;

use super::emphasis::rich_text;
use super::term::term;
use crate::model::guide::{GuideEvent, GuidedPlayer};
use crate::model::work::{GuaranteeResult, Verdicts};
use crate::model::zoo::examples::written_example;
use crate::model::zoo::guarantees::{AvailabilityClaim, availability, describe_claim, given, lacking, search_against};
use crate::model::zoo::stats::{REQUESTS_MAX, RequestStats};
use crate::ui::library;
use crate::ui::shared_player::SharedPlayer;
use crate::ui::worker::WorkerPool;

#[derive(Properties, PartialEq)]
pub struct OverviewProps {
    pub player: SharedPlayer,
    /// The results of the latest check, which may be for an earlier moment or another run.
    pub verdicts: Option<Rc<Verdicts>>,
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

/// Shows the guarantees and the statistics, or the steps of the example that is playing.
#[component]
pub fn Overview(props: &OverviewProps) -> Html {
    let config = props.player.read(|player| player.config().clone());
    let search = use_example_search(&config, &props.on_event);
    if let Some(steps) = props.player.guided(example_steps) {
        return html! { <div class="overview" data-testid="overview">{ steps }</div> };
    }

    let verdicts = props
        .verdicts
        .as_ref()
        .filter(|verdicts| props.player.read(|player| verdicts.applies_to(player)));
    let result = |claim: &Claim| verdicts.and_then(|verdicts| verdicts.results.of_claim(claim.guarantee));
    let given = given(&config);
    let lacking = lacking(&config);
    html! {
        <div class="overview" data-testid="overview">
            if !given.is_empty() {
                <h2>{ "It guarantees" }</h2>
                <ul>
                    { for given.iter().map(|claim| given_row(claim, result(claim))) }
                    if let Some(AvailabilityClaim { title, meaning }) = availability(&config) {
                        <li class="given"><i aria-hidden="true">{ "✓" }</i>{ term(title, meaning) }</li>
                    }
                </ul>
            }
            if !lacking.is_empty() {
                <h2>{ "It doesn't claim" }</h2>
                <ul>{ for lacking.iter().map(|guarantee| lacking_row(*guarantee, &search)) }</ul>
            }
            if !config.workload().has_keys() && config.replication().gossips() {
                <p><small>{ "A read can miss the latest updates of other replicas." }</small></p>
            }
            { props.player.guided_mut(statistics) }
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
        <h2>{ "A run that shows it" }</h2>
        <ol>{ for steps.map(|step| html! { <li>{ rich_text(step) }</li> }) }</ol>
    </> })
}

/// Renders the row for a guarantee that the store claims. The row notes whether this run has broken the guarantee, or a
/// fault has voided the claim.
fn given_row(claim: &Claim, result: Option<&GuaranteeResult>) -> Html {
    let (class, icon, note) = match result {
        Some(result) if result.holds == Some(false) && result.ended_by.is_empty() => ("trouble", "✕", "broken".into()),
        Some(result) if let Some(fault) = result.ended_by.first() => ("ended", "–", format!("voided by {fault}")),
        _ => {
            let note = if claim.ended_by.contains(&Fault::Crash) {
                "until a crash"
            } else {
                ""
            };
            ("given", "✓", note.into())
        }
    };
    html! {
        <li {class} data-given={claim.guarantee.name()}>
            <i aria-hidden="true">{ icon }</i>
            { term(claim.guarantee.title(), &describe_claim(claim)) }
            <small>{ note }</small>
        </li>
    }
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

/// Renders the statistics of the run. If the user has switched stores, the previous store's statistics are shown
/// alongside.
fn statistics(run: &mut GuidedPlayer) -> Option<Html> {
    let current = RequestStats::from_player(&run.player)?;
    let previous = run.previous_store.as_mut().and_then(|store| store.stats(&run.player));
    // The name has backticks as markup for code, but it is shown as plain text here.
    let previous_name = run.previous_store.as_ref().map(|store| store.name.replace('`', ""));
    let row = |title, bar: fn(RequestStats) -> StatBar| stat_row(title, bar(current), previous.map(bar));

    let config = run.player.config();
    let is_truncated = current.requests == REQUESTS_MAX as u64;
    let heading = if is_truncated {
        format!("The first {REQUESTS_MAX} requests")
    } else {
        "In this run".into()
    };
    Some(html! { <>
        <h2>
            { heading }
            if let Some(name) = previous_name { <small>{ "gray: with " }{ name }</small> }
        </h2>
        <dl data-testid="numbers">
            { row("Answered", |stats| StatBar::fraction(stats.answered, stats.requests)) }
            { row("A write takes", |stats| StatBar::duration(stats.write_ms)) }
            if config.workload().has_keys() && !config.has_transactions() {
                { row("Stale reads", |stats| StatBar::fraction(stats.stale_reads, stats.reads)) }
            }
        </dl>
    </> })
}

/// Renders one statistic as a bar for the current store and, if given, a bar for the previous store. Both bars use the
/// same scale.
fn stat_row(title: &'static str, current: StatBar, previous: Option<StatBar>) -> Html {
    let previous_max = previous.as_ref().map_or(0, |bar| bar.max);
    let max = current.max.max(previous_max).max(1);
    html! {
        <div>
            <dt>{ title }</dt>
            { current.render("now", max) }
            { previous.map(|bar| bar.render("before", max)) }
        </div>
    }
}

/// One statistic of one run, shown as a horizontal bar.
struct StatBar {
    value: u64,
    /// The value at which the bar is full. If two bars are compared, both use the larger of their maximums.
    max: u64,
    label: String,
}

impl StatBar {
    fn fraction(part: u64, whole: u64) -> Self {
        let label = if whole == 0 {
            "–".into()
        } else {
            format!("{part} of {whole}")
        };
        Self {
            value: part,
            max: whole,
            label,
        }
    }

    fn duration(ms: Option<u64>) -> Self {
        match ms {
            Some(ms) => Self {
                value: ms,
                max: ms,
                label: format!("{ms} ms"),
            },
            None => Self {
                value: 0,
                max: 0,
                label: "–".into(),
            },
        }
    }

    fn render(self, class: &'static str, max: u64) -> Html {
        html! {
            <dd {class}>
                <progress aria-hidden="true" max={max.to_string()} value={self.value.to_string()} />
                <span class="sr-only">{ class }{ ": " }</span>{ self.label }
            </dd>
        }
    }
}
