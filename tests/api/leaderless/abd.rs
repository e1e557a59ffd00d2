//! A register on majorities: Attiya, Bar-Noy and Dolev, *Sharing Memory Robustly in Message-Passing Systems*, 1995.

use kvs_zoo::prelude::*;

rules! {
    pub(super) enum Rule {
        /// On: a reply to a query counts only for the attempt that has sent it.
        MatchQueries = ("match-queries", "Match queries", "counted the reply to an earlier query"),
        /// On: an acknowledgment counts only for the attempt that has asked for it.
        MatchAcks = ("match-acks", "Match acknowledgments", "counted an earlier acknowledgment"),
        /// On: the IDs of attempts differ from those before a restart.
        FreshIds = ("fresh-ids", "Fresh IDs", "used the ID of an attempt again after a restart"),
        /// On: a server that replies twice counts once.
        CountOnce = ("count-once", "Count once", "counted a server twice"),
        /// On: a read stores what it has found on a majority.
        WriteBack = ("write-back", "Write back", "answered a read without storing its value"),
        /// On: a replica saves a value before it acknowledges it.
        SyncFirst = ("sync-first", "Sync first", "acknowledged a value that was not on its disk"),
        /// On: a replica keeps the value with the greater tag.
        KeepNewer = ("keep-newer", "Keep the newer value", "replaced a value by an older one"),
        /// On: a server remembers its last tag across a restart.
        SaveTags = ("save-tags", "Save tags", "forgot its last tag"),
    }
}

/// A counter, and the server that has chosen it.
type Tag = (u32, NodeId);
type Tagged = Option<(Tag, Value)>;
/// An incarnation, and a counter.
type AttemptId = (u32, u32);

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum Message {
    Query(Key),
    Found(Tagged),
    Store(Key, Tagged),
    Stored,
}

#[derive(Clone, Debug)]
struct Attempt {
    id: AttemptId,
    request: RequestId,
    key: Key,
    /// The value of a put.
    written: Option<Value>,
    newest: Tagged,
    is_storing: bool,
    voters: Vec<NodeId>,
}

#[derive(Clone, Debug)]
pub(super) struct Abd {
    registers: BTreeMap<Key, Tagged>,
    /// The greatest counter that this server has put into a tag.
    last_tag: u32,
    attempts: u32,
    /// A server works for one client at a time, and gives up on it when the next one comes.
    attempt: Option<Attempt>,
}

type Cx<'a> = Context<'a, Abd>;

impl Process for Abd {
    type Message = (AttemptId, Message);
    type Timer = ();
    type Options = RuleSet<Rule>;

    fn boot(cx: &mut Cx<'_>) -> Self {
        let (registers, mut last_tag): (_, u32) = cx.load().unwrap_or_default();
        if !cx.rule(Rule::SaveTags, last_tag > 0) {
            last_tag = 0;
        }
        Self {
            registers,
            last_tag,
            attempts: 0,
            attempt: None,
        }
    }

    fn on_request(&mut self, Request { id: request, op, .. }: Request, cx: &mut Cx<'_>) {
        let (key, written) = match op {
            KVSOperation::Get(key) => (key, None),
            KVSOperation::Put(key, value) => (key, Some(value)),
            _ => return cx.refuse(request),
        };
        self.attempts += 1;
        let incarnation = if cx.rule(Rule::FreshIds, cx.incarnation() > 0) {
            cx.incarnation()
        } else {
            0
        };
        let id = (incarnation, self.attempts);
        for &server in cx.servers() {
            cx.send(server, (id, Message::Query(key.clone())));
        }
        self.attempt = Some(Attempt {
            id,
            request,
            key,
            written,
            newest: None,
            is_storing: false,
            voters: Vec::new(),
        });
    }

    fn on_message(&mut self, from: NodeId, (id, message): Self::Message, cx: &mut Cx<'_>) {
        match message {
            Message::Query(key) => {
                let found = self.registers.get(&key).cloned().flatten();
                cx.durably().send(from, (id, Message::Found(found)));
            }
            Message::Found(found) => self.on_found(from, id, found, cx),
            Message::Store(key, value) => self.on_store(from, id, key, value, cx),
            Message::Stored => self.on_stored(from, id, cx),
        }
    }
}

impl Abd {
    fn save(&self, cx: &mut Cx<'_>) {
        cx.save(&(&self.registers, self.last_tag));
    }

    fn on_found(&mut self, from: NodeId, id: AttemptId, found: Tagged, cx: &mut Cx<'_>) {
        let Some(attempt) = self.attempt.as_mut().filter(|attempt| !attempt.is_storing) else {
            return;
        };
        if cx.rule(Rule::MatchQueries, id != attempt.id) {
            return;
        }
        if tag_of(&found) > tag_of(&attempt.newest) {
            attempt.newest = found;
        }
        if !attempt.counts_majority_with(from, cx) {
            return;
        }
        if let Some(value) = attempt.written.clone() {
            let newest = tag_of(&attempt.newest).map_or(0, |(counter, _)| counter);
            self.last_tag = self.last_tag.max(newest) + 1;
            attempt.newest = Some(((self.last_tag, cx.me()), value));
        } else if !cx.rule(Rule::WriteBack, true) {
            return self.finish(cx);
        }
        attempt.is_storing = true;
        attempt.voters.clear();
        let store = (attempt.id, Message::Store(attempt.key.clone(), attempt.newest.clone()));
        self.save(cx);
        for &server in cx.servers() {
            cx.durably().send(server, store.clone());
        }
    }

    fn on_store(&mut self, from: NodeId, id: AttemptId, key: Key, value: Tagged, cx: &mut Cx<'_>) {
        let register = self.registers.entry(key).or_default();
        let is_older = tag_of(&value) < tag_of(register);
        if tag_of(&value) != tag_of(register) && !cx.rule(Rule::KeepNewer, is_older) {
            *register = value;
            self.save(cx);
        }
        if cx.rule(Rule::SyncFirst, true) {
            cx.durably().send(from, (id, Message::Stored));
        } else {
            cx.send(from, (id, Message::Stored));
        }
    }

    fn on_stored(&mut self, from: NodeId, id: AttemptId, cx: &mut Cx<'_>) {
        let Some(attempt) = self.attempt.as_mut().filter(|attempt| attempt.is_storing) else {
            return;
        };
        if cx.rule(Rule::MatchAcks, id != attempt.id) {
            return;
        }
        if attempt.counts_majority_with(from, cx) {
            self.finish(cx);
        }
    }

    fn finish(&mut self, cx: &mut Cx<'_>) {
        let Some(Attempt {
            request,
            written,
            newest,
            ..
        }) = self.attempt.take()
        else {
            return;
        };
        let response = match written {
            Some(_) => KVSResponse::PutOk,
            None => KVSResponse::found(newest.map(|(_, value)| value)),
        };
        cx.reply(request, response);
    }
}

impl Attempt {
    /// Counts a reply, and returns whether a majority has replied.
    fn counts_majority_with(&mut self, voter: NodeId, cx: &mut Cx<'_>) -> bool {
        if !cx.rule(Rule::CountOnce, self.voters.contains(&voter)) {
            self.voters.push(voter);
        }
        self.voters.len() > cx.servers().len() / 2
    }
}

fn tag_of(value: &Tagged) -> Option<Tag> {
    value.as_ref().map(|(tag, _)| *tag)
}
