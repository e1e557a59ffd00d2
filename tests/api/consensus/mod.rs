//! The standard invariants of consensus, which the simulator checks on the statuses that servers show.
//!
//! The servers of these tests run no protocol. Each test has a script that says which status they show when.

mod compacted_logs;
mod ranked_terms;
mod safety;

use std::cell::Cell;

use kvs_process::store::{ClusterConfig, Faults};
use kvs_search::explore::RandomRuns;
use kvs_zoo::prelude::*;
use kvs_zoo::status::ServerStatus;

const S1: NodeId = NodeId(0);
const S2: NodeId = NodeId(1);

type Script = fn(&Scripted) -> ServerStatus<'_>;

// A process gets no arguments when it boots, and a type for each script would be slow to compile.
thread_local!(static SCRIPT: Cell<Option<Script>> = const { Cell::new(None) });

#[derive(Clone, Debug)]
struct Scripted {
    id: NodeId,
    /// The time since the start of the run.
    seconds: u32,
}

impl Process for Scripted {
    type Message = ();
    type Timer = ();
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        cx.set_timer((), Duration::from_secs(1));
        Self {
            id: cx.me(),
            seconds: 0,
        }
    }

    fn on_request(&mut self, _: Request, _: &mut Context<'_, Self>) {}

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<'_, Self>) {}

    fn on_timer(&mut self, (): (), cx: &mut Context<'_, Self>) {
        self.seconds += 1;
        cx.set_timer((), Duration::from_secs(1));
    }

    fn status(&self) -> ServerStatus<'_> {
        let script = SCRIPT.get().expect("the run is on the thread of its test");
        script(self)
    }
}

/// Runs three servers without faults, and describes the first violation as "invariant: what happened".
fn first_violation(script: Script) -> Option<String> {
    SCRIPT.set(Some(script));
    let store = ClusterConfig::try_from(Servers::<Scripted>::new(3)).unwrap();
    let runs = RandomRuns {
        faults: Faults::NONE,
        ..RandomRuns::new(store)
    };

    let seed = 1;
    let found = runs.run(seed)?;
    Some(format!("{}: {}", found.violation.name(), found.summary()))
}
