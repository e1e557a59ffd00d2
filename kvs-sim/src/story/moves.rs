//! Tells a run that is made of moves: a caption for each, and the move in which it goes wrong.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_process::client::{GAVE_UP, RETRIED};
use kvs_process::message::Message;
use kvs_process::model::{KVSOperation, Outcome};
use kvs_process::options::OptionSpec;
use kvs_process::process::{Mark, NodeId, SourceLine};
use kvs_process::status::{Field, FieldValue, LogEntry, StatusSnapshot, Term};
use kvs_process::store::Names;
use kvs_process::time::Time;

use super::change::{Change, Verb, series};
use super::messages::{CONTENT_MAX, in_full, term_words};
use super::passages::{Countable, Effect, Outline};
use super::servers::{abridged, data};
use super::{Culprit, StoryStep};
use crate::moves::{MessageName, MoveInput, Play};
use crate::words::list;
use crate::world::{Moment, World};
use crate::{Fate, Input, Trace, TraceEntry, TraceEvent, describe_input};

/// The beginning of the sentence that names a rule that is off.
const MISSED_RULE: &str = " Without the rule";

impl StoryStep {
    /// Returns the text of a move without the rules that were missed in it. Their names would give a puzzle away.
    pub fn event(&self) -> &str {
        self.text.split_once(MISSED_RULE).map_or(&self.text, |(event, _)| event)
    }
}

/// A place at which a rule that is off would have acted.
struct MissedRule {
    step: usize,
    node: NodeId,
    rule: &'static OptionSpec,
    mark: Mark,
    line: SourceLine,
    /// The fields of the server's status that the step has set.
    fields: Vec<Field>,
    /// Whether a reboot has since undone one of these, or a write that the server had made by then.
    is_undone: bool,
}

/// The parts of a [`Story`](super::Story) of moves.
pub(super) struct Told {
    /// One for each move.
    pub(super) steps: Vec<StoryStep>,
    /// One for each move.
    pub(super) outlines: Vec<Outline>,
    pub(super) culprit: Option<Culprit>,
    /// The messages in full on which servers drop entries or fail.
    pub(super) messages: Vec<String>,
}

/// Tells the moves of a run, which breaks something at the instant `failing`.
pub(super) fn tell(play: &Play, set_up: usize, failing: Option<Time>, names: &Names) -> Told {
    let config = play.runner().config();
    let (mut present, mut missed) = (play.restarted(), Vec::<MissedRule>::new());
    let (mut steps, mut outlines, mut actors, mut messages) = (Vec::new(), Vec::new(), Vec::new(), Vec::new());
    for (step, made) in play.moves().enumerate() {
        let (before, mut trace) = (present.clone(), Trace::default());
        present.make(made, &mut trace);
        let caption = Caption { action: &made.action, before: &before, after: &present, trace: trace.entries(), names };
        if let MoveInput::Reboot(node) | MoveInput::Input(Input::Crash(node)) = made.action {
            let forgotten = fields_only_in(&before, &present, node);
            for rule in missed.iter_mut().filter(|rule| rule.node == node) {
                rule.is_undone |= has_unsynced(before.runner().world(), node)
                    || rule.fields.iter().any(|field| forgotten.contains(field));
            }
        }
        for entry in trace.entries() {
            if let TraceEvent::Marked { node, mark, .. } = entry.what
                && let Some(rule) = config.rule_of(mark)
            {
                let fields = fields_only_in(&present, &before, node);
                missed.push(MissedRule { step, node, rule, mark, line: entry.line, fields, is_undone: false });
            }
        }
        let (at, progress): (Moment, u64) = (before.runner().now().into(), present.runner().replay().progress());
        messages.extend(caption.unusual_message().map(|content| format!("In step {}: {content}", step + 1)));
        actors.push(caption.actor());
        let text = caption.text();
        outlines.push(caption.outline(&text));
        steps.push(StoryStep { text, since: at.time, at, progress, rule: None });
    }

    let failing = failing.and_then(|at| steps.iter().rposition(|step| step.at.time <= at));
    missed.retain(|missed| failing.is_none_or(|failing| missed.step <= failing));
    let suspects = suspects(&missed);
    for MissedRule { step, node, rule, mark, line, .. } in &suspects {
        steps[*step].text += &format!("{MISSED_RULE} `{}`, {} {}.", rule.name, names.name(*node), mark.0);
        steps[*step].rule = Some(*line);
        outlines[*step] = Outline::default();
    }
    if let Some(failing) = failing {
        outlines[failing] = Outline::default();
        // If no rule points to the mistake, a reader looks for it backwards from the failure.
        if let Some(sending) = sending_move(play, failing).filter(|_| suspects.is_empty()) {
            outlines[sending].effects = None;
        }
    }
    // A puzzle's set-up is meant to be harmless.
    let culprit = match suspects.iter().find(|suspect| suspect.step >= set_up).or(suspects.first()) {
        Some(first) => Some(Culprit { step: first.step, node: first.node, action: Some(first.mark.0.into()) }),
        None => failing.and_then(|step| Some(Culprit { step, node: actors[step]?, action: None })),
    };
    Told { steps, outlines, culprit, messages }
}

