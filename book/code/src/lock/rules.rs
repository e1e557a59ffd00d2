//! The fencing rule of the lock service. A reader can switch it off to see why it is needed.
//!
//! A rule has three strings: its option name, its title, and the phrase for what a server did because it was off.

use kvs_zoo::prelude::*;

rules! {
    /// The rule that protects the file.
    pub enum Rule {
        /// On: the storage refuses a token that is lower than one that it has seen. Off: a former holder can write.
        CheckTokens = ("check-tokens", "The storage checks tokens", "accepted a write with an old token"),
    }
}
