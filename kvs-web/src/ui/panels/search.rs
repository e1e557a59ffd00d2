use std::cell::RefCell;

use gloo_timers::callback::Timeout;
use kvs_draw::command::Command;
use kvs_lesson::playthrough::RunDiagram;
use kvs_lesson::share;
use kvs_lesson::words::sentence;
use kvs_lesson::work::{FoundRun, JobReport, SearchJob};
use kvs_process::store::{ClusterConfig, Guarantee};
use kvs_process::time::Time;
use kvs_sim::Recording;
use kvs_sim::explore::RandomRuns;
use kvs_sim::schedule::SceneHeader;
use yew::prelude::*;

use super::{open_list, puzzle, value_of};
use crate::model::guide::GuideStep;
use crate::model::zoo::guarantees::given;
use crate::ui::library;
use crate::ui::shared_player::SharedPlayer;
use crate::ui::worker::WorkerPool;

#[derive(Properties, PartialEq)]
pub struct SearchProps {
    pub store: SharedPlayer,
    pub send: Callback<Command>,
    pub on_step: Callback<GuideStep>,
}

/// Maximum number of runs in a search.
const RUNS_MAX: u32 = 50_000;
/// After this many seconds, a search ends with its verdict on the runs so far.
const SECONDS_MAX: u32 = 40;

#[derive(Clone, PartialEq)]
enum SearchStage {
    Idle,
    Running(JobReport),
    Found(FoundRun),
    /// No violation was found. Says what the search has looked for.
    Nothing(String),
    Failed(String),
}

