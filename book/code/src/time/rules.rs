//! The rules of the leaderless store. A reader can switch each rule off to see why it is needed.
//!
//! A rule has three strings: its option name, its title, and the phrase for what a server did because it was off.

use kvs_zoo::prelude::*;

rules! {
    /// The rules, in the order in which the chapter finds them. Of the first three, the last one that is on decides.
    pub enum Rule {
        /// Without vector clocks and dots. On: the higher Lamport timestamp wins. Off: the later time of day wins.
        Lamport = ("lamport", "Lamport clocks", "compared two writes by wall clocks"),
        /// Without dots. On: writes with concurrent vector clocks both stay. Off: the last write wins.
        VectorClocks = ("vector-clocks", "Vector clocks", "let the last write win"),
        /// On: a write replaces only what its author had seen. Off: a write can be lost unseen.
        Dots = ("dots", "Dots and contexts", "went by what replicas had seen, not the writers"),
        /// On: a write waits for all that its replica had applied. Off: a reply can be shown before its question.
        CausalDelivery = ("causal-delivery", "Causal delivery", "applied a write before its causes")
            .saying("holds a write back, because one of its causes is missing"),
    }
}
