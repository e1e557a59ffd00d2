//! The words that an author has typed about the servers' cards, and the choices that they stand for.

use kvs_process::model::Key;
use kvs_process::store::{ClusterConfig, Names};
use kvs_sim::schedule::CardChoices;

/// One of the lists of [`CardChoices`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CardList {
    /// The servers that come first.
    Order,
    /// The fields on the cards.
    Fields,
    /// The keys on the cards.
    Keys,
}

impl CardList {
    /// All lists, in the order of the form.
    pub const ALL: [Self; 3] = [Self::Order, Self::Fields, Self::Keys];

    /// Returns the word that stands for the list in the browser's storage.
    pub fn name(self) -> &'static str {
        match self {
            Self::Order => "order",
            Self::Fields => "fields",
            Self::Keys => "keys",
        }
    }

    /// Returns the words that the list accepts. Any word can be a key, so there are none for those.
    pub fn known_words(self, config: &ClusterConfig) -> Vec<String> {
        let names = Names::new(config);
        match self {
            Self::Order => config.server_ids().map(|server| names.name(server).into()).collect(),
            Self::Fields => CardChoices::known_fields(config),
            Self::Keys => Vec::new(),
        }
    }

    /// Sets the list to the words of `text`, and returns those that it doesn't accept.
    pub fn set<'a>(self, text: &'a str, cards: &mut CardChoices, config: &ClusterConfig) -> Vec<&'a str> {
        let known = self.known_words(config);
        let mut chosen = Vec::new();
        let mut keys = Vec::new();
        let mut refused = Vec::new();
        for word in text.split([' ', ',']).filter(|word| !word.is_empty()) {
            match (self, known.iter().find(|known| known.eq_ignore_ascii_case(word))) {
                (Self::Keys, _) if let Ok(key) = Key::new(word) => keys.push(key),
                (_, Some(known)) => chosen.push(known.clone()),
                (_, None) => refused.push(word),
            }
        }
        match self {
            Self::Order => cards.order = chosen,
            Self::Fields => cards.fields = chosen,
            Self::Keys => cards.keys = keys,
        }
        refused
    }
}