/// Searches for a run that breaks a guarantee, and shows the smallest one found.
#[component]
pub fn SearchPanel(props: &SearchProps) -> Html {
    let stage = use_state(|| SearchStage::Idle);
    // The workers, and the store that they search.
    let team = use_mut_ref(|| None::<(ClusterConfig, WorkerPool)>);
    // The store and the checks of the last search, with its first seed.
    let last = use_mut_ref(|| None);
    let inside = use_state(|| true);
    let config = props.store.read(|player| player.config().clone());
    let (goal, goal_choice) = use_goal(&config);
    {
        // Stops the search when the store changes. A result stays, because replaying it loads the store in which it was
        // found.
        let (stage, team) = (stage.clone(), team.clone());
        use_effect_with(config.clone(), move |now| {
            let is_searched = team.borrow().as_ref().is_some_and(|(searched, _)| searched == now);
            if !is_searched && !matches!(*stage, SearchStage::Found(_)) {
                *team.borrow_mut() = None;
                stage.set(SearchStage::Idle);
            }
        });
    }
    let begin = {
        let (stage, team, inside) = (stage.clone(), team.clone(), *inside);
        Callback::from(move |_: MouseEvent| {
            let run = share::encode(&Recording::new(config.clone(), 1), Time::ZERO);
            // The first search of a store begins with seed 1, as in a test and in `kvs hunt`.
            let question = (run.clone(), goal, inside);
            let earlier = last.take().filter(|(asked, _)| *asked == question);
            let seed = earlier.map_or(1, |(_, seed): (_, u32)| seed.wrapping_add(RUNS_MAX));
            last.replace(Some((question, seed)));
            let order = SearchJob {
                run,
                seed,
                runs: RUNS_MAX,
                goal,
                watches_inside: inside,
                without: Vec::new(),
                story: Vec::new(),
                code: None,
                lab: None,
            };
            let on_report = {
                let stage = stage.clone();
                move |report| {
                    stage.set(match report {
                        JobReport::Found(found) => SearchStage::Found(found),
                        JobReport::Nothing(_, tested) => SearchStage::Nothing(tested),
                        JobReport::Refused(why) => SearchStage::Failed(why),
                        running => SearchStage::Running(running),
                    });
                }
            };
            match WorkerPool::search(&order, on_report) {
                Ok(started) => {
                    *team.borrow_mut() = Some((config.clone(), started));
                    stage.set(SearchStage::Running(JobReport::Searching(0)));
                }
                Err(error) => stage.set(SearchStage::Failed(error.to_string())),
            }
        })
    };
    let stop = {
        let team = team.clone();
        move || team.borrow().iter().for_each(|(_, team)| team.stop())
    };
    use_effect_with(matches!(*stage, SearchStage::Running(_)), {
        let stop = stop.clone();
        move |is_running| {
            let deadline = is_running.then(|| Timeout::new(SECONDS_MAX * 1_000, stop));
            move || drop(deadline)
        }
    });
    let cancel = {
        let stage = stage.clone();
        Callback::from(move |_: MouseEvent| match *stage {
            SearchStage::Running(JobReport::Shrinking { .. }) => {
                stage.set(SearchStage::Failed("a run failed, but you canceled before it could be shown".into()));
            }
            _ => stop(),
        })
    };
    if !matches!(*stage, SearchStage::Running(_)) {
        // The workers have finished.
        *team.borrow_mut() = None;
    }
    let look_inside = {
        let inside = inside.clone();
        Callback::from(move |_: MouseEvent| inside.set(!*inside))
    };
    let since_ms = team.borrow().as_ref().map(|(_, team)| team.since_ms());
    let start_button = |word: &'static str| {
        html! {
            <div class="verbs">
                <button data-testid="search" onclick={begin.clone()}>{ word }</button>
                <button class="switch" role="switch" aria-checked={inside.to_string()} onclick={look_inside.clone()}
                    title="Also look for runs that break an invariant inside the servers"><i></i>
                    { "Check internal invariants, too" }</button>
            </div>
        }
    };
    html! {
        <div class="search" role="group" aria-label="Search" data-testid="search-panel">
            if !matches!(*stage, SearchStage::Running(_)) { { goal_choice } }
            { match &*stage {
                SearchStage::Idle => html! { <>
                    { start_button("Search for a failure") }
                    <p class="hint">{
                        // Follows from kvs-sim/tests/mutants/searches.txt.
                        "Runs this store thousands of times with crashes, partitions and lost messages until a \
                         guarantee breaks. With all safety options on, it should find nothing. With one off, it \
                         usually takes fewer than 1,000 runs if you also check internal invariants. Without those \
                         checks, only about two thirds of the mistakes show up that quickly."
                    }</p>
                </> },
                SearchStage::Running(report) => running(report, since_ms, cancel),
                SearchStage::Found(found) => html! {
                    <>{ show(found, props) }{ start_button("Search again") }</>
                },
                SearchStage::Nothing(words) => html! { <>
                    <p role="status" data-testid="found-nothing">
                        { format!("No failure in {words} A longer search can still find a failure.") }
                    </p>
                    { start_button("Keep searching") }
                </> },
                SearchStage::Failed(why) => html! { <>
                    <p class="trouble" role="status">{ sentence(why) }</p>
                    { start_button("Search again") }
                </> },
            } }
        </div>
    }
}

/// Returns the guarantee to break, with the list to choose it from. None stands for any guarantee that the store gives.
#[hook]
fn use_goal(config: &ClusterConfig) -> (Option<Guarantee>, Html) {
    let chosen = use_state(|| None::<Guarantee>);
    let (goal, setter) = (*chosen, chosen.setter());
    use_effect_with(config.clone(), move |_| setter.set(None));
    let onchange = Callback::from(move |event: Event| chosen.set(Guarantee::named(&value_of(&event))));
    let list = html! {
        <label class="search-goal">{ "Guarantee to break" }
            <select data-testid="search-goal" onkeydown={open_list} {onchange}>
                <option value="" selected={goal.is_none()}>{ "Any that this store gives" }</option>
                { for RandomRuns::goals(config).map(|guarantee| html! {
                    <option value={guarantee.name()} selected={goal == Some(guarantee)}>{ guarantee.title() }</option>
                }) }
            </select>
        </label>
    };
    (goal, list)
}

