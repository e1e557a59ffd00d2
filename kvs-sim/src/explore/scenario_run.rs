//! Fault scenarios for any configuration: the same requests and the same faults at the same instants.
//!
//! Faults hit *sites*, not servers. The servers of each role, and the clients, are assigned to sites round-robin. So
//! "site 2 is cut off" applies to any number of servers. [`ScenarioInputs::recording`] translates them into the nodes
//! of a configuration.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::data::SortedSet;
use kvs_process::message::Call;
use kvs_process::model::{KVSOperation, Key, Value};
use kvs_process::process::NodeId;
use kvs_process::random::{Choose, Probability, Purpose, Stream};
use kvs_process::store::{ClusterConfig, LinkOptions, Sites};
use kvs_process::time::{Span, Time};

use super::FaultScenario;
use crate::world::Moment;
use crate::{Input, Links, Recording};

#[derive(Clone, Debug, PartialEq, Eq)]
struct PlannedRequest {
    at: Time,
    /// The client's number, from 0.
    client: u32,
    op: KVSOperation,
}

/// A fault with its beginning and end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FaultPeriod {
    /// When it begins.
    pub from: Time,
    /// When it ends.
    pub until: Time,
    /// The fault.
    pub fault: PeriodFault,
}

/// A kind of fault. Sites count from 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum PeriodFault {
    /// A site is cut off from all others.
    Cut(u32),
    /// The servers of a site are down.
    Down(u32),
    /// The servers of a site are paused.
    Still(u32),
    /// The servers of a site need more time for each message.
    Slow(u32),
    /// Links lose and duplicate messages.
    Lossy,
}

impl FaultPeriod {
    /// Describes the fault in a few words.
    pub fn words(&self) -> String {
        match self.fault {
            PeriodFault::Cut(site) => format!("site {} is cut off", site + 1),
            PeriodFault::Down(site) => format!("site {} is down", site + 1),
            PeriodFault::Still(site) => format!("site {} is paused", site + 1),
            PeriodFault::Slow(site) => format!("site {} is slow", site + 1),
            PeriodFault::Lossy => String::from("messages get lost"),
        }
    }
}

/// Requests and faults with their times, for any configuration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScenarioInputs {
    seed: u64,
    sites: usize,
    asks: Vec<PlannedRequest>,
    periods: Vec<FaultPeriod>,
}

impl ScenarioInputs {
    /// The number of clients. Each has a site of its own, if there are so many.
    pub const CLIENTS: u32 = 3;
    /// The length of a run.
    pub const LENGTH: Span = Span::from_secs(20);
    /// When faults begin and end, unless a scenario has several kinds.
    pub(super) const FAULTS_FROM: Time = Time::from_us(4_000_000);
    pub(super) const FAULTS_UNTIL: Time = Time::from_us(9_000_000);
    /// When the first request may come. By then, stores that need a leader have elected one.
    const BEGINS: Time = Time::from_us(1_000_000);
    /// When requests end. The remaining time lets stores recover.
    const ENDS: Time = Time::from_us(16_000_000);
    /// The average time between two requests of a client.
    const EVERY: Span = Span::from_ms(400);
    const KEYS: u32 = 3;
    /// How much longer a slow server works on a message: too long for a busy leader.
    const SLOWER_BY: Span = Span::from_ms(100);

    /// Draws the requests and faults of a scenario.
    pub fn new(scenario: FaultScenario, seed: u64) -> Self {
        let mut random = Stream::new(seed, Purpose::Workload);
        let asks = draw_requests(&mut random);
        Self { seed, sites: scenario.sites() as usize, asks, periods: draw_faults(scenario, &mut random) }
    }

    /// The faults, ordered by their beginning.
    pub fn periods(&self) -> &[FaultPeriod] {
        &self.periods
    }

    /// The number of requests.
    pub fn requests(&self) -> usize {
        self.asks.len()
    }

    /// Returns the run of a configuration, which gets as many clients.
    pub fn recording(&self, config: &ClusterConfig) -> Recording {
        let requests = self.asks.iter().map(|ask| {
            let client = NodeId(config.servers + ask.client);
            (ask.at, Input::Call { client, call: Call { op: ask.op.clone(), to: None }.into() })
        });
        self.recording_with(config, requests)
    }

