//! Names for messages, by which a [`Move`](super::Move) can refer to the same message in different runs.
//!
//! The simulator numbers messages as they are sent, so removing one move changes the IDs of all later messages. A
//! [`MessageName`] describes the message instead.

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::message::RoundId;
use kvs_process::process::NodeId;
use kvs_process::status::Term;
use kvs_process::store::invariant::Sequence;
use kvs_sim::world::{Envelope, World};
use kvs_sim::{Fate, Input};
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh64::xxh64;

/// The [origin](MessageName::origin) of the messages that servers send at boot, before the first move.
pub(super) const BOOT_ORIGIN: u32 = 0;
/// Most messages take fewer bytes, so that their buffer never has to grow.
const USUAL_MESSAGE_BYTES: usize = 128;

/// Identifies a message in a way that still works in a slightly different run, where message IDs have shifted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MessageName {
    /// The sender.
    pub from: NodeId,
    /// The receiver.
    pub to: NodeId,
    /// The message's [kind](kvs_process::message::Message::kind).
    pub kind: String,
    /// A hash of the message's content.
    pub content: u32,
    /// The ID of the move that sent the message, or 0 if it was sent at boot.
    pub origin: u32,
}

/// A message's name and term, which a [`Play`](super::Play) records when the message is sent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MessageInfo {
    /// The name by which moves refer to the message.
    pub name: MessageName,
    /// The term of the ballot that the message belongs to. For a message without a ballot, the sender's term at the
    /// time of sending.
    pub term: Option<Term>,
}

impl MessageInfo {
    fn new(envelope: &Envelope, origin: u32, world: &World) -> Self {
        let Envelope {
            from, to, ref message, ..
        } = *envelope;
        // Encoding plain data into memory does not fail.
        let encoded = postcard::to_extend(message, Vec::with_capacity(USUAL_MESSAGE_BYTES)).unwrap_or_default();
        let content = (xxh64(&encoded, 0) >> 32) as u32;
        let name = MessageName {
            from,
            to,
            kind: message.kind().into(),
            content,
            origin,
        };

        let term = match message.label().round() {
            Some((RoundId::Prepare(ballot) | RoundId::Accept(ballot, _), _)) => ballot.as_term(),
            _ => world.node(from).status().term,
        };
        Self { name, term }
    }
}

/// The messages of a run, by their IDs.
#[derive(Clone, Default)]
pub(super) struct SentMessages(SortedMap<Sequence, Arc<MessageInfo>>);

impl SentMessages {
    /// Records the messages that the nodes of a new world have sent while booting.
    pub(super) fn at_boot(world: &World) -> Self {
        let mut sent = Self::default();
        sent.record(world, BOOT_ORIGIN, &[]);
        sent
    }

    /// Records the new messages in `world` as sent by the move `origin`, which has just applied `inputs`. If that move
    /// has duplicated a message, the copy gets the original's name instead.
    pub(super) fn record(&mut self, world: &World, origin: u32, inputs: &[Input]) {
        let original = match inputs {
            [Input::Message { id, fate }] if *fate == Fate::Duplicate => self.0.get(id).cloned(),
            _ => None,
        };
        for (id, _, envelope) in world.in_flight() {
            self.0.entry(id).or_insert_with(|| match &original {
                Some(original) => original.clone(),
                None => Arc::new(MessageInfo::new(envelope, origin, world)),
            });
        }
    }

    pub(super) fn get(&self, id: Sequence) -> Option<&MessageInfo> {
        self.0.get(&id).map(Arc::as_ref)
    }

    pub(super) fn names(&self) -> impl Iterator<Item = &MessageName> {
        self.0.values().map(|info| &info.name)
    }
}
