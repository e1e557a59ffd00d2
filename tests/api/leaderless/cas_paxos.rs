//! A register with compare-and-set: Rystsov, *CASPaxos: Replicated State Machines without logs*, 2018.

use std::collections::BTreeSet;

use kvs_zoo::prelude::*;

rules! {
    pub(super) enum Rule {
        /// On: a promise counts only for its own ballot.
        MatchPromises = ("match-promises", "Match promises", "counted the promise for an earlier ballot"),
        /// On: a vote counts only for its own ballot.
        MatchVotes = ("match-votes", "Match votes", "counted the vote in an earlier ballot"),
        /// On: an acceptor remembers its promise across a restart.
        SavePromises = ("save-promises", "Save promises", "forgot its promise"),
        /// On: a proposer remembers its last ballot across a restart.
        SaveBallots = ("save-ballots", "Save ballots", "forgot its last ballot"),
        /// On: to accept a proposal is also a promise.
        AcceptingPromises = ("accepting-promises", "Accepting promises", "accepted without moving its promise"),
        /// On: a proposer goes on from the state with the highest ballot.
        TakeHighest = ("take-highest", "Take the highest", "went on from the state in the last promise"),
        /// On: a read proposes the state that it has found.
        ProposeReads = ("propose-reads", "Propose reads", "answered a read after the first phase"),
    }
}

/// A counter, and the server that has chosen it.
type Ballot = Option<(u32, NodeId)>;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Proposal {
    ballot: Ballot,
    state: KeyValue,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum Message {
    Prepare,
    Promise(Proposal),
    Accept(KeyValue),
    Accepted,
    /// Has the ballot that the acceptor has promised.
    Refused(Ballot),
}

#[derive(Clone, Debug)]
struct Attempt {
    ballot: Ballot,
    request: Request,
    highest: Proposal,
    /// The reply to the client. None during the first phase.
    response: Option<KVSResponse>,
    voters: BTreeSet<NodeId>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct Saved {
    promised: Ballot,
    accepted: Proposal,
    counter: u32,
}

#[derive(Clone, Debug)]
pub(super) struct CasPaxos {
    saved: Saved,
    /// A server works for one client at a time, and gives up on it when the next one comes.
    attempt: Option<Attempt>,
}

type Cx<'a> = Context<'a, CasPaxos>;

impl Process for CasPaxos {
    type Message = (Ballot, Message);
    type Timer = ();
    type Options = RuleSet<Rule>;

    fn boot(cx: &mut Cx<'_>) -> Self {
        let mut saved: Saved = cx.load().unwrap_or_default();
        if !cx.rule(Rule::SavePromises, saved.promised > saved.accepted.ballot) {
            saved.promised = saved.accepted.ballot;
        }
        if !cx.rule(Rule::SaveBallots, saved.counter > 0) {
            saved.counter = 0;
        }
        Self { saved, attempt: None }
    }

    fn on_request(&mut self, request: Request, cx: &mut Cx<'_>) {
        self.prepare(request, cx);
    }

    fn on_message(&mut self, from: NodeId, (ballot, message): Self::Message, cx: &mut Cx<'_>) {
        let reply = match message {
            Message::Promise(accepted) => return self.on_promise(from, ballot, accepted, cx),
            Message::Accepted => return self.on_accepted(from, ballot, cx),
            Message::Refused(promised) => return self.on_refused(ballot, promised, cx),
            _ if ballot < self.saved.promised => Message::Refused(self.saved.promised),
            Message::Prepare => {
                self.saved.promised = ballot;
                Message::Promise(self.saved.accepted.clone())
            }
            Message::Accept(state) => {
                if cx.rule(Rule::AcceptingPromises, ballot > self.saved.promised) {
                    self.saved.promised = ballot;
                }
                self.saved.accepted = Proposal { ballot, state };
                Message::Accepted
            }
        };
        cx.save(&self.saved);
        cx.durably().send(from, (ballot, reply));
    }
}

impl CasPaxos {
    fn prepare(&mut self, request: Request, cx: &mut Cx<'_>) {
        self.saved.counter += 1;
        cx.save(&self.saved);
        let ballot = Some((self.saved.counter, cx.me()));
        for &server in cx.servers() {
            cx.durably().send(server, (ballot, Message::Prepare));
        }
        self.attempt = Some(Attempt {
            ballot,
            request,
            highest: Proposal::default(),
            response: None,
            voters: BTreeSet::new(),
        });
    }

    fn on_promise(&mut self, from: NodeId, ballot: Ballot, accepted: Proposal, cx: &mut Cx<'_>) {
        let Some(attempt) = self.attempt.as_mut().filter(|attempt| attempt.response.is_none()) else {
            return;
        };
        if cx.rule(Rule::MatchPromises, ballot != attempt.ballot) {
            return;
        }
        if !cx.rule(Rule::TakeHighest, accepted.ballot < attempt.highest.ballot) {
            attempt.highest = accepted;
        }
        attempt.voters.insert(from);
        if attempt.voters.len() < majority(cx) {
            return;
        }
        let mut state = attempt.highest.state.clone();
        attempt.response = Some(state.apply_command(&attempt.request.op));
        if !attempt.request.op.is_write() && !cx.rule(Rule::ProposeReads, true) {
            return self.finish(cx);
        }
        attempt.voters.clear();
        for &server in cx.servers() {
            cx.send(server, (attempt.ballot, Message::Accept(state.clone())));
        }
    }

    fn on_accepted(&mut self, from: NodeId, ballot: Ballot, cx: &mut Cx<'_>) {
        let Some(attempt) = self.attempt.as_mut().filter(|attempt| attempt.response.is_some()) else {
            return;
        };
        if cx.rule(Rule::MatchVotes, ballot != attempt.ballot) {
            return;
        }
        attempt.voters.insert(from);
        if attempt.voters.len() >= majority(cx) {
            self.finish(cx);
        }
    }

    fn on_refused(&mut self, ballot: Ballot, promised: Ballot, cx: &mut Cx<'_>) {
        self.saved.counter = self.saved.counter.max(promised.map_or(0, |(counter, _)| counter));
        // After the first phase, another proposer may have taken the change over. A retry would then make it twice.
        if let Some(attempt) = self
            .attempt
            .take_if(|attempt| attempt.ballot == ballot && attempt.response.is_none())
        {
            self.prepare(attempt.request, cx);
        }
    }

    fn finish(&mut self, cx: &mut Cx<'_>) {
        if let Some(Attempt {
            request,
            response: Some(response),
            ..
        }) = self.attempt.take()
        {
            cx.reply(request.id, response);
        }
    }
}

fn majority(cx: &Cx<'_>) -> usize {
    cx.servers().len() / 2 + 1
}
