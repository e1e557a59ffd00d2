//! Draws the requests and faults of a random run.

use alloc::vec::Vec;

use kvs_process::client::ClientNode;
use kvs_process::message::{Call, OpenTraffic, PacketLoss, Watch as Subscription};
use kvs_process::model::transaction::TransactionOp;
use kvs_process::model::{BatchOperation, KVSOperation, Key, OperationKind, Value, Version, numbered_key};
use kvs_process::process::NodeId;
use kvs_process::random::{Choose, Probability, Purpose, Stream};
use kvs_process::store::{Claim, ClusterConfig, Fault, Guarantee, LinkOptions};
use kvs_process::time::Span;

use super::{RandomRun, RequestMix, Style};
use crate::explore::custom;
use crate::{Fate, Input, Links, Pattern};

/// The maximum number of queued operations per client in the fault phase.
const QUEUED_MAX: usize = 8;

/// The random choices of a run.
pub(crate) struct Random(Stream);

impl Random {
    pub(crate) fn new(seed: u64) -> Self {
        Self(Stream::new(seed, Purpose::Workload))
    }

    /// Draws a number below `bound`.
    pub(crate) fn below(&mut self, bound: u32) -> u32 {
        self.0.choose(bound)
    }

    /// Returns true in one of `n` calls.
    pub(crate) fn one_in(&mut self, n: u32) -> bool {
        self.below(n) == 0
    }

    /// Returns true in this percentage of calls.
    pub(crate) fn percent(&mut self, percent: u32) -> bool {
        self.below(100) < percent
    }

    /// Draws an element, or returns `otherwise` if there is none.
    pub(crate) fn pick<T: Copy>(&mut self, from: &[T], otherwise: T) -> T {
        self.choose(from).copied().unwrap_or(otherwise)
    }

    /// Draws an element, if there is one.
    pub(crate) fn choose<'a, T>(&mut self, from: &'a [T]) -> Option<&'a T> {
        from.get(self.index(from.len())?)
    }

    /// Draws an index into a list of this length, unless it is empty.
    pub(super) fn index(&mut self, length: usize) -> Option<usize> {
        (length > 0).then(|| self.below(u32::try_from(length).unwrap_or(u32::MAX)) as usize)
    }
}

