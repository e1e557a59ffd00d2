// ANCHOR: all
//! Runs noraft as a store. Its log holds only positions, so this adapter stores and sends the commands themselves.

use kvs_zoo::prelude::*;
use kvs_zoo::status::{Label, LogEntry, ServerRole, ServerStatus, ServerValues};

use super::library::{
    Action, LogEntries, LogEntry as Kind, LogPosition, Message, Role, {self as noraft},
};
use crate::noraft::KINDS;

// ANCHOR: state
/// A server around a node of noraft.
#[derive(Clone, Debug)]
pub struct Noraft {
    node: noraft::Node,
    saved: Saved,
    /// How many entries `data` has executed.
    applied: usize,
    data: KeyValue,
}

/// The requests that entries stand for, by term and index.
type Commands = BTreeMap<(u64, u64), (RequestId, KVSOperation)>;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct Saved {
    term: u64,
    vote: Option<u64>,
    /// The term and the index of each entry.
    log: Vec<(u64, u64)>,
    commands: Commands,
}
// ANCHOR_END: state

/// Composes three servers, with clients that look for the leader.
pub fn server() -> Servers<Noraft> {
    let linearizable = Claim::new(Guarantee::Linearizability, &[Fault::Wipe]);
    Servers::minimal(3).routing(Leader).with_clone().claiming(linearizable).surviving(Survives::AnyMinority)
}

impl Process for Noraft {
    type Message = (Message, Commands);
    type Timer = ();
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        let saved: Saved = cx.load().unwrap_or_default();
        let mut entries = LogEntries::new(LogPosition::ZERO);
        for &(term, index) in &saved.log {
            let is_command = saved.commands.contains_key(&(term, index));
            entries.push(if is_command { Kind::Command } else { Kind::Term(term.into()) });
        }
        let mut config = noraft::ClusterConfig::new();
        config.voters.extend(cx.servers().iter().map(|server| id(*server)));
        let log = noraft::Log::new(config, entries);
        let boots = u64::from(cx.incarnation());
        let node = noraft::Node::restart(id(cx.me()), boots.into(), saved.term.into(), saved.vote.map(Into::into), log);
        let mut server = Self { node, saved, applied: 0, data: KeyValue::default() };
        server.act(cx);
        server
    }

    // ANCHOR: events
    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Context<'_, Self>) {
        let position = self.node.propose_command();
        if position.is_invalid() {
            return cx.refuse(id);
        }
        self.saved.commands.insert(pair(position), (id, op));
        self.act(cx);
    }

    fn on_message(&mut self, _from: NodeId, (message, commands): Self::Message, cx: &mut Context<'_, Self>) {
        self.saved.commands.extend(commands);
        self.node.handle_message(&message);
        self.act(cx);
    }

    fn on_timer(&mut self, (): (), cx: &mut Context<'_, Self>) {
        self.node.handle_election_timeout();
        self.act(cx);
    }
    // ANCHOR_END: events

    // ANCHOR: status
    fn status(&self) -> ServerStatus<'_> {
        let role = match self.node.role() {
            Role::Follower => ServerRole::Follower,
            Role::Candidate => ServerRole::Candidate,
            Role::Leader => ServerRole::Leader,
        };
        let log = self.log().into_iter().map(|(term, index)| match self.saved.commands.get(&(term, index)) {
            Some((id, op)) => LogEntry::of(*id, op.clone()).in_term(term),
            None => LogEntry::no_op().in_term(term),
        });
        ServerStatus::new(role).in_term(self.node.current_term()).with_log(log, self.applied)
    }
    // ANCHOR_END: status

    fn values(&self) -> ServerValues<'_> {
        self.data.iter().collect()
    }

    fn describe((message, _): &Self::Message) -> Label<'_> {
        let label = match message {
            Message::RequestVoteCall { .. } => Label::named("AskVote"),
            Message::RequestVoteReply { vote_granted: true, .. } => Label::named("Vote"),
            Message::RequestVoteReply { .. } => Label::named("NoVote"),
            Message::AppendEntriesCall { entries, .. } if !entries.is_empty() => Label::named("Append"),
            Message::AppendEntriesCall { .. } => Label::named("Heartbeat").idle(),
            Message::AppendEntriesReply { .. } => Label::named("Stored"),
        };
        label.among(KINDS)
    }

    fn describe_timer((): &()) -> Label<'_> {
        Label::new("Timeout", "time for an election, or for a leader's heartbeat")
    }
}

impl Noraft {
    // ANCHOR: act
    /// Does what the library asks for, and no more.
    fn act(&mut self, cx: &mut Context<'_, Self>) {
        while let Some(action) = self.node.actions_mut().next() {
            match action {
                Action::SetElectionTimeout => {
                    let ms = if self.node.role().is_leader() { 120 } else { 300 + cx.random_below(300) };
                    cx.set_timer((), Span::from_ms(ms.into()));
                }
                Action::SaveCurrentTerm | Action::SaveVotedFor => {
                    self.saved.term = self.node.current_term().get();
                    self.saved.vote = self.node.voted_for().map(u64::from);
                    cx.save(&self.saved);
                }
                Action::AppendLogEntries(entries) => {
                    self.saved.log.retain(|&(_, index)| index <= entries.prev_position().index.get());
                    self.saved.log.extend(pairs(&entries));
                    cx.save(&self.saved);
                }
                Action::BroadcastMessage(message) => cx.durably().broadcast(self.with_commands(message)),
                Action::SendMessage(to, message) => cx.durably().send(server_id(to), self.with_commands(message)),
                Action::InstallSnapshot(_) => unreachable!("no server takes a snapshot"),
            }
        }
        self.execute(cx);
    }
    // ANCHOR_END: act

    /// Adds the requests that the entries of a message stand for.
    fn with_commands(&self, message: Message) -> (Message, Commands) {
        let mut commands = Commands::new();
        if let Message::AppendEntriesCall { entries, .. } = &message {
            for position in pairs(entries) {
                if let Some(command) = self.saved.commands.get(&position) {
                    commands.insert(position, command.clone());
                }
            }
        }
        (message, commands)
    }

    /// Executes the requests that have been committed since the last call.
    fn execute(&mut self, cx: &mut Context<'_, Self>) {
        for (term, index) in self.log().into_iter().skip(self.applied) {
            if index > self.node.commit_index().get() {
                break;
            }
            self.applied += 1;
            let Some((id, op)) = self.saved.commands.get(&(term, index)) else { continue };
            let response = self.data.apply_command(op);
            if self.node.role().is_leader() {
                cx.durably().reply(*id, response);
            }
        }
    }

    fn log(&self) -> Vec<(u64, u64)> {
        pairs(self.node.log().entries())
    }
}

fn pairs(entries: &LogEntries) -> Vec<(u64, u64)> {
    entries.iter_with_positions().map(|(position, _)| pair(position)).collect()
}

fn pair(position: LogPosition) -> (u64, u64) {
    (position.term.get(), position.index.get())
}

fn id(server: NodeId) -> noraft::NodeId {
    u64::from(server.0).into()
}

#[expect(clippy::cast_possible_truncation, reason = "the number comes from `id`")]
fn server_id(node: noraft::NodeId) -> NodeId {
    NodeId(node.get() as u32)
}
// ANCHOR_END: all
