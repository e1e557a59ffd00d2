//! Selects what the stage shows: cards, links and the traces of messages, without any pixels.
//!
//! A [`Snapshot`] has one moment. Whatever is selected there is drawn in full, so anything that is left out is counted.
//! A [`Story`](super::Story) tells what is to come, so that [`forecast()`] can take the snapshots that the layout needs room for.

mod forecast;
mod keys;
mod legend;
mod person;
pub(super) mod quorums;
mod reply;
mod roster;
mod snapshot;
mod traces;
mod trips;

pub(super) use self::forecast::forecast;
pub(super) use self::keys::KeySlots;
pub(super) use self::person::Speech;
pub(super) use self::roster::Roster;
pub(super) use self::snapshot::Snapshot;
