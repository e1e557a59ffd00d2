//! Applies inputs to a simulation.
//!
//! Most inputs translate directly into a call on the [`World`]. The others involve state that only the [`Sim`] has: its
//! rules for messages, and the announcements that it repeats to a server after a restart.

use alloc::vec::Vec;

use kvs_process::message::{Fill, Message, open_traffic};
use kvs_process::process::{NodeId, Server};

use super::Sim;
use super::validate::require;
use crate::input::{Fate, Input, Refusal};
use crate::world::{Observer, World};

impl Sim {
    /// Checks an input and applies it. A refused input changes nothing.
    pub fn apply(&mut self, input: &Input, observer: &mut dyn Observer) -> Result<(), Refusal> {
        self.check(input)?;
        match input {
            Input::Connect { client, server } => {
                self.connections.retain(|(other, _)| other != client);
                self.connections.extend(server.map(|server| (*client, server)));
            }
            Input::Call { client, call }
                if call.to.is_none()
                    && let Some(server) = self.connection_of(*client) =>
            {
                self.apply(&Input::call(*client, call.op.clone(), Some(server)), observer)?;
            }
            Input::ByHand(true) => self.begin_by_hand(observer),
            Input::ByHand(false) => self.end_by_hand(observer),
            Input::Cut(_) if self.is_by_hand() => {
                apply_to_world(&mut self.world, input, observer)?;
                self.lose_cut_messages();
            }
            Input::Hold(pattern) => self.hold_matching(pattern),
            Input::DropNext(pattern) => self.drop_next_matching(pattern),
            Input::Release(pattern) => self.release_matching(pattern, observer),
            // A message released by hand is not held again, even if a rule matches it.
            Input::Message {
                fate: Fate::Release, ..
            } => apply_to_world(&mut self.world, input, observer)?,
            Input::View { view, to } => self.announce_view(view, to, observer),
            Input::Lost(shard) => self.announce_lost_shard(shard, observer),
            // This server relies on getting each request at most once, but forgets in a crash which requests it has
            // seen. Drop the requests in flight, as a broken connection would, so that no duplicate arrives later.
            Input::Crash(node) | Input::Wipe(node) if self.drops_duplicates(*node) => {
                apply_to_world(&mut self.world, input, observer)?;
                self.drop_requests_to(*node, observer);
            }
            Input::PacketLoss(loss) => {
                self.changed_loss = Some(*loss);
                self.with_rules(observer, |world, observer| apply_to_world(world, input, observer))?;
            }
            Input::Restart(node) => self.restart(*node, observer)?,
            _ => self.with_rules(observer, |world, observer| apply_to_world(world, input, observer))?,
        }
        Ok(())
    }

    /// Checks an input without applying it to the world. If the input announces a view (a new shard map), that view is
    /// remembered, because the next one is only valid as its successor.
    pub fn dry_run(&mut self, input: &Input) -> Result<(), Refusal> {
        self.check(input)?;
        if let Input::View { view, .. } = input {
            self.remember_view(view);
        }
        Ok(())
    }

    /// Returns the server to which an [`Input::Connect`] has tied a client.
    pub fn connection_of(&self, client: NodeId) -> Option<NodeId> {
        let (_, server) = self.connections.iter().find(|(other, _)| *other == client)?;
        Some(*server)
    }

    fn drops_duplicates(&self, node: NodeId) -> bool {
        self.world.node(node).as_server().is_some_and(Server::drops_duplicates)
    }

    fn drop_requests_to(&mut self, server: NodeId, observer: &mut dyn Observer) {
        let requests: Vec<_> = self
            .world
            .in_flight()
            .into_iter()
            .filter(|(_, _, envelope)| envelope.to == server && envelope.message.as_request().is_some())
            .map(|(id, _, _)| id)
            .collect();
        for id in requests {
            self.world.drop_message(id, observer);
        }
    }

    /// Restarts a server, and tells it what it may have missed or forgotten: a change of the packet loss, and the
    /// announced shard maps and lost shards.
    fn restart(&mut self, server: NodeId, observer: &mut dyn Observer) -> Result<(), Refusal> {
        let changed_loss = self.changed_loss;
        self.with_rules(observer, |world, observer| -> Result<(), Refusal> {
            require(world.restart(server, observer), Refusal::AlreadyUp)?;
            // The server boots with the packet loss from its options, which may be out of date.
            if let Some(loss) = changed_loss {
                world.send_from_outside(server, Message::PacketLoss(loss), observer);
            }
            Ok(())
        })?;

        self.repeat_announcements(server, observer);
        Ok(())
    }
}

