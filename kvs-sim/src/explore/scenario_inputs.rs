//! Turns a fault scenario into inputs, so that any two stores get the same requests and faults at the same times.
//!
//! Faults hit *sites*, not servers. The servers of each role, and the clients, are assigned to sites round-robin, so
//! "site 2 is cut off" makes sense for any number of servers. [`ScenarioInputs::recording`] translates the sites into
//! the nodes of a particular configuration.

use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

use kvs_process::data::{SortedSet, sort_by, sort_by_key};
use kvs_process::model::{KVSOperation, Key, Value};
use kvs_process::process::NodeId;
use kvs_process::random::{Choose, Probability, Stream, StreamPurpose};
use kvs_process::store::{ClusterConfig, LinkOptions, Sites};
use kvs_process::time::{Span, Time};

use super::FaultScenario;
use crate::world::Moment;
use crate::{Input, Links, Recording};

/// The earliest time of a request. By then, stores that need a leader have elected one.
const REQUESTS_FROM: Time = Time::from_us(1_000_000);
/// When requests end. The rest of the run gives stores time to recover.
const REQUESTS_UNTIL: Time = Time::from_us(16_000_000);
/// The average time between two requests of a client, in microseconds.
const REQUEST_INTERVAL_US: u32 = 400_000;
const KEYS: u32 = 3;

/// The extra time that a slow server needs for each message. It is enough to overload a busy leader.
const SLOWER_BY: Span = Span::from_ms(100);
const LOSS: Probability = Probability::from_percent(15);
const DUPLICATION: Probability = Probability::from_percent(5);

/// A fault with its beginning and end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FaultPeriod {
    /// When the fault begins.
    pub from: Time,
    /// When the fault ends.
    pub until: Time,
    /// What goes wrong, and at which site.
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
    Paused(u32),
    /// The servers of a site need more time for each message.
    Slow(u32),
    /// Links lose and duplicate messages.
    Lossy,
}

impl FaultPeriod {
    /// Describes the fault in a few words.
    pub fn describe(&self) -> String {
        match self.fault {
            PeriodFault::Cut(site) => format!("site {} is cut off", site + 1),
            PeriodFault::Down(site) => format!("site {} is down", site + 1),
            PeriodFault::Paused(site) => format!("site {} is paused", site + 1),
            PeriodFault::Slow(site) => format!("site {} is slow", site + 1),
            PeriodFault::Lossy => String::from("messages get lost"),
        }
    }
}

/// The timed requests and faults of a scenario, in a form that can be applied to a cluster of any size.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScenarioInputs {
    seed: u64,
    sites: usize,
    requests: Vec<PlannedRequest>,
    periods: Vec<FaultPeriod>,
}

impl ScenarioInputs {
    /// The number of clients. In a scenario with three sites, each site has one client.
    pub const CLIENTS: u32 = 3;
    /// The length of a run.
    pub const LENGTH: Span = Span::from_secs(20);
    /// When the faults begin. Only [`FaultScenario::All`] uses random times instead.
    pub(super) const FAULTS_FROM: Time = Time::from_us(4_000_000);
    pub(super) const FAULTS_UNTIL: Time = Time::from_us(9_000_000);

    /// Draws the requests and faults of a scenario.
    pub fn new(scenario: FaultScenario, seed: u64) -> Self {
        let mut random = Stream::new(seed, StreamPurpose::Workload);
        let requests = draw_requests(&mut random);
        let periods = draw_faults(scenario, &mut random);
        Self {
            seed,
            sites: scenario.sites() as usize,
            requests,
            periods,
        }
    }

    /// The faults, ordered by their beginning.
    pub fn periods(&self) -> &[FaultPeriod] {
        &self.periods
    }

    /// The number of requests.
    pub fn requests(&self) -> usize {
        self.requests.len()
    }

    /// Returns a run of `config` with these requests and faults. The number of clients is set to [`Self::CLIENTS`].
    pub fn recording(&self, config: &ClusterConfig) -> Recording {
        let requests = self.requests.iter().map(|request| {
            let client = NodeId(config.servers + request.client);
            (request.at, Input::call(client, request.op.clone(), None))
        });
        self.recording_with(config, requests)
    }

    /// Like [`Self::recording`], but with the given requests instead of the scenario's own.
    pub(super) fn recording_with(
        &self,
        config: &ClusterConfig,
        requests: impl Iterator<Item = (Time, Input)>,
    ) -> Recording {
        let config = ClusterConfig {
            clients: Self::CLIENTS,
            ..config.clone()
        };
        let mut inputs = self.fault_inputs(&config);
        inputs.extend(requests);
        // The sort is stable: at one instant, faults come before requests.
        sort_by_key(&mut inputs, |(at, _)| *at);

        let mut recording = Recording::new(config, self.seed);
        for (time, input) in inputs {
            recording.record(Moment { time, events: 0 }, input);
        }
        recording
    }

