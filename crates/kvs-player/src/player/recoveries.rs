//! Finds out what crashed servers have on their disks.
//!
//! Only a server can read its own files, so it is restarted in a copy of the world.

use std::ptr;
use std::rc::Rc;

use kvs_process::process::NodeId;
use kvs_sim::world::World;

/// The latest restart of each server that a picture has asked for.
#[derive(Default)]
pub(super) struct Recoveries(Vec<Recovery>);

struct Recovery {
    server: NodeId,
    /// Worlds share a disk until one of them changes it. So while a world has the disk of this one, `after` is valid.
    before: World,
    after: Rc<World>,
}

impl Recoveries {
    pub(super) fn after_restart(&mut self, world: &World, server: NodeId) -> Rc<World> {
        let is_valid =
            |known: &&Recovery| known.server == server && ptr::eq(known.before.disk(server), world.disk(server));
        if let Some(known) = self.0.iter().find(is_valid) {
            return known.after.clone();
        }

        let mut after = world.clone();
        after.restart(server, &mut ());
        let after = Rc::new(after);
        self.0.retain(|known| known.server != server);
        self.0.push(Recovery {
            server,
            before: world.clone(),
            after: after.clone(),
        });
        after
    }
}
