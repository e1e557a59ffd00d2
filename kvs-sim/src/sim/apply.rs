//! Checks inputs, and applies them to a simulation.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::message::{Call, Fill, Message, OpenTraffic, Traffic, open_traffic, sharding};
use kvs_process::model::{KVSOperation, Keyless, OperationKind, Request};
use kvs_process::process::{NodeId, Server};
use kvs_process::routing::view::{ShardView, ViewError};
use kvs_process::store::LinkOptions;
use kvs_process::time::Span;

use super::{Hit, MessageRule, Sim};
use crate::input::{FILL_MAX, Fate, Input, Links, Refusal, SLOWEST, SPEEDS};
use crate::world::{Observer, World};

impl Sim {
    /// Returns the input that makes a request that a client has just called. A client that sends random traffic would
    /// send other requests in a run with a change. Inputs keep them the same.
    pub fn call_of(&self, request: &Request) -> Option<Input> {
        let client = request.id.client.node;
        let call = if self.clients_run_transactions {
            // Some of these operations have already ended, because they need no message.
            Call { op: request.op.clone(), to: None }
        } else {
            self.world.node(client).as_client()?.call()?
        };
        Some(Input::Call { client, call: Arc::new(call) })
    }

    /// Returns the inputs that make the requests of random traffic that a client has just begun: one, or those of a
    /// transaction.
    pub(crate) fn calls_of_traffic(&self, begun: &[Arc<Request>]) -> Vec<Input> {
        let Some(first) = begun.first() else { return Vec::new() };
        let client = first.id.client.node;
        let Some(state) = self.world.node(client).as_client() else { return Vec::new() };
        state.calls_of_traffic(begun).into_iter().map(|call| Input::Call { client, call: call.into() }).collect()
    }

    /// Checks an input and applies it.
    pub fn apply(&mut self, input: &Input, observer: &mut dyn Observer) -> Result<(), Refusal> {
        self.check(input)?;
        match input {
            Input::Hold(pattern) => {
                self.orders.push(MessageRule { pattern: pattern.clone(), what: Hit::Hold });
                for (id, _) in pattern.find(&self.world) {
                    self.world.hold_message(id);
                }
                Ok(())
            }
            Input::DropNext(pattern) => {
                self.orders.push(MessageRule { pattern: pattern.clone(), what: Hit::Drop });
                Ok(())
            }
            Input::Release(pattern) => {
                self.orders.retain(|order| order.what != Hit::Hold || order.pattern != *pattern);
                for (id, _) in pattern.find(&self.world) {
                    self.world.release_message(id, observer);
                }
                Ok(())
            }
            // A message released by hand is not held again, even if a rule matches it.
            Input::Message { fate: Fate::Release, .. } => act(&mut self.world, input, observer),
            Input::View { view, to } => {
                self.learn_view(view);
                let servers = (0..self.servers).map(NodeId);
                let told = if to.is_empty() { servers.collect() } else { to.clone() };
                self.send_to(&told, &sharding::Message::View { views: self.views.clone() }, observer);
                Ok(())
            }
            // A request reaches such a server at most once. The server drops the copies that the network makes, but
            // forgets in a crash which requests it has seen. So the crash ends its connections with clients.
            Input::Crash(node) | Input::Wipe(node)
                if node.0 < self.servers
                    && self.world.node(*node).as_server().is_some_and(Server::drops_duplicates) =>
            {
                act(&mut self.world, input, observer)?;
                let in_flight = self.world.in_flight().into_iter();
                let requests = in_flight.filter(|(_, _, it)| it.to == *node && it.message.as_request().is_some());
                for id in requests.map(|(id, _, _)| id).collect::<Vec<_>>() {
                    self.world.drop_message(id, observer);
                }
                Ok(())
            }
            Input::PacketLoss(loss) => {
                self.told_loss = Some(*loss);
                self.apply_with_rules(observer, |world, watch| act(world, input, watch))
            }
            // A restarted server uses the packet loss from its options, so it is told the current one.
            Input::Restart(node) if self.told_loss.is_some() => {
                let loss = self.told_loss;
                self.apply_with_rules(observer, |world, watch| {
                    act(world, input, watch)?;
                    if let Some(loss) = loss {
                        world.ask(*node, Message::PacketLoss(loss), watch);
                    }
                    Ok(())
                })
            }
            Input::Restart(node) if self.views.len() > 1 || self.tells_who_starts => {
                self.apply_with_rules(observer, |world, watch| act(world, input, watch))?;
                // Tells the restarted server what it may have missed.
                self.send_to(&[*node], &sharding::Message::View { views: self.views.clone() }, observer);
                for lost in self.lost.clone() {
                    self.send_to(&[*node], &lost, observer);
                }
                Ok(())
            }
            Input::Lost(shard) => {
                let servers: Vec<NodeId> = (0..self.servers).map(NodeId).collect();
                let until = self.newest_view().map_or(0, |view| view.epoch);
                let lost = sharding::Message::Lost { shard: shard.clone(), until };
                self.send_to(&servers, &lost, observer);
                self.lost.push(lost);
                Ok(())
            }
            _ => self.apply_with_rules(observer, |world, watch| act(world, input, watch)),
        }
    }