    /// Returns the same run with other requests.
    pub(super) fn recording_with(
        &self,
        config: &ClusterConfig,
        requests: impl Iterator<Item = (Time, Input)>,
    ) -> Recording {
        let config = ClusterConfig { clients: Self::CLIENTS, ..config.clone() };
        let mut sites = SiteFaults::new(&config, self.sites);
        let begins = self.periods.iter().map(|period| (period.from, true, period.fault));
        let ends = self.periods.iter().map(|period| (period.until, false, period.fault));
        let mut changes: Vec<(Time, bool, PeriodFault)> = begins.chain(ends).collect();
        changes.sort();
        let faults = changes.into_iter().flat_map(|(at, begins, fault)| {
            let inputs = if begins { sites.begins(fault) } else { sites.ends(fault) };
            inputs.into_iter().map(move |input| (at, input))
        });
        let mut inputs: Vec<(Time, Input)> = faults.collect();
        inputs.extend(requests);
        // The sort is stable: at one instant, faults come before requests.
        inputs.sort_by_key(|(at, _)| *at);
        let mut recording = Recording::new(config, self.seed);
        for (time, input) in inputs {
            recording.record(Moment { time, events: 0 }, input);
        }
        recording
    }
}

/// Draws the requests: the same rate for each client, half puts and half gets, every value unique.
fn draw_requests(random: &mut Stream) -> Vec<PlannedRequest> {
    let mut asks = Vec::new();
    let mut values = 0;
    for client in 0..ScenarioInputs::CLIENTS {
        let mut at = ScenarioInputs::BEGINS + Span::from_us(u64::from(random.choose(400_000)));
        while at < ScenarioInputs::ENDS {
            let key = format!("k{}", random.choose(ScenarioInputs::KEYS) + 1);
            let is_put = random.choose(2) == 0;
            values += u32::from(is_put);
            // Both are shorter than the limits, so neither is refused.
            if let (Ok(key), Ok(value)) = (Key::new(&key), Value::new(&format!("v{values}"))) {
                let op = if is_put { KVSOperation::Put(key, value) } else { KVSOperation::Get(key) };
                asks.push(PlannedRequest { at, client, op });
            }
            at += Span::from_us(ScenarioInputs::EVERY.as_us() / 2 + u64::from(random.choose(400_000)));
        }
    }
    asks.sort_by_key(|ask| (ask.at, ask.client));
    asks
}

fn draw_faults(scenario: FaultScenario, random: &mut Stream) -> Vec<FaultPeriod> {
    let time = |ms: u32| Time::ZERO + Span::from_ms(u64::from(ms));
    let sites = scenario.sites();
    let site = random.choose(sites);
    let long =
        |fault| vec![FaultPeriod { from: ScenarioInputs::FAULTS_FROM, until: ScenarioInputs::FAULTS_UNTIL, fault }];
    match scenario {
        FaultScenario::Calm => Vec::new(),
        FaultScenario::Cut => long(PeriodFault::Cut(site)),
        FaultScenario::Slow => long(PeriodFault::Slow(site)),
        FaultScenario::OneDown => long(PeriodFault::Down(site)),
        FaultScenario::MostDown => {
            [long(PeriodFault::Down(site)), long(PeriodFault::Down((site + 1) % sites))].concat()
        }
        FaultScenario::DataCenterDown => long(PeriodFault::Down(0)),
        FaultScenario::Lossy => long(PeriodFault::Lossy),
        FaultScenario::All => {
            let other = (site + 1 + random.choose(sites - 1)) % sites;
            let last = random.choose(sites);
            let faults = [
                PeriodFault::Cut(site),
                PeriodFault::Down(other),
                PeriodFault::Still(last),
                PeriodFault::Lossy,
                PeriodFault::Cut(random.choose(sites)),
            ];
            let mut periods: Vec<FaultPeriod> = Vec::new();
            for fault in faults {
                let from = time(3_000 + random.choose(6_500));
                let until = from + Span::from_ms(u64::from(1_000 + random.choose(2_500)));
                // Identical faults must not overlap: the end of one would end both.
                let overlaps = |other: &FaultPeriod| other.fault == fault && other.from < until && from < other.until;
                if !periods.iter().any(overlaps) {
                    periods.push(FaultPeriod { from, until, fault });
                }
            }
            periods.sort_by_key(|period| (period.from, period.fault));
            periods
        }
    }
}

