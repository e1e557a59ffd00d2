//! Runs that aim their faults at the leader.
//!
//! Most bugs of leader-based protocols need several leaders in a row, each of which leaves some work unfinished. So an
//! *epoch* hits the leader with a fault, sends it a few requests, waits until it is replaced, and sends a few requests
//! to its successor. Meanwhile, a [`MessagePicker`] selects single messages for further faults.
//!
//! Epochs are paced by simulated time and by the servers' statuses, not by counting events. So a protocol with a fast
//! tick gets as many leader changes as any other.

use alloc::vec::Vec;

use kvs_process::model::{KVSOperation, Outcome};
use kvs_process::process::NodeId;
use kvs_process::random::Probability;
use kvs_process::store::{Fault, Faults};
use kvs_process::time::Span;
use kvs_sim::check::Violation;
use kvs_sim::{Fate, Input, Links, Operation, Pattern, Runner};

use super::RandomRun;
use super::leaders::LeaderClaim;
use super::message_picker::{MessagePicker, PickedMessage};

/// How many [moves](super::RequestMix::moves) (single requests or faults) of the workload one epoch stands for. An
/// epoch is one attempt to replace the leader, and sends about as many requests as this many moves.
const MOVES_PER_EPOCH: u32 = 6;
/// The kinds of fault that this style of run aims at specific servers, such as the leader. They are left out when it
/// draws additional random faults.
const TARGETED_FAULTS: Faults = Faults::new(&[
    Fault::Partition,
    Fault::CutLink,
    Fault::Crash,
    Fault::Pause,
    Fault::Delay,
]);
/// The message loss on a very bad network.
const HEAVY_LOSS: Probability = Probability::from_percent(40);

/// Runs the fault phase as a series of *epochs*. A typical epoch hits the leader with a fault, and waits for its
/// successor.
pub(super) fn play(run: &mut RandomRun<'_>) -> Result<(), Violation> {
    let count_min = run.workload.moves.div_ceil(MOVES_PER_EPOCH);
    let mut epochs = Epochs::new(run);
    epochs.change_network()?;
    // Usually wait for the first leader, so that the first epoch has one to aim at.
    if !epochs.run.random.one_in(3) {
        epochs.await_successor(None)?;
    }

    let count = count_min + epochs.run.random.below(count_min);
    for _ in 0..count {
        if epochs.has_enough_requests() {
            break;
        }
        epochs.play_epoch()?;
    }
    Ok(())
}

/// The state of a run that disrupts one leader after another. Each such disruption, with the requests around it, is an
/// *epoch*.
struct Epochs<'r, 'a> {
    run: &'r mut RandomRun<'a>,
    /// The servers that elect a leader together: the whole cluster, or one of its shards.
    servers: Vec<NodeId>,
    /// Whether servers report terms in their status. If not, the run has to guess which server leads.
    has_terms: bool,
    picker: MessagePicker,
    /// The messages that are held back, to arrive in a later epoch.
    held: Vec<PickedMessage>,
}

impl<'r, 'a> Epochs<'r, 'a> {
    fn new(run: &'r mut RandomRun<'a>) -> Self {
        let member = run.any_server();
        let mut servers = run.servers.clone();
        if let Some(group) = run.config.groups().find(|group| group.contains(&member.0)) {
            servers.retain(|server| group.contains(&server.0));
        }

        let picker_seed = run.random.next_seed();
        let picked_percent = run.random.one_of([0, 15, 40, 80]);
        let picker = MessagePicker::new(picker_seed, picked_percent);
        Self {
            has_terms: run.has_terms(),
            run,
            servers,
            picker,
            held: Vec::new(),
        }
    }

    fn play_epoch(&mut self) -> Result<(), Violation> {
        self.picker.reset();
        let leader = self.leader();
        let target = match self.presumed_leader() {
            Some(server) if !self.run.random.one_in(5) => server,
            _ => self.any_server(),
        };
        self.replace_faults(target)?;

        // Send requests to the server that was just disrupted, which it probably can't finish.
        self.send_requests(Some(target))?;
        if self.run.swarm.injected.contains(Fault::Pause) && self.run.random.one_in(3) {
            self.run.act(Input::Pause(target))?;
        }

        self.release_to_any_server()?;
        let expects_election = leader.is_none_or(|leader| leader.node == target);
        if expects_election && !self.run.random.one_in(6) {
            self.await_successor(leader)?;
        } else {
            self.wait_a_while()?;
        }
        self.release_to_any_server()?;

        // The successor sometimes gets no requests, so that it is replaced before it has done anything.
        for _ in 0..self.run.random.one_of([0, 1, 1, 1, 2, 3]) {
            self.send_requests(self.presumed_leader())?;
            self.wait_a_while()?;
            self.add_other_fault()?;
        }

        // Send more requests to the disrupted server. It may still believe that it is the leader, unaware of what its
        // successor has done.
        if self.run.runner.world().is_paused(target) || self.run.random.one_in(4) {
            self.send_requests(Some(target))?;
            self.run.act(Input::Resume(target))?;
            self.wait_a_while()?;
        }
        Ok(())
    }

