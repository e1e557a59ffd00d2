//! Leases: which [`PrimaryBackup`] server may answer reads on its own, and for how long.
//!
//! A lease is a promise of the view service. After a ping from the server that answers reads, the service creates no
//! view without that server for the time of the lease. The server counts from the moment at which it *sent* the ping,
//! and trusts the lease for 10 % less time. Gray and Cheriton, *Leases*, SOSP 1989. The guarantee does not hold if
//! clocks run at speeds that differ by more than this margin.

use alloc::sync::Arc;

use kvs_process::process::{Mark, StoreContext};
use kvs_process::time::Instant;

use super::{Cx, Form, PrimaryBackup, PrimaryView, Reads};

/// The view service waits for a lease to end before it changes the view.
pub const LEASED: Mark = Mark("no new view yet: a lease has not ended");
/// The server that answers reads has no valid lease.
pub const NO_LEASE: Mark = Mark("no lease: the read goes through the backups");

impl PrimaryBackup {
    /// Handles the reply of the view service: enters its view if that is newer. If the reply names this server's view
    /// and the server answers reads there, its lease now counts from `asked_at`, when it sent the ping.
    pub(super) fn on_view_reply(&mut self, views: &[Arc<PrimaryView>], asked_at: Option<Instant>, cx: &mut Cx<'_>) {
        self.on_views(views, cx);
        let is_current_view = views.last().is_some_and(|view| view.number == self.view.number);
        if is_current_view && self.serves_reads() {
            self.leased_at = self.leased_at.max(asked_at);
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
        self.options.reads == Reads::Lease && self.serves_reads() && self.leased_at.is_some_and(is_held)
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