/// Returns the index of the move that has sent the message of this one.
fn sending_move(play: &Play, index: usize) -> Option<usize> {
    let MoveInput::Message(_, name) = &play.moves().nth(index)?.action else { return None };
    play.moves().position(|made| made.id == name.origin)
}

/// Returns the chances of a missing rule that may have mattered, in order. If it has had a few, the run doesn't tell
/// which. A rule that guards a statement has many: then its last one counts, or one that a crash has undone.
fn suspects(missed: &[MissedRule]) -> Vec<&MissedRule> {
    // Of two rules in one step, the first would have kept the server from coming to the second.
    let Some(last) = missed.iter().rev().max_by_key(|it| (it.is_undone, it.step)) else { return Vec::new() };
    let mut all: Vec<&MissedRule> = missed.iter().filter(|other| other.mark == last.mark).collect();
    all.dedup_by_key(|chance| chance.step);
    if last.is_undone || all.len() > Culprit::SUSPECTS_MAX { [last].into() } else { all }
}

/// Returns the fields that a server has in one run, and not with the same value in the other.
fn fields_only_in(one: &Play, other: &Play, server: NodeId) -> Vec<Field> {
    let [mut fields, others] = [one, other].map(|play| play.runner().world().node(server).status().into_fields());
    fields.retain(|field| !others.contains(field));
    fields
}

fn has_unsynced(world: &World, node: NodeId) -> bool {
    world.disk(node).last_write() > world.disk(node).durable()
}

/// One move, with the run before and after it.
struct Caption<'a> {
    action: &'a MoveInput,
    before: &'a Play,
    after: &'a Play,
    trace: &'a [TraceEntry],
    names: &'a Names,
}

