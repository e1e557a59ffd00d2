//! The goals of a task, with what the author's solution implies about them.
//!
//! `goal Bob booked` holds as long as that is Bob's last answer, however old it is. But if the solution crashes a
//! server before Bob reads, the task is about a read after the crash. So each goal gets a [`Proviso`] from the author's
//! own winning run, and counts only if the reader's run meets that, too.

use kvs_check::Verdict;
use kvs_process::model::transaction::TransactionOp;
use kvs_process::model::{KVSOperation, Key, Value};
use kvs_process::process::NodeId;
use kvs_process::time::Time;
use kvs_sim::schedule::{Control, ExpectedOutcome, SceneHeader, Slider, Statement, Task};
use kvs_sim::world::Moment;
use kvs_sim::{Input, Operation};

use super::moves::{Fault, is_request_of, takes_step};
use super::view::{RunView, Verdicts, values_read};

/// All that must hold at one moment for a task to be won.
#[derive(Debug, PartialEq)]
pub(super) struct Goals {
    goals: Vec<(Statement, Proviso)>,
    /// The sliders that the solution moves, and then moves back.
    returns: Vec<SliderReturn>,
    /// When the task begins.
    start: Time,
    /// The number of inputs before the task.
    setup_len: usize,
}

/// A further condition for a goal to count.
#[derive(Debug, PartialEq)]
enum Proviso {
    None,
    /// The client's request is made during the task.
    NewRequest,
    /// It is also made after the reader's faults. That ends with her first fault of a kind in `later`, which the
    /// solution causes after the request.
    AfterFaults {
        /// The solution's faults before the request.
        earlier: Vec<Input>,
        later: Vec<Fault>,
    },
    /// The client's read is made after a write of this key during the task.
    AfterWrite(Key),
    /// The node reports the mark after the reader has made these moves, if she has.
    AfterMoves {
        steps: Vec<Input>,
        /// Whether the solution only changes the load. The reader must, too, since any crash makes clients give up.
        is_by_load: bool,
    },
    /// These servers are running. Otherwise, crashing those that differ would make the rest agree.
    Running(Vec<NodeId>),
    /// A request of this client, whom the task names, is part of the proof that the guarantee is broken.
    Witness(NodeId),
    /// A transaction writes on the same grounds as in the solution.
    Premise(Premise),
}

/// A read after which a transaction of the solution decides to write.
#[derive(Debug, PartialEq)]
pub(crate) struct Premise {
    pub(crate) client: NodeId,
    key: Key,
    pub(crate) values: Vec<Value>,
}

/// A slider that has to be back where it was.
#[derive(Debug, PartialEq)]
struct SliderReturn {
    /// The inputs of all of its positions.
    positions: Vec<Input>,
    /// The input of the position at which it ends.
    home: Input,
    /// The number at that position.
    number: i32,
}