    /// Returns the inputs that start and end the faults, in order of time.
    fn fault_inputs(&self, config: &ClusterConfig) -> Vec<(Time, Input)> {
        let mut changes = Vec::new();
        for period in &self.periods {
            changes.push((period.from, FaultChange::Start(period.fault)));
            changes.push((period.until, FaultChange::End(period.fault)));
        }
        sort_by(&mut changes, Ord::cmp);

        let mut sites = SiteFaults::new(config, self.sites);
        let mut timed_inputs = Vec::new();
        for (at, change) in changes {
            let inputs = match change {
                FaultChange::Start(fault) => sites.start(fault),
                FaultChange::End(fault) => sites.end(fault),
            };
            timed_inputs.extend(inputs.into_iter().map(|input| (at, input)));
        }
        timed_inputs
    }
}

/// The start or end of a fault. `End` sorts first, so that old faults end before new ones start at the same instant.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum FaultChange {
    End(PeriodFault),
    Start(PeriodFault),
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct PlannedRequest {
    at: Time,
    /// The client's number, from 0.
    client: u32,
    op: KVSOperation,
}

/// Draws the requests of all clients. About half are gets, and the others are puts of unique values.
fn draw_requests(random: &mut Stream) -> Vec<PlannedRequest> {
    let mut requests = Vec::new();
    let mut puts = 0;
    for client in 0..ScenarioInputs::CLIENTS {
        let mut at = REQUESTS_FROM + Span::from_us(random.choose(REQUEST_INTERVAL_US).into());
        while at < REQUESTS_UNTIL {
            let key = Key::abridged(&format!("k{}", random.choose(KEYS) + 1));
            let op = if random.choose(2) == 0 {
                puts += 1;
                KVSOperation::Put(key, Value::abridged(&format!("v{puts}")))
            } else {
                KVSOperation::Get(key)
            };
            requests.push(PlannedRequest { at, client, op });

            let gap_us = REQUEST_INTERVAL_US / 2 + random.choose(REQUEST_INTERVAL_US);
            at += Span::from_us(gap_us.into());
        }
    }
    sort_by_key(&mut requests, |request| (request.at, request.client));
    requests
}

fn draw_faults(scenario: FaultScenario, random: &mut Stream) -> Vec<FaultPeriod> {
    let sites = scenario.sites();
    let site = random.choose(sites);
    let faults = match scenario {
        FaultScenario::Calm => Vec::new(),
        FaultScenario::Cut => vec![PeriodFault::Cut(site)],
        FaultScenario::Slow => vec![PeriodFault::Slow(site)],
        FaultScenario::OneDown => vec![PeriodFault::Down(site)],
        FaultScenario::MostDown => vec![PeriodFault::Down(site), PeriodFault::Down((site + 1) % sites)],
        FaultScenario::DataCenterDown => vec![PeriodFault::Down(0)],
        FaultScenario::Lossy => vec![PeriodFault::Lossy],
        FaultScenario::All => return draw_mixed_faults(site, sites, random),
    };
    faults
        .into_iter()
        .map(|fault| FaultPeriod {
            from: ScenarioInputs::FAULTS_FROM,
            until: ScenarioInputs::FAULTS_UNTIL,
            fault,
        })
        .collect()
}

/// Draws the faults of [`FaultScenario::All`], each with its own start and duration.
fn draw_mixed_faults(cut_site: u32, sites: u32, random: &mut Stream) -> Vec<FaultPeriod> {
    const START_MS: Range<u32> = 3_000..9_500;
    const DURATION_MS: Range<u32> = 1_000..3_500;

    let other_site = (cut_site + 1 + random.choose(sites - 1)) % sites;
    let faults = [
        PeriodFault::Cut(cut_site),
        PeriodFault::Down(other_site),
        PeriodFault::Paused(random.choose(sites)),
        PeriodFault::Lossy,
        PeriodFault::Cut(random.choose(sites)),
    ];

    let mut periods: Vec<FaultPeriod> = Vec::new();
    for fault in faults {
        let from = Time::ZERO + draw_span(START_MS, random);
        let until = from + draw_span(DURATION_MS, random);
        // Identical faults must not overlap: the end of one would end both.
        let overlaps = |other: &FaultPeriod| other.fault == fault && other.from < until && from < other.until;
        if !periods.iter().any(overlaps) {
            periods.push(FaultPeriod { from, until, fault });
        }
    }
    sort_by_key(&mut periods, |period| (period.from, period.fault));
    periods
}

