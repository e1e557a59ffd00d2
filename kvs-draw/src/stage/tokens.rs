//! Tokens: the rounded labels, such as `x=1`, that sit inside servers and travel along links.
//!
//! A value's token has the color of the client who wrote it, so the reader can watch a write spread through the
//! cluster. Besides [`StageToken`], this file has the methods of [`Stage`] that put values and requests into words for
//! it. All lengths are in pixels.

use kvs_process::model::{KVSOperation, KVSResponse, Key, OperationKind, Value, Version, Write};
use kvs_process::process::NodeId;

use super::Stage;
use super::shapes::{ems_in, fitting_size, rect, text, text_width};
use crate::colors::{MUTED_HUE, hue_of_client};
use crate::geometry::{Area, Point};
use crate::markup::{Element, element};
use crate::text::shortened;

const SOLID_FONT_SIZE: f64 = 13.0;
const HOLLOW_FONT_SIZE: f64 = 12.0;
const FONT_SIZE_MIN: f64 = 10.5;
/// The space on each side of the text.
const PADDING_X: f64 = 6.0;
const PADDING_Y: f64 = 4.5;
/// The minimum space on each side of the text. If the text doesn't leave this much even in the smallest font, it is
/// shortened.
const PADDING_X_MIN: f64 = 5.5;
/// A token is at least this much wider than it is high.
const EXTRA_WIDTH_MIN: f64 = 4.0;

/// A few words in a rounded box.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct StageToken {
    pub(super) words: String,
    /// The name of the color. Its CSS class is `f-{hue}`.
    pub(super) hue: &'static str,
    /// Whether the box is filled, which marks a token that carries a value.
    is_solid: bool,
    font_size: f64,
}

impl StageToken {
    pub(super) fn solid(words: String, hue: &'static str) -> Self {
        Self {
            words,
            hue,
            is_solid: true,
            font_size: SOLID_FONT_SIZE,
        }
    }

    pub(super) fn hollow(words: String, hue: &'static str) -> Self {
        Self {
            words,
            hue,
            is_solid: false,
            font_size: HOLLOW_FONT_SIZE,
        }
    }

    /// Fits the token into a width, first by shrinking its font and then by shortening its text.
    pub(super) fn fitted(self, width: f64, font_size_max: f64) -> Self {
        let font_size = fitting_size(&self.words, width - 2.0 * PADDING_X, FONT_SIZE_MIN..=font_size_max);
        let words = shortened(&self.words, ems_in(width - 2.0 * PADDING_X_MIN, font_size));
        Self {
            words,
            font_size,
            ..self
        }
    }

    pub(super) fn area_at(&self, middle: Point) -> Area {
        let width = text_width(&self.words, self.font_size) + 2.0 * PADDING_X;
        let height = self.font_size + 2.0 * PADDING_Y;
        Area::around(middle, width.max(height + EXTRA_WIDTH_MIN), height)
    }

    pub(super) fn draw(&self, middle: Point) -> Element {
        let area = self.area_at(middle);
        let fill = if self.is_solid { "solid" } else { "hollow" };
        element("g")
            .with("class", format!("token {fill} f-{}", self.hue))
            .child(rect("body", area, area.height() / 2.0))
            .child(text("", middle, self.font_size, &self.words))
    }
}

impl Stage<'_> {
    pub(super) fn hue_of(&self, client: NodeId) -> &'static str {
        hue_of_client(self.config, client)
    }

    /// Formats an entry as `x=1`, or just as `1` if `x` is the key that the scene is about.
    fn entry_words(&self, key: &Key, value: &str) -> String {
        if self.options.is_main_key(key) {
            value.into()
        } else {
            format!("{key}={value}")
        }
    }

    /// Returns a token that shows a value in the color of the client who wrote it. The token is gray if that client is
    /// unknown or has since replaced the value.
    pub(super) fn value_token(&self, key: &Key, value: &Value) -> StageToken {
        let hue = self
            .recent_writes
            .writer_of(key, value)
            .map_or(MUTED_HUE, |client| self.hue_of(client));
        StageToken::solid(self.entry_words(key, value.as_str()), hue)
    }

    pub(super) fn write_token(&self, write: &Write, client: NodeId) -> StageToken {
        match &write.value {
            Some(value) => StageToken::solid(self.entry_words(&write.key, value.as_str()), self.hue_of(client)),
            None => StageToken::solid(format!("delete {}", write.key), self.hue_of(client)),
        }
    }

    /// Returns a token for each value that a read of a key finds.
    pub(super) fn read_tokens(&self, key: &Key, response: &KVSResponse) -> Vec<StageToken> {
        if let KVSResponse::GetAt(versioned) = response {
            let token = self.value_token(key, &versioned.value);
            return vec![StageToken {
                words: token.words + &self.version_suffix(versioned.version),
                ..token
            }];
        }
        match response.values() {
            Some(values) => values.iter().map(|value| self.value_token(key, value)).collect(),
            None => vec![StageToken::solid(
                self.entry_words(key, &response.to_string()),
                MUTED_HUE,
            )],
        }
    }

    /// Returns a suffix such as ` v2` if the store has conditional puts, for which clients need the version. Other
    /// stores get no suffix, because their versions are internal, such as the timestamps of transactions.
    pub(super) fn version_suffix(&self, version: Version) -> String {
        if self.config.supports(OperationKind::ConditionalPut) {
            format!(" v{version}")
        } else {
            String::new()
        }
    }

    /// Describes a request briefly, such as `x=1` for a put and `read x` for a get.
    pub(super) fn request_words(&self, op: &KVSOperation) -> String {
        match op {
            KVSOperation::Put(key, value) | KVSOperation::PutIf(key, value, _) => self.entry_words(key, value.as_str()),
            KVSOperation::Cas(key, old, new) => format!("{} if {old}", self.entry_words(key, new.as_str())),
            KVSOperation::Get(key) if self.options.is_main_key(key) => "read".into(),
            KVSOperation::Get(key) => format!("read {key}"),
            _ => op.to_string(),
        }
    }
}
