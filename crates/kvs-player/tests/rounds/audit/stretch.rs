//! A stretch of a plain replay, and the claims about single steps that both rounds and moves make.

use std::collections::BTreeSet;

use kvs_explain::Absence;
use kvs_explain::rounds::{Flight, pill_of};
use kvs_process::message::Message;
use kvs_process::model::Key;
use kvs_process::process::NodeId;
use kvs_process::status::{EntryState, FieldValue, LogEntry, Need, ServerStatus, Wait};
use kvs_process::time::Time;
use kvs_sim::world::World;
use kvs_sim::{Input, Links, Operation, Runner, Trace, TraceEvent};

use super::past::Past;
use super::values::values_on;
use super::{Audit, items, parts, templates, values};
use crate::rounds::facts::{absence, waits};

/// Like a [`Template`](super::Template), but a sentence may make several claims.
pub(super) type Claim = (&'static str, fn(&Stretch<'_>, &[&str]) -> Option<bool>);

/// Sentences that hold in any run.
const RULES: &[&str] = &[
    "No server is told.",
    "Messages are simply lost.",
    "New messages simply get through.",
    "Neither of them is told.",
    "It is still the same request.",
    "It keeps only what was on its disk.",
    "It knows only what it finds on its disk.",
    "No reply has arrived in time.",
    "The waiting messages go on their way.",
];

