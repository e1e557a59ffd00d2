//! An option that shrinks journals and messages, so that even a short run exercises compaction and message splitting.

use super::{DISKS, OptionSpec, choices};

/// The capacity with [`Limits::Small`], in records.
const SMALL_CAPACITY: u32 = 3;

choices! {
    /// How much fits into a journal or a message before a server has to compact or split it.
    #[derive(Default)]
    pub enum Limits {
        /// The component's normal capacity, which a few requests never reach.
        #[default]
        Usual = ("usual", "Usual"),
        /// Three records.
        Small = ("small", "3 records"),
    }
}

/// The declaration of the `limits` option, shared by all components that have a journal or send several log slots in
/// one message.
pub const LIMITS: OptionSpec = DISKS.named("limits", "Journals and messages").help(
    "How many records a journal holds before a checkpoint replaces them, and how many slots one message carries. With \
     the small setting (3 records), a few requests are enough to reach both limits.",
);

impl Limits {
    /// Returns the limit of a journal, buffer or message that usually has room for `usual` records.
    pub const fn records(self, usual: u32) -> u32 {
        match self {
            Self::Usual => usual,
            Self::Small => SMALL_CAPACITY,
        }
    }
}
