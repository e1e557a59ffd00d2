//! The configuration of a stress run, read from a JSON file. The parser reports all mistakes at once, each with its
//! path.

use std::fmt;
use std::ops::RangeInclusive;

use kvs_process::data::SortedSet;
use kvs_process::model::Key;
use kvs_process::options::{OptionKind, OptionValue};
use kvs_process::random::Probability;
use kvs_process::time::Span;
use serde::de::{Error, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};
use serde_json::{Map, Value as Json};

/// The configuration of a stress run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StressConfig {
    /// How long the clients keep starting new operations.
    pub duration: Span,
    /// The probability that the server drops a reply.
    pub server_packet_loss: Probability,
    /// The maximum number of retries of a client.
    pub max_retries: u32,
    /// The clients.
    pub clients: Vec<StressClient>,
}

/// The configuration of one client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StressClient {
    /// The client's name.
    pub name: String,
    /// The keys that it uses.
    pub keys: Vec<Key>,
    /// The probability that the client drops a request before sending it.
    pub packet_loss: Probability,
    /// The pause after a successful operation.
    pub success_sleep: Span,
    /// The pause after a failed operation and before a retry.
    pub error_sleep: Span,
}

/// A mistake in a configuration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfigError {
    /// The path of the wrong value, such as `clients[0].keys[2]`; empty for the whole file.
    pub path: String,
    /// The error message.
    pub message: String,
}

impl fmt::Display for ConfigError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { path, message } = self;
        if path.is_empty() {
            f.write_str(message)
        } else {
            write!(f, "{path}: {message}")
        }
    }
}

const SECONDS_MAX: u64 = 24 * 3_600;
const RETRIES_MAX: u64 = 1_000;
const CLIENTS_MAX: usize = 64;
const KEYS_MAX: usize = 1_000;
const NAME_MAX: usize = 40;
const SLEEP_MAX_MS: u64 = 60_000;

impl StressConfig {
    /// Parses a configuration. On error, returns all mistakes in the order of the fields.
    pub fn parse(text: &str) -> Result<Self, Vec<ConfigError>> {
        let invalid_json = |error| {
            Vec::from([ConfigError {
                path: String::new(),
                message: format!("invalid JSON: {error}"),
            }])
        };
        serde_json::from_str::<NoDuplicateFields>(text).map_err(invalid_json)?;
        let json: Json = serde_json::from_str(text).map_err(invalid_json)?;

        let mut reader = ConfigReader::default();
        let config = reader.config(&json);
        match config {
            Some(config) if reader.mistakes.is_empty() => Ok(config),
            _ => Err(reader.mistakes),
        }
    }
}

/// A marker type for validating JSON: deserializing into it fails if any object has the same field twice. On its own,
/// `serde_json` would silently keep the last value.
struct NoDuplicateFields;

impl<'de> Deserialize<'de> for NoDuplicateFields {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(Self)
    }
}

impl<'de> Visitor<'de> for NoDuplicateFields {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("JSON")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut fields: A) -> Result<Self, A::Error> {
        let mut names = SortedSet::new();
        while let Some((name, Self)) = fields.next_entry::<String, Self>()? {
            if names.contains(&name) {
                return Err(A::Error::custom(format_args!("`{name}` is given twice")));
            }
            names.insert(name);
        }
        Ok(self)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Self, A::Error> {
        while let Some(Self) = list.next_element()? {}
        Ok(self)
    }

    fn visit_bool<E>(self, _: bool) -> Result<Self, E> {
        Ok(self)
    }

    fn visit_i64<E>(self, _: i64) -> Result<Self, E> {
        Ok(self)
    }

    fn visit_u64<E>(self, _: u64) -> Result<Self, E> {
        Ok(self)
    }

    fn visit_f64<E>(self, _: f64) -> Result<Self, E> {
        Ok(self)
    }

    fn visit_str<E>(self, _: &str) -> Result<Self, E> {
        Ok(self)
    }

    fn visit_unit<E>(self) -> Result<Self, E> {
        Ok(self)
    }
}

/// Reads the parts of a configuration. A method that finds a mistake records it and returns `None`. Callers read all
/// their fields before they apply `?`, so that one mistake doesn't hide the others.
#[derive(Default)]
struct ConfigReader {
    mistakes: Vec<ConfigError>,
}

impl ConfigReader {
    /// Records a mistake, and returns `None` for the caller to pass on.
    fn reject<T>(&mut self, path: &str, message: impl Into<String>) -> Option<T> {
        self.mistakes.push(ConfigError {
            path: path.into(),
            message: message.into(),
        });
        None
    }

    fn config(&mut self, json: &Json) -> Option<StressConfig> {
        const FIELDS: [&str; 4] = [
            "test_duration_seconds",
            "server_packet_loss_rate",
            "max_retries_server_packet_loss",
            "clients",
        ];
        let fields = self.object("", json, &FIELDS)?;
        let duration = self.number(fields, "", "test_duration_seconds", 1..=SECONDS_MAX);
        let server_packet_loss = self.percent(fields, "", "server_packet_loss_rate");
        let max_retries = self.number(fields, "", "max_retries_server_packet_loss", 0..=RETRIES_MAX);
        let clients = self.clients(fields);

        Some(StressConfig {
            duration: Span::from_secs(duration?),
            server_packet_loss: server_packet_loss?,
            max_retries: u32::try_from(max_retries?).ok()?,
            clients: clients?,
        })
    }

