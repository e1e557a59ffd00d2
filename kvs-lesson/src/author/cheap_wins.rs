//! The part of a [`Review`] that looks for ways to win a task that its author hasn't thought of.
//!
//! It plays the solution without one of its steps, with its steps in other orders, and with other crashes and cuts. A
//! win is *cheap* if the task has no words for it. The page is safe without this check, because the narrator then tells
//! the result. But often, such a run isn't what the task asks for, and a goal is missing.

use kvs_process::process::NodeId;
use kvs_process::store::Names;
use kvs_sim::edit::with_options;
use kvs_sim::schedule::{Line, SceneHeader, Statement, Task};
use kvs_sim::{Input, Links};

use super::{Mistake, Review};
use crate::task::{Fault, Solution, Step, Trial, TrialBudget};

/// The most events of all trials of one kind.
const EVENTS_MAX: u64 = 300_000;
/// The most servers at which other faults are tried.
const SERVERS_MAX: usize = 7;

/// Other steps than those of the solution.
type Variations<'a> = Box<dyn Iterator<Item = Vec<Step>> + 'a>;

impl Review {
    /// Returns a warning with the first cheap win of each kind, for each task. Puzzles aren't searched.
    pub fn cheap_wins(&self) -> Vec<Mistake> {
        let mut warnings = Vec::new();
        for (schedule, part) in self.schedule.parts().zip(&self.scene.parts) {
            let is_task = |line: &&Line| matches!(line.statement, Statement::Task(_));
            if let Some(line) = schedule.lines.iter().find(is_task)
                && let Some(task) = part.task()
                && let Some(solution) = &part.solution
            {
                let found = search(task, solution, &self.scene.header);
                warnings.extend(found.into_iter().map(|message| Mistake::new(line.number, message)));
            }
        }
        warnings
    }
}

fn search(task: &Task, solution: &Solution, header: &SceneHeader) -> Vec<String> {
    if solution.rehearse().is_none() {
        return vec!["no search for cheap wins was made, because the solution is too long or depends on timing".into()];
    }
    // A reader may also win without the setting that the solution changes.
    let (first_run, _) = with_options(&solution.recording, solution.start, &solution.first_config);
    let Some(start) = Trial::from_start(solution, &first_run) else {
        return Vec::new();
    };

    let names = Names::new(&solution.first_config);
    let faults = other_faults(solution, header, &names);
    let kinds = [
        ("with fewer steps", omissions(&solution.steps)),
        ("in another order", reorderings(&solution.steps)),
        ("with other faults", replacements(&solution.steps, &faults)),
    ];
    let mut found = Vec::new();
    for (how, variations) in kinds {
        let mut budget = TrialBudget::new(EVENTS_MAX);
        for steps in variations {
            let trial = start.clone().after(&steps);
            if trial.has_won() && solution.result_of_trial(task, &trial).is_none() {
                let run = print_run(&steps, &trial, &names);
                // A run that wins early is the same in several variations.
                if !found
                    .iter()
                    .any(|warning: &String| warning.ends_with(&format!(":{run}")))
                {
                    found.push(format!(
                        "this task can be won {how}, which no `done` line is about. Add a `goal` that rules this run \
                         out, or a `done … if` that is true of it:{run}"
                    ));
                }
                break;
            }
            if !budget.pay_for(&trial) {
                break;
            }
        }
    }
    found
}

fn omissions(steps: &[Step]) -> Variations<'_> {
    Box::new((0..steps.len()).map(|omitted| [&steps[..omitted], &steps[omitted + 1..]].concat()))
}

/// Moves each step to each other place.
fn reorderings(steps: &[Step]) -> Variations<'_> {
    let places = (0..steps.len()).flat_map(|from| (0..steps.len()).map(move |to| (from, to)));
    // Moving a step back by one is the same as moving its predecessor forward.
    let moves = places.filter(|(from, to)| to != from && to + 1 != *from);
    Box::new(moves.map(|(from, to)| {
        let mut reordered = steps.to_vec();
        let step = reordered.remove(from);
        reordered.insert(to, step);
        reordered
    }))
}

/// Puts each of `faults` in the place of one fault of the solution, and at each place of a solution without faults.
fn replacements<'a>(steps: &'a [Step], faults: &'a [Vec<Step>]) -> Variations<'a> {
    let is_fault = |step: &Step| step.inputs.iter().any(|input| Fault::of(input).is_some());
    let others: Vec<Step> = steps.iter().filter(|step| !is_fault(step)).cloned().collect();
    let mut gaps = Vec::new();
    for index in (0..steps.len()).filter(|index| is_fault(&steps[*index])) {
        gaps.push((steps[..index].to_vec(), steps[index + 1..].to_vec()));
    }
    for index in 0..=others.len() {
        gaps.push((others[..index].to_vec(), others[index..].to_vec()));
    }
    let fill = move |(before, after): (Vec<Step>, Vec<Step>)| {
        faults.iter().map(move |fault| [&before[..], fault, &after].concat())
    };
    Box::new(gaps.into_iter().flat_map(fill))
}

/// Returns the crashes, reboots and cuts that a reader can cause on the stage.
fn other_faults(solution: &Solution, header: &SceneHeader, names: &Names) -> Vec<Vec<Step>> {
    if header.hides_stage() {
        return Vec::new();
    }
    let config = &solution.first_config;
    let is_shown = |node: &NodeId| header.hidden.iter().all(|hidden| names.node(hidden) != Some(*node));
    let all_servers: Vec<NodeId> = config.server_ids().collect();
    let servers: Vec<NodeId> = config.server_ids().filter(is_shown).take(SERVERS_MAX).collect();
    let isolate = |node: NodeId| {
        let others = all_servers.iter().copied().filter(|other| *other != node).collect();
        Input::Cut(Links::Between(vec![vec![node], others]))
    };

    let mut faults = Vec::new();
    for (index, &server) in servers.iter().enumerate() {
        faults.push(vec![Input::Crash(server)]);
        faults.push(vec![Input::Crash(server), Input::Restart(server)]);
        if servers.len() > 2 {
            faults.push(vec![isolate(server)]);
        }
        let links = servers[..index].iter().map(|other| Links::pair(*other, server));
        faults.extend(links.map(|link| vec![Input::Cut(link)]));
    }
    faults.extend(config.client_ids().filter(is_shown).map(|client| vec![isolate(client)]));
    faults.push(servers.iter().copied().map(Input::Crash).collect());

    let as_steps = |inputs: Vec<Input>| inputs.into_iter().map(Step::on_stage).collect();
    faults.into_iter().map(as_steps).collect()
}

/// Writes the steps that a trial has taken as indented lines of a schedule.
fn print_run(steps: &[Step], trial: &Trial<'_>, names: &Names) -> String {
    let times = trial.step_times();
    let ends = times.iter().skip(1).copied().chain([trial.now()]);
    let mut text = String::new();
    for ((step, began), ended) in steps.iter().zip(times).zip(ends) {
        let wait = Statement::Run(ended.since(*began));
        let clicks = step.statements.iter().filter(|line| !matches!(line, Statement::Run(_)));
        for statement in clicks.chain([&wait]) {
            text += &format!("\n    {}", statement.text(names));
        }
    }
    text
}
