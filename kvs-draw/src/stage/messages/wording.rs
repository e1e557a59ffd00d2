//! Chooses the text and the color of a message's token.
//!
//! Room on the stage is scarce, so a message offers several wordings, such as `put x=1` and just `x=1`. The caller
//! draws the first one that fits. A token is solid if it carries a value, and hollow otherwise.

use kvs_player::ClientWrite;
use kvs_process::message::{Color, Message};
use kvs_process::model::{KVSOperation, KVSResponse, Key};
use kvs_process::process::NodeId;

use crate::colors::{ELECTION_HUE, GOOD_HUE, Hue, MUTED_HUE};
use crate::stage::shapes::text_width;
use crate::stage::token::Token;
use crate::stage::view::ClusterView;

/// The width of the longest useful wording, in ems.
const WIDTH_MAX_EMS: f64 = 16.0;
/// How many of the latest operations are searched for the one that a response belongs to.
const OPERATIONS_MAX: usize = 60;

pub(in crate::stage) struct Wording<'a> {
    pub(in crate::stage) view: &'a ClusterView<'a>,
}

impl Wording<'_> {
    /// Returns at least one token for a message, from the most detailed to the shortest.
    pub(in crate::stage) fn tokens(&self, message: &Message, receiver: NodeId) -> Vec<Token> {
        let mut tokens = if let Some(request) = message.as_request() {
            self.request_tokens(&request.op, self.view.hue_of(request.id.client.node))
        } else if let Some(response) = message.as_response() {
            // A response doesn't name its key, so look up the request.
            let key = self
                .view
                .player
                .history()
                .latest(self.view.player.now())
                .take(OPERATIONS_MAX)
                .find(|operation| operation.id == response.id)
                .and_then(|operation| operation.op().key());
            vec![self.response_token(key, &response.result)]
        } else {
            self.peer_tokens(message, receiver)
        };
        tokens.retain(|token| fits(&token.words));
        if tokens.is_empty() {
            tokens.push(Token::hollow(message.kind().into(), MUTED_HUE));
        }
        tokens
    }

    fn request_tokens(&self, op: &KVSOperation, hue: Hue) -> Vec<Token> {
        let short = self.view.request_words(op);
        let mut wordings = match op {
            KVSOperation::Put(..) => vec![format!("put {short}")],
            KVSOperation::PutIf(.., version) => vec![format!("put {short} if v{version}")],
            _ => Vec::new(),
        };
        if fits(&short) {
            wordings.push(short);
        } else {
            let first_words: Vec<&str> = short.split(' ').take(2).collect();
            wordings.push(first_words.join(" "));
        }

        let new_token = if op.puts().is_empty() {
            Token::hollow
        } else {
            Token::solid
        };
        wordings.into_iter().map(|words| new_token(words, hue)).collect()
    }

    fn response_token(&self, key: Option<&Key>, result: &KVSResponse) -> Token {
        if result.refusal().is_some() {
            return Token::hollow("refused".into(), MUTED_HUE);
        }
        if result.is_confirmation() {
            return Token::hollow("ok ✓".into(), GOOD_HUE);
        }
        if let KVSResponse::Transaction(answer) = result {
            return Token::hollow(answer.to_string(), MUTED_HUE);
        }
        if let Some(key) = key {
            let mut values = self.view.read_tokens(key, result);
            match values.len() {
                0 => return Token::hollow("no value".into(), MUTED_HUE),
                1 => return values.remove(0),
                _ => {}
            }
        }
        Token::solid(result.to_string(), MUTED_HUE)
    }

    /// Returns alternative labels for a message between servers. If the message's summary is too long, as `Debug`
    /// output often is, the name of its kind is used instead.
    fn peer_tokens(&self, message: &Message, receiver: NodeId) -> Vec<Token> {
        let summary = self.message_summary(message);
        let kind = message.kind();
        if let Some(ClientWrite { write, client }) = self.view.recent_writes.write_in(message, receiver) {
            let value = self.view.write_token(write, *client);
            let words = if fits(&summary) {
                summary
            } else {
                format!("{kind}: {}", value.words)
            };
            return vec![Token::solid(words, value.hue), value];
        }

        let hue = if message.label().look().color == Color::Election {
            ELECTION_HUE
        } else {
            MUTED_HUE
        };
        let mut tokens = Vec::new();
        if fits(&summary) {
            tokens.push(Token::hollow(summary, hue));
        }
        tokens.push(Token::hollow(kind.into(), hue));
        tokens
    }

    /// Returns a message's own brief description. If the scene is about a single key `x`, shortens `x=1` to `1`.
    fn message_summary(&self, message: &Message) -> String {
        let summary = self.view.player.names().replace_debug_ids(&message.label().brief());
        match &self.view.options.key {
            Some(key) => without_key(&summary, key.as_str()),
            None => summary,
        }
    }
}

/// Replaces each `key=value` and `key = value` in a text with just the value.
fn without_key(text: &str, key: &str) -> String {
    let mut words: Vec<&str> = Vec::new();
    for word in text.split(' ') {
        if word == "=" && words.last() == Some(&key) {
            words.pop();
        } else if let Some((name, value)) = word.split_once('=')
            && name == key
        {
            words.push(value);
        } else {
            words.push(word);
        }
    }
    words.join(" ")
}

fn fits(words: &str) -> bool {
    text_width(words, 1.0) < WIDTH_MAX_EMS
}
