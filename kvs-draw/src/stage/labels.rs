//! The methods of [`Stage`] that choose the text and the color of a message's token, the rounded label that travels
//! along a link.
//!
//! Room on the stage is scarce, so a message offers several wordings, such as `put x=1` and just `x=1`. The caller
//! draws the first one that fits. A token is solid if it carries a value, and hollow otherwise.

use kvs_process::message::{Color, Message};
use kvs_process::model::{KVSOperation, KVSResponse, Key};
use kvs_process::process::NodeId;

use super::Stage;
use super::shapes::text_width;
use super::tokens::StageToken;
use crate::colors::{ELECTION_HUE, GOOD_HUE, MUTED_HUE};
use crate::player::ClientWrite;

/// The maximum width of a message's label, in pixels. Longer texts are shortened.
const WIDTH_MAX: f64 = 200.0;
/// The font size of a message's label.
const FONT_SIZE: f64 = 12.5;
/// How many of the latest operations are searched for the one that a response belongs to.
const OPERATIONS_MAX: usize = 60;

impl Stage<'_> {
    /// Returns the color of a message. A message that carries a client's request or write has that client's color.
    pub(super) fn hue_of_message(&self, message: &Message, receiver: NodeId) -> &'static str {
        self.tokens_of_message(message, receiver)
            .first()
            .map_or(MUTED_HUE, |token| token.hue)
    }

    /// Returns alternative labels for a message, from the most detailed to the shortest.
    pub(super) fn tokens_of_message(&self, message: &Message, receiver: NodeId) -> Vec<StageToken> {
        let tokens = if let Some(request) = message.as_request() {
            self.request_tokens(&request.op, self.hue_of(request.id.client.node))
        } else if let Some(response) = message.as_response() {
            // A response doesn't name its key, so look up the request.
            let key = self
                .player
                .history()
                .latest(self.player.now())
                .take(OPERATIONS_MAX)
                .find(|operation| operation.id == response.id)
                .and_then(|operation| operation.op().key());
            vec![self.response_token(key, &response.result)]
        } else {
            self.peer_tokens(message, receiver)
        };
        tokens
            .into_iter()
            .map(|token| token.fitted(WIDTH_MAX, FONT_SIZE))
            .collect()
    }

    fn request_tokens(&self, op: &KVSOperation, hue: &'static str) -> Vec<StageToken> {
        let short = self.request_words(op);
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
            StageToken::hollow
        } else {
            StageToken::solid
        };
        wordings.into_iter().map(|words| new_token(words, hue)).collect()
    }

    fn response_token(&self, key: Option<&Key>, result: &KVSResponse) -> StageToken {
        if result.refusal().is_some() {
            return StageToken::hollow("refused".into(), MUTED_HUE);
        }
        if result.is_confirmation() {
            return StageToken::hollow("ok ✓".into(), GOOD_HUE);
        }
        if let KVSResponse::Transaction(answer) = result {
            return StageToken::hollow(answer.to_string(), MUTED_HUE);
        }
        if let Some(key) = key {
            let mut values = self.read_tokens(key, result);
            match values.len() {
                0 => return StageToken::hollow("no value".into(), MUTED_HUE),
                1 => return values.remove(0),
                _ => {}
            }
        }
        StageToken::solid(result.to_string(), MUTED_HUE)
    }

    /// Returns alternative labels for a message between servers. If the message's summary is too long, as `Debug`
    /// output often is, the name of its kind is used instead.
    fn peer_tokens(&self, message: &Message, receiver: NodeId) -> Vec<StageToken> {
        let summary = self.message_summary(message);
        let kind = message.kind();
        if let Some(ClientWrite { write, client }) = self.recent_writes.write_in(message, receiver) {
            let value = self.write_token(write, *client);
            let words = if fits(&summary) {
                summary
            } else {
                format!("{kind}: {}", value.words)
            };
            return vec![StageToken::solid(words, value.hue), value];
        }

        let hue = if message.label().look().color == Color::Election {
            ELECTION_HUE
        } else {
            MUTED_HUE
        };
        let mut tokens = Vec::new();
        if fits(&summary) {
            tokens.push(StageToken::hollow(summary, hue));
        }
        tokens.push(StageToken::hollow(kind.into(), hue));
        tokens
    }

    /// Returns a message's own brief description. If the scene is about a single key `x`, shortens `x=1` to `1`.
    fn message_summary(&self, message: &Message) -> String {
        let summary = self.player.names().replace_debug_ids(&message.label().brief());
        match &self.options.key {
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
    text_width(words, FONT_SIZE) < WIDTH_MAX
}
