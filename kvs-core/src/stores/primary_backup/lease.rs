//! Leases: which [`PrimaryBackup`] server may answer reads on its own, and for how long.
//!
//! A lease is a promise by the view service: after a ping from the server that answers reads, the service keeps that
//! server in every view until the lease expires (Gray and Cheriton, *Leases*, SOSP 1989). To be safe, the server
//! measures the lease from when it *sent* the ping, and stops relying on it 10% early. The guarantee does not hold if
//! clock speeds differ by more than this margin.

use alloc::sync::Arc;

use kvs_process::process::{Mark, StoreContext};
use kvs_process::time::Instant;

use super::{Cx, Form, PrimaryBackup, PrimaryView, Reads};

/// The view service waits for a lease to end before it changes the view.
pub const LEASED: Mark = Mark("keeps the view, because a silent server may still hold a lease");
/// The server that answers reads has no valid lease.
pub const NO_LEASE: Mark = Mark("treats the read like a write, because it has no lease");

impl PrimaryBackup {
    /// Handles a reply from the view service, and enters the view in it if that is newer. If this server answers reads
    /// in that view, the reply also renews its lease. The lease starts at `asked_at`, the time when the server sent its
    /// ping.
    pub(super) fn on_view_reply(&mut self, views: &[Arc<PrimaryView>], asked_at: Option<Instant>, cx: &mut Cx<'_>) {
        self.on_views(views, cx);
        let is_current_view = views.last().is_some_and(|view| view.number == self.view.number);
        if is_current_view && self.serves_reads() {
            self.per_view.leased_at = self.per_view.leased_at.max(asked_at);
        }
    }

    /// Whether this server may answer reads on its own in its view: the primary or, in a chain, the tail.
    fn serves_reads(&self) -> bool {
        match self.options.form {
            Form::PrimaryBackup => self.leads(),
            Form::Chain => self.is_tail(),
        }
    }

    /// Whether the server holds a lease, so that no newer view exists in which another server answers reads. `now` is
    /// this server's monotonic clock.
    pub(super) fn has_lease(&self, now: Instant) -> bool {
        let is_held = |at: Instant| now < at + self.options.trusted_lease();
        self.options.reads == Reads::Lease && self.serves_reads() && self.per_view.leased_at.is_some_and(is_held)
    }

    /// Whether this server may answer a read from its own state.
    pub(super) fn may_read(&self, cx: &mut Cx<'_>) -> bool {
        match self.options.reads {
            Reads::InOrder => false,
            Reads::Local => self.applies_last(),
            Reads::Lease if !self.applies_last() => false,
            Reads::Lease => {
                let has_lease = self.has_lease(cx.now());
                if !has_lease {
                    cx.mark(NO_LEASE, u64::from(self.view.number));
                }
                has_lease
            }
            Reads::Anywhere => self.state_view > 0 && self.is_member(),
        }
    }
}
