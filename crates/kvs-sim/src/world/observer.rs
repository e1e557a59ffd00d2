//! The trait for observing the events of a world.

use kvs_process::process::SourceLine;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::Time;

/// Receives the events of a world. `()` ignores them.
///
/// Functions take it as `dyn`, so that the simulator is compiled once and not for each type of observer.
pub trait Observer {
    /// Called for each event.
    fn on_event(&mut self, now: Time, event: WorldEvent<'_>);

    /// Reports the line of source code behind the event that was just passed to [`Self::on_event`]: the line that sent
    /// the message, left the mark, or changed the node's data in response to the event. Not every event has a line.
    fn on_source_line(&mut self, _line: SourceLine) {}
}

impl Observer for () {
    fn on_event(&mut self, _now: Time, _event: WorldEvent<'_>) {}
}

/// A pair of observers passes each event to both of them.
impl<A: Observer + ?Sized, B: Observer + ?Sized> Observer for (&mut A, &mut B) {
    fn on_event(&mut self, now: Time, event: WorldEvent<'_>) {
        self.0.on_event(now, event);
        self.1.on_event(now, event);
    }

    fn on_source_line(&mut self, line: SourceLine) {
        self.0.on_source_line(line);
        self.1.on_source_line(line);
    }
}