/// Applies a checked input to the world.
fn apply_to_world(world: &mut World, input: &Input, observer: &mut dyn Observer) -> Result<(), Refusal> {
    match input {
        Input::Call { client, call } => {
            world.send_from_outside(*client, Message::Invoke(call.clone()), observer);
        }
        Input::Watch { client, watch } => {
            world.send_from_outside(*client, Message::Watch(watch.clone()), observer);
        }
        Input::Traffic(traffic) => send_to_clients(world, observer, |_, _| Message::Traffic(*traffic)),
        Input::Fill(keys) => {
            send_to_clients(world, observer, |index, clients| {
                Message::Fill(Fill {
                    keys: *keys,
                    clients,
                    index,
                })
            });
        }
        Input::OpenTraffic(traffic) => {
            let seed = world.seed();
            send_to_clients(world, observer, |_, clients| match *traffic {
                Some(traffic) => open_traffic::Message::Start { traffic, clients, seed }.into(),
                None => open_traffic::Message::Stop.into(),
            });
        }
        Input::PacketLoss(loss) => {
            for node in world.node_ids() {
                world.send_from_outside(node, Message::PacketLoss(*loss), observer);
            }
        }
        Input::Cut(links) => {
            for (from, to) in links.directions() {
                world.cut(from, to);
            }
        }
        Input::Heal(links) => {
            for (from, to) in links.directions() {
                world.heal(from, to);
            }
        }
        Input::HealAll => world.heal_everything(),
        Input::Crash(node) => require(world.crash(*node, observer), Refusal::AlreadyDown)?,
        Input::Wipe(node) => world.wipe(*node, observer),
        Input::DamageFile { node, .. } if world.is_up(*node) => return Err(Refusal::NotDown),
        Input::DamageFile { node, how, byte } => require(world.damage_file(*node, *how, *byte), Refusal::EmptyDisk)?,
        Input::FlipBit { node, byte } => require(world.flip_bit(*node, *byte), Refusal::EmptyDisk)?,
        Input::Pause(node) => require(world.pause(*node), Refusal::NotRunning)?,
        Input::Resume(node) => require(world.resume(*node), Refusal::NotPaused)?,
        Input::Clock { node, offset_us } => world.set_clock(*node, *offset_us),
        Input::ClockSpeed { node, percent } => world.set_clock_speed(*node, *percent),
        Input::Slow { node, by } => world.set_delay(*node, *by),
        Input::Fire { node, timer } => {
            require(world.fire(*node, timer, observer), Refusal::NoSuchTimer)?;
        }
        Input::Message { id, fate } => {
            let was_found = match fate {
                Fate::Drop => world.drop_message(*id, observer),
                Fate::Duplicate => world.duplicate_message(*id, observer),
                Fate::Hold => world.hold_message(*id),
                Fate::Release => world.release_message(*id, observer),
                Fate::Deliver if world.would_overtake(*id) => return Err(Refusal::Overtakes),
                Fate::Deliver => world.deliver_message(*id, observer),
            };
            require(was_found, Refusal::NoSuchMessage)?;
        }
        Input::LinksEverywhere(options) => world.set_links(*options),
        Input::LinksBetween(links, options) => {
            for (from, to) in links.directions() {
                world.set_link(from, to, *options);
            }
        }
        // `Sim::apply` handles these inputs itself, because they need state that the world doesn't have.
        Input::Restart(_)
        | Input::View { .. }
        | Input::Lost(_)
        | Input::Connect { .. }
        | Input::ByHand(_)
        | Input::Hold(_)
        | Input::Release(_)
        | Input::DropNext(_) => {}
    }
    Ok(())
}

/// Sends each client the result of `message(client_index, client_count)`.
fn send_to_clients(world: &mut World, observer: &mut dyn Observer, message: impl Fn(u32, u32) -> Message) {
    let clients: Vec<NodeId> = world
        .node_ids()
        .filter(|node| world.node(*node).as_client().is_some())
        .collect();
    let count = u32::try_from(clients.len()).unwrap_or(u32::MAX);
    for (client, index) in clients.into_iter().zip(0..) {
        world.send_from_outside(client, message(index, count), observer);
    }
}
