//! The fault phase of most [`Style`]s: a series of random *moves*, with a few simulated events between them.
//!
//! A move is usually a single request or fault. The styles that share this phase differ mainly in their workloads and
//! in the kinds of fault that they allow.

use kvs_process::message::Traffic;
use kvs_process::store::Fault;
use kvs_process::time::Span;
use kvs_sim::check::Violation;
use kvs_sim::{Fate, Input};

use super::{RandomRun, Style, timed_restarts};

/// The *pace* of a `Style::Steady` run: between two random requests or faults, fewer than this many events are
/// simulated.
const STEADY_PACE: u32 = 12;
/// The possible paces of runs that aren't `Style::Steady`. A pace limits the number of events between two random
/// requests or faults. No single value fits all protocols: if a protocol sends few messages, a high limit keeps its
/// requests and faults from overlapping.
const PACES: [u32; 5] = [3, 3, 6, 12, 24];

/// Runs the fault phase.
pub(super) fn play(run: &mut RandomRun<'_>) -> Result<(), Violation> {
    if run.style.has_timed_restarts() && run.swarm.allowed.contains(Fault::Crash) {
        timed_restarts::play(run)?;
    }
    if run.swarm.injected.contains(Fault::BadLinks) {
        let links = run.draw_links();
        run.act(Input::LinksEverywhere(links))?;
    }

    let is_steady = run.style == Style::Steady;
    if is_steady && run.random.one_in(3) && run.settings.may_have_traffic() {
        start_background_traffic(run)?;
    }

    let pace = if is_steady {
        STEADY_PACE
    } else {
        run.random.one_of(PACES)
    };
    let moves = run.workload.moves + run.random.below(run.workload.moves);
    for _ in 0..moves {
        for _ in 0..run.random.below(pace) {
            if !run.step()? {
                break;
            }
        }
        make_move(run)?;
    }
    Ok(())
}

fn start_background_traffic(run: &mut RandomRun<'_>) -> Result<(), Violation> {
    let traffic = Traffic {
        every: Span::from_ms(run.random.one_of([20, 100, 400])),
        keys: run.workload.keys.clamp(1, Traffic::KEYS_MAX),
        reads_percent: run.workload.reads_percent,
    };
    run.act(Input::Traffic(Some(traffic)))
}

/// Draws and applies a random request or fault, or a short sequence of them. Except in `Style::Steady`, some faults get
/// a follow-up that makes them more dangerous, such as an immediate restart after a crash.
fn make_move(run: &mut RandomRun<'_>) -> Result<(), Violation> {
    if let Some(inputs) = run.draw_sequence() {
        return run.act_all(inputs);
    }
    let Some(input) = run.draw_input() else { return Ok(()) };
    if run.style == Style::Steady {
        return run.act(input);
    }

    match input {
        // A copy that arrives right after the original is usually harmless, so one of the two is often held back.
        Input::Message {
            id,
            fate: Fate::Duplicate,
        } => {
            run.act(input)?;
            if run.random.one_in(2) {
                run.act(Input::message(id, Fate::Hold))?;
            }
            Ok(())
        }
        // Most recovery bugs show only if the server comes back quickly.
        Input::Crash(server) if run.random.one_in(2) => run.reboot(server),
        _ => run.act(input),
    }
}