    fn send_to(&mut self, nodes: &[NodeId], message: &sharding::Message, observer: &mut dyn Observer) {
        self.apply_with_rules(observer, |world, watch| {
            for node in nodes {
                world.ask(*node, Message::Sharding(message.clone()), watch);
            }
        });
    }

    /// Checks that the store takes an operation from a user, and that its arguments are within their limits.
    fn check_operation(&self, op: &KVSOperation) -> Result<(), Refusal> {
        if let KVSOperation::MGet(keys) = op {
            let is_set = keys.windows(2).all(|pair| pair[0] < pair[1]);
            if !is_set || keys.is_empty() || keys.len() > KVSOperation::KEYS_MAX {
                return Err(Refusal::Keys);
            }
        }
        let takes = |kind| self.operations.contains(kind);
        let require = |holds: bool, refusal| if holds { Ok(()) } else { Err(refusal) };
        match op {
            KVSOperation::Put(..) | KVSOperation::Get(_) => require(self.workload.has_keys(), Refusal::NoKeys),
            _ if takes(OperationKind::ConditionalPut) => {
                require(matches!(op, KVSOperation::PutIf(..)), Refusal::OfVersions)
            }
            KVSOperation::Transaction(op) => {
                require(takes(OperationKind::Transaction), Refusal::NoTransactions)?;
                let is_known = if self.clients_run_transactions { op.is_of_users() } else { op.is_boundary() };
                require(is_known, Refusal::NoCommand)
            }
            _ if self.clients_run_transactions => require(matches!(op, KVSOperation::Delete(_)), Refusal::NoCommand),
            KVSOperation::Keyless(_) if self.workload.has_keys() => Err(Refusal::NeedsKeyless),
            KVSOperation::Keyless(Keyless::Read) => Ok(()),
            KVSOperation::Keyless(Keyless::Update { verb, .. }) => {
                require(self.workload.update(verb.as_str()).is_some(), Refusal::NoKeys)
            }
            _ if !self.workload.has_keys() => Err(Refusal::NoKeys),
            KVSOperation::Cas(..) => require(takes(OperationKind::CompareAndSet), Refusal::NoCas),
            KVSOperation::Custom(_) => require(self.has_custom_types, Refusal::NoCommand),
            KVSOperation::Move(_) => Err(Refusal::NoCommand),
            KVSOperation::PutIf(..) => Err(Refusal::NoVersions),
            KVSOperation::Batch(commands) if takes(OperationKind::Command) => {
                require((1..=KVSOperation::BATCH_MAX).contains(&commands.len()), Refusal::Batch)
            }
            _ => require(!op.is_command() || takes(OperationKind::Command), Refusal::NoCommand),
        }
    }