/// Why a task isn't won.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Unmet<'a> {
    /// This goal doesn't hold.
    Goal(&'a Statement),
    /// The check of a guarantee gave no verdict, so the task may be won after all.
    Undecided,
    /// This client's request, or this server's mark, came before this input of the reader.
    TooEarly(NodeId, &'a Input),
    /// This client has made no request since the task began.
    NoRequest(NodeId),
    /// This client has read before the write that the task is about.
    NoWrite(NodeId),
    /// The servers agree only because this one is down.
    Down(NodeId),
    /// The guarantee is broken, but not for this client.
    Unseen(NodeId),
    /// A transaction has read these values in place of its premise.
    OtherPremise(&'a Premise, &'a [Value]),
    /// The task is about load, and the reader has caused another fault.
    OtherFault,
    /// A slider isn't back at this number.
    Slider(i32),
}

impl Goals {
    /// Creates the goals as they are written.
    pub(super) fn new(task: &Task, start: Time, setup_len: usize) -> Self {
        Self {
            goals: task.goals.iter().map(|goal| (goal.clone(), Proviso::None)).collect(),
            returns: Vec::new(),
            start,
            setup_len,
        }
    }

    /// Adds the provisos. `authors` is the author's run, at a moment at which the goals hold.
    pub(super) fn learn_from(&mut self, authors: &RunView<'_>, task: &Task, header: &SceneHeader) {
        for control in &header.controls {
            if let Control::Slider(slider) = control {
                self.returns.extend(SliderReturn::find(slider, authors, self.setup_len));
            }
        }
        let with_proviso = |goal: &Statement| (goal.clone(), self.proviso(goal, authors, task));
        let mut goals: Vec<_> = task.goals.iter().map(with_proviso).collect();
        for goal in &task.goals {
            if let Statement::ExpectLast { client, .. } = goal
                && let Some(key) = key_read_after_write(*client, self.moves(authors))
            {
                goals.push((goal.clone(), Proviso::AfterWrite(key.clone())));
            }
        }
        if let Some(last) = task.goals.last() {
            let premises = premises(authors, self.start).into_iter();
            goals.extend(premises.map(|premise| (last.clone(), Proviso::Premise(premise))));
        }
        self.goals = goals;
    }

    fn proviso(&self, goal: &Statement, authors: &RunView<'_>, task: &Task) -> Proviso {
        let moves = self.moves(authors);
        match goal {
            Statement::ExpectLast { client, .. } => request_proviso(*client, moves),
            Statement::ExpectMark { mark, node } => {
                let reported = authors.observed.last_report(*node, mark).unwrap_or_default();
                let before = moves.iter().filter(|(at, _)| at.time < reported);
                let before: Vec<&Input> = before.map(|(_, input)| input).collect();
                // With pauses between her clicks, a reader may see the mark before she gets to the second fault.
                let first_fault = before.iter().copied().find(|input| Fault::of(input).is_some());
                let homes = self.returns.iter().map(|slider| &slider.home);
                let returns = homes.filter(|home| before.contains(home));
                let mut faults = moves.iter().filter_map(|(_, input)| Fault::of(input));
                Proviso::AfterMoves {
                    steps: first_fault.into_iter().chain(returns).cloned().collect(),
                    is_by_load: first_fault.is_some() && faults.all(|fault| fault == Fault::Load),
                }
            }
            Statement::ExpectAgree(true) => {
                let servers = authors.config.server_ids();
                Proviso::Running(servers.filter(|server| authors.world.is_up(*server)).collect())
            }
            Statement::ExpectVerdict { holds: false, .. } => {
                let clients = witnesses(goal, authors, &mut Verdicts::default());
                match clients.last() {
                    Some(client) if task.text.contains(authors.names.name(*client)) => Proviso::Witness(*client),
                    _ => Proviso::None,
                }
            }
            _ => Proviso::None,
        }
    }

    /// Returns why the task isn't won in `run`, or `None` if it is.
    pub(super) fn unmet<'a>(&'a self, run: &RunView<'a>, verdicts: &mut Verdicts) -> Option<Unmet<'a>> {
        let is_verdict = |goal: &Statement| matches!(goal, Statement::ExpectVerdict { .. });
        // Guarantees take longest to check, so they come last.
        let states = self.goals.iter().filter(|(goal, _)| !is_verdict(goal));
        let guarantees = self.goals.iter().filter(|(goal, _)| is_verdict(goal));
        for (goal, proviso) in states.chain(guarantees) {
            if let Statement::ExpectVerdict { guarantee, .. } = goal
                && verdicts.decided(*guarantee, run).is_none()
            {
                return Some(Unmet::Undecided);
            }
            if !verdicts.confirm(goal, run) {
                return Some(Unmet::Goal(goal));
            }
            if let Some(unmet) = self.unmet_proviso(goal, proviso, run, verdicts) {
                return Some(unmet);
            }
        }
        let away = self.returns.iter().find(|slider| !slider.is_home(run.inputs))?;
        Some(Unmet::Slider(away.number))
    }

    fn unmet_proviso<'a>(
        &self,
        goal: &Statement,
        proviso: &'a Proviso,
        run: &RunView<'a>,
        verdicts: &mut Verdicts,
    ) -> Option<Unmet<'a>> {
        let moves = self.moves(run);
        match (goal, proviso) {
            (Statement::ExpectLast { client, expected }, Proviso::NewRequest | Proviso::AfterFaults { .. }) => {
                let operation = run.last_operation(*client)?;
                if operation.called < self.start {
                    return Some(Unmet::NoRequest(*client));
                }
                let Proviso::AfterFaults { earlier, later } = proviso else {
                    return None;
                };
                // A fault in the middle of a request can be the reason why it times out, unless it was doomed already.
                let is_own_fault =
                    |input: &Input| lasting_fault(input).is_some() && !earlier.iter().any(|step| step == input);
                let mut before_call = moves.iter().take_while(|(at, _)| at.time <= operation.called);
                let may_be_doomed = before_call.any(|(_, input)| is_own_fault(input));
                let time = match (expected, &operation.ended) {
                    (ExpectedOutcome::Unknown | ExpectedOutcome::Unavailable, Some(ended)) if !may_be_doomed => {
                        ended.at
                    }
                    _ => operation.called,
                };
                let faults = moves
                    .iter()
                    .filter_map(|(at, input)| Some((at, input, lasting_fault(input)?)));
                let (at, input, _) = faults.take_while(|(.., kind)| !later.contains(kind)).last()?;
                (time < at.time).then_some(Unmet::TooEarly(*client, input))
            }
            (Statement::ExpectLast { client, .. }, Proviso::AfterWrite(key)) => {
                let operation = run.last_operation(*client)?;
                let mut earlier = moves.iter().filter(|(at, _)| at.time <= operation.called);
                (!earlier.any(|(_, input)| writes(input, key))).then_some(Unmet::NoWrite(*client))
            }
            (Statement::ExpectMark { mark, node }, Proviso::AfterMoves { steps, is_by_load }) => {
                let mut faults = moves.iter().filter_map(|(_, input)| Fault::of(input));
                if *is_by_load && faults.any(|fault| fault != Fault::Load) {
                    return Some(Unmet::OtherFault);
                }

                let reported = run.observed.last_report(*node, mark)?;
                let is_step = |input: &Input| steps.iter().any(|step| takes_step(input, step));
                let (at, input) = moves.iter().rfind(|(_, input)| is_step(input))?;
                (reported < at.time).then_some(Unmet::TooEarly(*node, input))
            }
            (_, Proviso::Running(servers)) => {
                // A setting may have made the cluster smaller.
                let is_down = |server: &&NodeId| run.config.is_server(**server) && !run.world.is_up(**server);
                servers.iter().find(is_down).copied().map(Unmet::Down)
            }
            (_, Proviso::Witness(client)) => {
                (!witnesses(goal, run, verdicts).contains(client)).then_some(Unmet::Unseen(*client))
            }
            (_, Proviso::Premise(premise)) => {
                let is_same_read = |operation: &&Operation| {
                    operation.client() == premise.client
                        && operation.called <= run.world.now()
                        && matches!(operation.op(), KVSOperation::Get(key) if *key == premise.key)
                };
                let values = values_read(run.operations.iter().rfind(is_same_read)?)?;
                (values != premise.values).then_some(Unmet::OtherPremise(premise, values))
            }
            _ => None,
        }
    }

    /// Returns the inputs of `run` since the task began.
    pub(super) fn moves<'a>(&self, run: &RunView<'a>) -> &'a [(Moment, Input)] {
        run.inputs.get(self.setup_len..).unwrap_or_default()
    }
}

