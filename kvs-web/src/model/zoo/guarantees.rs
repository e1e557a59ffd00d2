//! Lists the guarantees that a store gives, and those that it lacks.
//!
//! Each missing guarantee has a "Show me" button, which plays an [`Example`] of a violation. If none of the
//! [handwritten examples](crate::model::examples) fits the store, [`search_against`] looks for one among random runs.

use kvs_lesson::share::{self, ShareError};
use kvs_lesson::words::sentence;
use kvs_lesson::work::{FoundRun, SearchJob};
use kvs_process::message::Caption;
use kvs_process::routing::RoutingOptions;
use kvs_process::store::{Catalog, CausalityTracking, Claim, ClusterConfig, Fault, Guarantee, Role, Survives};
use kvs_process::time::Time;
use kvs_search::explore::RandomRuns;
use kvs_sim::Recording;
use kvs_sim::check::implied_durability;

/// How many random runs the search for an example tries.
const SEARCH_RUNS: u32 = 2_000;

/// The guarantees worth pointing out when a store lacks them, strongest first. The remaining guarantees are only
/// variants of these.
const WELL_KNOWN: [Guarantee; 7] = [
    Guarantee::StrictSerializability,
    Guarantee::SnapshotIsolation,
    Guarantee::Linearizability,
    Guarantee::CausalConsistency,
    Guarantee::ReadYourWrites,
    Guarantee::MonotonicReads,
    Guarantee::Durability,
];

/// Returns the guarantees to list as given by a store. Omits those that follow from a stronger one, and omits
/// durability if the store only claims it for runs without crashes.
pub fn given(config: &ClusterConfig) -> Vec<Claim> {
    let mut claims = config.strongest_claims();
    claims.extend(implied_durability(config));
    claims.retain(|claim| match claim.guarantee {
        Guarantee::Convergence => true,
        Guarantee::Durability if claim.ended_by.contains(&Fault::Crash) => false,
        guarantee => guarantee.applies_to(config),
    });
    claims
}

/// Returns the well-known guarantees that a store doesn't claim, and that a search can check. The store may keep
/// them all the same.
pub fn lacking(config: &ClusterConfig) -> Vec<Guarantee> {
    let claims = given(config);
    let is_given = |goal| {
        claims
            .iter()
            .any(|claim| claim.guarantee == goal || claim.guarantee.implied().contains(&goal))
    };
    RandomRuns::goals(config)
        .filter(|goal| WELL_KNOWN.contains(goal) && !is_given(*goal))
        .collect()
}

/// Describes which clients a store serves during a partition.
pub struct AvailabilityClaim {
    /// The claim in a few words.
    pub title: &'static str,
    /// The claim in full, with its conditions.
    pub meaning: &'static str,
}

/// Describes the availability that a store claims. Returns `None` if there is no such claim worth listing.
pub fn availability(config: &ClusterConfig) -> Option<AvailabilityClaim> {
    let survives = config.protocol.survives(config)?;
    if config.sites() == 1 {
        return None;
    }
    match survives {
        Survives::AllBut(1) => Some(AvailabilityClaim {
            title: "Each replica answers alone",
            meaning: "A client is served by any replica that it reaches.",
        }),
        Survives::AllButOwnSite if config.routing == RoutingOptions::Failover => Some(AvailabilityClaim {
            title: "Each site answers alone",
            meaning: "A client that stays at its site is served, even while the site is cut off. After a crash, it is \
                      served by any replica that has what it has seen. This guarantee holds if no shard moves.",
        }),
        Survives::AllButOwnSite => Some(AvailabilityClaim {
            title: "Each site answers alone",
            meaning: "A client that stays at its site is served, even while the site is cut off. This guarantee holds \
                      if no server of that site crashes, and no shard moves.",
        }),
        Survives::AnyMinority if config.has_role(Role::Acceptor) => Some(AvailabilityClaim {
            title: "A majority answers",
            meaning: "It works while a majority of the acceptors, a proposer, a replica and a proxy can reach each \
                      other.",
        }),
        Survives::AnyMinority => Some(AvailabilityClaim {
            title: "A majority answers",
            meaning: "It works while a majority of each shard's replicas can reach each other.",
        }),
        Survives::AllBut(_) | Survives::TransientFaults => None,
    }
}

