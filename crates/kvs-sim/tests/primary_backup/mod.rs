//! Schedules for primary-backup replication, event by event.

mod chain;
mod data_loss;
mod external_views;
mod failover;
mod options;

use kvs_core::stores::primary_backup::ViewService;
use kvs_sim::schedule::ScheduleOutcome;

use crate::helpers::world_of;

const S1: u32 = 0;
const S2: u32 = 1;
const S3: u32 = 2;

/// A view, with servers by their indices.
struct View {
    number: u32,
    primary: u32,
    backups: Vec<u32>,
    is_acknowledged: bool,
}

/// Returns the view service's view at the end of a run.
fn last_view(outcome: &ScheduleOutcome) -> View {
    let world = world_of(outcome);
    let service = world
        .node_ids()
        .find_map(|node| world.node(node).get::<ViewService>())
        .expect("a view service");
    let view = service.view();
    View {
        number: view.number,
        primary: view.primary.expect("a primary").node.0,
        backups: view.backups.iter().map(|backup| backup.node.0).collect(),
        is_acknowledged: service.acked(),
    }
}
