//! Chooses what a server's card says: the state that its protocol is about, and what it waits for.

use kvs_player::{term_or_activity, writes_at};
use kvs_process::model::Key;
use kvs_process::process::{NodeId, Server};
use kvs_process::replication::LogCommand;
use kvs_process::status::{Blocked, EntryState, Field, FieldValue, LogEntry, Need, ServerRole, StatusSnapshot, Wait};
use kvs_process::store::{Node, Role};
use kvs_sim::words::{counted, entry_label, field_words, term_words};

use super::card::{Card, Topic};
use super::description::describe_activity;
use crate::colors::{BAD_HUE, GOOD_HUE, Hue, MUTED_HUE, hue_of_term};
use crate::stage::layout::CardSize;
use crate::stage::token::Token;
use crate::stage::view::ClusterView;

/// No card has room for more keys than this, so the others aren't even read.
const KEYS_MAX: usize = 8;
/// No card has room for more entries of the log than this.
const ENTRIES_MAX: usize = 4;

/// One server at the current moment.
pub(super) struct Contents<'a> {
    view: &'a ClusterView<'a>,
    id: NodeId,
    node: &'a Node,
    pub(super) status: Option<StatusSnapshot>,
}

impl<'a> Contents<'a> {
    pub(super) fn new(view: &'a ClusterView<'a>, id: NodeId) -> Self {
        let node: &Node = view.world.node(id);
        let status = if view.world.is_up(id) {
            node.status().snapshot()
        } else {
            None
        };
        Self { view, id, node, status }
    }

    pub(super) fn card(&self, size: CardSize) -> Card {
        let mut card = Card::new(size);
        if self.view.world.is_up(self.id) {
            self.add_role(&mut card);
            self.add_log(&mut card);
            self.add_values(&mut card);
            self.add_fields(&mut card);
            if let Some(activity) = describe_activity(self.view.player, self.id) {
                card.add_one_of(Topic::Activity, &[Token::muted(activity)]);
            }
            self.add_wait(&mut card);
        }
        if let Some(fault) = self.fault() {
            card.add_one_of(Topic::Fault, &[Token::plain(fault, BAD_HUE)]);
        }
        card
    }

    /// Returns the color of the client who wrote the server's value of the latest key. Returns `None` if the server
    /// has no value, or one that its writer has since replaced.
    pub(super) fn hue_of_value(&self) -> Option<Hue> {
        let tokens = self.value_tokens(self.storage()?, self.view.latest_key?);
        tokens.iter().map(|token| token.hue).find(|hue| *hue != MUTED_HUE)
    }

