//! The part of a run before a caption: what the store has said about itself, and what its logs have held.

use std::collections::BTreeSet;

use kvs_process::message::{Message, RoundContext};
use kvs_process::process::NodeId;
use kvs_process::store::Names;
use kvs_sim::TraceEvent;
use kvs_sim::world::World;

use super::parts;
use super::stretch::Step;
use crate::rounds::facts::waits;

/// A log entry on a server: its index, its command, and its term.
pub(super) type Vote = (NodeId, u64, String, String);

#[derive(Default)]
pub(super) struct Past {
    /// The decisions of each node.
    pub marks: BTreeSet<(NodeId, &'static str)>,
    pub votes: BTreeSet<Vote>,
    /// The store's own sentences about its messages, timers and waits. A star stands for the receivers of a message.
    sentences: BTreeSet<String>,
    /// Those that only apply to a read.
    sentences_of_reads: BTreeSet<String>,
}

impl Past {
    pub(super) fn add_event(&mut self, event: &TraceEvent, names: &Names) {
        match event {
            TraceEvent::Marked { node, mark, .. } => {
                self.marks.insert((*node, mark.0));
            }
            TraceEvent::Fired { node, timer } => {
                let label = timer.label();
                add_sentences(&mut self.sentences, label.reason, names);
                add_sentences(&mut self.sentences, &format!("{} {label}.", names.name(*node)), names);
            }
            TraceEvent::Sent { from, to, message, .. } | TraceEvent::Lost { from, to, message, .. } => {
                self.add_message(*from, *to, message, names);
            }
            _ => {}
        }
    }

    pub(super) fn add_steps(&mut self, steps: &[Step], names: &Names) {
        for step in steps {
            step.events.iter().for_each(|event| self.add_event(event, names));
            self.add_state(&step.world, names);
        }
    }

    fn add_state(&mut self, world: &World, names: &Names) {
        for node in world.node_ids() {
            for wait in waits(world, node) {
                add_sentences(&mut self.sentences, wait.reason, names);
            }
            for entry in world.node(node).status().log.into_iter().flatten() {
                if let (Some(command), Some(term)) = (&entry.command, entry.term) {
                    self.votes.insert((node, entry.index, command.brief(), term.number()));
                }
            }
        }
    }

    pub(super) fn add_message(&mut self, from: NodeId, to: NodeId, message: &Message, names: &Names) {
        if let Some(refusal) = message.as_response().and_then(|response| response.result.refusal()) {
            add_sentences(&mut self.sentences, &format!("{refusal}."), names);
        }
        let label = message.label();
        for flags in 0..8 {
            let context = RoundContext {
                sender: names.name(from),
                receiver: names.name(to),
                receivers: "*",
                is_read: flags & 1 > 0,
                completes_wait: flags & 2 > 0,
                is_unanimous: flags & 4 > 0,
                follows_rules: true,
            };
            let Some(caption) = label.caption(&context) else { return };
            let sentences = if context.is_read {
                &mut self.sentences_of_reads
            } else {
                &mut self.sentences
            };
            add_sentences(sentences, &format!("{} {}", caption.headline, caption.reason), names);
        }
    }

    /// Whether the store has said this itself. `may_be_read` is false if no read can be meant.
    pub(super) fn has_sentence(&self, sentence: &str, may_be_read: bool) -> bool {
        let is_among = |known: &BTreeSet<String>| {
            let mut templates = known.iter().filter(|known| known.contains('*'));
            known.contains(sentence) || templates.any(|template| parts(template, sentence).is_some())
        };
        is_among(&self.sentences) || (may_be_read && is_among(&self.sentences_of_reads))
    }
}

fn add_sentences(known: &mut BTreeSet<String>, text: &str, names: &Names) {
    let text = names.replace_debug_ids(&names.replace_ids(text));
    for sentence in text.split_inclusive(". ").map(str::trim) {
        let mut letters = sentence.chars();
        known.extend(
            letters
                .next()
                .map(|first| first.to_uppercase().chain(letters).collect()),
        );
    }
}