    /// Whether the workload is used up, or more requests would make the history too expensive to check.
    fn has_enough_requests(&self) -> bool {
        const UNANSWERED_COMMANDS_MAX: usize = 3;

        // Limit the number of user-defined commands without a reply. Each may or may not have taken effect, and the
        // consistency checker has to try both, so it gives up if there are many. Stores that report terms have no
        // limit, because their invariants can still find bugs if the checker gives up.
        let operations = self.run.runner.history().operations();
        let unanswered = operations.iter().filter(|operation| is_unanswered_command(operation));
        let is_limited = !self.has_terms && !self.run.config.has_custom_crdt();
        if is_limited && unanswered.count() >= UNANSWERED_COMMANDS_MAX {
            return true;
        }
        operations.len() >= self.run.workload.moves as usize
    }

    fn leader(&self) -> Option<LeaderClaim> {
        LeaderClaim::latest(&self.servers, &self.run.runner)
    }

    /// Returns the leader. If servers report no terms, falls back on the server that most recently served a request.
    fn presumed_leader(&self) -> Option<NodeId> {
        match self.leader() {
            Some(leader) => Some(leader.node),
            None if self.has_terms => None,
            None => self.picker.last_responder,
        }
    }

    fn any_server(&mut self) -> NodeId {
        self.run.random.pick(&self.servers, NodeId(0))
    }

    /// Hits `target` with a new fault, and sometimes a second server as well. Usually repairs the earlier faults first.
    fn replace_faults(&mut self, target: NodeId) -> Result<(), Violation> {
        if !self.run.random.one_in(6) {
            self.run.repair()?;
        }
        if self.run.random.one_in(8) {
            self.change_network()?;
        }

        self.disrupt_server(target)?;
        if self.run.random.one_in(3) {
            let other = self.any_server();
            self.disrupt_server(other)?;
        }
        Ok(())
    }

    /// Hits a server with a random fault. If the drawn kind of fault isn't possible in this run, draws again, and gives
    /// up after a few attempts.
    fn disrupt_server(&mut self, target: NodeId) -> Result<(), Violation> {
        const ATTEMPTS: u32 = 8;

        for _ in 0..ATTEMPTS {
            if let Some(inputs) = self.draw_server_fault(target) {
                return self.run.act_all(inputs);
            }
        }
        Ok(())
    }

    /// Draws the inputs of a fault that affects `target`. Returns `None` if this run can't have the drawn fault.
    fn draw_server_fault(&mut self, target: NodeId) -> Option<Vec<Input>> {
        let peers = without(&self.servers, target);
        let peer = self.run.random.pick(&peers, target);
        let rest = without(&peers, peer);

        let faults = self.run.swarm.injected;
        let may_partition = faults.contains(Fault::Partition) && !peers.is_empty();
        let may_cut_links = faults.contains(Fault::CutLink) && !peers.is_empty();

        // The width of each range is the weight of its fault.
        Some(match self.run.random.below(18) {
            // In a large cluster, the target can keep one peer and still be in the minority.
            0..=1 if may_partition && rest.len() > 2 => vec![cut(&[target, peer], &rest)],
            0..=7 if may_partition => vec![cut(&[target], &peers)],
            8 if may_partition && may_cut_links => vec![self.draw_one_way_cut(target, peers)],
            9 if may_cut_links => vec![cut(&[target], &[peer])],
            // Split the peers into two halves that only the target connects. The halves then depend on the target,
            // which exposes anything that it forgets in a reboot.
            10 | 11 if may_partition && may_cut_links && !rest.is_empty() => {
                let (left, right) = peers.split_at(peers.len() / 2);
                let mut inputs = vec![cut(left, right)];
                if faults.contains(Fault::Crash) {
                    inputs.extend([Input::Crash(target), Input::Restart(target)]);
                }
                inputs
            }
            12 if faults.contains(Fault::Crash) => vec![Input::Crash(target)],
            13 if faults.contains(Fault::Crash) => vec![Input::Crash(target), Input::Restart(target)],
            14 if faults.contains(Fault::Pause) => vec![Input::Pause(target)],
            15 | 16 if faults.contains(Fault::Delay) => {
                let pattern = self.draw_delayed_messages(target, peer);
                vec![self.run.register_hold(pattern)]
            }
            17 if faults.contains(Fault::EarlyTimer) => vec![self.run.draw_early_timer(peer)?],
            _ => return None,
        })
    }