    /// Returns the server if it has values to show.
    fn storage(&self) -> Option<&'a Server> {
        self.node
            .as_server()
            .filter(|server| self.view.world.is_up(self.id) && !server.hides_values())
    }

    fn fault(&self) -> Option<String> {
        let world = self.view.world;
        let offset_ms = world.clock_offset_us(self.id) / 1_000;
        let speed_percent = world.clock_speed(self.id);
        if !world.is_up(self.id) {
            Some("crashed".into())
        } else if world.is_paused(self.id) {
            Some("paused".into())
        } else if offset_ms != 0 {
            let direction = if offset_ms < 0 { "slow" } else { "fast" };
            Some(format!("{} s {direction}", offset_ms.abs() as f64 / 1_000.0))
        } else if speed_percent != 100 {
            Some(format!("clock at {speed_percent}%"))
        } else {
            (world.delay(self.id).as_us() > 0).then(|| "slow".into())
        }
    }

    fn add_role(&self, card: &mut Card) {
        let Some(status) = &self.status else { return };
        let role = status.role.name();
        let is_obvious = match status.role {
            ServerRole::Replica => !self.view.config.has_role(Role::Acceptor),
            ServerRole::Acceptor | ServerRole::Proxy | ServerRole::ViewService => true,
            _ => self.view.config.servers == 1,
        };

        let hue = status.term.map_or(MUTED_HUE, hue_of_term);
        let mut wordings = Vec::new();
        if let Some(term) = status.term.map(term_words) {
            wordings.push(Token::plain(
                if is_obvious { term } else { format!("{role}, {term}") },
                hue,
            ));
        }
        if status.role == ServerRole::ViewService {
            wordings.extend(term_or_activity(status).map(Token::muted));
        }
        if !is_obvious {
            wordings.push(Token::plain(role.into(), hue));
        }
        let topic = match status.role {
            ServerRole::PreCandidate | ServerRole::Candidate => Topic::Candidacy,
            _ => Topic::Role,
        };
        if !wordings.is_empty() {
            card.add_one_of(topic, &wordings);
        }
    }

    fn add_log(&self, card: &mut Card) {
        let Some(status) = &self.status else { return };
        let Some(last) = status.log.last() else { return };
        let newest = &status.log[status.log.len().saturating_sub(ENTRIES_MAX)..];
        let tokens: Vec<Token> = newest.iter().map(|entry| self.entry_token(entry)).collect();

        let mut wordings: Vec<Vec<Token>> = (0..tokens.len()).map(|first| tokens[first..].to_vec()).collect();
        // Old entries aren't worth a smaller font.
        wordings.retain(|entries| entries.len() <= 2 || card.has_room_for(entries));
        let mut number_only = self.entry_token(last);
        number_only.words = format!("slot {}", last.index);
        wordings.push(vec![number_only]);
        card.add(Topic::Log, wordings);
    }

    /// Returns a token such as `3: milk`, which is outlined until the server knows that the entry is committed.
    fn entry_token(&self, entry: &LogEntry) -> Token {
        let (words, hue) = match entry.command.as_ref().map(LogCommand::requests) {
            Some([request]) => (
                self.view.request_words(&request.op),
                self.view.hue_of(request.id.client.node),
            ),
            _ => (entry_label(entry, self.view.player.names()), MUTED_HUE),
        };
        let new_token = if entry.state >= EntryState::Chosen {
            Token::solid
        } else {
            Token::hollow
        };
        new_token(format!("{}: {words}", entry.index), hue).square()
    }

    fn add_values(&self, card: &mut Card) {
        let Some(server) = self.storage() else { return };
        let mut keys = server.storage().keys();
        for deleted in server.status().tombstones {
            if !keys.contains(deleted) {
                keys.push(deleted.clone());
            }
        }
        if keys.is_empty() {
            return;
        }
        // The keys that the reader cares about are the last to be left out.
        keys.sort_by_key(|key| !self.view.options.is_main_key(key) && Some(key) != self.view.latest_key);

        let mut tokens = Vec::new();
        for key in keys.iter().take(KEYS_MAX) {
            tokens.extend(self.value_tokens(server, key));
        }
        let total = tokens.len() + keys.len().saturating_sub(KEYS_MAX);

        let mut wordings = shortenings(&tokens, total);
        if self.view.config.sharding.is_some() && total == keys.len() {
            // Which keys a shard has matters more than their values.
            let names: Vec<Token> = keys
                .iter()
                .take(KEYS_MAX)
                .map(|key| self.key_token(server, key))
                .collect();
            wordings.truncate(1);
            wordings.extend(shortenings(&names, keys.len()));
        }
        let summary = if total > keys.len() && keys.len() == 1 {
            counted(total, "value")
        } else {
            counted(keys.len(), "key")
        };
        wordings.push(vec![Token::muted(summary)]);
        card.add(Topic::Values, wordings);
    }

    /// Returns a token with only the name of a stored key, in the color of its value.
    fn key_token(&self, server: &Server, key: &Key) -> Token {
        let mut token = self.value_tokens(server, key).remove(0);
        token.words = key.to_string();
        token
    }

    /// Returns a token for each value of a stored key, or one that says why it has none.
    fn value_tokens(&self, server: &Server, key: &Key) -> Vec<Token> {
        let mut tokens = match server.siblings() {
            Some(siblings) => siblings
                .iter()
                .filter(|(sibling_key, _)| *sibling_key == key)
                .map(|(_, value)| self.view.value_token(key, value))
                .collect(),
            None => self.view.read_tokens(key, &server.read(key)),
        };
        if tokens.is_empty() {
            let words = if server.held_back(key).is_some() {
                format!("{key} held back")
            } else if self.view.config.workload().object().is_some() {
                "empty".into()
            } else {
                format!("{key} deleted")
            };
            tokens.push(Token::hollow(words, MUTED_HUE));
        }
        tokens
    }

    /// Adds the fields that the author has asked for or, if there are none, a vector clock.
    fn add_fields(&self, card: &mut Card) {
        let offered = self.node.status().into_fields();
        let find = |word: &str| offered.iter().find(|field| field.is_named(word)).cloned();
        let wanted = &self.view.options.card_fields;
        for field in wanted.iter().filter_map(|word| find(word)) {
            self.add_field(Topic::Field, field, card);
        }
        if wanted.is_empty()
            && let Some(clock) = find("clock").or_else(|| self.clock_of_value())
        {
            self.add_field(Topic::Clock, clock, card);
        }
    }

    fn add_field(&self, topic: Topic, field: Field, card: &mut Card) {
        let Some(value) = field.value else { return };
        let hue = match value {
            FieldValue::Term(term) => hue_of_term(term),
            _ => MUTED_HUE,
        };
        // Each word is a token, so that a long value can take several rows.
        let mut tokens = vec![Token::muted(format!("{}:", field.name))];
        let words = field_words(&value, self.view.player.names());
        tokens.extend(words.split(' ').map(|word| Token::plain(word.into(), hue)));
        let without_name = tokens[1..].to_vec();
        card.add(topic, vec![tokens, without_name]);
    }

    /// Returns the vector clock of the latest key's value, with a count for each server of this shard.
    fn clock_of_value(&self) -> Option<Field> {
        let clock = self.storage()?.storage().entry(self.view.latest_key?).context;
        let config = self.view.config;
        let replicas = config.server_ids().filter(|other| {
            config.shard_index(*other) == config.shard_index(self.id) && config.proxy() != Some(*other)
        });
        let counts: Vec<String> = replicas.map(|replica| writes_at(&clock, replica).to_string()).collect();
        let has_writes = counts.iter().any(|count| count != "0");
        has_writes.then(|| Field::text("clock", Some(format!("[{}]", counts.join(",")))))
    }

    /// Adds the first wait that holds up a request, with a box for each server that could answer.
    fn add_wait(&self, card: &mut Card) {
        let Node::Server(server) = self.node else { return };
        let waits = server.waits(self.id);
        let Some(wait) = waits.iter().find(|wait| wait.blocked != Blocked::Requests(Vec::new())) else {
            return;
        };

        let needed = match &wait.need {
            Need::Answers(needed) => needed,
            Need::Other(what) => {
                let wordings = [format!("needs {what}"), format!("waits to {}", wait.goal)];
                return card.add_one_of(Topic::Activity, &wordings.map(Token::muted));
            }
        };
        let with_boxes = |has_names| {
            let mut tokens = vec![Token::muted(format!("needs {needed}"))];
            tokens.extend(wait.among.iter().map(|other| self.answer_box(wait, *other, has_names)));
            tokens
        };
        let count = Token::muted(format!("needs {needed}, has {}", wait.answered.len()));
        let missing = needed.saturating_sub(wait.answered.len());
        let progress = Token::muted(format!("{missing} more to {}", wait.goal));
        card.add_one_of(Topic::Goal, &[Token::muted(format!("to {}", wait.goal))]);
        card.add(
            Topic::Wait,
            vec![with_boxes(true), with_boxes(false), vec![progress], vec![count]],
        );
    }

    /// Returns a box that says whether `other` has answered, may still answer, or can't.
    fn answer_box(&self, wait: &Wait, other: NodeId, has_name: bool) -> Token {
        let world = self.view.world;
        let name = if has_name { initial(self.view.name(other)) } else { "" };
        let token = if wait.answered.contains(&other) {
            Token::solid(format!("{name}✓"), GOOD_HUE)
        } else if !world.is_up(other) || world.is_cut(self.id, other) || world.is_cut(other, self.id) {
            Token::hollow(format!("{name}✕"), BAD_HUE)
        } else {
            Token::hollow(name.into(), MUTED_HUE)
        };
        token.square()
    }
}

/// Returns ever shorter starts of a list of `total` items, each followed by how many it leaves out.
fn shortenings(tokens: &[Token], total: usize) -> Vec<Vec<Token>> {
    let mut wordings = Vec::new();
    for shown in (1..=tokens.len().min(KEYS_MAX)).rev() {
        let mut wording = tokens[..shown].to_vec();
        if shown < total {
            wording.push(Token::muted(format!("+{}", total - shown)));
        }
        wordings.push(wording);
    }
    wordings
}

/// Shortens `Acceptor2` to `2`, and `Tokyo` to `T`.
fn initial(name: &str) -> &str {
    let number = name.matches(|character: char| character.is_ascii_digit()).next_back();
    number
        .or_else(|| name.matches(char::is_alphabetic).next())
        .unwrap_or_default()
}