pub(super) const CLAIMS: &[Claim] = &[
    ("* crashes.", |it, _| {
        Some(it.before().is_up(it.subject?) && !it.after().is_up(it.subject?))
    }),
    ("*, the *, crashes.", |it, parts| {
        let status = it.before().node(it.subject?).status();
        Some(status.leads && status.role?.name() == parts[1])
    }),
    ("The others can only notice the silence.", |it, _| {
        Some(it.servers().any(|server| it.after().is_up(server)))
    }),
    ("There is no other server to *.", |it, _| {
        Some(it.servers().count() == 1)
    }),
    ("* restarts.", |it, parts| {
        let server = it.audit.node(parts[0]);
        Some(server.is_none_or(|server| !it.before().is_up(server) && it.after().is_up(server)))
    }),
    ("A wall cuts off *.", |it, parts| {
        let Some(Input::Cut(Links::Between(sides))) = it.input() else {
            return None;
        };
        let is_smaller = |side: &&Vec<NodeId>| 2 * side.len() <= sides.concat().len();
        Some(sides.iter().filter(is_smaller).any(|side| it.is_group(parts[0], side)))
    }),
    ("The link from * to * (one way) is cut.", |it, parts| {
        Some(it.after().is_cut(it.audit.node(parts[0])?, it.audit.node(parts[1])?))
    }),
    ("The network loses “*” from * to *.", |it, parts| {
        let ends = (it.audit.node(parts[1])?, it.audit.node(parts[2])?);
        Some(it.events().any(|event| {
            matches!(event, TraceEvent::Lost { from, to, message, .. }
                if (*from, *to) == ends && has_pill(message, parts[0]))
        }))
    }),
    ("A wall separates * from *.", |it, parts| {
        let from = it.audit.node(parts[1])?;
        let is_hidden = |node| {
            it.states()
                .any(|world| absence(world, from, node) == Some(Absence::BehindWall))
        };
        Some(it.audit.nodes(parts[0]).unwrap_or_default().into_iter().all(is_hidden))
    }),
    ("The network heals.", |it, _| Some(it.after().cuts().next().is_none())),
    ("It lets the messages of clients through.", |it, _| {
        Some(!it.cuts_off_client()?)
    }),
    ("No message gets across.", |it, _| it.cuts_off_client()),
    ("* appends * as entry *", |it, parts| it.has_stored(parts[1], parts[2])),
    ("* stores * in slot *", |it, parts| it.has_stored(parts[1], parts[2])),
    ("* commits `*`*", |it, parts| it.has_committed(parts[1])),
    ("* commits *'s read*", |it, parts| {
        let reader = it.audit.node(parts[1].rsplit(' ').next()?)?;
        let is_it = |entry: &LogEntry| entry.requests().any(|request| request.client.node == reader);
        Some(
            it.logs()?
                .concat()
                .iter()
                .any(|entry| entry.state >= EntryState::Chosen && is_it(entry)),
        )
    }),
    ("* stores *", |it, _| {
        let server = it.subject?;
        let state = |world: &World| format!("{:?}", world.node(server).status().snapshot());
        let is_log = it.after().node(server).status().log.is_some();
        Some(!is_log || !it.flights.is_empty() || it.states().any(|world| state(world) != state(it.before())))
    }),
    ("It drops *", |it, _| {
        let logs = it.logs()?;
        let is_gone = |old: &LogEntry| logs[logs.len() - 1].iter().all(|entry| !entry.is_copy_of(old));
        Some(logs[0].is_empty() || logs[0].iter().any(is_gone))
    }),
    ("* commits a no-op*", |it, _| it.has_committed("no-op")),
    ("* has lost *", |it, _| {
        let server = it.subject?;
        Some(!it.before().is_up(server) && it.after().is_up(server))
    }),
    ("* moves on to ballot *.", |it, parts| {
        it.ever(|status| status.term.is_some_and(|term| parts[1].starts_with(&term.number())))
    }),
    ("* now shows `* = *` to readers*", |it, parts| {
        Some(shows(parts[2], it.subject?, &Key::abridged(parts[1]), it.after()))
    }),
    ("* commits it*", |it, parts| {
        // The pronoun stands for the entry that the subject has just stored.
        let logs = it.logs()?;
        let is_new = |entry: &&LogEntry| logs[0].iter().all(|old| !old.is_copy_of(entry));
        let mut new = logs[logs.len() - 1].iter().filter(is_new).peekable();
        let is_committed = new.peek().is_none() || new.any(|entry| entry.state >= EntryState::Chosen);
        Some(!parts[1].starts_with(['.', ',']) || is_committed)
    }),
    ("* becomes * in term *", |it, parts| it.is_in_term(parts[2])),
    ("* moves on to term *", |it, parts| it.is_in_term(parts[1])),
    ("* becomes *", |it, parts| {
        let Some(("a" | "an" | "the", role)) = parts[1].split_once(' ') else {
            return Some(true);
        };
        it.ever(|status| status.role.is_some_and(|own| role.starts_with(own.name())))
    }),
    ("* steps down*", |it, _| {
        let server = it.subject?;
        let mut since_leading = it.states().skip_while(|world| !world.node(server).status().leads);
        Some(since_leading.any(|world| !world.node(server).status().leads))
    }),
    (
        "* still acts as *, because it hasn't heard that * has taken over.",
        |it, parts| {
            let (old, new) = (it.subject?, it.audit.node(parts[2])?);
            Some(it.states().any(|world| {
                let [old, new] = [old, new].map(|leader| world.node(leader).status());
                old.leads && new.leads && old.term < new.term
            }))
        },
    ),
    ("* doesn't lead.", |it, _| it.ever(|status| !status.leads)),
    ("* votes for *", |it, parts| {
        // Rabia's replicas vote for slots, not for servers.
        let Some(candidate) = it.first_node(parts[1]) else {
            return Some(true);
        };
        let vote = Some(FieldValue::Server(candidate));
        it.ever(|status| status.into_fields().iter().any(|field| field.value == vote))
    }),
    ("* now has `*`*", |it, parts| {
        let Some((key, value)) = parts[1].split_once(" = ") else {
            return it.has_field(parts[1]);
        };
        let (server, key) = (it.subject?, Key::abridged(key));
        let holds_back = it.after().node(server).as_server()?.held_back(&key).is_some();
        let is_handed_over = value.ends_with("(to be handed over)");
        Some(holds_back || is_handed_over || it.states().any(|world| shows(value, server, &key, world)))
    }),
    ("* no longer has `* = *`*", |it, parts| {
        let (server, key) = (it.subject?, Key::abridged(parts[1]));
        let storage = it.after().node(server).as_server()?.storage();
        Some(storage.entry(&key).values.is_empty() && it.has_written(&key, parts[2]))
    }),
    ("No running replica has `* = *`*", |it, parts| {
        let key = Key::abridged(parts[0]);
        let mut running = it.servers().filter(|server| it.after().is_up(*server));
        Some(running.all(|server| !shows(parts[1], server, &key, it.after())) && it.has_written(&key, parts[1]))
    }),
    ("Its log * survived on its disk.", |it, parts| {
        let mut status = it.after().node(it.subject?).status();
        let has_log = status.log.take()?.next().is_some();
        let vote = super::parts("and its vote for * have", parts[0]);
        let candidate = vote.map(|name| it.audit.node(name[0]).map(FieldValue::Server));
        let fields = status.into_fields();
        Some(has_log && candidate.is_none_or(|vote| fields.iter().any(|field| field.value == vote)))
    }),
    ("* has now heard from *", |it, parts| {
        let (server, words) = (it.subject?, parts[1].split([',', '.']).next()?);
        let need = words.strip_suffix(" (counting itself)");
        Some(it.waits_of(server).any(|(_, wait)| {
            wait.need == Need::Answers(wait.answered.len() + 1)
                && it.audit.is_need(need.unwrap_or(words), server, &wait)
                && wait.answered.contains(&server) == need.is_some()
        }))
    }),
];

