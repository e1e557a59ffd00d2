//! Single-decree Paxos, which chooses an owner for each name. Its two rules matter only if a server restarts in a
//! contested round.

use kvs_zoo::prelude::*;

type Name = u32;

/// The first claim of a name wins.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Owner(Option<u32>);

impl StateMachine for Owner {
    /// A name and its owner.
    type Command = (Name, u32);
    type Response = u32;

    fn apply_command(&mut self, (_, owner): &(Name, u32)) -> u32 {
        *self.0.get_or_insert(*owner)
    }

    fn random_command(random: &mut Random<'_>) -> (Name, u32) {
        (random.below(3), random.unique())
    }

    fn key((name, _): &(Name, u32)) -> String {
        name.to_string()
    }
}

/// A counter, and the server that has chosen it.
type Ballot = (u32, NodeId);
/// The ballot and the owner that an acceptor has last accepted.
type Vote = Option<(Ballot, u32)>;

#[derive(Clone, Debug)]
struct Round {
    ballot: Ballot,
    value: u32,
    newest: Option<Ballot>,
    is_accepting: bool,
    voters: Vec<NodeId>,
    waiting: Vec<RequestId>,
}

#[derive(Clone, Debug)]
pub(super) struct Paxos {
    /// The promise and the vote for each name.
    slots: BTreeMap<Name, (Option<Ballot>, Vote)>,
    counter: u32,
    rounds: BTreeMap<Name, Round>,
    chosen: BTreeMap<Name, u32>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum Step {
    Prepare,
    Promise(Vote),
    Accept(u32),
    Accepted,
}

rules! {
    pub(super) enum Rule {
        /// On: an acceptor saves its promise before it replies.
        SavePromises = ("save-promises", "Save promises", "promised without saving the promise"),
        /// On: a proposer saves its last ballot.
        SaveBallots = ("save-ballots", "Save ballots", "did not save its last ballot"),
    }
}

type Cx<'a> = Context<'a, Paxos, Owner>;

impl Paxos {
    fn save(&self, cx: &mut Cx<'_>) {
        let counter = if cx.rule(Rule::SaveBallots, self.counter > 0) {
            self.counter
        } else {
            0
        };
        cx.save(&(&self.slots, counter));
    }

    fn on_vote(&mut self, from: NodeId, (name, ballot, step): (Name, Ballot, Step), cx: &mut Cx<'_>) {
        let Some(round) = self.rounds.get_mut(&name) else {
            return;
        };
        let is_current = round.ballot == ballot && round.is_accepting == (step == Step::Accepted);
        if !is_current || round.voters.contains(&from) {
            return;
        }
        round.voters.push(from);
        if let Step::Promise(Some((ballot, value))) = step
            && Some(ballot) > round.newest
        {
            round.newest = Some(ballot);
            round.value = value;
        }
        if round.voters.len() <= cx.servers().len() / 2 {
            return;
        }
        if round.is_accepting {
            round.waiting.iter().for_each(|id| cx.reply(*id, round.value));
            self.chosen.insert(name, round.value);
            self.rounds.remove(&name);
        } else {
            round.is_accepting = true;
            round.voters.clear();
            for &server in cx.servers() {
                cx.send(server, (name, ballot, Step::Accept(round.value)));
            }
        }
    }
}

impl Process<Owner> for Paxos {
    type Message = (Name, Ballot, Step);
    /// The name whose round begins again.
    type Timer = Name;
    type Options = RuleSet<Rule>;

    fn boot(cx: &mut Cx<'_>) -> Self {
        let (slots, counter) = cx.load().unwrap_or_default();
        Self {
            slots,
            counter,
            rounds: BTreeMap::new(),
            chosen: BTreeMap::new(),
        }
    }

    fn on_request(&mut self, Request { id, op, .. }: Request<(Name, u32)>, cx: &mut Cx<'_>) {
        let (name, value) = op;
        if let Some(owner) = self.chosen.get(&name) {
            return cx.reply(id, *owner);
        }
        if let Some(round) = self.rounds.get_mut(&name) {
            return round.waiting.push(id);
        }
        let round = Round {
            ballot: (0, cx.me()),
            value,
            newest: None,
            is_accepting: false,
            voters: Vec::new(),
            waiting: vec![id],
        };
        self.rounds.insert(name, round);
        self.on_timer(name, cx);
    }

    fn on_timer(&mut self, name: Name, cx: &mut Cx<'_>) {
        let Some(round) = self.rounds.get_mut(&name) else {
            return;
        };
        self.counter += 1;
        let ballot = (self.counter, cx.me());
        round.ballot = ballot;
        round.newest = None;
        round.is_accepting = false;
        round.voters.clear();
        self.save(cx);
        for &server in cx.servers() {
            cx.durably().send(server, (name, ballot, Step::Prepare));
        }

        // A random backoff lets one of several dueling proposers finish.
        let wait = 350 + cx.random_below(300);
        cx.set_timer(name, Duration::from_millis(wait.into()));
    }

    fn on_message(&mut self, from: NodeId, (name, ballot, step): Self::Message, cx: &mut Cx<'_>) {
        let (promised, vote) = self.slots.entry(name).or_default();
        let reply = match step {
            Step::Promise(_) | Step::Accepted => return self.on_vote(from, (name, ballot, step), cx),
            _ if Some(ballot) < *promised => return,
            Step::Prepare => {
                *promised = Some(ballot);
                let (counter, _) = ballot;
                self.counter = self.counter.max(counter);
                Step::Promise(*vote)
            }
            Step::Accept(value) => {
                *promised = Some(ballot);
                *vote = Some((ballot, value));
                Step::Accepted
            }
        };
        if reply == Step::Accepted || cx.rule(Rule::SavePromises, true) {
            self.save(cx);
        }
        cx.durably().send(from, (name, ballot, reply));
    }
}
