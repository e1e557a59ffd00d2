//! A server reports each of its *waits*: a goal such as "commit entry 3", and the servers that it needs for that. These
//! tests check the reports by experiment.
//!
//! A stated wait only chooses which servers to take away. Whether it has ended is judged by what a client gets, or by
//! who leads.

mod none;
mod quorums;
mod sources;

use kvs_process::model::Outcome;
use kvs_process::process::NodeId;
use kvs_process::status::Wait;
use kvs_process::store::Node;
use kvs_process::time::Span;
use kvs_sim::Runner;

use crate::helpers::run;

/// Long enough for several retries and elections.
const PATIENCE: Span = Span::from_secs(4);

/// Plays a schedule, and panics if one of its expectations fails.
fn play(text: &str) -> Runner {
    let outcome = run(text);
    Runner::until(outcome.recording, outcome.end)
}

/// Returns the waits of all servers, each with the server that states it.
fn stated_waits(run: &Runner) -> Vec<(NodeId, Wait)> {
    let mut waits = Vec::new();
    for id in run.config().server_ids() {
        let Node::Server(server) = &**run.world().node(id) else {
            continue;
        };
        waits.extend(server.waits(id).into_iter().map(|wait| (id, wait)));
    }
    waits
}

/// A run that is stopped while `server` waits.
struct Waiting {
    schedule: String,
    run: Runner,
    server: NodeId,
    wait: Wait,
}

/// Plays a schedule, and goes on until a server states a wait whose goal begins with `goal`.
fn play_until_wait(text: &str, goal: &str) -> Waiting {
    let mut run = play(text);
    let deadline = run.now() + PATIENCE;
    loop {
        if let Some((server, wait)) = stated_waits(&run)
            .into_iter()
            .find(|(_, wait)| wait.goal.starts_with(goal))
        {
            return Waiting {
                schedule: text.to_owned(),
                run,
                server,
                wait,
            };
        }
        assert!(run.has_step_by(deadline), "no server waits to {goal}:\n{text}");
        run.step(&mut ());
    }
}

fn is_answered(run: &Runner) -> bool {
    let last = run.history().operations().last().expect("a request");
    last.ended
        .as_ref()
        .is_some_and(|end| matches!(end.outcome, Outcome::Ok(_)))
}

fn has_leader(run: &Runner) -> bool {
    run.config()
        .server_ids()
        .any(|server| run.world().node(server).status().leads)
}