/// A step of a plain replay, with the world after it.
pub(super) struct Step {
    pub progress: u64,
    pub time: Time,
    /// The number of inputs so far.
    pub inputs: usize,
    pub world: World,
    pub events: Vec<TraceEvent>,
}

impl Step {
    /// Returns the current state of `runner`, followed by the steps that it takes while `goes_on` is true.
    pub(super) fn record(runner: &mut Runner, goes_on: impl Fn(&mut Runner) -> bool) -> Vec<Self> {
        let mut steps = vec![Self::of(runner, &Trace::default())];
        let mut trace = Trace::default();
        while goes_on(runner) && runner.step(&mut trace) {
            steps.push(Self::of(runner, &trace));
            trace = Trace::default();
        }
        steps
    }

    fn of(runner: &Runner, trace: &Trace) -> Self {
        Self {
            progress: runner.replay().progress(),
            time: runner.now(),
            inputs: runner.replay().inputs_done(),
            world: runner.world().clone(),
            events: trace.entries().iter().map(|entry| entry.event.clone()).collect(),
        }
    }
}

/// The part of a run that a caption is about.
pub(super) struct Stretch<'a> {
    pub audit: Audit<'a>,
    /// The step before the stretch, followed by its own.
    pub steps: &'a [Step],
    pub past: &'a Past,
    /// The messages of a round. A move has none.
    pub flights: &'a [Flight],
    /// The node that the current sentence is about.
    pub subject: Option<NodeId>,
}