    /// Draws a cut after which `target` can either only send to its peers, or only receive from them.
    fn draw_one_way_cut(&mut self, target: NodeId, peers: Vec<NodeId>) -> Input {
        let (from, to) = if self.run.random.one_in(2) {
            (vec![target], peers)
        } else {
            (peers, vec![target])
        };
        Input::Cut(Links::OneWay { from, to })
    }

    /// Draws the messages to delay: either all that `target` sends, or those that it gets from `peer`.
    fn draw_delayed_messages(&mut self, target: NodeId, peer: NodeId) -> Pattern {
        if self.run.random.one_in(2) {
            Pattern::sent_by(target)
        } else {
            Pattern {
                to: Some(target),
                ..Pattern::sent_by(peer)
            }
        }
    }

    /// Applies a fault to a message that has just been sent, or to its sender.
    fn disrupt_message(&mut self, message: PickedMessage) -> Result<(), Violation> {
        let PickedMessage { id, from, to } = message;
        let faults = self.run.swarm.injected;

        // The ranges overlap on purpose: if an arm's fault is disabled in this run, its numbers fall through to the
        // next arm.
        match self.run.random.below(10) {
            0..=3 if faults.contains(Fault::Crash) => self.run.reboot(from),
            0..=5 if faults.contains(Fault::Delay) => self.hold(message),
            0..=7 if faults.contains(Fault::Duplicate) => {
                self.run.act(Input::message(id, Fate::Duplicate))?;
                self.hold(message)
            }
            8 if faults.contains(Fault::Loss) => self.run.act(Input::message(id, Fate::Drop)),
            // Release the held messages from this message's receiver to its sender. The sender may mistake them for
            // replies to what it has just sent.
            9 => self.release(|held| held.from == to && held.to == from),
            _ => Ok(()),
        }
    }

    fn hold(&mut self, message: PickedMessage) -> Result<(), Violation> {
        self.held.push(message);
        self.run.act(Input::message(message.id, Fate::Hold))
    }

    /// Releases the messages that are held for a random server.
    fn release_to_any_server(&mut self) -> Result<(), Violation> {
        let server = self.any_server();
        self.release(|held| held.to == server)
    }

    /// Releases the held messages for which `is_due` returns true, unless their receiver is down or their link is cut.
    fn release(&mut self, is_due: impl Fn(&PickedMessage) -> bool) -> Result<(), Violation> {
        let world = self.run.runner.world();
        let can_arrive = |held: &PickedMessage| world.is_up(held.to) && !world.is_cut(held.from, held.to);
        let due: Vec<PickedMessage> = self
            .held
            .extract_if(.., |held| is_due(held) && can_arrive(held))
            .collect();
        due.into_iter()
            .try_for_each(|held| self.run.act(Input::message(held.id, Fate::Release)))
    }

    /// Applies a few random inputs that aren't aimed at the leader, such as a wrong clock, a membership change or a
    /// custom action.
    fn add_other_fault(&mut self) -> Result<(), Violation> {
        // The calls below draw their faults from `swarm.injected`, so temporarily remove `TARGETED_FAULTS` from that
        // set.
        let all_faults = self.run.swarm.injected;
        self.run.swarm.injected = all_faults.difference(TARGETED_FAULTS);
        let inputs = match self.run.draw_sequence() {
            Some(sequence) => sequence,
            None => (0..2).filter_map(|_| self.run.draw_input()).collect(),
        };
        self.run.swarm.injected = all_faults;

        self.run.act_all(inputs)
    }