impl SliderReturn {
    /// Returns a slider's initial position if the author's run has left it since the task began, and is back at it.
    fn find(slider: &Slider, authors: &RunView<'_>, setup_len: usize) -> Option<Self> {
        let mut positions = Vec::new();
        for (_, statement) in &slider.positions {
            let Statement::Act(input) = statement else { return None };
            positions.push(input.clone());
        }
        let (setup, moves) = authors.inputs.split_at_checked(setup_len)?;
        let home = last_position(&positions, setup).unwrap_or(slider.start);
        (last_position(&positions, moves)? == home).then(|| Self {
            home: positions[home].clone(),
            number: slider.positions[home].0,
            positions,
        })
    }

    fn is_home(&self, inputs: &[(Moment, Input)]) -> bool {
        last_position(&self.positions, inputs).is_none_or(|index| self.positions[index] == self.home)
    }
}

fn last_position(positions: &[Input], inputs: &[(Moment, Input)]) -> Option<usize> {
    let mut latest_first = inputs.iter().rev();
    latest_first.find_map(|(_, input)| positions.iter().position(|position| position == input))
}

fn request_proviso(client: NodeId, moves: &[(Moment, Input)]) -> Proviso {
    // The goal may be about a request of the setup, or about random traffic.
    let Some(index) = moves.iter().rposition(|(_, input)| is_request_of(client, input)) else {
        return Proviso::None;
    };
    let (before, after) = moves.split_at(index);
    let inputs = before.iter().map(|(_, input)| input);
    let earlier: Vec<Input> = inputs.filter(|input| lasting_fault(input).is_some()).cloned().collect();
    if earlier.is_empty() {
        return Proviso::NewRequest;
    }
    Proviso::AfterFaults {
        earlier,
        later: after.iter().filter_map(|(_, input)| lasting_fault(input)).collect(),
    }
}

