//! How each kind of message is presented: its color, its help text, and whether figures may hide it.

use serde::Deserialize;

/// The presentation of all messages with the same name. A protocol lists its kinds in a constant, and attaches the list
/// to each label with [`Label::among`](super::Label::among).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MessageKind {
    /// The name in schedules, such as `AppendEntries`.
    pub name: &'static str,
    /// The color in pictures.
    pub color: Color,
    /// A few words of help text that explain what the message is for.
    pub meaning: &'static str,
    /// When figures may leave the message out.
    pub routine: Routine,
}

impl MessageKind {
    /// Creates a kind of message that figures never hide as routine background traffic.
    pub const fn new(name: &'static str, color: Color, meaning: &'static str) -> Self {
        Self {
            name,
            color,
            meaning,
            routine: Routine::Never,
        }
    }

    /// Sets when figures may leave the message out.
    #[must_use]
    pub const fn routine(self, routine: Routine) -> Self {
        Self { routine, ..self }
    }
}

/// The color of a message, named after its usual purpose.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub enum Color {
    /// A client's request, whether sent directly or forwarded.
    Request,
    /// A reply to a client.
    Response,
    /// New writes.
    Data,
    /// A value that is proposed or spread.
    Proposal,
    /// An acknowledgment or a heartbeat. Pictures label it only when little else is happening.
    Ack,
    /// A question about the receiver's state.
    Query,
    /// The reply to a [`Query`](Self::Query).
    Answer,
    /// Data that the receiver has missed.
    Repair,
    /// An election, or a change of the view.
    Election,
    /// A decision, or a state that is handed over.
    Transfer,
    /// A refusal.
    Rejection,
}

/// When a message counts as routine background traffic. Figures draw a routine message only if it changes the state of
/// its receiver.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub enum Routine {
    /// The message is sent only in reaction to an event, so it is never routine.
    Never,
    /// The message is sent periodically, whether or not clients make requests.
    Always,
    /// The message is routine if it replies to a routine message.
    AsReply,
    /// The message is sent periodically, but becomes routine only once it has reached a server that already knew its
    /// content.
    OnceKnown,
}
