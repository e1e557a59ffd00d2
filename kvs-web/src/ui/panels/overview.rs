//! The column beside the stage: what the store guarantees, what it doesn't, and the numbers of the run.

use std::rc::Rc;

use kvs_lesson::words::sentence;
use kvs_lesson::work::JobReport;
use kvs_process::store::{Claim, ClusterConfig, Fault, Guarantee};
use yew::prelude::*;

use super::emphasis::with_terms;
use super::term::term;
use crate::model::guide::{GuideStep, GuidedPlayer};
use crate::model::work::{GuaranteeResult, Verdicts};
use crate::model::zoo::examples::written_example;
use crate::model::zoo::guarantees::{AvailabilityClaim, availability, fine_print, given, lacking, search_against};
use crate::model::zoo::stats::{REQUESTS_MAX, RequestStats};
use crate::ui::library;
use crate::ui::shared_player::SharedPlayer;
use crate::ui::worker::WorkerPool;

#[derive(Properties, PartialEq)]
pub struct OverviewProps {
    pub store: SharedPlayer,
    /// The latest judgement of the run.
    pub judged: Option<Rc<Verdicts>>,
    pub on_step: Callback<GuideStep>,
}

/// The state of "Show me".
#[derive(Clone, PartialEq)]
enum Showing {
    Idle,
    Searching(Guarantee),
    /// The search has ended without a run, for this reason.
    Nothing(Guarantee, String),
}

/// Shows the guarantees and the numbers.
#[component]
pub fn Overview(props: &OverviewProps) -> Html {
    let store = props.store.read(|player| player.config().clone());
    let showing = use_search(&store, &props.on_step);
    if let Some(steps) = props.store.guided(steps) {
        return html! { <div class="overview" data-testid="overview">{ steps }</div> };
    }
    let judged = props.judged.as_ref().filter(|judged| props.store.read(|player| judged.applies_to(player)));
    let result = |claim: &Claim| judged.and_then(|judged| judged.results.get(claim.guarantee));
    let (given, lacking) = (given(&store), lacking(&store));
    html! {
        <div class="overview" data-testid="overview">
            if !given.is_empty() {
                <h2>{ "It guarantees" }</h2>
                <ul>
                    { for given.iter().map(|claim| given_row(claim, result(claim))) }
                    if let Some(AvailabilityClaim { title, meaning }) = availability(&store) {
                        <li class="given"><i aria-hidden="true">{ "✓" }</i>{ term(title, meaning) }</li>
                    }
                </ul>
            }
            if !lacking.is_empty() {
                <h2>{ "It doesn't guarantee" }</h2>
                <ul>{ for lacking.iter().map(|guarantee| lacking_row(*guarantee, &showing)) }</ul>
            }
            if !store.workload().has_keys() && store.replication().gossips() {
                <p><small>{ "A read can miss the latest updates of other replicas." }</small></p>
            }
            { props.store.guided_mut(numbers) }
        </div>
    }
}

/// When the returned state becomes [`Showing::Searching`], has the page play a written run, or else one that workers
/// find.
#[hook]
fn use_search(config: &ClusterConfig, on_step: &Callback<GuideStep>) -> UseStateHandle<Showing> {
    let showing = use_state_eq(|| Showing::Idle);
    let setter = showing.setter();
    use_effect_with(config.clone(), move |_| setter.set(Showing::Idle));
    let (setter, config, on_step) = (showing.setter(), config.clone(), on_step.clone());
    let goal = if let Showing::Searching(goal) = *showing { Some(goal) } else { None };
    use_effect_with(goal, move |goal| {
        let team = goal.and_then(|goal| {
            let on_report = move |report| match report {
                JobReport::Found(found) => {
                    setter.set(Showing::Idle);
                    on_step.emit(GuideStep::ShowExample(found));
                }
                JobReport::Nothing(runs, _) => {
                    let words = format!("It held in {runs} random runs. That doesn't prove that it always holds.");
                    setter.set(Showing::Nothing(goal, words));
                }
                JobReport::Refused(why) => setter.set(Showing::Nothing(goal, sentence(&why))),
                _ => {}
            };
            if let Some(written) = written_example(goal, &config, library()) {
                on_report(JobReport::Found(written));
                return None;
            }
            let team = WorkerPool::search(&search_against(goal, &config), on_report.clone());
            team.map_err(|error| on_report(error.into())).ok()
        });
        move || drop(team)
    });
    showing
}