    fn clients(&mut self, fields: &Map<String, Json>) -> Option<Vec<StressClient>> {
        let list = self.list(fields, "", "clients", CLIENTS_MAX)?;
        let mut names = SortedSet::new();
        let mut clients = Vec::new();
        for (index, json) in list.iter().enumerate() {
            let path = format!("clients[{index}]");
            let client = self.client(&path, json);
            if let Some(name) = json.get("name").and_then(Json::as_str)
                && !names.insert(name)
            {
                self.reject::<()>(
                    &format!("{path}.name"),
                    format!("another client already has the name {name:?}"),
                );
            }
            clients.push(client);
        }
        clients.into_iter().collect()
    }

    fn client(&mut self, path: &str, json: &Json) -> Option<StressClient> {
        const FIELDS: [&str; 5] = [
            "name",
            "keys",
            "client_packet_loss_rate",
            "success_sleep_ms",
            "error_sleep_ms",
        ];
        let fields = self.object(path, json, &FIELDS)?;
        let name = self.name(fields, path);
        let keys = self.keys(fields, path);
        let packet_loss = self.percent(fields, path, "client_packet_loss_rate");
        let success_sleep = self.number(fields, path, "success_sleep_ms", 0..=SLEEP_MAX_MS);
        let error_sleep = self.number(fields, path, "error_sleep_ms", 0..=SLEEP_MAX_MS);

        Some(StressClient {
            name: name?,
            keys: keys?,
            packet_loss: packet_loss?,
            success_sleep: Span::from_ms(success_sleep?),
            error_sleep: Span::from_ms(error_sleep?),
        })
    }

    fn name(&mut self, fields: &Map<String, Json>, path: &str) -> Option<String> {
        let at = field_path(path, "name");
        match self.field(fields, path, "name")? {
            Json::String(name) if (1..=NAME_MAX).contains(&name.chars().count()) => Some(name.clone()),
            Json::String(_) => self.reject(&at, format!("a name must have 1 to {NAME_MAX} characters")),
            other => self.reject(&at, format!("expected a name, not {}", describe(other))),
        }
    }

    fn keys(&mut self, fields: &Map<String, Json>, path: &str) -> Option<Vec<Key>> {
        let list = self.list(fields, path, "keys", KEYS_MAX)?;
        let mut keys = Vec::new();
        for (index, json) in list.iter().enumerate() {
            let at = format!("{}[{index}]", field_path(path, "keys"));
            keys.push(match json {
                Json::String(text) => match Key::new(text) {
                    Ok(key) if keys.contains(&Some(key.clone())) => {
                        self.reject(&at, format!("{text:?} is listed twice"))
                    }
                    Ok(key) => Some(key),
                    Err(error) => self.reject(&at, error.to_string()),
                },
                other => self.reject(&at, format!("expected a key, not {}", describe(other))),
            });
        }
        keys.into_iter().collect()
    }

    /// Returns the fields of an object. Each unknown field is reported as a mistake.
    fn object<'a>(&mut self, path: &str, json: &'a Json, known: &[&str]) -> Option<&'a Map<String, Json>> {
        let Json::Object(fields) = json else {
            return self.reject(
                path,
                format!("expected an object with {}, not {}", known.join(", "), describe(json)),
            );
        };
        for name in fields.keys().filter(|name| !known.contains(&name.as_str())) {
            self.reject::<()>(
                &field_path(path, name),
                format!("unknown field: expected one of {}", known.join(", ")),
            );
        }
        Some(fields)
    }

    fn field<'a>(&mut self, fields: &'a Map<String, Json>, path: &str, name: &str) -> Option<&'a Json> {
        match fields.get(name) {
            Some(json) => Some(json),
            None => self.reject(&field_path(path, name), "this field is missing"),
        }
    }

    fn list<'a>(
        &mut self,
        fields: &'a Map<String, Json>,
        path: &str,
        name: &str,
        max_items: usize,
    ) -> Option<&'a Vec<Json>> {
        let at = field_path(path, name);
        match self.field(fields, path, name)? {
            Json::Array(list) if (1..=max_items).contains(&list.len()) => Some(list),
            Json::Array(list) => self.reject(&at, format!("expected 1 to {max_items} items, not {}", list.len())),
            other => self.reject(&at, format!("expected a list, not {}", describe(other))),
        }
    }

    fn number(
        &mut self,
        fields: &Map<String, Json>,
        path: &str,
        name: &str,
        range: RangeInclusive<u64>,
    ) -> Option<u64> {
        let json = self.field(fields, path, name)?;
        if let Some(number) = json.as_u64()
            && range.contains(&number)
        {
            return Some(number);
        }
        let message = format!(
            "expected a whole number from {} to {}, not {}",
            range.start(),
            range.end(),
            describe(json)
        );
        self.reject(&field_path(path, name), message)
    }

    /// Reads a rate in percent: `2.0` means 2 %.
    fn percent(&mut self, fields: &Map<String, Json>, path: &str, name: &str) -> Option<Probability> {
        let json = self.field(fields, path, name)?;
        if json.is_number()
            && let Some(OptionValue::Percent(probability)) = OptionKind::Percent.parse(&format!("{json}%"))
        {
            return Some(probability);
        }
        let message = format!(
            "expected a rate in percent, from 0 to 100, with at most 4 decimals, not {}",
            describe(json)
        );
        self.reject(&field_path(path, name), message)
    }
}

fn field_path(path: &str, name: &str) -> String {
    if path.is_empty() {
        name.into()
    } else {
        format!("{path}.{name}")
    }
}

/// Formats a JSON value for an error message. A scalar is cut off after 40 characters, and anything else is shown as "a
/// list" or "an object".
fn describe(json: &Json) -> String {
    const CHARS_MAX: usize = 40;
    match json {
        Json::Array(_) => "a list".into(),
        Json::Object(_) => "an object".into(),
        other => {
            let text = other.to_string();
            if text.chars().count() > CHARS_MAX {
                text.chars().take(CHARS_MAX).chain(['…']).collect()
            } else {
                text
            }
        }
    }
}