    /// Draws new options for all links. They range from normal to so bad that elections rarely succeed.
    fn change_network(&mut self) -> Result<(), Violation> {
        if !self.run.swarm.injected.contains(Fault::BadLinks) {
            return Ok(());
        }

        let mut links = self.run.draw_links();
        if self.run.random.one_in(4) {
            if self.run.swarm.allowed.contains(Fault::Loss) {
                links.loss = links.loss.max(HEAVY_LOSS);
            }
            let high_latency = Span::from_ms(self.run.random.one_of([200, 1_000]));
            links.latency_max = links.latency_max.max(high_latency);
        }
        self.run.act(Input::LinksEverywhere(links))
    }

    /// Makes up to three idle clients send one request each. The requests go directly to `server` if clients may bypass
    /// their routers. If `server` is known not to be the leader, usually sends nothing.
    fn send_requests(&mut self, server: Option<NodeId>) -> Result<(), Violation> {
        let leads = server.is_some_and(|server| LeaderClaim::from_status(server, &self.run.runner).is_some());
        if self.has_terms && !leads && !self.run.random.one_in(3) {
            return Ok(());
        }

        let count = self.run.random.one_of([0, 0, 1, 1, 1, 2, 2, 3]);
        for client in self.run.idle_clients().into_iter().take(count) {
            let Some(op) = self.run.draw_operation() else { continue };
            let to = server.and_then(|server| self.run.addressable(server));
            self.run.act(Input::call(client, op, to))?;
        }
        Ok(())
    }

    /// Waits until a new leader has taken over from `leader`, but no longer than an election should take.
    fn await_successor(&mut self, leader: Option<LeaderClaim>) -> Result<(), Violation> {
        let limit = self.run.election_time();
        if !self.has_terms {
            // These servers report no terms, so we can't see when an election ends. Instead, wait for a random time
            // while clients look for a server that answers.
            for _ in 0..=self.run.random.below(6) {
                self.wait(Span::from_us(limit.as_us() / 10))?;
                self.send_requests(None)?;
            }
            return Ok(());
        }

        let servers = self.servers.clone();
        self.wait_until(limit, |runner, stepped| {
            servers.contains(&stepped)
                && LeaderClaim::from_status(stepped, runner).is_some_and(|new| new.succeeds(leader))
        })
    }

    /// Waits for a random time between one and thirty times the maximum link latency. The range is wide, so that a
    /// recent request may then be at any stage: still in flight, stored on a majority, or long done.
    fn wait_a_while(&mut self) -> Result<(), Violation> {
        let delay = self.run.config.links.latency_max.max(Span::from_ms(1));
        let tenths_min = self.run.random.one_of([10, 20, 40, 40, 80, 150]);
        let tenths = tenths_min + self.run.random.below(tenths_min);
        self.wait(Span::from_us(delay.as_us() * u64::from(tenths) / 10))
    }

    fn wait(&mut self, span: Span) -> Result<(), Violation> {
        self.wait_until(span, |_, _| false)
    }

    /// Runs until `is_done` returns true for a node that has just taken a step, but no longer than `limit`. Meanwhile,
    /// calls `disrupt_message` for each message that `self.picker` selects.
    fn wait_until(&mut self, limit: Span, is_done: impl Fn(&Runner, NodeId) -> bool) -> Result<(), Violation> {
        let deadline = self.run.now() + limit;
        let is_over =
            |runner: &Runner, picker: &MessagePicker| picker.last_stepped.is_some_and(|node| is_done(runner, node));

        self.picker.last_stepped = None;
        while self.run.now() < deadline && !is_over(&self.run.runner, &self.picker) {
            let remaining = deadline.since(self.run.now());
            self.run.run_until(remaining, &mut self.picker, |runner, picker| {
                !picker.picked.is_empty() || is_over(runner, picker)
            })?;
            for message in core::mem::take(&mut self.picker.picked) {
                self.disrupt_message(message)?;
            }
        }
        Ok(())
    }
}

fn is_unanswered_command(operation: &Operation) -> bool {
    let has_reply = operation
        .ended
        .as_ref()
        .is_some_and(|ended| matches!(ended.outcome, Outcome::Ok(_)));
    !has_reply && matches!(operation.op(), KVSOperation::Custom(_))
}

fn without(servers: &[NodeId], excluded: NodeId) -> Vec<NodeId> {
    servers.iter().copied().filter(|server| *server != excluded).collect()
}

/// Returns the input that cuts all links between two groups of servers.
fn cut(left: &[NodeId], right: &[NodeId]) -> Input {
    Input::Cut(Links::Between(vec![left.to_vec(), right.to_vec()]))
}