/// Returns the steps of an example so far. They stay, because the run may be faster than its reader.
fn steps(run: &GuidedPlayer) -> Option<Html> {
    let steps = run.example()?.steps(run.player.now());
    Some(html! { <>
        <h2>{ "A run that shows it" }</h2>
        <ol>{ for steps.map(|step| html! { <li>{ with_terms(step) }</li> }) }</ol>
    </> })
}

fn given_row(claim: &Claim, result: Option<&GuaranteeResult>) -> Html {
    let (class, sign, note) = match result {
        Some(result) if result.is_breach() => ("trouble", "✕", "broken".into()),
        Some(result) if let Some(fault) = result.ended_by.first() => ("ended", "–", format!("voided by {fault}")),
        _ if claim.ended_by.contains(&Fault::Crash) => ("given", "✓", "until a crash".into()),
        _ => ("given", "✓", String::new()),
    };
    html! {
        <li {class} data-given={claim.guarantee.name()}>
            <i aria-hidden="true">{ sign }</i>
            { term(claim.guarantee.title(), &fine_print(claim)) }
            <small>{ note }</small>
        </li>
    }
}

fn lacking_row(guarantee: Guarantee, showing: &UseStateHandle<Showing>) -> Html {
    let (label, next, status) = match &**showing {
        Showing::Searching(goal) if *goal == guarantee => ("Cancel", Showing::Idle, "Searching for the smallest run…"),
        Showing::Nothing(goal, why) if *goal == guarantee => ("Show me", Showing::Searching(guarantee), why.as_str()),
        _ => ("Show me", Showing::Searching(guarantee), ""),
    };
    let setter = showing.setter();
    html! {
        <li key={guarantee.title()} data-lacking={guarantee.name()}>
            <i aria-hidden="true">{ "–" }</i>
            { term(guarantee.title(), guarantee.meaning()) }
            <button class="quiet" aria-label={format!("{label}: {}", guarantee.title())}
                onclick={move |_: MouseEvent| setter.set(next.clone())}>{ label }</button>
            <small role="status">{ status }</small>
        </li>
    }
}

/// A bar: its value, the least value that fills its room, and its label.
type Bar = (u64, u64, String);

fn numbers(run: &mut GuidedPlayer) -> Option<Html> {
    let (now, store) = (RequestStats::from_player(&run.player)?, run.player.config());
    let before = run.previous_store.as_mut().and_then(|before| before.stats(&run.player));
    let difference = run.previous_store.as_ref().map(|before| before.name.replace('`', ""));
    let row = |title: &'static str, bar_of: fn(RequestStats) -> Bar| {
        let bars = [("now", Some(bar_of(now))), ("before", before.map(bar_of))];
        let full = bars.iter().filter_map(|(_, bar)| bar.as_ref()).fold(1, |most, (_, full, _)| most.max(*full));
        let bar = |(class, bar): (&'static str, Option<Bar>)| {
            let (value, _, label) = bar?;
            Some(html! {
                <dd {class}>
                    <progress aria-hidden="true" max={full.to_string()} value={value.to_string()} />
                    <span class="sr-only">{ class }{ ": " }</span>{ label }
                </dd>
            })
        };
        html! { <div><dt>{ title }</dt>{ for bars.into_iter().filter_map(bar) }</div> }
    };
    let is_cut_short = now.requests == REQUESTS_MAX as u64;
    Some(html! { <>
        <h2>
            if is_cut_short { { format!("The first {REQUESTS_MAX} requests") } } else { { "In this run" } }
            if let Some(difference) = difference { <small>{ "gray: with " }{ difference }</small> }
        </h2>
        <dl data-testid="numbers">
            { row("Answered", |it| share(it.answered, it.requests)) }
            { row("A write takes", |it| it.write_ms.map_or((0, 0, "–".into()), |ms| (ms, ms, format!("{ms} ms")))) }
            if store.workload().has_keys() && !store.has_transactions() {
                { row("Stale reads", |it| share(it.stale_reads, it.reads)) }
            }
        </dl>
    </> })
}

fn share(part: u64, whole: u64) -> Bar {
    (part, whole, if whole == 0 { "–".into() } else { format!("{part} of {whole}") })
}
