//! Chooses the words for a completed task, so that they are true of the reader's own run.
//!
//! A `done` text tells the author's run. It is shown only if the reader has made the same moves, and if whatever else
//! she has done made no difference. Trials without some of her moves show which ones did.

use kvs_player::Player;
use kvs_process::model::{KVSOperation, KVSResponse, Key, Outcome, Value};
use kvs_process::process::NodeId;
use kvs_process::store::ClusterConfig;
use kvs_process::time::Span;
use kvs_sim::schedule::{Statement, Task};
use kvs_sim::world::Moment;
use kvs_sim::{Input, Links, Recording};

use super::moves::{Fault, is_repair, is_request_of};
use super::solution::{Solution, Step};
use super::trial::Trial;
use super::view::{GoalChecker, RunView, Verdicts, values_read};

/// Takes the place of an explanation that the author has written for another store.
const WITH_OTHER_SETTING: &str = "That works with your setting, too.";
/// A trial repeats the reader's waits up to this length. She may have left the page open for an hour.
const WAIT_MAX: Span = Span::from_secs(15);

/// A text for a completed task, with what it takes for granted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DoneText<'a> {
    /// The author has stated when this text is true, and that is the case.
    Conditional(&'a str),
    /// The text is about the author's solution. It is empty if the task has no `done` line.
    OfSolution(&'a str),
    /// The text is true of any run.
    Neutral(&'a str),
}

/// Returns the first `done` text whose condition holds, or else the one without a condition.
///
/// `config` is that of the reader's run, and `authors_config` the one for which the text without a condition was
/// written, if there is only one. `holds` checks an expectation in the reader's run.
pub(crate) fn done_text<'a>(
    task: &'a Task,
    config: &ClusterConfig,
    authors_config: Option<&ClusterConfig>,
    holds: &mut dyn FnMut(&Statement) -> bool,
) -> DoneText<'a> {
    for (condition, text) in &task.conditional_done {
        match condition {
            Statement::Set { option, value } if has_setting(config, option, value) => {
                return DoneText::OfSolution(text);
            }
            Statement::Set { .. } => {}
            expectation if holds(expectation) => return DoneText::Conditional(text),
            _ => {}
        }
    }
    if authors_config.is_some_and(|authors| authors != config) {
        return DoneText::Neutral(WITH_OTHER_SETTING);
    }
    DoneText::OfSolution(task.done.as_deref().unwrap_or_default())
}

fn has_setting(config: &ClusterConfig, name: &str, wanted: &str) -> bool {
    let mut options = config.options();
    options.any(|(option, value)| option.name == name && value.to_string() == wanted)
}

impl Solution {
    /// Returns the author's words for the reader's win, or `None` if they may be false of it.
    pub(crate) fn result<'a>(&self, task: &'a Task, checker: &mut GoalChecker, player: &Player) -> Option<&'a str> {
        let (run, verdicts) = checker.look_at(player);
        self.result_of(task, &run, verdicts)
    }

    /// Whether the reader has won as the solution does, so that `text` about the solution is true of her run, too.
    pub(crate) fn describes(&self, text: &str, checker: &mut GoalChecker, player: &Player) -> bool {
        let (run, _) = checker.look_at(player);
        let has_other_setting = !self.changes_setting() && *run.config != self.recording.config;
        !has_other_setting && Win::new(self, &run, text).is_like_solution()
    }

    /// Like [`result`](Self::result), for a trial that has won.
    pub(crate) fn result_of_trial<'a>(&self, task: &'a Task, trial: &Trial<'_>) -> Option<&'a str> {
        self.result_of(task, &trial.view(), &mut Verdicts::default())
    }

    /// Returns the words for the solution itself.
    pub(crate) fn own_result<'a>(&self, task: &'a Task, checker: &mut GoalChecker, player: &Player) -> &'a str {
        let (run, verdicts) = checker.look_at(player);
        let (DoneText::Conditional(text) | DoneText::OfSolution(text) | DoneText::Neutral(text)) =
            self.done_text(task, &run, verdicts);
        text
    }

    fn result_of<'a>(&self, task: &'a Task, run: &RunView<'_>, verdicts: &mut Verdicts) -> Option<&'a str> {
        match self.done_text(task, run, verdicts) {
            DoneText::Neutral(text) => Some(text),
            DoneText::Conditional(text) => Win::new(self, run, text).has_only_known_requests().then_some(text),
            DoneText::OfSolution(text) => Win::new(self, run, text).is_like_solution().then_some(text),
        }
    }

    fn done_text<'a>(&self, task: &'a Task, run: &RunView<'_>, verdicts: &mut Verdicts) -> DoneText<'a> {
        // If the solution changes a setting, the author's words are meant for any setting that wins.
        let authors_config = (!self.changes_setting()).then_some(&self.recording.config);
        let mut holds = |condition: &Statement| verdicts.confirm(condition, run);
        done_text(task, run.config, authors_config, &mut holds)
    }
}

