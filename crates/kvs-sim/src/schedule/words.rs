//! An author's own words for her people and their requests, from the `words` lines of a scene.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::model::KVSOperation;

/// The words that pictures use in place of the plain ones.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AuthorsWords {
    /// The name of a client, and what her card says before she acts.
    pub wishes: Vec<(String, String)>,
    /// A request, and what it is called.
    pub requests: Vec<(KVSOperation, String)>,
}

impl AuthorsWords {
    /// Returns what the card of the client with this name says before she acts.
    pub fn wish_of(&self, name: &str) -> Option<&str> {
        let (_, words) = self.wishes.iter().find(|(client, _)| client == name)?;
        Some(words)
    }

    /// Returns what a request is called, whichever client makes it.
    pub fn of_request(&self, op: &KVSOperation) -> Option<&str> {
        let (_, words) = self.requests.iter().find(|(request, _)| request == op)?;
        Some(words)
    }
}