/// The nodes of a configuration by site, and the faults that are active.
struct SiteFaults {
    links: LinkOptions,
    /// The servers at each site.
    servers: Vec<Vec<NodeId>>,
    /// The servers and clients at each site.
    nodes: Vec<Vec<NodeId>>,
    cut: SortedSet<usize>,
    down: SortedSet<NodeId>,
    still: SortedSet<NodeId>,
}

impl SiteFaults {
    fn new(config: &ClusterConfig, sites: usize) -> Self {
        let servers = Sites::new(config, sites).servers().to_vec();
        let mut nodes = servers.clone();
        for (index, client) in config.client_ids().enumerate() {
            nodes[index % sites].push(client);
        }
        Self {
            links: config.links,
            servers,
            nodes,
            cut: SortedSet::new(),
            down: SortedSet::new(),
            still: SortedSet::new(),
        }
    }

    fn site(&self, site: u32) -> usize {
        site as usize % self.nodes.len()
    }

    /// Returns the servers that a fault of a site hits. Sites without servers don't count: `site` wraps around the
    /// others.
    fn servers_at(&self, site: u32) -> Vec<NodeId> {
        let occupied: Vec<&Vec<NodeId>> = self.servers.iter().filter(|servers| !servers.is_empty()).collect();
        occupied.get(site as usize % occupied.len().max(1)).copied().cloned().unwrap_or_default()
    }

    /// Returns the links between a site and all others that are not cut off themselves.
    fn links_of(&self, site: usize) -> Links {
        let others = self.nodes.iter().enumerate();
        let others = others.filter(|(other, _)| *other != site && !self.cut.contains(other));
        let others = others.flat_map(|(_, nodes)| nodes.iter().copied()).collect();
        Links::Between(vec![self.nodes[site].clone(), others])
    }

    fn begins(&mut self, fault: PeriodFault) -> Vec<Input> {
        match fault {
            PeriodFault::Cut(site) => {
                let site = self.site(site);
                let links = self.links_of(site);
                self.cut.insert(site).then_some(Input::Cut(links)).into_iter().collect()
            }
            PeriodFault::Down(site) => {
                let mut servers = self.servers_at(site);
                servers.retain(|server| self.down.insert(*server));
                // A server that crashes is no longer paused.
                self.still.retain(|server| !servers.contains(server));
                servers.into_iter().map(Input::Crash).collect()
            }
            PeriodFault::Still(site) => {
                let mut servers = self.servers_at(site);
                servers.retain(|server| !self.down.contains(server) && self.still.insert(*server));
                servers.into_iter().map(Input::Pause).collect()
            }
            PeriodFault::Slow(site) => self.slowed(site, ScenarioInputs::SLOWER_BY),
            PeriodFault::Lossy => {
                let loss = Probability::from_percent(15).max(self.links.loss);
                let duplication = Probability::from_percent(5).max(self.links.duplication);
                vec![Input::LinksEverywhere(LinkOptions { loss, duplication, ..self.links })]
            }
        }
    }

    fn ends(&mut self, fault: PeriodFault) -> Vec<Input> {
        match fault {
            PeriodFault::Cut(site) => {
                let site = self.site(site);
                let was_cut = self.cut.remove(&site);
                was_cut.then(|| Input::Heal(self.links_of(site))).into_iter().collect()
            }
            PeriodFault::Down(site) => {
                let mut servers = self.servers_at(site);
                servers.retain(|server| self.down.remove(server));
                servers.into_iter().map(Input::Restart).collect()
            }
            PeriodFault::Still(site) => {
                let mut servers = self.servers_at(site);
                servers.retain(|server| self.still.remove(server));
                servers.into_iter().map(Input::Resume).collect()
            }
            PeriodFault::Slow(site) => self.slowed(site, Span::ZERO),
            PeriodFault::Lossy => vec![Input::LinksEverywhere(self.links)],
        }
    }

    fn slowed(&self, site: u32, by: Span) -> Vec<Input> {
        self.servers_at(site).into_iter().map(|node| Input::Slow { node, by }).collect()
    }
}