impl Caption<'_> {
    /// Returns the server at which the move happens.
    fn actor(&self) -> Option<NodeId> {
        let node = self.trace.iter().find_map(|entry| match entry.what {
            TraceEvent::Delivered { to: node, .. } | TraceEvent::Fired { node, .. } | TraceEvent::Crashed { node } => {
                Some(node)
            }
            _ => None,
        });
        node.filter(|node| self.before.runner().config().is_server(*node))
    }

    /// Returns the message of the move in full, if its receiver drops entries or fails.
    fn unusual_message(&self) -> Option<String> {
        let (to, message) = self.trace.iter().find_map(|entry| match &entry.what {
            TraceEvent::Delivered { to, message, .. } => Some((*to, message)),
            _ => None,
        })?;
        let drops = match [self.before, self.after].map(|play| play.runner().world().node(to).status().snapshot()) {
            [Some(before), Some(after)] => !after.log_changes(&before).dropped.is_empty(),
            _ => false,
        };
        if drops || self.after.runner().world().first_panic().is_some() { in_full(message) } else { None }
    }

    fn text(&self) -> String {
        let (actor, mut sentences) = (self.actor(), Vec::new());
        let (subject, deed) = self.cause();
        match actor.filter(|actor| Some(*actor) == subject) {
            Some(server) => sentences.push(self.sentence(server, [deed].into())),
            None => {
                sentences.push(subject.map_or_else(|| deed.clone(), |it| format!("{} {deed}", self.names.name(it))));
            }
        }
        let others = self.before.runner().config().server_ids().filter(|server| Some(*server) != actor);
        for server in actor.filter(|actor| Some(*actor) != subject).into_iter().chain(others) {
            if self.fails(server) || !self.changes(server).is_empty() || self.sends(server).is_some() {
                sentences.push(self.sentence(server, Vec::new()));
            }
        }
        sentences.extend(self.outcomes());
        sentences.join(". ") + "."
    }

    /// Returns how the caption `text` may be shortened. Faults and messages of earlier terms are told in full.
    fn outline(&self, text: &str) -> Outline {
        let is_ordinary = match self.action {
            MoveInput::Message(Fate::Deliver, name) => self.old_term(name).is_none(),
            MoveInput::Input(Input::Call { .. } | Input::Fire { .. }) => true,
            _ => false,
        };
        match self.cause() {
            (Some(node), deed) if is_ordinary => {
                let cause = format!("{} {deed}", self.names.name(node));
                Outline { countable: self.countable(&cause, text), effects: self.effects(cause) }
            }
            _ => Outline::default(),
        }
    }

    /// Splits the caption after its cause. None if the move changes a log, a leader or a value, or ends a request.
    fn countable(&self, cause: &str, text: &str) -> Option<Countable> {
        let config = self.before.runner().config();
        let (kind_of_cause, is_timer) = match self.action {
            MoveInput::Message(_, MessageName { from, to, kind, .. }) => {
                (format!("{} gets `{kind}` from {}", self.names.name(*to), self.names.name(*from)), false)
            }
            MoveInput::Input(Input::Fire { node, .. }) => (cause.into(), config.is_server(*node)),
            _ => return None,
        };
        let only_counts = |server| {
            self.changes(server).iter().all(|change| match change.verb {
                Verb::Enter => true,
                // A count of ticks may be deep in a field.
                Verb::Have => is_timer || self.data_changes(server).0.iter().all(|line| is_counter(line)),
                _ => false,
            })
        };
        let rest = text.strip_prefix(cause)?.into();
        let is_routine = config.server_ids().all(only_counts) && self.outcomes().next().is_none();
        is_routine.then(|| Countable { cause: cause.into(), kind_of_cause, rest, is_timer })
    }

    /// Returns the effects of an ordinary move of consensus. Without a log, only messages show how a protocol works.
    fn effects(&self, cause: String) -> Option<Vec<Effect>> {
        self.after.runner().world().node(self.actor()?).status().log.as_ref()?;
        let mut effects = match self.action {
            MoveInput::Input(Input::Call { .. }) => vec![Effect::Call(cause)],
            MoveInput::Input(Input::Fire { node, .. }) if Some(*node) != self.actor() => return None,
            _ => Vec::new(),
        };
        for server in self.before.runner().config().server_ids() {
            let (mut changes, fields) = (self.changes(server), self.new_fields(server));
            for change in &mut changes {
                match (change.verb, self.action) {
                    (Verb::Become, MoveInput::Message(_, name)) if name.to == server => {
                        change.object += &format!(" after {}", self.message(name));
                    }
                    (Verb::Become | Verb::Enter | Verb::Store | Verb::Commit, _) => {}
                    _ => return None,
                }
            }
            // The entries name their term.
            if let [Change { verb: Verb::Enter, object: term }, entries, ..] = &changes[..]
                && entries.object.ends_with(term)
            {
                changes.remove(0);
            }
            if !fields.is_empty() {
                changes.last_mut()?.object += &fields;
            }
            effects.extend(changes.into_iter().map(|it| Effect::Change(vec![self.names.name(server).into()], it)));
        }
        effects.extend(self.outcomes().map(Effect::Return));
        Some(effects)
    }

    /// Returns the node that acts and its deed, or a whole sentence.
    fn cause(&self) -> (Option<NodeId>, String) {
        let world = self.before.runner().world();
        match self.action {
            MoveInput::Message(Fate::Deliver, name) => (Some(name.to), format!("gets {}", self.message(name))),
            MoveInput::Message(fate, name) => {
                let verb = if *fate == Fate::Duplicate { "duplicates" } else { "loses" };
                (None, format!("The network {verb} {} on its way to {}", self.message(name), self.names.name(name.to)))
            }
            MoveInput::Reboot(node) if has_unsynced(world, *node) => {
                (Some(*node), "reboots before its last write is on disk".into())
            }
            MoveInput::Reboot(node) => (Some(*node), "reboots".into()),
            MoveInput::Input(Input::Call { client, call }) => {
                let to = call.to.map(|to| format!(" to {}", self.names.name(to))).unwrap_or_default();
                (Some(*client), format!("sends `{}`{to}", call.op))
            }
            MoveInput::Input(Input::Fire { node, .. }) => (Some(*node), self.timer(*node)),
            MoveInput::Input(input) => {
                let mut text = describe_input(input, world, self.names);
                if let Some(first) = text.get_mut(..1) {
                    first.make_ascii_uppercase();
                }
                (None, text)
            }
        }
    }

    /// Names a message and its sender, with the term of a message that is out of date.
    fn message(&self, name: &MessageName) -> String {
        let found = self.before.find(name).map(|(id, _)| id);
        let Some((_, envelope, _)) = self.before.waiting().find(|(id, ..)| Some(*id) == found) else {
            return name.kind.clone();
        };
        let from = if name.from == name.to { "itself" } else { self.names.name(name.from) };
        let old_term = self.old_term(name).map(|term| format!(" (sent in {})", term_words(term)));
        format!("{} from {from}{}", quoted(&envelope.message), old_term.unwrap_or_default())
    }

    /// Returns the term of a message, if its receiver is in a later one.
    fn old_term(&self, name: &MessageName) -> Option<Term> {
        let (_, sent) = self.before.find(name)?;
        sent.term.filter(|_| sent.term < self.before.runner().world().node(name.to).status().term)
    }

    fn timer(&self, node: NodeId) -> String {
        let words = self.trace.iter().find_map(|entry| match &entry.what {
            TraceEvent::Marked { mark: RETRIED, .. } => Some("gets no reply, and sends the request again".into()),
            TraceEvent::Marked { mark: GAVE_UP, .. } => Some("gives up".into()),
            TraceEvent::Fired { timer, .. } if timer.label().is_action => Some(timer.label().to_string()),
            TraceEvent::Fired { timer, .. } if self.before.runner().config().is_server(node) => {
                let detector = self.before.runner().world().node(node).status().timer;
                let is_timeout = detector.is_some_and(|(name, _)| name == timer.name())
                    || ["Timer", "Timeout", "Retry"].contains(&&*timer.name());
                (!is_timeout).then(|| format!("fires its {} timer", timer.name()))
            }
            _ => None,
        });
        words.unwrap_or_else(|| "times out".into())
    }

    /// Returns a sentence about a server: these deeds, how it changes, what it sends, its new fields, and its reason.
    fn sentence(&self, server: NodeId, mut deeds: Vec<String>) -> String {
        deeds.extend(self.fails(server).then(|| "fails".into()));
        deeds.extend(self.changes(server).iter().map(|it| format!("{} {}", it.verb.form(1), it.object)));
        deeds.extend(self.sends(server));
        let (deeds, fields) = (series(&deeds), self.new_fields(server));
        let reason = self
            .reason(server)
            .map(|reason| format!(". {} says: “{}”", self.names.name(server), reason.0))
            .unwrap_or_default();
        format!("{} {deeds}{fields}{reason}", self.names.name(server))
    }

    /// Returns what the last rule says that has acted at a server.
    fn reason(&self, server: NodeId) -> Option<Mark> {
        let config = self.before.runner().config();
        self.trace.iter().rev().find_map(|entry| match entry.what {
            TraceEvent::Marked { node, mark, .. } if node == server && config.rule_of(mark).is_none() => Some(mark),
            _ => None,
        })
    }

    fn fails(&self, server: NodeId) -> bool {
        let panics = [self.before, self.after].map(|play| play.runner().world().first_panic());
        matches!(panics, [None, Some((failed, _))] if *failed == server)
    }

    /// Says how the role and the log of a server change; without a log, its values.
    fn changes(&self, server: NodeId) -> Vec<Change> {
        if self.fails(server) {
            return Vec::new();
        }
        let worlds = [self.before, self.after].map(|play| play.runner().world());
        let mut changes = Vec::new();
        if let [Some(before), Some(after)] = worlds.map(|world| world.node(server).status().snapshot()) {
            changes.extend(role_change(&before, &after));
            let log = after.log_changes(&before);
            let is_new = |entry: &&LogEntry| !log.committed.contains(entry);
            let stored: Vec<&LogEntry> = log.added.iter().copied().filter(is_new).collect();
            for (verb, entries) in [(Verb::Drop, &log.dropped), (Verb::Store, &stored), (Verb::Commit, &log.committed)]
            {
                let entries: Vec<String> = entries.iter().map(|entry| entry_words(entry, self.names)).collect();
                changes.extend((!entries.is_empty()).then(|| verb.with(list(entries))));
            }
        }
        if worlds.iter().all(|world| world.node(server).status().log.is_none()) {
            let (new, gone) = self.data_changes(server);
            if !new.is_empty() {
                changes.push(Verb::Have.with(list(new.iter().map(|line| abridged(line)).collect())));
            } else if !gone.is_empty() {
                changes.push(Verb::NoLongerHave.with(list(gone)));
            }
        }
        changes
    }

    /// Returns the lines of a server's [`data`] that are new, and those that are gone.
    fn data_changes(&self, server: NodeId) -> (Vec<String>, Vec<String>) {
        let runners = [self.before, self.after].map(Play::runner);
        let [before, after] = runners.map(|runner| data(runner.config(), runner.world(), server));
        let only_in = |one: &[String], other: &[String]| one.iter().filter(|it| !other.contains(it)).cloned().collect();
        (only_in(&after, &before), only_in(&before, &after))
    }

    /// Returns ` (voted for S1)`, or nothing if no field changes.
    fn new_fields(&self, server: NodeId) -> String {
        let new = fields_only_in(self.after, self.before, server).into_iter();
        // An entry is told as a change of the log, or by the message that brings it.
        let new = new.filter(|field| !matches!(field.value, Some(FieldValue::Entry(_))));
        let words = |field: Field| match &field.value {
            Some(value) => Some(format!("{} {}", field.name, field_words(value, self.names))),
            None => matches!(self.action, MoveInput::Reboot(_)).then(|| format!("{}: none", field.name)),
        };
        // Nested structs are too hard to read in a sentence.
        let fields: Vec<String> = new.filter_map(words).filter(|text| text.matches('{').count() <= 1).collect();
        if fields.is_empty() { String::new() } else { format!(" ({})", fields.join(", ")) }
    }

    /// Says what a server sends to other servers, or to clients if that has to wait.
    fn sends(&self, server: NodeId) -> Option<String> {
        let (store, network) = (self.before.runner().config(), self.before.network());
        let is_told = |to: NodeId| to != server && (store.is_server(to) || network.holds_clients(store));
        let (mut words, mut is_answer) = (Vec::new(), true);
        for entry in self.trace.iter().filter(|_| !matches!(self.action, MoveInput::Message(Fate::Duplicate, _))) {
            let TraceEvent::Sent { from, to, message, .. } = &entry.what else { continue };
            if *from != server || !is_told(*to) {
                continue;
            }
            is_answer &= matches!(self.action, MoveInput::Message(_, name) if name.from == *to);
            let quoted = quoted(message);
            if !words.contains(&quoted) {
                words.push(quoted);
            }
        }
        (!words.is_empty()).then(|| format!("{} {}", if is_answer { "replies with" } else { "sends" }, list(words)))
    }

    fn outcomes(&self) -> impl Iterator<Item = String> {
        self.trace.iter().filter_map(|entry| self.outcome(entry))
    }

    /// Says what a client gets, if an entry is the end of its request.
    fn outcome(&self, entry: &TraceEntry) -> Option<String> {
        let TraceEvent::Told { node, message: Message::Returned(returned) } = &entry.what else { return None };
        let Outcome::Ok(response) = &returned.outcome else { return None };
        let operation = self.after.runner().history().operations().iter().find(|it| it.id == returned.id)?;
        let (name, op) = (self.names.name(*node), operation.op());
        Some(match response.values() {
            _ if response.refusal().is_some() => format!("{name}'s `{op}` is refused"),
            Some([]) => format!("{name}'s `{op}` finds nothing"),
            Some(_) => format!("{name}'s `{op}` returns {response}"),
            None => format!("{name} gets {response}"),
        })
    }
}

