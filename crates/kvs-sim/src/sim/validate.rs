//! [`Sim::check`] tests whether an input makes sense for a store: its nodes exist, its numbers are in range, and the
//! store supports it.
//!
//! These checks don't depend on the state of the nodes. An input that passes them can still be refused when it is
//! applied, for example because it crashes a server that is already down.

use kvs_process::message::{OpenTraffic, Traffic};
use kvs_process::model::{KVSOperation, Keyless, OperationKind};
use kvs_process::process::NodeId;
use kvs_process::routing::view::{ShardView, ViewError};
use kvs_process::time::Span;

use super::Sim;
use crate::input::{CLOCK_SPEEDS, FILL_MAX, Input, Links, Refusal, SLOWDOWN_MAX};

/// The kinds of stores, as far as they differ in the operations that they accept.
enum StoreKind {
    /// Values have versions, on which a put can be conditional.
    Versioned,
    /// The clients run the transaction protocol themselves.
    ClientTransactions,
    /// Any other store that maps keys to values.
    Map,
    /// The store holds a single object, such as a counter or a set.
    Object,
}

impl Sim {
    /// Checks that an input is valid for this store. The input may come from an untrusted source, such as a shared URL.
    pub fn check(&self, input: &Input) -> Result<(), Refusal> {
        match input {
            Input::Call { client, call } => {
                if let Some(server) = call.to {
                    self.check_server(server)?;
                }
                self.check_operation(&call.op)?;
                self.check_client(*client)
            }
            Input::Connect { client, server } => {
                if let Some(server) = server {
                    self.check_server(*server)?;
                }
                self.check_client(*client)
            }
            // This store has no notifications, so refuse the watch. If its server is invalid, report that instead.
            Input::Watch { watch, .. } if !self.supports(OperationKind::Subscribe) => {
                self.check_server(watch.server)?;
                Err(Refusal::NoNotifications)
            }
            Input::Watch { client, watch } => {
                self.check_client(*client)?;
                self.check_server(watch.server)
            }
            Input::Traffic(Some(traffic)) => check_traffic(traffic),
            Input::OpenTraffic(Some(traffic)) => {
                // Open-loop traffic doesn't wait for replies, but a client can only run one transaction at a time.
                require(!self.supports(OperationKind::Transaction), Refusal::OneAtATime)?;
                check_open_traffic(traffic)
            }
            Input::Cut(links) | Input::Heal(links) => self.check_links(links),
            Input::LinksBetween(links, options) => {
                self.check_links(links)?;
                require(options.is_valid(), Refusal::OutOfRange)
            }
            Input::LinksEverywhere(options) => require(options.is_valid(), Refusal::OutOfRange),
            // Transactions can take their timestamps from the clocks of clients, so those clocks may be set, too.
            Input::Clock { node, .. } if self.clients_run_transactions => self.check_node(*node),
            Input::Crash(node)
            | Input::Restart(node)
            | Input::Wipe(node)
            | Input::Pause(node)
            | Input::Resume(node)
            | Input::Clock { node, .. }
            | Input::DamageFile { node, .. }
            | Input::FlipBit { node, .. } => self.check_server(*node),
            Input::ClockSpeed { node, percent } => {
                self.check_server(*node)?;
                require(CLOCK_SPEEDS.contains(percent), Refusal::OutOfRange)
            }
            Input::Slow { node, by } => {
                self.check_server(*node)?;
                require(*by <= SLOWDOWN_MAX, Refusal::OutOfRange)
            }
            Input::Fire { node, .. } => self.check_node(*node),
            Input::Hold(pattern) | Input::Release(pattern) | Input::DropNext(pattern) => {
                self.check_nodes(pattern.from.as_slice())?;
                self.check_nodes(pattern.to.as_slice())
            }
            Input::View { view, to } => {
                self.check_nodes(to)?;
                self.check_view(view)
            }
            // Packet loss at clients and servers can only be changed if the store has an option for it.
            Input::PacketLoss(_) => require(self.initial_loss.is_some(), Refusal::NoPacketLoss),
            Input::Lost(_) => self.check_shard_loss(),
            Input::Fill(keys) => require((1..=FILL_MAX).contains(keys), Refusal::OutOfRange),
            Input::Traffic(None)
            | Input::OpenTraffic(None)
            | Input::HealAll
            | Input::ByHand(_)
            | Input::Message { .. } => Ok(()),
        }
    }

