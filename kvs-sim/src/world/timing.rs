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

    /// Returns the site of a node's own choices, which is the same as that of its link to itself.
    pub(super) fn node(node: NodeId) -> Self {
        Self::link(node, node)
    }
}

/// The state of a random stream just before a site's first draw at some instant.
#[derive(Clone, Debug)]
struct StreamSnapshot {
    at: Time,
    site: DrawSite,
    stream: Stream,
}

/// The states of a run's random streams, from which its draws can be repeated.
#[derive(Clone, Debug, Default)]
pub(crate) struct Timing {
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

/// Follows the timing of another run while recording the timing of the current run.
#[derive(Clone)]
pub(super) struct TimingReplay {
    followed: Arc<Timing>,
    recorded: Timing,
}

impl TimingReplay {
    /// Resets `stream` to the state that it had at this instant and site in the followed run, if that is known. Then
    /// records its state for the timing of the current run.
    pub(super) fn before_draws(&mut self, now: Time, site: DrawSite, stream: &mut Stream) {
        // A site resets the stream only once per instant. Otherwise it would draw the same numbers again.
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
    /// Starts to repeat the draws of `followed`, and to record this world's draws. Pass an empty timing to only record.
    pub(crate) fn follow_timing(&mut self, followed: Arc<Timing>) {
        self.timing = Some(TimingReplay {
            followed,
            recorded: Timing::default(),
        });
    }

    /// Returns the timing that was recorded, and stops following and recording.
    pub(crate) fn take_timing(&mut self) -> Arc<Timing> {
        self.timing
            .take()
            .map(|timing| timing.recorded)
            .unwrap_or_default()
            .into()
    }
}