    /// Checks whether an input is valid here. It can come from an untrusted source, such as a link.
    pub fn check(&self, input: &Input) -> Result<(), Refusal> {
        let nodes = self.world.node_ids().len();
        let is_known = |node: &NodeId| node.index() < nodes;
        let server = |node: &NodeId| match node {
            node if !is_known(node) => Err(Refusal::NoSuchNode),
            node if self.is_server(*node) => Ok(()),
            _ => Err(Refusal::NotAServer),
        };
        let links = |links: &Links| {
            links.nodes().iter().all(is_known).then_some(()).ok_or(Refusal::NoSuchNode)?;
            let is_whole = match links {
                Links::Between(groups) => groups.len() > 1 && groups.iter().all(|group| !group.is_empty()),
                Links::OneWay { from, to } => !from.is_empty() && !to.is_empty(),
            };
            is_whole.then_some(()).ok_or(Refusal::Contradiction)
        };
        let sensible = |options: &LinkOptions| options.is_valid().then_some(()).ok_or(Refusal::Contradiction);
        match input {
            Input::Call { client, call } => {
                call.to.as_ref().map_or(Ok(()), server)?;
                self.check_operation(&call.op)?;
                match client {
                    client if !is_known(client) => Err(Refusal::NoSuchNode),
                    client if self.is_server(*client) => Err(Refusal::NotAClient),
                    _ => Ok(()),
                }
            }
            Input::Watch { watch, .. } if !self.operations.contains(OperationKind::Subscribe) => {
                server(&watch.server).and(Err(Refusal::NoNotifications))
            }
            Input::Watch { client, watch } => match client {
                client if !is_known(client) => Err(Refusal::NoSuchNode),
                client if self.is_server(*client) => Err(Refusal::NotAClient),
                _ => server(&watch.server),
            },
            Input::Traffic(Some(traffic)) => {
                let is_sensible = traffic.every > Span::ZERO
                    && (1..=Traffic::KEYS_MAX).contains(&traffic.keys)
                    && traffic.reads_percent <= 100;
                is_sensible.then_some(()).ok_or(Refusal::Contradiction)
            }
            Input::OpenTraffic(Some(_)) if self.operations.contains(OperationKind::Transaction) => {
                Err(Refusal::OneAtATime)
            }
            Input::OpenTraffic(Some(traffic)) => {
                let is_sensible = (1..=OpenTraffic::RATE_MAX).contains(&traffic.rate)
                    && (1..=Traffic::KEYS_MAX).contains(&traffic.keys)
                    && traffic.reads_percent.max(traffic.popular_percent) <= 100;
                is_sensible.then_some(()).ok_or(Refusal::Contradiction)
            }
            Input::Cut(some) | Input::Heal(some) => links(some),
            Input::LinksBetween(some, options) => links(some).and_then(|()| sensible(options)),
            Input::LinksEverywhere(options) => sensible(options),
            // Transactions can take their timestamps from the clocks of clients.
            Input::Clock { node, .. } if self.clients_run_transactions => {
                is_known(node).then_some(()).ok_or(Refusal::NoSuchNode)
            }
            Input::Crash(node)
            | Input::Restart(node)
            | Input::Wipe(node)
            | Input::Pause(node)
            | Input::Resume(node)
            | Input::Clock { node, .. }
            | Input::DamageFile { node, .. }
            | Input::FlipBit { node, .. } => server(node),
            Input::ClockSpeed { node, percent } => {
                server(node).and(SPEEDS.contains(percent).then_some(()).ok_or(Refusal::Contradiction))
            }
            Input::Slow { node, by } => server(node).and((*by <= SLOWEST).then_some(()).ok_or(Refusal::Contradiction)),
            Input::Fire { node, .. } => is_known(node).then_some(()).ok_or(Refusal::NoSuchNode),
            Input::Hold(pattern) | Input::Release(pattern) | Input::DropNext(pattern) => {
                pattern.from.iter().chain(&pattern.to).all(is_known).then_some(()).ok_or(Refusal::NoSuchNode)
            }
            Input::View { view, to } => {
                to.iter().all(is_known).then_some(()).ok_or(Refusal::NoSuchNode)?;
                self.check_view(view)
            }
            Input::PacketLoss(_) => self.first_loss.map(|_| ()).ok_or(Refusal::NoPacketLoss),
            Input::Lost(_) if self.has_groups => Err(Refusal::NeverLost),
            Input::Lost(_) => self.view_to_follow().map(|_| ()),
            Input::Fill(keys) => (1..=FILL_MAX).contains(keys).then_some(()).ok_or(Refusal::Contradiction),
            Input::Traffic(None) | Input::OpenTraffic(None) | Input::HealAll | Input::Message { .. } => Ok(()),
        }
    }

    /// Checks an input without applying it. Remembers the view that it announces, so that later inputs are checked as
    /// if it had been applied.
    pub fn foresee(&mut self, input: &Input) -> Result<(), Refusal> {
        self.check(input)?;
        if let Input::View { view, .. } = input {
            self.learn_view(view);
        }
        Ok(())
    }

    fn learn_view(&mut self, view: &ShardView) {
        self.views = self.views.iter().cloned().chain([Arc::new(view.clone())]).collect();
    }

    fn check_view(&self, view: &ShardView) -> Result<(), Refusal> {
        let newest = self.view_to_follow()?;
        if !self.may_reshard {
            return Err(Refusal::FixedShards);
        }
        view.validate()?;
        if view.epoch != newest.epoch.saturating_add(1) {
            return Err(ViewError::WrongEpoch(newest.epoch.saturating_add(1)).into());
        }
        // A server that all shards share, such as their proxy, has no home.
        if !view.nodes().all(|node| node.index() < self.homes.len()) {
            return Err(ViewError::UnknownNode.into());
        }
        if !self.is_replicated && view.shards.iter().any(|shard| shard.nodes.len() > 1) {
            return Err(ViewError::NotReplicated.into());
        }
        if self.has_groups && view.shards.iter().any(|shard| *shard.nodes != *self.servers_of(&shard.name)) {
            return Err(ViewError::DividedGroup.into());
        }
        Ok(())
    }