/// A run that has just won, beside the solution.
struct Win<'a> {
    solution: &'a Solution,
    run: &'a RunView<'a>,
    /// The reader's inputs.
    moves: Vec<&'a Input>,
    /// The inputs of the solution.
    steps: Vec<Input>,
    /// The author's words.
    text: &'a str,
}

impl<'a> Win<'a> {
    fn new(solution: &'a Solution, run: &'a RunView<'a>, text: &'a str) -> Self {
        Self {
            solution,
            run,
            moves: solution.goals.moves(run).iter().map(|(_, input)| input).collect(),
            steps: solution.inputs(),
            text,
        }
    }

    fn is_like_solution(&self) -> bool {
        let lacks_setting = self.solution.changes_setting() && *self.run.config == self.solution.first_config;
        !lacks_setting
            && self.has_only_known_requests()
            && self.has_all_steps()
            && self.has_requests_of_named_people()
            && self.has_no_further_outage()
            && self.has_writes_in_order()
            && self.starts_from_the_same_values()
            && self.needs_no_other_move()
            && self.needs_the_same_faults()
    }

    /// Whether the author has foreseen all requests. The reader can type others into a person's card.
    fn has_only_known_requests(&self) -> bool {
        let known = self.steps.iter().chain(&self.solution.offered_requests);
        let mut requests = self.moves.iter().filter(|made| matches!(made, Input::Call { .. }));
        requests.all(|request| known.clone().any(|step| self.is_same_move(request, step)))
    }

    /// Whether the reader has made each write, fault and other change with which the solution wins.
    fn has_all_steps(&self) -> bool {
        let is_optional = |step: &Input| is_repair(step) || (matches!(step, Input::Call { .. }) && !is_write(step));
        let is_made = |step: &Input| is_optional(step) || self.moves.iter().any(|made| self.is_same_move(made, step));
        let steps = &self.solution.steps;
        let Some(missing) = steps.iter().position(|step| !step.inputs.iter().all(is_made)) else {
            return true;
        };
        // The solution may go on after it has won.
        let rehearsal = self.solution.rehearse();
        rehearsal.is_some_and(|rehearsal| rehearsal.step_times().len() <= missing)
    }

    /// Whether each person whom the text names has made a request, if she does in the solution, and has read nothing
    /// else than there.
    fn has_requests_of_named_people(&self) -> bool {
        let clients = self.run.config.client_ids();
        let mut named = clients.filter(|client| self.text.contains(self.run.names.name(*client)));
        named.all(|client| {
            let asks = |input: &Input| is_request_of(client, input);
            !self.steps.iter().any(asks) || (self.moves.iter().copied().any(asks) && self.has_read_the_same(client))
        })
    }

    fn has_read_the_same(&self, client: NodeId) -> bool {
        let Some(values) = self.run.last_operation(client).and_then(values_read) else {
            return true;
        };
        let mut authors = self
            .solution
            .reads
            .iter()
            .filter(|(reader, _)| *reader == client)
            .peekable();
        authors.peek().is_none() || authors.any(|(_, wanted)| self.are_same_values(values, wanted))
    }

    /// Whether the servers that the reader has left down are the solution's. Words about a crash take for granted that
    /// the other servers run.
    fn has_no_further_outage(&self) -> bool {
        let is_further = |made: &&Input| match made {
            Input::Crash(server) => !self.run.world.is_up(*server) && !self.steps.contains(made),
            _ => false,
        };
        let has_crash = self.steps.iter().any(|step| matches!(step, Input::Crash(_)));
        !has_crash || !self.moves.iter().any(is_further)
    }