    /// Checks that the store accepts an operation from a user, and that its arguments are within their limits.
    fn check_operation(&self, op: &KVSOperation) -> Result<(), Refusal> {
        if let KVSOperation::MGet(keys) = op {
            let is_strictly_ascending = keys.windows(2).all(|pair| pair[0] < pair[1]);
            require(
                is_strictly_ascending && (1..=KVSOperation::KEYS_MAX).contains(&keys.len()),
                Refusal::InvalidKeys,
            )?;
        }

        // Put and get work in every store that has keys. All other operations depend on the kind of store.
        match op {
            KVSOperation::Put(..) | KVSOperation::Get(_) => require(self.workload.has_keys(), Refusal::NoKeys),
            _ => match self.store_kind() {
                StoreKind::Versioned => require(matches!(op, KVSOperation::PutIf(..)), Refusal::OnlyPutAndGet),
                StoreKind::ClientTransactions => self.check_client_transaction_operation(op),
                StoreKind::Map => self.check_map_operation(op),
                StoreKind::Object => self.check_object_operation(op),
            },
        }
    }

    /// Classifies the store. The two special kinds come first, because such stores have keys, too.
    fn store_kind(&self) -> StoreKind {
        if self.supports(OperationKind::ConditionalPut) {
            StoreKind::Versioned
        } else if self.clients_run_transactions {
            StoreKind::ClientTransactions
        } else if self.workload.has_keys() {
            StoreKind::Map
        } else {
            StoreKind::Object
        }
    }

    /// Checks an operation on a store whose clients run the transactions.
    fn check_client_transaction_operation(&self, op: &KVSOperation) -> Result<(), Refusal> {
        match op {
            KVSOperation::Transaction(op) => self.check_transaction(op.is_user_request()),
            KVSOperation::Delete(_) => Ok(()),
            _ => Err(Refusal::UnsupportedOperation),
        }
    }

    /// Checks that the store has transactions at all, and then that the requested operation is allowed in them.
    fn check_transaction(&self, is_allowed: bool) -> Result<(), Refusal> {
        require(self.supports(OperationKind::Transaction), Refusal::NoTransactions)?;
        require(is_allowed, Refusal::UnsupportedOperation)
    }

    /// Checks an operation on a store that maps keys to values.
    fn check_map_operation(&self, op: &KVSOperation) -> Result<(), Refusal> {
        match op {
            KVSOperation::Transaction(op) => self.check_transaction(op.is_boundary()),
            KVSOperation::Keyless(_) => Err(Refusal::NeedsKeyless),
            KVSOperation::Cas(..) => require(self.supports(OperationKind::CompareAndSet), Refusal::NoCas),
            KVSOperation::Custom(_) => require(self.has_custom_types, Refusal::UnsupportedOperation),
            KVSOperation::Move(_) => Err(Refusal::UnsupportedOperation),
            KVSOperation::PutIf(..) => Err(Refusal::NoVersions),
            KVSOperation::Batch(commands) if self.supports(OperationKind::Command) => require(
                (1..=KVSOperation::BATCH_MAX).contains(&commands.len()),
                Refusal::InvalidBatchSize,
            ),
            _ => require(
                !op.is_command() || self.supports(OperationKind::Command),
                Refusal::UnsupportedOperation,
            ),
        }
    }