/// Whether a line of data is a field with a number, such as `acks: 2`.
fn is_counter(line: &str) -> bool {
    line.split_once(": ").is_some_and(|(_, value)| value.parse::<u64>().is_ok())
}

fn role_change(before: &StatusSnapshot, after: &StatusSnapshot) -> Option<Change> {
    let role = after.role.name();
    match after.term.map(term_words) {
        Some(term) if after.leads && (!before.leads || before.term != after.term) => {
            Some(Verb::Become.with(format!("{role} of {term}")))
        }
        Some(term) if after.term > before.term => Some(Verb::Enter.with(term)),
        Some(term) if after.term < before.term => Some(Verb::BeBackIn.with(term)),
        _ => (before.leads != after.leads).then(|| Verb::Become.with(role.into())),
    }
}

fn quoted(message: &Message) -> String {
    let text = message.label().text();
    let is_too_long = text.len() > CONTENT_MAX && message.as_request().is_none();
    if is_too_long { format!("`{}`", message.kind()) } else { format!("`{text}`") }
}

/// Returns `Bob's read`, or the command with its term: `seat=Alice from term 1`.
fn entry_words(entry: &LogEntry, names: &Names) -> String {
    let words = match entry.command.as_ref().map(|command| (command, command.requests())) {
        Some((_, [request])) if !request.op.is_write() => format!("{}'s read", names.name(request.id.client.node)),
        Some((command, _)) => format!("`{}`", command.brief()),
        None => "a hole".into(),
    };
    match entry.term {
        Some(term) if term.identifies_entries() => format!("{words} from {term}"),
        _ => words,
    }
}

/// Returns the value of a field in a word or two, with names for the IDs of nodes.
pub fn field_words(value: &FieldValue, names: &Names) -> String {
    match value {
        FieldValue::Text(text) => names.replace_ids(text),
        FieldValue::Server(server) => names.name(*server).into(),
        FieldValue::Term(term) => term.number(),
        FieldValue::Entry(entry) => token_words(entry, names),
    }
}

/// Returns the word on the token of an entry: `read`, `x=1`, or `Alice` if Alice writes her own name.
pub fn token_words(entry: &LogEntry, names: &Names) -> String {
    let Some(command) = &entry.command else { return "hole".into() };
    match command.requests() {
        [request] if !request.op.is_write() => "read".into(),
        [request]
            if let KVSOperation::Put(_, value) = &request.op
                && value.as_str() == names.name(request.id.client.node) =>
        {
            value.to_string()
        }
        _ => command.brief(),
    }
}
