//! Detects a run that would keep the simulator busy forever, even though each of its steps ends.
//!
//! Typical causes are a timer with a delay of zero, or servers that keep answering each other's messages. Such a run
//! either piles up messages, or has very many events in little simulated time. The limits for both grow with the number
//! of servers and requests, so that a store isn't reported just for being busy.

use alloc::string::String;

use kvs_process::store::Names;
use kvs_process::time::Span;
use kvs_sim::Runner;
use kvs_sim::check::Violation;
use kvs_sim::world::World;

/// The name of the invariant that an endless run violates.
pub(crate) const ENDLESS: &str = "Endless";

/// The base limit for the messages in flight, and for the events in one [`WINDOW`].
const EVENTS_MAX: usize = 2_000;
/// The period over which events are counted. [`EVENTS_MAX`] events in this period leave room for a timer that fires
/// every millisecond and sends a few messages each time.
const WINDOW: Span = Span::from_ms(100);
/// How many broadcasts are allowed per source of legitimate traffic before a run counts as endless. Each request and
/// each server is such a source, as is each event that was held back and later released.
const BROADCASTS_PER_CAUSE: usize = 8;
/// How many resent broadcasts may be in flight for each request, on top of `BROADCASTS_PER_CAUSE`. On slow links, a
/// broadcast is resent many times before the first reply arrives.
const RESENDS_PER_REQUEST: usize = 32;
/// The limit on events per `WINDOW` is multiplied by the number of servers. This is the cap on that factor.
const SERVER_FACTOR_MAX: usize = 5;
/// If a run has too many events and a timer is due within this time, the report names that timer as the likely cause.
const SUSPICIOUS_DELAY: Span = Span::from_ms(1);

/// Counts the events of a run in consecutive periods of length [`WINDOW`].
#[derive(Clone, Copy, Default)]
pub(super) struct EventRate {
    window_index: u64,
    events_in_window: usize,
    events_in_run: u64,
}

impl EventRate {
    /// Counts the latest step of a run, and checks that the run is within the limits.
    pub(super) fn check(&mut self, runner: &Runner) -> Result<(), Violation> {
        let world = runner.world();
        // Only count steps that executed an event, not those that applied an input. Refused inputs aren't recorded, so
        // if inputs counted, a replay would reach the limit at a different event than the original run.
        if world.events() == self.events_in_run {
            return Ok(());
        }
        self.count_event(world);

        let servers = runner.config().servers as usize;
        let requests = runner.history().operations().len();
        let causes = requests + servers + world.events_resumed();
        let limit = EVENTS_MAX + BROADCASTS_PER_CAUSE * servers * causes;
        let in_flight_limit = limit + RESENDS_PER_REQUEST * servers * requests;
        let window_limit = limit * servers.min(SERVER_FACTOR_MAX);

        let description = if world.pending_event_count() > in_flight_limit {
            format!("more than {EVENTS_MAX} messages are in flight: do servers forward what they already have?")
        } else if self.events_in_window > window_limit {
            let cause = suggest_cause(runner);
            format!("more than {EVENTS_MAX} events happen within {WINDOW}, so the run may never end: {cause}")
        } else {
            return Ok(());
        };
        Err(Violation::invariant(ENDLESS, description))
    }

    fn count_event(&mut self, world: &World) {
        let window_index = world.now().as_us() / WINDOW.as_us();
        if window_index != self.window_index {
            self.window_index = window_index;
            self.events_in_window = 0;
        }
        self.events_in_window += 1;
        self.events_in_run = world.events();
    }
}

/// Returns a question that points the user to the likely cause of too many events.
fn suggest_cause(runner: &Runner) -> String {
    let config = runner.config();
    let world = runner.world();
    let next_timer = config
        .server_ids()
        .filter(|server| !world.is_paused(*server))
        .flat_map(|server| {
            world
                .timers(server)
                .into_iter()
                .map(move |(timer, due)| (server, timer, due))
        })
        .min_by_key(|(_, _, due)| *due);

    match next_timer {
        Some((server, timer, due)) if due < world.now() + SUSPICIOUS_DELAY => {
            let names = Names::new(config);
            format!(
                "is the delay of {}'s timer `{}` zero, or too short?",
                names.name(server),
                timer.name()
            )
        }
        _ => "do servers answer each other's messages forever?".into(),
    }
}