/// Returns the key of a client's last request, if that is a read, and an earlier move has written the key.
fn key_read_after_write(client: NodeId, moves: &[(Moment, Input)]) -> Option<&Key> {
    let index = moves.iter().rposition(|(_, input)| is_request_of(client, input))?;
    let (_, Input::Call { call, .. }) = &moves[index] else {
        return None;
    };
    let KVSOperation::Get(key) = &call.op else { return None };
    moves[..index]
        .iter()
        .any(|(_, input)| writes(input, key))
        .then_some(key)
}

/// Returns what each client's last transaction has read since `start`, if it has gone on to write.
fn premises(authors: &RunView<'_>, start: Time) -> Vec<Premise> {
    let is_begin = |operation: &&Operation| *operation.op() == KVSOperation::Transaction(TransactionOp::Begin);
    let mut premises = Vec::new();
    for client in authors.config.client_ids() {
        let is_own = |operation: &&Operation| operation.client() == client && operation.called >= start;
        let own: Vec<&Operation> = authors.operations.iter().filter(is_own).collect();
        let Some(begin) = own.iter().rposition(is_begin) else {
            continue;
        };
        let Some(reads) = own[begin..]
            .iter()
            .position(|operation| operation.op().written().is_some())
        else {
            continue;
        };
        for operation in &own[begin..begin + reads] {
            if let KVSOperation::Get(key) = operation.op()
                && let Some(values) = values_read(operation)
            {
                premises.push(Premise {
                    client,
                    key: key.clone(),
                    values: values.to_vec(),
                });
            }
        }
    }
    premises
}

fn writes(input: &Input, key: &Key) -> bool {
    matches!(input, Input::Call { call, .. } if call.op.writes(key))
}

/// Like [`Fault::of`], but without the faults that are aimed at a request that is already under way.
fn lasting_fault(input: &Input) -> Option<Fault> {
    Fault::of(input).filter(|fault| *fault != Fault::Interception)
}

/// Returns the clients whose requests prove that the guarantee of `goal` is broken, in the order of those requests.
fn witnesses(goal: &Statement, run: &RunView<'_>, verdicts: &mut Verdicts) -> Vec<NodeId> {
    let Statement::ExpectVerdict { guarantee, .. } = goal else {
        return Vec::new();
    };
    let Some(Verdict::Broken(proof)) = verdicts.decided(*guarantee, run) else {
        return Vec::new();
    };
    let mut indices = proof.operations.clone();
    indices.sort_unstable();
    indices.iter().map(|index| run.operations[*index].client()).collect()
}