/// Says that a store depends on its only proxy, and how to change that. Returns `None` if it has none, or several.
pub fn proxy_warning(config: &ClusterConfig) -> Option<String> {
    config.only_proxy()?;
    let remedy = if config.has_role(Role::Acceptor) {
        "The option “Proxies” adds more."
    } else {
        "With another router, clients ask the shards directly."
    };
    Some(format!(
        "Its one proxy is a single point of failure: while that is down or cut off, no client gets a reply. {remedy}"
    ))
}

/// Returns a job that searches for a run in which the store violates `guarantee`.
pub fn search_against(guarantee: Guarantee, config: &ClusterConfig) -> SearchJob {
    // In some stores, a crash or resharding can erase a write, which breaks nearly any guarantee. Such a run is only a
    // good example for durability. For other guarantees, exclude each of the two faults if it voids one of the store's
    // claims.
    let mut excluded_faults = Vec::new();
    if guarantee != Guarantee::Durability {
        let claims = config.claims();
        for fault in [Fault::Crash, Fault::Resharding] {
            if claims.iter().any(|claim| claim.ended_by.contains(&fault)) {
                excluded_faults.push(fault);
            }
        }
    }
    // Don't let clients roam between servers, because that would bypass the router that the reader has chosen.
    excluded_faults.push(Fault::Roaming);

    let run = share::encode(&Recording::new(config.clone(), 1), Time::ZERO);
    SearchJob {
        run,
        seed: 1,
        runs: SEARCH_RUNS,
        goal: Some(guarantee),
        checks_invariants: false,
        excluded_faults,
        scene_requests: Vec::new(),
        is_for_stage: true,
        code: None,
        lab: None,
    }
}

/// A run that violates a guarantee. The playground plays it with a caption for each step.
pub struct Example {
    found: FoundRun,
    /// The run.
    pub recording: Recording,
    /// The instant at which the guarantee no longer holds.
    pub end: Time,
}

impl Example {
    /// Decodes the result of a search.
    pub fn new(found: FoundRun, catalog: &Catalog) -> Result<Self, ShareError> {
        let (recording, end) = share::decode(&found.run, catalog)?;
        Ok(Self { found, recording, end })
    }

    /// Whether the run was found by a search, rather than written by hand.
    pub fn is_from_search(&self) -> bool {
        self.found.runs > 0
    }

    /// Returns the instant of the first input.
    pub fn start(&self) -> Time {
        self.recording.inputs().first().map_or(Time::ZERO, |(at, _)| at.time)
    }

    /// Returns the captions of the steps that have ended by `now`, followed by that of the step in progress.
    pub fn steps(&self, now: Time) -> impl Iterator<Item = &str> {
        let ended = self
            .found
            .steps
            .iter()
            .filter(|step| step.at.min(self.end) <= now)
            .count();
        self.found.steps.iter().take(ended + 1).map(|step| step.text.as_str())
    }

    /// Describes the current step or, once the run has ended, the violation.
    pub fn caption(&self, now: Time) -> Caption {
        let name = &self.found.name;
        match self.steps(now).last() {
            Some(step) if now < self.end => Caption::new(format!("A run that breaks “{name}”.")).because(step),
            _ => Caption::new(format!("“{name}” doesn't hold."))
                .because(sentence(&self.found.outcome) + self.siblings_note()),
        }
    }

    /// Returns a sentence that explains why a store with vector clocks and siblings can still violate causal
    /// consistency, which may surprise the reader. Returns an empty string for any other store or guarantee.
    fn siblings_note(&self) -> &'static str {
        let config = &self.recording.config;
        let looks_causal =
            config.causality_tracking() == Some(CausalityTracking::Dots) && config.routing.keeps_server();
        if looks_causal && self.found.name == Guarantee::CausalConsistency.title() {
            " Each key has its own clock, which doesn't track dependencies on other keys."
        } else {
            ""
        }
    }
}
