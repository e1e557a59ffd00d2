//! Joins clauses into sentences that are short enough to be read aloud.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::process::NodeId;
use kvs_process::store::ClusterConfig;
use kvs_sim::words::capitalize;

use super::Naming;

/// The most clauses in a sentence.
const CLAUSES_MAX: usize = 3;
/// A clause begins a new sentence if it would give the current one more words than this.
const WORDS_MAX: usize = 20;

/// The words that follow the name of a node.
pub(crate) enum Clause {
    /// The node is the subject: "restarts".
    Own(String),
    /// The subject belongs to the node: "timer fires".
    Possessive(String),
}

impl From<String> for Clause {
    fn from(words: String) -> Self {
        Self::Own(words)
    }
}

impl From<&str> for Clause {
    fn from(words: &str) -> Self {
        Self::Own(words.into())
    }
}

impl Clause {
    pub(super) fn after(&self, name: &str) -> String {
        match self {
            Self::Own(words) => format!("{name} {words}"),
            Self::Possessive(words) => format!("{name}'s {words}"),
        }
    }
}

/// A few sentences under construction.
pub(crate) struct Paragraph<'a> {
    naming: &'a Naming,
    config: &'a ClusterConfig,
    sentences: Vec<String>,
    /// The node that the current sentence is about.
    subject: Option<NodeId>,
    /// The clauses of the current sentence. The first begins with the subject.
    clauses: Vec<String>,
}

impl<'a> Paragraph<'a> {
    pub(super) fn new(naming: &'a Naming, config: &'a ClusterConfig) -> Self {
        Self {
            naming,
            config,
            sentences: Vec::new(),
            subject: None,
            clauses: Vec::new(),
        }
    }

    /// Says that `node` does something, in the current sentence if that is about the same node and has room.
    pub(crate) fn clause(&mut self, node: NodeId, clause: impl Into<Clause>) {
        let clause = clause.into();
        let is_possessive = matches!(clause, Clause::Possessive(_));
        let has_same_subject = self.subject == Some(node) && !is_possessive;
        if let Clause::Own(words) = &clause
            && has_same_subject
            && self.has_room_for(words)
        {
            self.clauses.push(words.clone());
            return;
        }

        // Clients are people, and "it" must have only one node that it can stand for.
        let takes_pronoun = has_same_subject && self.config.is_server(node) && !self.mentions_other_than(node);
        let subject = if takes_pronoun {
            "It"
        } else {
            self.naming.names().name(node)
        };
        self.end_sentence();
        self.clauses.push(clause.after(subject));
        self.subject = (!is_possessive).then_some(node);
    }

    /// Adds whole sentences, with their periods.
    pub(crate) fn sentence(&mut self, text: String) {
        self.end_sentence();
        if !text.is_empty() {
            self.sentences.push(capitalize(text));
        }
    }

    pub(crate) fn finish(mut self) -> String {
        self.end_sentence();
        self.naming.apply(&self.sentences.join(" "))
    }

    fn has_room_for(&self, clause: &str) -> bool {
        let words = self.clauses.join(" ").split(' ').count() + clause.split(' ').count();
        // After "…, because it is stale", another clause would seem to be part of the reason.
        let is_simple = !self
            .clauses
            .iter()
            .any(|clause| prose_contains(clause, ",") || prose_contains(clause, " until "));
        let has_two_verbs = prose_contains(clause, " and then ") || prose_contains(clause, ", and ");
        is_simple && !has_two_verbs && self.clauses.len() < CLAUSES_MAX && words <= WORDS_MAX
    }

    fn mentions_other_than(&self, node: NodeId) -> bool {
        self.clauses
            .iter()
            .flat_map(|clause| clause.split(|character: char| !character.is_alphanumeric()))
            .any(|word| self.naming.names().node(word).is_some_and(|other| other != node))
    }

    fn end_sentence(&mut self) {
        self.subject = None;
        let Some(last) = self.clauses.pop() else { return };
        if self.clauses.is_empty() {
            self.sentences.push(format!("{last}."));
        } else {
            self.sentences.push(format!("{}, and {last}.", self.clauses.join(", ")));
        }
        self.clauses.clear();
    }
}

/// Joins sentences, and leaves out the empty ones.
pub(crate) fn join(sentences: impl IntoIterator<Item = impl AsRef<str>>) -> String {
    let sentences: Vec<_> = sentences.into_iter().collect();
    let mut texts: Vec<&str> = sentences.iter().map(|sentence| sentence.as_ref().trim()).collect();
    texts.retain(|text| !text.is_empty());
    texts.join(" ")
}

/// Whether `pattern` occurs outside of backticks.
fn prose_contains(text: &str, pattern: &str) -> bool {
    text.split('`').step_by(2).any(|prose| prose.contains(pattern))
}
