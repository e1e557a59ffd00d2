//! Turns a fault scenario into inputs, so that any two stores get the same requests and faults at the same times.
//!
//! Faults hit *sites*, not servers. The servers of each role, and the clients, are assigned to sites round-robin, so
//! "site 2 is cut off" makes sense for any number of servers. [`ScenarioInputs::recording`] translates the sites into
//! the nodes of a particular configuration.

use alloc::vec::Vec;

use kvs_process::data::sort_by_key;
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
const SITES: u32 = 3;

/// The extra time that a slow server needs for each message. It is enough to overload a busy leader.
const SLOWER_BY: Span = Span::from_ms(100);
const LOSS: Probability = Probability::from_percent(15);
const DUPLICATION: Probability = Probability::from_percent(5);

/// The timed requests and faults of a scenario, in a form that can be applied to a cluster of any size.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScenarioInputs {
    seed: u64,
    scenario: FaultScenario,
    /// The site that the fault hits, from 0.
    site: usize,
    requests: Vec<PlannedRequest>,
}

impl ScenarioInputs {
    /// The number of clients. Each site has one.
    pub const CLIENTS: u32 = 3;
    /// The length of a run.
    pub const LENGTH: Span = Span::from_secs(20);
    /// When the fault begins.
    pub const FAULTS_FROM: Time = Time::from_us(4_000_000);
    /// When the fault ends.
    pub const FAULTS_UNTIL: Time = Time::from_us(9_000_000);

    /// Draws the requests and faults of a scenario.
    pub fn new(scenario: FaultScenario, seed: u64) -> Self {
        let mut random = Stream::new(seed, StreamPurpose::Workload);
        let requests = draw_requests(&mut random);
        Self {
            seed,
            scenario,
            site: random.choose(SITES) as usize,
            requests,
        }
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

    /// Returns the inputs that start and end the fault.
    fn fault_inputs(&self, config: &ClusterConfig) -> Vec<(Time, Input)> {
        let sites = Sites::new(config, SITES as usize);
        // Only sites that have servers count, so that the fault has an effect even in a small cluster.
        let occupied: Vec<&Vec<NodeId>> = sites.servers().iter().filter(|servers| !servers.is_empty()).collect();
        let hit = |offset: usize| occupied[(self.site + offset) % SITES as usize % occupied.len()].clone();
        let outage = |server| [Input::Crash(server), Input::Restart(server)];

        let faults_and_repairs: Vec<[Input; 2]> = match self.scenario {
            FaultScenario::Calm => Vec::new(),
            FaultScenario::Lossy => {
                let lossy = LinkOptions {
                    loss: LOSS.max(config.links.loss),
                    duplication: DUPLICATION.max(config.links.duplication),
                    ..config.links
                };
                vec![[lossy, config.links].map(Input::LinksEverywhere)]
            }
            FaultScenario::Cut => {
                let links = self.links_of_site(&sites, config);
                vec![[Input::Cut(links.clone()), Input::Heal(links)]]
            }
            FaultScenario::Slow => {
                let slowdown = |node| [SLOWER_BY, Span::ZERO].map(|by| Input::Slow { node, by });
                hit(0).into_iter().map(slowdown).collect()
            }
            FaultScenario::OneDown => hit(0).into_iter().map(outage).collect(),
            FaultScenario::MostDown => {
                let mut sites = vec![hit(0), hit(1)];
                sites.dedup();
                sites.concat().into_iter().map(outage).collect()
            }
        };
        let timed = |[fault, repair]: [Input; 2]| [(Self::FAULTS_FROM, fault), (Self::FAULTS_UNTIL, repair)];
        faults_and_repairs.into_iter().flat_map(timed).collect()
    }

    /// Returns the links between the servers and the client of the site that is hit, and all other nodes.
    fn links_of_site(&self, sites: &Sites, config: &ClusterConfig) -> Links {
        let mut nodes = sites.servers().to_vec();
        for (site, client) in nodes.iter_mut().zip(config.client_ids()) {
            site.push(client);
        }
        let cut_off = nodes.remove(self.site);
        Links::Between(vec![cut_off, nodes.concat()])
    }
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