fn draw_span(range_ms: Range<u32>, random: &mut Stream) -> Span {
    let ms = range_ms.start + random.choose(range_ms.end - range_ms.start);
    Span::from_ms(ms.into())
}

/// Translates the faults of sites into inputs for nodes. It tracks the active faults, because they may overlap.
struct SiteFaults {
    /// How links behave when they have no fault.
    links: LinkOptions,
    /// The servers at each site.
    servers: Vec<Vec<NodeId>>,
    /// The servers and clients at each site.
    nodes: Vec<Vec<NodeId>>,
    cut_sites: SortedSet<usize>,
    down: SortedSet<NodeId>,
    paused: SortedSet<NodeId>,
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
            cut_sites: SortedSet::new(),
            down: SortedSet::new(),
            paused: SortedSet::new(),
        }
    }

    fn site_index(&self, site: u32) -> usize {
        site as usize % self.nodes.len()
    }

    /// Returns the servers that a fault at `site` hits. Only sites that have servers are counted, and `site` wraps
    /// around, so that the fault has an effect even in a small cluster.
    fn servers_at(&self, site: u32) -> Vec<NodeId> {
        let occupied: Vec<&Vec<NodeId>> = self.servers.iter().filter(|servers| !servers.is_empty()).collect();
        if occupied.is_empty() {
            return Vec::new();
        }
        occupied[site as usize % occupied.len()].clone()
    }

    /// Returns the links between `site` and every other site that is not currently cut off.
    fn links_of(&self, site: usize) -> Links {
        let mut others = Vec::new();
        for (other, nodes) in self.nodes.iter().enumerate() {
            if other != site && !self.cut_sites.contains(&other) {
                others.extend_from_slice(nodes);
            }
        }
        Links::Between(vec![self.nodes[site].clone(), others])
    }

    /// Marks a fault as active, and returns the inputs that cause it.
    fn start(&mut self, fault: PeriodFault) -> Vec<Input> {
        match fault {
            PeriodFault::Cut(site) => {
                let site = self.site_index(site);
                let was_connected = self.cut_sites.insert(site);
                if was_connected {
                    vec![Input::Cut(self.links_of(site))]
                } else {
                    Vec::new()
                }
            }
            PeriodFault::Down(site) => {
                let mut servers = self.servers_at(site);
                servers.retain(|server| !self.down.contains(server));
                self.down.extend(servers.iter().copied());
                // A server that crashes is no longer paused.
                self.paused.retain(|server| !servers.contains(server));
                servers.into_iter().map(Input::Crash).collect()
            }
            PeriodFault::Paused(site) => {
                let mut servers = self.servers_at(site);
                servers.retain(|server| !self.down.contains(server) && !self.paused.contains(server));
                self.paused.extend(servers.iter().copied());
                servers.into_iter().map(Input::Pause).collect()
            }
            PeriodFault::Slow(site) => self.set_slowdown(site, SLOWER_BY),
            PeriodFault::Lossy => {
                let loss = LOSS.max(self.links.loss);
                let duplication = DUPLICATION.max(self.links.duplication);
                vec![Input::LinksEverywhere(LinkOptions {
                    loss,
                    duplication,
                    ..self.links
                })]
            }
        }
    }

    /// Marks a fault as over, and returns the inputs that repair it.
    fn end(&mut self, fault: PeriodFault) -> Vec<Input> {
        match fault {
            PeriodFault::Cut(site) => {
                let site = self.site_index(site);
                let was_cut = self.cut_sites.remove(&site);
                if was_cut {
                    vec![Input::Heal(self.links_of(site))]
                } else {
                    Vec::new()
                }
            }
            PeriodFault::Down(site) => {
                let mut servers = self.servers_at(site);
                servers.retain(|server| self.down.contains(server));
                self.down.retain(|server| !servers.contains(server));
                servers.into_iter().map(Input::Restart).collect()
            }
            PeriodFault::Paused(site) => {
                let mut servers = self.servers_at(site);
                servers.retain(|server| self.paused.contains(server));
                self.paused.retain(|server| !servers.contains(server));
                servers.into_iter().map(Input::Resume).collect()
            }
            PeriodFault::Slow(site) => self.set_slowdown(site, Span::ZERO),
            PeriodFault::Lossy => vec![Input::LinksEverywhere(self.links)],
        }
    }

    fn set_slowdown(&self, site: u32, by: Span) -> Vec<Input> {
        self.servers_at(site)
            .into_iter()
            .map(|node| Input::Slow { node, by })
            .collect()
    }
}