    /// Whether the last writes of each key are in the solution's order, so that the same one is the later.
    fn has_writes_in_order(&self) -> bool {
        let in_solution = |write: &Input| self.steps.iter().rposition(|step| self.is_same_move(step, write));
        let in_run = |write: &Input| self.moves.iter().rposition(|made| self.is_same_move(made, write));
        let mut writes: Vec<&Input> = self.steps.iter().filter(|step| is_write(step)).collect();
        writes.retain(|write| key_of(write).is_some() && in_run(write).is_some());
        writes.sort_by_cached_key(|write| (key_of(write), in_solution(write)));
        let is_in_order = |pair: &[&Input]| key_of(pair[0]) != key_of(pair[1]) || in_run(pair[0]) <= in_run(pair[1]);
        writes.windows(2).all(is_in_order)
    }

    /// Whether the reader's earlier attempts have left the servers with the values that the solution starts from.
    fn starts_from_the_same_values(&self) -> bool {
        let is_request = |input: &Input| matches!(input, Input::Call { .. });
        let earlier = &self.solution.goals.moves(self.run)[..self.start_of_last_attempt()];
        if !earlier.iter().any(|(_, input)| is_request(input)) {
            return true;
        }
        let Some((hers, authors)) = self.repeat(earlier, &is_request).zip(self.repeat(&[], &is_request)) else {
            return false;
        };
        let stored = |trial: &Trial<'_>, server, key| -> Vec<Value> {
            let response = trial
                .view()
                .world
                .node(server)
                .as_server()
                .map(|server| server.read(key));
            let values = response.as_ref().and_then(KVSResponse::values);
            values.unwrap_or_default().to_vec()
        };
        let is_same = |server, key| self.are_same_values(&stored(&hers, server, key), &stored(&authors, server, key));
        let mut keys = self.steps.iter().filter_map(key_of);
        keys.all(|key| self.run.config.server_ids().all(|server| is_same(server, key)))
    }

    /// Returns how many of the reader's moves came before the last ones that make up the solution.
    fn start_of_last_attempt(&self) -> usize {
        let mut unmatched: Vec<&Input> = self.steps.iter().collect();
        let mut start = 0;
        for (index, made) in self.moves.iter().enumerate().rev() {
            if let Some(step) = unmatched.iter().position(|step| self.is_same_move(made, step)) {
                unmatched.swap_remove(step);
                start = index;
            }
        }
        start
    }

    /// Whether the run also wins, with the same answers, without the moves that the solution doesn't have.
    fn needs_no_other_move(&self) -> bool {
        let is_foreseen = |made: &Input| is_repair(made) || self.steps.iter().any(|step| self.is_same_kind(made, step));
        if self.moves.iter().all(|made| is_foreseen(made)) {
            return true;
        }
        let Some(trial) = self.repeat(self.solution.goals.moves(self.run), &is_foreseen) else {
            return false;
        };
        let asks_in_solution = |client| self.steps.iter().any(|step| is_request_of(client, step));
        let repeated = trial.view();
        let mut clients = self.run.config.client_ids().filter(|client| asks_in_solution(*client));
        let answer = |run: &RunView<'_>, client| -> Option<Outcome> {
            Some(run.last_operation(client)?.ended.as_ref()?.outcome.clone())
        };
        trial.has_won() && clients.all(|client| answer(&repeated, client) == answer(self.run, client))
    }

    /// Whether each kind of fault that the solution needs has also played a part in this run.
    fn needs_the_same_faults(&self) -> bool {
        let mut kinds: Vec<Fault> = Vec::new();
        for made in self.moves.iter().filter(|made| !self.steps.contains(made)) {
            // Without a change of the load, a trial would have to simulate all of the traffic again.
            let kind = Fault::of(made).filter(|kind| *kind != Fault::Load && !kinds.contains(kind));
            kinds.extend(kind.filter(|kind| self.steps.iter().any(|step| Fault::of(step) == Some(*kind))));
        }
        kinds.into_iter().all(|kind| {
            let is_other_kind = |input: &Input| Fault::of(input) != Some(kind);
            let without = self.repeat(self.solution.goals.moves(self.run), &is_other_kind);
            let wins_without = without.is_some_and(|trial| trial.has_won());
            !wins_without || self.solution_wins_with(&|step| step.inputs.iter().all(is_other_kind))
        })
    }

    fn solution_wins_with(&self, is_kept: &dyn Fn(&Step) -> bool) -> bool {
        let steps = self.solution.steps.iter().filter(|step| is_kept(step));
        Trial::from_start(self.solution, &self.solution.recording).is_some_and(|start| start.after(steps).has_won())
    }

    /// Repeats some of the reader's moves at their times.
    fn repeat(&self, moves: &[(Moment, Input)], is_kept: &dyn Fn(&Input) -> bool) -> Option<Trial<'a>> {
        let mut recording = Recording::new(self.run.config.clone(), self.solution.recording.seed);
        recording.swap_tail(0, self.run.inputs.to_vec());
        let mut trial = Trial::from_start(self.solution, &recording)?;
        let mut previous = trial.now();
        for (at, input) in moves {
            trial.wait(at.time.since(previous).min(WAIT_MAX));
            previous = at.time;
            if is_kept(input) {
                trial.apply(input.clone());
            }
        }
        trial.wait(self.run.world.now().since(previous).min(WAIT_MAX));
        Some(trial.finish())
    }

    /// Whether a move can stand for a step of the solution in the author's words.
    fn is_same_move(&self, made: &Input, step: &Input) -> bool {
        match (made, step) {
            (
                Input::Call { client, call },
                Input::Call {
                    client: author,
                    call: wanted,
                },
            ) => {
                let is_same_request = match (&call.op, &wanted.op) {
                    (KVSOperation::Put(key, value), KVSOperation::Put(wanted_key, wanted_value)) => {
                        key == wanted_key && self.is_same_value(value, wanted_value)
                    }
                    (op, wanted) => op == wanted,
                };
                client == author && call.to == wanted.to && is_same_request
            }
            (Input::Cut(links), Input::Cut(wanted)) => {
                let cut = links.directions();
                wanted.directions().iter().any(|link| cut.contains(link))
            }
            // A slider may be at another position.
            (Input::Clock { node, .. }, Input::Clock { node: wanted, .. })
            | (Input::ClockSpeed { node, .. }, Input::ClockSpeed { node: wanted, .. })
            | (Input::Slow { node, .. }, Input::Slow { node: wanted, .. }) => node == wanted,
            (Input::OpenTraffic(_), Input::OpenTraffic(_)) | (Input::Traffic(_), Input::Traffic(_)) => true,
            _ => made == step,
        }
    }

    fn are_same_values(&self, values: &[Value], wanted: &[Value]) -> bool {
        match (values, wanted) {
            ([value], [wanted]) => self.is_same_value(value, wanted),
            _ => values == wanted,
        }
    }

    fn is_same_value(&self, value: &Value, wanted: &Value) -> bool {
        let is_number = |value: &Value| value.as_str().parse::<u64>().is_ok();
        // It matters which number a button has counted up to only if the text has numbers.
        value == wanted || (is_number(value) && is_number(wanted) && !self.text.contains(char::is_numeric))
    }

    /// Like [`is_same_move`](Self::is_same_move), but a partition may be put together from other links.
    fn is_same_kind(&self, made: &Input, step: &Input) -> bool {
        let parts_servers = |links: &Links| {
            let mut directions = links.directions().into_iter();
            directions.any(|(from, to)| self.run.config.is_server(from.max(to)))
        };
        match (made, step) {
            (Input::Cut(links), Input::Cut(wanted)) if parts_servers(links) && parts_servers(wanted) => true,
            _ => self.is_same_move(made, step),
        }
    }
}

fn is_write(input: &Input) -> bool {
    matches!(input, Input::Call { call, .. } if call.op.is_write())
}

fn key_of(input: &Input) -> Option<&Key> {
    match input {
        Input::Call { call, .. } => call.op.key(),
        _ => None,
    }
}