    fn is_server(&self, node: NodeId) -> bool {
        node.0 < self.servers
    }
}

/// Sends a message to each client. The message can depend on the client's index among the clients, and on their number.
fn ask_clients(world: &mut World, observer: &mut dyn Observer, message: impl Fn(u32, u32) -> Message) {
    let clients = world.node_ids().filter(|node| world.node(*node).as_client().is_some());
    let clients: Vec<NodeId> = clients.collect();
    let count = u32::try_from(clients.len()).unwrap_or(u32::MAX);
    for (client, index) in clients.into_iter().zip(0..) {
        world.ask(client, message(index, count), observer);
    }
}

/// Applies a checked input to the world.
fn act(world: &mut World, input: &Input, observer: &mut dyn Observer) -> Result<(), Refusal> {
    let or = |done: bool, refusal: Refusal| if done { Ok(()) } else { Err(refusal) };
    match input {
        Input::Call { client, call } => {
            world.ask(*client, Message::Invoke(call.clone()), observer);
        }
        Input::Watch { client, watch } => {
            world.ask(*client, Message::Watch(watch.clone()), observer);
        }
        Input::Traffic(traffic) => ask_clients(world, observer, |_, _| Message::Traffic(*traffic)),
        Input::Fill(keys) => {
            ask_clients(world, observer, |index, clients| Message::Fill(Fill { keys: *keys, clients, index }));
        }
        Input::OpenTraffic(traffic) => {
            let seed = world.seed();
            ask_clients(world, observer, |_, clients| match *traffic {
                Some(traffic) => open_traffic::Message::Start { traffic, clients, seed }.into(),
                None => open_traffic::Message::Stop.into(),
            });
        }
        Input::PacketLoss(loss) => {
            for node in world.node_ids() {
                world.ask(node, Message::PacketLoss(*loss), observer);
            }
        }
        Input::Cut(links) => links.directions().into_iter().for_each(|(from, to)| world.cut(from, to)),
        Input::Heal(links) => links.directions().into_iter().for_each(|(from, to)| world.heal(from, to)),
        Input::HealAll => world.heal_everything(),
        Input::Crash(node) => return or(world.crash(*node, observer), Refusal::AlreadyDown),
        Input::Restart(node) => {
            return or(world.restart(*node, observer), Refusal::AlreadyUp);
        }
        Input::Wipe(node) => world.wipe(*node, observer),
        Input::DamageFile { node, .. } if world.is_up(*node) => return Err(Refusal::NotDown),
        Input::DamageFile { node, how, byte } => return or(world.damage_file(*node, *how, *byte), Refusal::EmptyDisk),
        Input::FlipBit { node, byte } => return or(world.flip_bit(*node, *byte), Refusal::EmptyDisk),
        Input::Pause(node) => return or(world.pause(*node), Refusal::NotRunning),
        Input::Resume(node) => return or(world.resume(*node), Refusal::NotPaused),
        Input::Clock { node, offset_us } => world.set_clock(*node, *offset_us),
        Input::ClockSpeed { node, percent } => world.set_clock_speed(*node, *percent),
        Input::Slow { node, by } => world.set_delay(*node, *by),
        Input::Fire { node, timer } => {
            return or(world.fire(*node, timer, observer), Refusal::NoSuchTimer);
        }
        Input::Message { id, fate } => {
            let is_there = match fate {
                Fate::Drop => world.drop_message(*id, observer),
                Fate::Duplicate => world.duplicate_message(*id, observer),
                Fate::Hold => world.hold_message(*id),
                Fate::Release => world.release_message(*id, observer),
                Fate::Deliver if world.would_overtake(*id) => return Err(Refusal::Overtakes),
                Fate::Deliver => world.deliver_message(*id, observer),
            };
            return or(is_there, Refusal::NoSuchMessage);
        }
        Input::LinksEverywhere(options) => world.set_links(*options),
        Input::LinksBetween(links, options) => {
            links.directions().into_iter().for_each(|(from, to)| world.set_link(from, to, *options));
        }
        // `Sim::apply` handles these, because rules for messages and views are not part of the world.
        Input::View { .. } | Input::Lost(_) | Input::Hold(_) | Input::Release(_) | Input::DropNext(_) => {}
    }
    Ok(())
}