    /// Checks an operation on a store that holds a single object, such as a counter or a set.
    fn check_object_operation(&self, op: &KVSOperation) -> Result<(), Refusal> {
        match op {
            KVSOperation::Transaction(op) => self.check_transaction(op.is_boundary()),
            KVSOperation::Keyless(Keyless::Read) => Ok(()),
            KVSOperation::Keyless(Keyless::Update { verb, .. }) => {
                require(self.workload.update(verb.as_str()).is_some(), Refusal::NoKeys)
            }
            _ => Err(Refusal::NoKeys),
        }
    }

    /// Checks that a shard's data may be declared lost for good, which requires a store that accepts new shard maps.
    fn check_shard_loss(&self) -> Result<(), Refusal> {
        // A consensus group has its data back as soon as a majority of its servers is up.
        require(!self.has_groups, Refusal::NeverLost)?;
        self.view_to_follow().map(|_| ())
    }

    /// Checks that a new shard map can follow the newest one.
    fn check_view(&self, view: &ShardView) -> Result<(), Refusal> {
        let newest = self.view_to_follow()?;
        if !self.may_reshard {
            return Err(Refusal::CausalDelivery);
        }

        view.validate()?;
        let next_epoch = newest.epoch.saturating_add(1);
        if view.epoch != next_epoch {
            return Err(ViewError::WrongEpoch(next_epoch).into());
        }
        // A server that all shards share, such as a proxy, has no home shard, so no view may list it.
        if !view.nodes().all(|node| node.index() < self.homes.len()) {
            return Err(ViewError::UnknownNode.into());
        }
        if !self.is_replicated && view.shards.iter().any(|shard| shard.nodes.len() > 1) {
            return Err(ViewError::NotReplicated.into());
        }
        // The servers of a consensus group only join and leave together, so a shard must list its whole group.
        if self.has_groups
            && view
                .shards
                .iter()
                .any(|shard| *shard.nodes != *self.entry_points_of(&shard.name))
        {
            return Err(ViewError::DividedGroup.into());
        }
        Ok(())
    }

    fn check_links(&self, links: &Links) -> Result<(), Refusal> {
        self.check_nodes(&links.nodes())?;
        let has_nodes_on_each_side = match links {
            Links::Between(groups) => groups.len() > 1 && groups.iter().all(|group| !group.is_empty()),
            Links::OneWay { from, to } => !from.is_empty() && !to.is_empty(),
        };
        require(has_nodes_on_each_side, Refusal::OutOfRange)
    }

    fn check_server(&self, node: NodeId) -> Result<(), Refusal> {
        self.check_node(node)?;
        require(node.0 < self.server_count, Refusal::NotAServer)
    }

    fn check_client(&self, node: NodeId) -> Result<(), Refusal> {
        self.check_node(node)?;
        require(node.0 >= self.server_count, Refusal::NotAClient)
    }

    fn check_nodes(&self, nodes: &[NodeId]) -> Result<(), Refusal> {
        nodes.iter().try_for_each(|node| self.check_node(*node))
    }

    fn check_node(&self, node: NodeId) -> Result<(), Refusal> {
        require(node.index() < self.world.node_ids().len(), Refusal::NoSuchNode)
    }

    fn supports(&self, kind: OperationKind) -> bool {
        self.operations.contains(kind)
    }
}

fn check_traffic(traffic: &Traffic) -> Result<(), Refusal> {
    let is_in_range =
        traffic.every > Span::ZERO && (1..=Traffic::KEYS_MAX).contains(&traffic.keys) && traffic.reads_percent <= 100;
    require(is_in_range, Refusal::OutOfRange)
}

fn check_open_traffic(traffic: &OpenTraffic) -> Result<(), Refusal> {
    let is_in_range = (1..=OpenTraffic::RATE_MAX).contains(&traffic.rate)
        && (1..=Traffic::KEYS_MAX).contains(&traffic.keys)
        && traffic.reads_percent <= 100
        && traffic.popular_percent <= 100;
    require(is_in_range, Refusal::OutOfRange)
}

/// Fails with `refusal` unless `condition` holds.
pub(super) fn require(condition: bool, refusal: Refusal) -> Result<(), Refusal> {
    if condition { Ok(()) } else { Err(refusal) }
}
