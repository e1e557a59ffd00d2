//! Keeps track of the fields that the checker doesn't know.
//!
//! Jepsen lets a test add any field to an operation, so an unknown field is no error by itself. But it may hold a key
//! under another name, and a report should say what it has left out.

use alloc::string::String;
use alloc::vec::Vec;

use super::error::{Error, excerpt};

/// The most names that are kept, apart from one that may be that of a key.
const NAMES_MAX: usize = 10;

/// Names that histories give to their keys, in addition to those that contain "key".
const KEY_SYNONYMS: [&str; 5] = ["k", "obj", "object", "reg", "register"];

/// The names of the unknown fields in the operations of clients.
#[derive(Clone, Default)]
pub(super) struct UnreadFields {
    /// The first names, in order of their appearance.
    names: Vec<String>,
    /// Whether there are more than those in `names`.
    has_more: bool,
    /// The first name that suggests a key.
    likely_key: Option<String>,
}

impl UnreadFields {
    pub(super) fn add(&mut self, name: &str) {
        if self.names.iter().any(|known| known == name) {
            return;
        }
        if self.likely_key.is_none() && suggests_key(name) {
            self.likely_key = Some(name.into());
        }
        if self.names.len() < NAMES_MAX {
            self.names.push(name.into());
        } else {
            self.has_more = true;
        }
    }

    /// Lists the names for a message. Returns None if all fields were read.
    pub(super) fn describe(&self) -> Option<String> {
        let more = if self.has_more { " and more" } else { "" };
        (!self.names.is_empty()).then(|| list_fields(&self.names) + more)
    }

    /// Fails if an unknown field probably holds the keys. Call it for a history in which no key was found, and whose
    /// operations would thus all be judged as if they used the same one.
    pub(super) fn check_keys(&self, expects_keys: bool) -> Result<(), Error> {
        let suspects = match &self.likely_key {
            Some(name) => Some(list_fields(&[name])),
            None if expects_keys => self.describe(),
            None => None,
        };
        let Some(suspects) = suspects else { return Ok(()) };
        Err(Error::general(format!(
            "no operation has a `key`, and the checker doesn't read {suspects}: name the field of the keys `key`, or \
             set the option `keys` to apart if there is only one key"
        )))
    }
}

fn suggests_key(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    name.contains("key") || KEY_SYNONYMS.contains(&name.as_str())
}

/// Formats the names of fields: `` `a`, `b` ``.
pub(super) fn list_fields(names: &[impl AsRef<str>]) -> String {
    let quoted = names
        .iter()
        .take(NAMES_MAX)
        .map(|name| format!("`{}`", excerpt(name.as_ref())));
    quoted.collect::<Vec<_>>().join(", ")
}