fn running(report: &JobReport, since_ms: Option<f64>, cancel: Callback<MouseEvent>) -> Html {
    let seconds = since_ms.map_or(0.0, |since_ms| (crate::ui::frame::elapsed_ms() - since_ms) / 1_000.0);
    let said = match report {
        JobReport::Searching(0) => "Starting…".into(),
        JobReport::Searching(runs) => format!("{runs} runs, {:.0} per second", f64::from(*runs) / seconds.max(0.1)),
        JobReport::Shrinking { tried, inputs } => {
            format!("Found one. Shrinking it: {inputs} steps left, {tried} attempts")
        }
        _ => String::new(),
    };
    let share = match report {
        JobReport::Searching(runs) => {
            let by_time = seconds / f64::from(SECONDS_MAX);
            Some(format!("{:.3}", by_time.max(f64::from(*runs) / f64::from(RUNS_MAX))))
        }
        _ => None,
    };
    // Screen readers announce only every ten thousandth run.
    let announced = match report {
        JobReport::Searching(runs) if *runs >= 10_000 => format!("{} runs", runs / 10_000 * 10_000),
        JobReport::Shrinking { .. } => "Found one. Shrinking it.".into(),
        _ => String::new(),
    };
    html! {
        <div class="running">
            <progress aria-hidden="true" max="1" value={share}></progress>
            <span data-testid="search-progress">{ said }</span>
            <span class="sr-only" role="status">{ announced }</span>
            <button class="quiet" data-testid="search-cancel" onclick={cancel}>{ "Cancel" }</button>
        </div>
    }
}

fn show(found: &FoundRun, props: &SearchProps) -> Html {
    let watch = {
        let (found, send, on_step) = (found.clone(), props.send.clone(), props.on_step.clone());
        let given = props.store.read(|player| given(player.config()));
        let is_lacking = |it: &Guarantee| given.iter().all(|claim| claim.guarantee != *it);
        // The run would not pause for a guarantee that the store lacks.
        let is_example = Guarantee::ALL.into_iter().filter(is_lacking).any(|it| it.title() == found.name);
        Callback::from(move |_: MouseEvent| {
            if is_example {
                on_step.emit(GuideStep::ShowExample(found.clone()));
            } else if let Ok((recording, before)) = found.replay(library().catalog()) {
                send.emit(Command::Open(Box::new(recording), before));
                send.emit(Command::Play);
            }
        })
    };
    html! {
        <div class="found" data-testid="found">
            <div class="verbs">
                <p role="status">
                    <b class="trouble">{ sentence(&format!("{}: broken", found.name)) }</b>
                    { format!(" Run {} fails. ", found.runs) }{ found.varied.clone() }
                </p>
                <button class="primary" data-testid="watch" onclick={watch}>{ "Replay it" }</button>
            </div>
            <Failure found={found.clone()} />
        </div>
    }
}

#[derive(Properties, PartialEq)]
struct FailureProps {
    found: FoundRun,
}

/// Shows a failure as a solved puzzle.
#[component]
fn Failure(FailureProps { found }: &FailureProps) -> Html {
    let sheet = use_memo(found.clone(), |found| {
        RunDiagram::of_failure(found, &SceneHeader::default(), library().catalog()).map(RefCell::new)
    });
    let (changed, render) = (sheet.clone(), use_force_update());
    let on_turn = Callback::from(move |turn| {
        if let Ok(sheet) = &*changed {
            sheet.borrow_mut().take(turn);
            render.force_update();
        }
    });
    let verdict = html! { <p><bdi>{ sentence(&found.what) }</bdi></p> };
    match &*sheet {
        Ok(sheet) => html! {
            <div class="scene"><div class="scene-box scene-board">
                { puzzle::frame(&sheet.borrow(), Some(verdict), None, Vec::new(), &[], &on_turn) }
            </div></div>
        },
        Err(error) => html! { <p class="trouble">{ sentence(&error.to_string()) }</p> },
    }
}
