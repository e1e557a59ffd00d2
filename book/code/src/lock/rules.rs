use kvs_zoo::prelude::*;

rules! {
    /// The rule that protects the file.
    pub enum Rule {
        /// On: the storage refuses a token that is lower than one that it has seen. Off: a former holder can write.
        CheckTokens = ("check-tokens", "The storage checks tokens", "accepted a write with an old token"),
    }
}
