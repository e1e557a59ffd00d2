//! Gives a changed run the random numbers of another one.
//!
//! All links share one random stream, so one more message changes the delays of all later ones. That alone can end an
//! anomaly. A world with a [`Timing`] draws the same numbers as the other run wherever it does the same at the same
//! instant, so the two differ only in what the change has caused.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::process::NodeId;
use kvs_process::random::Stream;
use kvs_process::time::Time;

use super::World;

/// The most entries of a [`Timing`]: about 12 MB. Later draws are not repeated.
const ENTRIES_MAX: usize = 250_000;

/// A link, or a node twice for its own choices.
type Place = (NodeId, NodeId);

/// The random streams of a run before the first draw at each instant and place, in the order of time.
#[derive(Clone, Debug, Default)]
pub(crate) struct Timing(Vec<(Time, Place, Stream)>);

impl Timing {
    fn get(&self, now: Time, place: Place) -> Option<&Stream> {
        let later = &self.0[self.0.partition_point(|(at, ..)| *at < now)..];
        later.iter().take_while(|(at, ..)| *at == now).find(|entry| entry.1 == place).map(|(.., stream)| stream)
    }
}

/// The timing that a world follows, and its own one.
#[derive(Clone)]
pub(super) struct Pins {
    followed: Arc<Timing>,
    own: Timing,
}

impl Pins {
    pub(super) fn before_draws(&mut self, now: Time, place: Place, stream: &mut Stream) {
        if self.own.0.len() < ENTRIES_MAX && self.own.get(now, place).is_none() {
            if let Some(followed) = self.followed.get(now, place) {
                stream.clone_from(followed);
            }
            self.own.0.push((now, place, stream.clone()));
        }
    }
}

impl World {
    /// Follows a timing from now on, and records its own. An empty one changes nothing.
    pub(crate) fn follow_timing(&mut self, followed: Arc<Timing>) {
        self.pins = Some(Pins { followed, own: Timing::default() });
    }

    /// Returns the timing that was recorded, and stops following and recording.
    pub(crate) fn take_timing(&mut self) -> Arc<Timing> {
        self.pins.take().map(|pins| pins.own).unwrap_or_default().into()
    }
}