impl Stretch<'_> {
    pub(super) fn before(&self) -> &World {
        &self.steps[0].world
    }

    pub(super) fn after(&self) -> &World {
        &self.steps[self.steps.len() - 1].world
    }

    pub(super) fn states(&self) -> impl Iterator<Item = &World> {
        self.steps.iter().map(|step| &step.world)
    }

    pub(super) fn events(&self) -> impl DoubleEndedIterator<Item = &TraceEvent> {
        self.steps[1..].iter().flat_map(|step| &step.events)
    }

    /// Iterates over the sender, the receiver and the content of each message that is sent.
    pub(super) fn sent(&self) -> impl Iterator<Item = (NodeId, NodeId, &Message)> {
        self.events().filter_map(|event| match event {
            TraceEvent::Sent { from, to, message, .. } | TraceEvent::Lost { from, to, message, .. } => {
                Some((*from, *to, message))
            }
            _ => None,
        })
    }

    /// Like [`sent`](Self::sent), for the messages that arrive.
    pub(super) fn delivered(&self) -> impl Iterator<Item = (NodeId, NodeId, &Message)> {
        self.events().filter_map(|event| match event {
            TraceEvent::Delivered { from, to, message, .. } => Some((*from, *to, message)),
            _ => None,
        })
    }

    pub(super) fn servers(&self) -> impl Iterator<Item = NodeId> {
        self.audit.player.config().server_ids()
    }

    pub(super) fn waits_of(&self, server: NodeId) -> impl Iterator<Item = (&World, Wait)> {
        let states = self.states();
        states.flat_map(move |world| waits(world, server).into_iter().map(move |wait| (world, wait)))
    }

    /// Whether the subject's status ever meets a condition.
    pub(super) fn ever(&self, holds: impl Fn(ServerStatus<'_>) -> bool) -> Option<bool> {
        let server = self.subject?;
        Some(self.states().any(|world| holds(world.node(server).status())))
    }

    pub(super) fn first_node(&self, words: &str) -> Option<NodeId> {
        self.audit
            .node(words.split(|letter: char| !letter.is_alphanumeric()).next()?)
    }

    /// Whether a list of names, or a count such as `4 acceptors`, refers to exactly these nodes.
    pub(super) fn is_group(&self, words: &str, nodes: &[NodeId]) -> bool {
        let nodes = BTreeSet::from_iter(nodes.iter().copied());
        if let Some(named) = self.audit.nodes(words) {
            return BTreeSet::from_iter(named) == nodes;
        }
        let config = self.audit.player.config();
        let is_called = |node: &NodeId, noun: &str| match noun {
            "node" => true,
            "server" => config.is_server(*node),
            _ => config.role(*node).title() == noun,
        };
        parts("* *s", words).is_some_and(|parts| {
            parts[0] == nodes.len().to_string() && nodes.iter().all(|node| is_called(node, parts[1]))
        })
    }

    /// Checks a field such as `clock: [1,0,2]`.
    fn has_field(&self, line: &str) -> Option<bool> {
        let (name, _) = line.split_once(": ")?;
        self.ever(|status| status.into_fields().iter().any(|field| field.name == name))
    }

    pub(super) fn input(&self) -> Option<&Input> {
        let done = &self.audit.player.recording().inputs()[..self.steps.last()?.inputs];
        done.last().map(|(_, input)| input)
    }

    fn cuts_off_client(&self) -> Option<bool> {
        let Input::Cut(links) = self.input()? else {
            return None;
        };
        let is_client = |(from, _): &(NodeId, NodeId)| !self.audit.player.config().is_server(*from);
        Some(links.directions().iter().any(is_client))
    }

    /// Whether a client has written the first of these quoted values.
    fn has_written(&self, key: &Key, quoted: &str) -> bool {
        let history = self.audit.player.history();
        let mut puts = history.numbered().flat_map(|(_, operation)| operation.op().puts());
        puts.any(|(written, value)| written == key && value.as_str() == quoted_values(quoted)[0])
    }

    /// Returns the subject's log in each of the states.
    fn logs(&self) -> Option<Vec<Vec<LogEntry>>> {
        let server = self.subject?;
        let log_in = |world: &World| world.node(server).status().log.into_iter().flatten().collect();
        Some(self.states().map(log_in).collect())
    }

    fn has_committed(&self, command: &str) -> Option<bool> {
        let is_it = |entry: &LogEntry| entry.state >= EntryState::Chosen && has_command(entry, command);
        Some(self.logs()?.concat().iter().any(is_it))
    }

    fn has_stored(&self, command: &str, position: &str) -> Option<bool> {
        let (index, logs) = (leading_number(position)?, self.logs()?);
        let is_told = |entry: &LogEntry| {
            if let Some(quoted) = parts("`*`*", command) {
                return has_command(entry, quoted[0]);
            }
            let reader = parts("*'s read*", command).and_then(|parts| self.audit.node(parts[0]));
            reader.is_none_or(|reader| entry.requests().any(|request| request.client.node == reader))
        };
        let is_it = |entry: &LogEntry| entry.index == index && is_told(entry) && !logs[0].contains(entry);
        Some(logs.concat().iter().any(is_it))
    }

    pub(super) fn is_in_term(&self, words: &str) -> Option<bool> {
        let term = format!("term {}", leading_number(words)?);
        let server = self.subject?;
        let mut terms = self
            .states()
            .skip(1)
            .filter_map(|world| world.node(server).status().term);
        Some(terms.any(|own| own.to_string() == term))
    }

    /// Returns `None` if a sentence quotes no decision, and otherwise whether each is one of its subject.
    fn has_own_marks(&self, sentence: &str) -> Option<bool> {
        let marks = &self.past.marks;
        let mut quoted = marks.iter().filter(|(_, mark)| sentence.contains(mark)).peekable();
        quoted.peek()?;
        let subject = self.subject?;
        let is_current = |mark| {
            self.events().any(|event| match event {
                TraceEvent::Marked { node, mark: own, .. } => *node == subject && own.0 == mark,
                _ => false,
            })
        };
        // A refusal may be explained by an earlier decision of its sender.
        let has_sent = self.delivered().any(|(from, ..)| from == subject);
        Some(quoted.all(|(_, mark)| is_current(*mark) || (has_sent && marks.contains(&(subject, mark)))))
    }

    /// Whether a read is under way, or is the latest operation of its client.
    fn may_be_about_read(&self) -> bool {
        let (began, history) = (self.before().now(), self.audit.player.history());
        self.audit.player.config().client_ids().any(|client| {
            let mut own = history
                .latest(self.after().now())
                .filter(|operation| operation.client() == client);
            let is_open = |operation: &Operation| operation.ended.as_ref().is_none_or(|ended| ended.at >= began);
            own.next().is_some_and(|latest| !latest.op().is_write())
                || own.any(|earlier| !earlier.op().is_write() && (is_open(earlier) || !earlier.is_answered()))
        })
    }

    /// Whether a sentence is one with which an action may end. The audit of endings compares those about requests with
    /// their attempts, so this only checks those about the replicas' values.
    fn is_true_ending(&mut self, sentence: &str) -> bool {
        let Some((template, check, parts)) =
            templates().find_map(|(template, check)| Some((template, check, parts(template, sentence)?)))
        else {
            return false;
        };
        let is_about_values = values::TEMPLATES.iter().any(|(other, _)| other == template);
        let needs_request = !is_about_values || template.starts_with("*:") || template.starts_with("*,");
        needs_request || check(&mut self.audit, &parts) != Some(false)
    }

    /// Returns the false claims of a sentence, among those of all stretches and the `extra` ones.
    pub(super) fn false_claims(&mut self, sentence: &str, extra: &[&[Claim]]) -> Vec<&'static str> {
        let is_about_absence = [" down.", " beyond the wall."]
            .iter()
            .any(|end| sentence.ends_with(end) && !sentence.ends_with("steps down."));
        if !sentence.starts_with("It ") && !sentence.starts_with("A wall separates ") && !is_about_absence {
            // The subject may follow a phrase such as "After 20 ms".
            let later = || self.first_node(sentence.split_once(", ")?.1);
            self.subject = self.first_node(sentence).or_else(later).or(self.subject);
        }

        let is_stores = self.past.has_sentence(sentence, self.may_be_about_read());
        let marks = if is_stores { None } else { self.has_own_marks(sentence) };
        let mut is_known = is_stores || marks.is_some() || RULES.contains(&sentence);
        let mut wrong = Vec::from_iter((marks == Some(false)).then_some("a decision"));
        for (template, check) in CLAIMS.iter().chain(extra.iter().copied().flatten()) {
            if let Some(parts) = parts(template, sentence) {
                is_known = true;
                self.audit.used.insert(template);
                if check(self, &parts) != Some(true) {
                    wrong.push(*template);
                }
            }
        }
        if !is_known && !self.is_true_ending(sentence) {
            wrong.push("a sentence that nothing checks");
        }
        wrong
    }
}

pub(super) fn has_pill(message: &Message, text: &str) -> bool {
    pill_of(message).text == text
}

/// Parses `milk v3` or `{eggs, milk}`.
fn quoted_values(quoted: &str) -> Vec<&str> {
    match parts("{*}*", quoted) {
        Some(siblings) => items(siblings[0]).collect(),
        None => quoted.split(' ').take(1).collect(),
    }
}

fn shows(quoted: &str, server: NodeId, key: &Key, world: &World) -> bool {
    let mut told = quoted_values(quoted);
    told.sort_unstable();
    values_on(server, key, world).is_some_and(|values| values == told)
}

fn leading_number(words: &str) -> Option<u64> {
    let digits = words.split(|letter: char| !letter.is_ascii_digit()).next()?;
    digits.parse().ok()
}

fn has_command(entry: &LogEntry, text: &str) -> bool {
    entry.command.as_ref().is_some_and(|command| command.brief() == text)
}