impl RandomRun<'_> {
    pub(super) fn any_client(&mut self) -> NodeId {
        self.random.pick(&self.clients, NodeId(self.hunt.config.servers))
    }

    pub(super) fn draw_links(&mut self) -> LinkOptions {
        let usual = self.hunt.config.links;
        let loss = Probability::from_percent(self.random.pick(&[0, 0, 5, 25], 0)).max(usual.loss);
        let duplication = Probability::from_percent(self.random.pick(&[0, 0, 5, 25], 0)).max(usual.duplication);
        LinkOptions {
            loss: if self.swarm.allowed.contains(Fault::Loss) { loss } else { usual.loss },
            duplication: if self.swarm.allowed.contains(Fault::Duplicate) { duplication } else { usual.duplication },
            latency_min: usual.latency_min.min(Span::from_ms(5)),
            latency_max: usual.latency_max.max(Span::from_ms(u64::from(self.random.pick(&[5_u32, 60, 500], 5)))),
            fifo: usual.fifo,
        }
    }

    /// Returns how many times 200 ms a wall clock may be off.
    fn skew_factor(&self) -> i64 {
        let config = &self.hunt.config;
        let needs_no_clock =
            |claim: &Claim| claim.guarantee == Guarantee::Linearizability && !claim.ended_by.contains(&Fault::Skew);
        if config.is_one_copy() {
            // Ordered stores don't rely on wall clocks, which may be hours off.
            50_000
        } else if config.claims().iter().any(needs_no_clock) {
            // To reorder two writes, a clock must be off by more than the time that a write takes.
            25
        } else {
            1
        }
    }

    /// Draws the operation of a client.
    pub fn draw_operation(&mut self) -> Option<KVSOperation> {
        let RequestMix { keys, reads_percent, deletes_percent, .. } = self.workload;
        if !self.hunt.config.has_clients() {
            return None;
        }
        if let Some(request) = self.custom_request() {
            return Some(request);
        }
        if !self.hunt.config.workload().has_keys() {
            let reads = self.random.percent(reads_percent);
            return self.request(reads);
        }
        if self.hunt.config.has_transactions() {
            match self.random.below(24) {
                0..=3 => return Some(KVSOperation::Transaction(TransactionOp::Begin)),
                4..=8 => return Some(KVSOperation::Transaction(TransactionOp::Commit)),
                9 => return Some(KVSOperation::Transaction(TransactionOp::Abort)),
                _ => {}
            }
        }
        let key = numbered_key(self.random.below(keys.max(1)) + 1);
        if self.swarm.has_commands && reads_several_keys(&self.hunt.config) && self.random.one_in(6) {
            let all = (1..=keys.clamp(1, 8)).filter_map(|number| Key::new(&format!("k{number}")).ok());
            return Some(if self.random.one_in(2) { KVSOperation::MGet(all.collect()) } else { KVSOperation::GetAll });
        }
        if self.swarm.has_commands && self.hunt.config.takes(OperationKind::Command) && self.random.one_in(3) {
            return self.draw_command(key);
        }
        if self.random.percent(reads_percent) {
            return Some(KVSOperation::Get(key));
        }
        if self.swarm.has_deletes && self.random.percent(deletes_percent) {
            return Some(KVSOperation::Delete(key));
        }
        let value = self.new_value()?;
        if !self.swarm.has_conditional_writes {
            return Some(KVSOperation::Put(key, value));
        }
        if self.hunt.config.takes(OperationKind::CompareAndSet) && self.random.one_in(2) {
            // Mostly the value that the key has.
            let last = written_value(self.values.saturating_sub(1))?;
            return Some(KVSOperation::Cas(key, last, value));
        }
        if self.hunt.config.takes(OperationKind::ConditionalPut) && self.random.one_in(3) {
            // A conditional put with a guessed version, without a read before it.
            return Some(KVSOperation::PutIf(key, value, Version::new(u64::from(self.random.below(4)))));
        }
        Some(KVSOperation::Put(key, value))
    }

    /// Draws a write, or else a read, as far as the workload has them.
    pub(super) fn draw_read_or_write(&mut self, writes: bool) -> Option<KVSOperation> {
        const DRAWS: u32 = 6;
        for _ in 1..DRAWS {
            let op = self.draw_operation()?;
            if op.is_write() == writes {
                return Some(op);
            }
        }
        self.draw_operation()
    }

    /// Returns a request of the store's specification, if it has one.
    pub(super) fn custom_request(&mut self) -> Option<KVSOperation> {
        let mut choices = self.swarm.choices.apply(self.values, &mut self.random);
        let request = custom::request(&self.hunt.config, self.values + 1, &mut choices)?;
        self.values += 1;
        Some(request)
    }

    /// Returns a request of a workload in which requests are not about one key.
    pub(super) fn request(&mut self, reads: bool) -> Option<KVSOperation> {
        let request = self.hunt.config.workload().request(reads, self.unique_number(self.values + 1))?;
        self.values += 1;
        Some(request)
    }

    /// Draws an operation that only the replicated state machine supports.
    fn draw_command(&mut self, key: Key) -> Option<KVSOperation> {
        Some(match self.random.below(8) {
            0 | 1 => KVSOperation::PutFor(key, self.new_value()?, self.draw_ttl()),
            2 => KVSOperation::Exists(key),
            3 => KVSOperation::ListKeys,
            4 => KVSOperation::Size,
            5 if self.random.one_in(2) => KVSOperation::Clear,
            _ => {
                let commands = (0..1 + self.random.below(3)).map(|_| self.draw_command_of_batch());
                KVSOperation::Batch(commands.collect::<Option<_>>()?)
            }
        })
    }

    fn draw_command_of_batch(&mut self) -> Option<BatchOperation> {
        let keys = self.workload.keys.max(1);
        let key = Key::new(&format!("k{}", self.random.below(keys) + 1)).ok()?;
        Some(match self.random.below(10) {
            0..=3 => BatchOperation::Put(key, self.new_value()?),
            4 => BatchOperation::PutFor(key, self.new_value()?, self.draw_ttl()),
            5 => BatchOperation::Get(key),
            6 => BatchOperation::Delete(key),
            7 => BatchOperation::Exists(key),
            8 => BatchOperation::Size,
            // The store refuses a batch with an empty key.
            _ => BatchOperation::Put(Key::new("").ok()?, self.new_value()?),
        })
    }

    fn draw_ttl(&mut self) -> Span {
        Span::from_ms(u64::from(self.random.pick(&[1_u32, 50, 500, 3_000], 50)))
    }

    /// Returns a value that no write has had.
    pub(super) fn new_value(&mut self) -> Option<Value> {
        self.values += 1;
        written_value(self.values)
    }

    /// Returns a number whose last digit no client's random traffic uses. At most eight clients follow the servers.
    fn unique_number(&self, index: u32) -> u32 {
        index * 10 + (self.hunt.config.servers + 8) % 10
    }

    /// Draws a request or a fault, or nothing.
    pub fn draw(&mut self) -> Option<Input> {
        let server = self.random.pick(&self.servers, NodeId(0));
        let other = self.random.pick(&self.servers, NodeId(0));
        let client = self.any_client();
        let has = self.swarm.faults;
        if has.contains(Fault::Resharding) && self.random.one_in(10) {
            let joins = self.random.one_in(2);
            return self.draw_view(server, joins);
        }
        if self.hunt.config.takes(OperationKind::Subscribe) && self.random.one_in(16) {
            let prefix = Key::new(self.random.pick(&["", "k", "k1"], "")).ok()?;
            let watch = Subscription { server, prefix, is_on: !self.random.one_in(4) };
            return Some(Input::Watch { client, watch: watch.into() });
        }
        let loses_packets =
            self.swarm.allowed.contains(Fault::Loss) && self.hunt.config.protocol.packet_loss().is_some();
        if has.contains(Fault::BadLinks) && loses_packets && self.random.one_in(16) {
            let [requests, replies] = [(); 2].map(|()| Probability::from_percent(self.random.pick(&[0, 10, 50], 0)));
            return Some(Input::PacketLoss(PacketLoss { requests, replies }));
        }
        if has.contains(Fault::Delay) && self.random.one_in(8) {
            return self.draw_delay();
        }
        if has.contains(Fault::Partition) && self.random.one_in(10) {
            return self.draw_partition();
        }
        if has.contains(Fault::Overload) && self.random.one_in(8) {
            return Some(self.draw_load(server));
        }
        if has.contains(Fault::EarlyTimer) && self.random.one_in(8) {
            return self.draw_early_timer(server);
        }
        if let Some(action) = self.draw_action(server) {
            return Some(action);
        }
        match self.random.below(16) {
            // A client runs one operation after the other, so more queued ones would only make the run longer.
            0..=5 if self.queued(client) >= QUEUED_MAX => None,
            0..=5 => {
                let op = self.draw_operation()?;
                let roams = self.random.percent(50) && has.contains(Fault::Roaming);
                let leader = if self.style == Style::Steady { None } else { self.draw_leader() };
                let to = leader.or((roams && self.hunt.config.takes_requests(server)).then_some(server));
                Some(Input::Call { client, call: Call { op, to }.into() })
            }
            6 if has.contains(Fault::Crash) => Some(Input::Crash(server)),
            7 | 8 if has.contains(Fault::Crash) => Some(Input::Restart(server)),
            9 if has.contains(Fault::Wipe) => Some(Input::Wipe(server)),
            10 if has.contains(Fault::CutLink) => {
                Some(Input::Cut(Links::pair(self.random.pick(&[server, client], server), other)))
            }
            11 if has.contains(Fault::CutLink) => Some(if self.random.one_in(2) {
                Input::HealAll
            } else {
                Input::Cut(Links::OneWay { from: [server].into(), to: [other].into() })
            }),
            12 if has.contains(Fault::Pause) => {
                Some(if self.random.one_in(2) { Input::Pause(server) } else { Input::Resume(server) })
            }
            13 if has.contains(Fault::Skew) || has.contains(Fault::Drift) => {
                // Transactions can take their timestamps from the clocks of clients.
                let has_transactions = self.hunt.config.clients_run_transactions();
                let server = if has_transactions { client } else { server };
                let drawn = self.random.below(400_000);
                if has.contains(Fault::Drift) && (drawn % 2 == 1 || !has.contains(Fault::Skew)) {
                    // Leases tolerate speeds that differ by up to a tenth; see `go_alike`.
                    return Some(Input::ClockSpeed { node: server, percent: 95 + drawn / 2 % 11 });
                }
                Some(Input::Clock { node: server, offset_us: (i64::from(drawn) - 200_000) * self.skew_factor() })
            }
            14 | 15 if has.contains(Fault::Loss) || has.contains(Fault::Duplicate) => {
                let messages = self.runner.world().in_flight();
                let count = u32::try_from(messages.len()).unwrap_or(u32::MAX);
                let id = messages.get(self.random.below(count.max(1)) as usize)?.0;
                let fates = [Fate::Drop, Fate::Duplicate, Fate::Duplicate, Fate::Hold, Fate::Release, Fate::Deliver];
                let fate = self.random.pick(&fates, Fate::Deliver);
                let fault = if fate == Fate::Duplicate { Fault::Duplicate } else { Fault::Loss };
                has.contains(fault).then_some(Input::Message { id, fate })
            }
            _ => None,
        }
    }

    /// Draws a timer that a server has set, to fire it now.
    pub(super) fn draw_early_timer(&mut self, server: NodeId) -> Option<Input> {
        let timers = self.runner.world().timers(server);
        let mut names: Vec<_> = timers.iter().map(|(timer, _)| timer.name()).collect();
        let declared = self.hunt.config.protocol.vocabulary().timers;
        names.sort_by_key(|name| declared.iter().position(|known| known == name));
        let count = u32::try_from(names.len()).unwrap_or(u32::MAX);
        let timer = names.get(self.random.below(count) as usize)?.as_ref().into();
        Some(Input::Fire { node: server, timer })
    }

    /// Sometimes draws one of the [actions](kvs_process::process::Process::actions) that a server offers.
    fn draw_action(&mut self, server: NodeId) -> Option<Input> {
        let world = self.runner.world();
        let actions = world.node(server).actions();
        if actions.is_empty() || world.is_paused(server) || !self.random.one_in(4) {
            return None;
        }
        let count = u32::try_from(actions.len()).unwrap_or(u32::MAX);
        Some(Input::Fire { node: server, timer: actions[self.random.below(count) as usize].name().into() })
    }

    /// Makes a server slower or faster, or changes how many requests arrive.
    fn draw_load(&mut self, server: NodeId) -> Input {
        let may_flood = self.hunt.may_have_traffic() && self.hunt.config.testability().takes_concurrent_requests;
        if self.random.one_in(2) || !may_flood {
            return Input::Slow {
                node: server,
                by: Span::from_ms(u64::from(self.random.pick(&[0_u32, 5, 20, 100], 0))),
            };
        }
        let rate = self.random.pick(&[0, 20, 100], 0);
        // So many keys that few requests for the same one overlap. The search for their order could take too long.
        let traffic = OpenTraffic { rate, keys: 100, reads_percent: 50, popular_percent: 0 };
        Input::OpenTraffic((rate > 0).then_some(traffic))
    }

    /// Draws the announcement of a view that a server joins or leaves.
    fn draw_view(&mut self, server: NodeId, joins: bool) -> Option<Input> {
        let Ok(Input::View { view, .. }) = self.runner.sim().change_of_members(&[server], joins) else { return None };
        let mut to = Vec::new();
        if self.swarm.faults.contains(Fault::PartialView) && self.random.one_in(2) {
            let first = self.random.pick(&self.servers, server);
            let others = self.servers.iter().copied();
            to.extend(others.filter(|other| *other == first || self.random.one_in(4)));
        }
        self.is_partly_announced |= !to.is_empty();
        Some(Input::View { view, to })
    }

    /// Draws a partition of the servers, or heals all links. Clients can still reach both sides.
    fn draw_partition(&mut self) -> Option<Input> {
        if self.runner.world().cuts().next().is_some() && self.random.one_in(2) {
            return Some(Input::HealAll);
        }
        let servers = self.servers.clone();
        let alone = self.random.pick(&servers, NodeId(0));
        let (some, others): (Vec<NodeId>, Vec<NodeId>) =
            servers.iter().partition(|server| **server == alone || self.random.one_in(4));
        (!others.is_empty()).then(|| Input::Cut(Links::Between([some, others].into())))
    }

    /// Holds all messages of the kind and link of a random one in flight, or releases messages that are held.
    fn draw_delay(&mut self) -> Option<Input> {
        if !self.delayed.is_empty() && self.random.one_in(2) {
            let count = u32::try_from(self.delayed.len()).unwrap_or(u32::MAX);
            return Some(Input::Release(self.delayed.swap_remove(self.random.below(count) as usize)));
        }
        let messages = self.runner.world().in_flight();
        let count = u32::try_from(messages.len()).unwrap_or(u32::MAX);
        let (.., envelope) = messages.get(self.random.below(count) as usize)?;
        let pattern = Pattern::of(envelope);
        self.delayed.push(pattern.clone());
        Some(Input::Hold(pattern))
    }

    pub(super) fn queued(&self, client: NodeId) -> usize {
        self.runner.world().node(client).as_client().map_or(0, ClientNode::waiting)
    }
}

/// Whether the requests of a store include `mget` and `getall`.
pub(crate) fn reads_several_keys(config: &ClusterConfig) -> bool {
    config.sharding.is_some() && !config.has_fixed_shards() && !config.clients_run_transactions()
}

/// Returns the value of the write with this index.
fn written_value(index: u32) -> Option<Value> {
    Value::new(&format!("w{index}")).ok()
}
