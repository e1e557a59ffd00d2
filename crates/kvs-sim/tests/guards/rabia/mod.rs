//! The replicated state machine on Rabia.

mod recovery;
mod slots;
