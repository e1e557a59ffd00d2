//! Lets a modified run reuse the random numbers of the original run.
//!
//! All links share one random stream, so one additional message changes the delays of all later ones. That is enough to
//! make an anomaly disappear by chance. A world that follows the [`Timing`] of the original run draws the same numbers
//! whenever the same link or node draws at the same instant, so the runs differ only in what the modification causes.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::process::NodeId;
use kvs_process::random::Stream;
use kvs_process::time::Time;

use super::World;

/// Limits a [`Timing`] to about 12 MB. Draws beyond this limit are neither recorded nor repeated.
const SNAPSHOTS_MAX: usize = 250_000;

/// A link or a node that draws random numbers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct DrawSite {
    from: NodeId,
    to: NodeId,
}

impl DrawSite {
    pub(super) fn link(from: NodeId, to: NodeId) -> Self {
        Self { from, to }
    }

    /// Returns the `DrawSite` for a node's own random choices. It is represented as the node's link to itself.
    pub(super) fn node(node: NodeId) -> Self {
        Self::link(node, node)
    }
}

/// The state of a random stream just before a link or node (`site`) first draws from it at the time `at`.
#[derive(Clone, Debug)]
struct StreamSnapshot {
    at: Time,
    site: DrawSite,
    stream: Stream,
}

/// The states of a run's random streams, from which its draws can be repeated.
#[derive(Clone, Debug, Default)]
pub struct Timing {
    /// Sorted by time.
    snapshots: Vec<StreamSnapshot>,
}

impl Timing {
    fn get(&self, now: Time, site: DrawSite) -> Option<&Stream> {
        let start = self.snapshots.partition_point(|snapshot| snapshot.at < now);
        self.snapshots[start..]
            .iter()
            .take_while(|snapshot| snapshot.at == now)
            .find(|snapshot| snapshot.site == site)
            .map(|snapshot| &snapshot.stream)
    }
}

/// Makes a run draw the same random numbers as another run (`followed`), while recording the current run's own draws.
#[derive(Clone)]
pub(super) struct TimingReplay {
    followed: Arc<Timing>,
    recorded: Timing,
}

impl TimingReplay {
    /// Must be called before `site` draws from `stream`. If the run that is being repeated also drew at this site and
    /// time, resets `stream` to the state that it had there. Then records the stream's state for the current run.
    pub(super) fn before_draws(&mut self, now: Time, site: DrawSite, stream: &mut Stream) {
        // Reset the stream only before a site's first draw at each instant. Otherwise, its later draws would repeat the
        // same numbers.
        if self.recorded.snapshots.len() >= SNAPSHOTS_MAX || self.recorded.get(now, site).is_some() {
            return;
        }

        if let Some(followed) = self.followed.get(now, site) {
            stream.clone_from(followed);
        }
        self.recorded.snapshots.push(StreamSnapshot {
            at: now,
            site,
            stream: stream.clone(),
        });
    }
}

impl World {
    /// From now on, repeats the random draws that `followed` has recorded from another run, and records this world's
    /// own draws. Pass an empty `Timing` to only record.
    pub fn follow_timing(&mut self, followed: Arc<Timing>) {
        self.timing = Some(TimingReplay {
            followed,
            recorded: Timing::default(),
        });
    }

    /// Returns the random draws recorded since `follow_timing`, and stops repeating and recording draws.
    pub fn take_timing(&mut self) -> Arc<Timing> {
        self.timing
            .take()
            .map(|timing| timing.recorded)
            .unwrap_or_default()
            .into()
    }
}
