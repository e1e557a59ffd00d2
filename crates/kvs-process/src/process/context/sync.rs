//! Finer control over how messages and timers wait for the disk.

use super::Context;
use crate::process::{Effect, Protocol, SendWhen};

/// Alternatives to [`Context::durably`], for code that syncs its own files or must know when they are durable.
pub trait SyncContext<P: Protocol<M>, M> {
    /// Like [`durably`](Context::durably) if `waits` is true. Otherwise, returns a context that behaves like this one.
    fn durably_if(&mut self, waits: bool) -> Context<'_, P, M>;

    /// Returns a context whose messages wait only for writes that have been [synced](crate::disk::Disk::sync) so far.
    /// They do not wait for a write that the node forgot to sync, so a crash can lose that write after the message was
    /// sent.
    fn when_synced(&mut self) -> Context<'_, P, M>;

    /// Syncs the disk, and fires `timer` once everything written by the end of this step is durable. Use this to run
    /// code at that moment. If you only need to delay a message, use [`durably`](Context::durably) instead. The sync
    /// can't be canceled.
    fn sync_then(&mut self, timer: P::Timer);
}

impl<P: Protocol<M>, M> SyncContext<P, M> for Context<'_, P, M> {
    fn durably_if(&mut self, waits: bool) -> Context<'_, P, M> {
        self.with_send_when(if waits { SendWhen::WhenWritten } else { self.send_when })
    }

    fn when_synced(&mut self) -> Context<'_, P, M> {
        // Flush the shared disks first, so that syncs made through them count, too.
        self.saved.write_shared(self.host.disk);
        self.with_send_when(SendWhen::WhenSynced(self.host.disk.sync_target()))
    }

    fn sync_then(&mut self, timer: P::Timer) {
        self.request(Effect::Sync((self.erase_timer)(timer)));
    }
}
