//! Tokens: a value in its writer's color, in a server or on a link.

use kvs_process::model::{KVSOperation, KVSResponse, Key, OperationKind, Value, Version, Write};
use kvs_process::process::NodeId;

use super::Stage;
use super::shapes::{rect, room_in, size_for, text, width_of};
use crate::colors::hue_of_client;
use crate::geometry::{Area, Point};
use crate::markup::{Element, element};
use crate::text::shortened;

/// The smallest font size of a token.
const SIZE_MIN: f64 = 10.5;

/// A few words in a rounded box.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Token {
    pub(super) words: String,
    /// The color's CSS class without `f-`.
    pub(super) hue: &'static str,
    /// Whether the box is filled. Only values are.
    is_solid: bool,
    size: f64,
}

impl Token {
    pub(super) fn solid(words: String, hue: &'static str) -> Self {
        Self { words, hue, is_solid: true, size: 13.0 }
    }

    pub(super) fn hollow(words: String, hue: &'static str) -> Self {
        Self { words, hue, is_solid: false, size: 12.0 }
    }

    /// Returns the token with a font size of at most `size`, and made to fit into a width.
    pub(super) fn fitted(self, width: f64, size: f64) -> Self {
        let size = size_for(&self.words, width - 12.0, (SIZE_MIN, size));
        Self { words: shortened(&self.words, room_in(width - 11.0, size)), size, ..self }
    }

    pub(super) fn area_at(&self, middle: Point) -> Area {
        let height = self.size + 9.0;
        Area::around(middle, (width_of(&self.words, self.size) + 12.0).max(height + 4.0), height)
    }

    pub(super) fn draw(&self, middle: Point) -> Element {
        let (area, form) = (self.area_at(middle), if self.is_solid { "solid" } else { "hollow" });
        element("g")
            .with("class", format!("token {form} f-{}", self.hue))
            .child(rect("body", area, area.height() / 2.0))
            .child(text("", middle, self.size, &self.words))
    }
}

impl Stage<'_> {
    pub(super) fn hue_of(&self, client: NodeId) -> &'static str {
        hue_of_client(self.config, client)
    }

    /// Returns `x=1`, or `1` if the story has only this key.
    pub(super) fn pair(&self, key: &Key, value: &str) -> String {
        if self.direction.key.as_ref() == Some(key) { value.into() } else { format!("{key}={value}") }
    }

    pub(super) fn value_token(&self, key: &Key, value: &Value) -> Token {
        let hue = self.news.writer_of(key, value).map_or("muted", |client| self.hue_of(client));
        Token::solid(self.pair(key, value.as_str()), hue)
    }

    pub(super) fn write_token(&self, write: &Write, client: NodeId) -> Token {
        match &write.value {
            Some(value) => Token::solid(self.pair(&write.key, value.as_str()), self.hue_of(client)),
            None => Token::solid(format!("delete {}", write.key), self.hue_of(client)),
        }
    }

    /// Returns a token for each value that a read of a key finds.
    pub(super) fn tokens_in(&self, key: &Key, response: &KVSResponse) -> Vec<Token> {
        if let KVSResponse::GetAt(versioned) = response {
            let token = self.value_token(key, &versioned.value);
            return vec![Token { words: token.words + &self.version_words(versioned.version), ..token }];
        }
        match response.values() {
            Some(values) => values.iter().map(|value| self.value_token(key, value)).collect(),
            None => vec![Token::solid(self.pair(key, &response.to_string()), "muted")],
        }
    }

    /// Returns ` v2` where clients name versions. Those of transactions are timestamps, which only their protocol
    /// needs.
    pub(super) fn version_words(&self, version: Version) -> String {
        if self.config.takes(OperationKind::ConditionalPut) { format!(" v{version}") } else { String::new() }
    }

    /// Returns `x=1` for a put, and `read x` for a get.
    pub(super) fn request_words(&self, op: &KVSOperation) -> String {
        match op {
            KVSOperation::Put(key, value) | KVSOperation::PutIf(key, value, _) => self.pair(key, value.as_str()),
            KVSOperation::Cas(key, old, new) => format!("{} if {old}", self.pair(key, new.as_str())),
            KVSOperation::Get(key) if self.direction.key.as_ref() == Some(key) => "read".into(),
            KVSOperation::Get(key) => format!("read {key}"),
            _ => op.to_string(),
        }
    }
}
