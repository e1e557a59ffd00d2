use serde::Deserialize;

/// The color and the meaning of all messages with one name. A protocol lists its kinds in a constant, and names that
/// [in each label](super::Label::among).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MessageKind {
    /// The name in schedules, such as `AppendEntries`.
    pub name: &'static str,
    /// The color in pictures.
    pub color: Color,
    /// Its purpose, in a few words, for the help.
    pub meaning: &'static str,
    /// When figures may leave it out.
    pub routine: Routine,
}

impl MessageKind {
    /// Creates a kind that is never routine.
    pub const fn new(name: &'static str, color: Color, meaning: &'static str) -> Self {
        Self { name, color, meaning, routine: Routine::Never }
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
    /// A client's request, also a forwarded one.
    Request,
    /// A reply to a client.
    Response,
    /// New writes.
    Data,
    /// A value that is proposed or spread.
    Proposal,
    /// An acknowledgment or a heartbeat. Pictures label it only in a quiet moment.
    Ack,
    /// A question about the receiver's state.
    Query,
    /// The reply to such a question.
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

/// Says when a message is routine. Figures draw a routine message only if it changes its receiver.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub enum Routine {
    /// It is sent only when something has happened.
    Never,
    /// Servers send it again and again, whether or not clients make requests.
    Always,
    /// It is routine if the message that it answers is.
    AsReply,
    /// It is sent again and again, but is routine only after it has reached a server that knew its content.
    OnceKnown,
}
