//! Holds, drops and repeats the messages of a [`Cluster`].
//!
//! [`Messages`] is a builder: `from`, `to` and `kind` narrow the selection, and the other methods act on it. A message
//! that is still waiting for its sender's disk ([`MessageStatus::Parked`]) doesn't count as in flight.

use kvs_process::store::invariant::Sequence;
use kvs_sim::world::MessageStatus;
use kvs_sim::{Fate, Input, Pattern};

use crate::{Cluster, Error, NodeId};

/// Some messages of a [`Cluster`], selected by their sender, receiver and kind.
///
/// ```
/// use kvs_zoo::backend::Raft;
/// use kvs_zoo::prelude::*;
///
/// let mut cluster = Cluster::new(&KVSServer::<KeyValue, _, _>::new(Raft, Leader), Seed(1))?;
/// cluster.client("Alice").put("x", "1")?;
/// let old = cluster.leader().expect("a leader has committed the write");
///
/// cluster.messages().from(old).hold()?;
/// cluster.run_for(Duration::from_secs(5))?;
/// assert_ne!(cluster.leader(), Some(old));
///
/// // The old leader's messages arrive late, and one of them twice.
/// cluster.messages().from(old).kind("AppendEntries").repeat()?;
/// cluster.messages().from(old).release()?;
/// assert_eq!(cluster.client("Bob").get("x")?.as_deref(), Some("1"));
/// # Ok::<(), Error>(())
/// ```
#[must_use = "this only selects messages"]
pub struct Messages<'a, V, P = ()> {
    cluster: &'a mut Cluster<V, P>,
    from: Option<NodeId>,
    to: Option<NodeId>,
    kind: Option<String>,
}

impl<'a, V, P> Messages<'a, V, P> {
    pub(super) fn new(cluster: &'a mut Cluster<V, P>) -> Self {
        Self {
            cluster,
            from: None,
            to: None,
            kind: None,
        }
    }

    /// Selects only the messages that this server sends.
    pub fn from(self, server: NodeId) -> Self {
        Self {
            from: Some(server),
            ..self
        }
    }

    /// Selects only the messages for this server.
    pub fn to(self, server: NodeId) -> Self {
        Self {
            to: Some(server),
            ..self
        }
    }

    /// Selects only the messages of this [kind](crate::status::Label::kind), which by default is the name of their
    /// variant.
    pub fn kind(self, kind: &str) -> Self {
        Self {
            kind: Some(kind.into()),
            ..self
        }
    }

    /// Holds the selected messages: those in flight now, and those sent until the same selection is
    /// [released](Self::release).
    ///
    /// # Errors
    ///
    /// Returns [`Error::Invalid`] if [`from`](Self::from) or [`to`](Self::to) names no server.
    pub fn hold(self) -> Result<(), Error> {
        self.cluster.act(Input::Hold(self.pattern()?))
    }

    /// Lets the selected messages travel again after a [`hold`](Self::hold).
    ///
    /// # Errors
    ///
    /// Returns [`Error::Invalid`] if [`from`](Self::from) or [`to`](Self::to) names no server.
    pub fn release(self) -> Result<(), Error> {
        self.cluster.act(Input::Release(self.pattern()?))
    }

    /// Drops the next selected message that is sent.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Invalid`] if [`from`](Self::from) or [`to`](Self::to) names no server.
    pub fn drop_next(self) -> Result<(), Error> {
        self.cluster.act(Input::DropNext(self.pattern()?))
    }

    /// Drops the oldest selected message that is in flight or held.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Invalid`] if [`from`](Self::from) or [`to`](Self::to) names no server, or if no such message is
    /// in flight or held.
    pub fn drop(self) -> Result<(), Error> {
        self.cluster.act(Input::Message {
            id: self.oldest()?,
            fate: Fate::Drop,
        })
    }

    /// Duplicates the oldest selected message that is in flight or held. If a `hold` is in effect for such messages,
    /// the copy is held, too.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Invalid`] if [`from`](Self::from) or [`to`](Self::to) names no server, or if no such message is
    /// in flight or held.
    pub fn repeat(self) -> Result<(), Error> {
        self.cluster.act(Input::Message {
            id: self.oldest()?,
            fate: Fate::Duplicate,
        })
    }

    /// Delivers the oldest selected message that is in flight or held, at once.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Invalid`] if [`from`](Self::from) or [`to`](Self::to) names no server, or if no such message is
    /// in flight or held. Returns [`Error::Failed`] if the receiver panics or breaks an invariant.
    pub fn deliver(self) -> Result<(), Error> {
        self.cluster.act(Input::Message {
            id: self.oldest()?,
            fate: Fate::Deliver,
        })
    }

    /// Describes the selected messages that are in flight or held, oldest first.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Invalid`] if [`from`](Self::from) or [`to`](Self::to) names no server.
    pub fn list(&self) -> Result<Vec<String>, Error> {
        let pattern = self.pattern()?;
        let names = &self.cluster.names;

        let mut lines = Vec::new();
        for (_, status, envelope) in self.cluster.runner.world().in_flight() {
            let message = &envelope.message;
            if status != MessageStatus::Parked && pattern.matches(envelope.from, envelope.to, message) {
                let sender = names.name(envelope.from);
                let receiver = names.name(envelope.to);
                let route = format!("{} from {sender} to {receiver}", message.kind());
                lines.push(message.label().after(&route));
            }
        }
        Ok(lines)
    }

    fn pattern(&self) -> Result<Pattern, Error> {
        Ok(Pattern {
            kind: self.kind.as_deref().map(Into::into),
            from: self
                .from
                .map(|server| self.cluster.check_server_id(server))
                .transpose()?,
            to: self.to.map(|server| self.cluster.check_server_id(server)).transpose()?,
        })
    }

    /// Returns the ID of the oldest selected message that is in flight or held.
    fn oldest(&self) -> Result<Sequence, Error> {
        let found = self.pattern()?.find(self.cluster.runner.world());
        match found.into_iter().find(|(_, status)| *status != MessageStatus::Parked) {
            Some((id, _)) => Ok(id),
            None => Err(Error::invalid(
                "no such message is in flight: `hold` it before it is sent",
            )),
        }
    }
}
