//! The guarantees that a store gives, those that it lacks, and the run that shows a lack.

use kvs_lesson::share::{self, ShareError};
use kvs_lesson::words::sentence;
use kvs_lesson::work::{FoundRun, SearchJob};
use kvs_process::routing::RoutingOptions;
use kvs_process::store::{Catalog, CausalityTracking, Claim, ClusterConfig, Fault, Guarantee, Survives};
use kvs_process::time::Time;
use kvs_sim::Recording;
use kvs_sim::explore::RandomRuns;

/// How many random runs "Show me" tries.
const RUNS: u32 = 2_000;

/// The guarantees whose lack the page points out, the strongest first. The others are variants of these.
const WELL_KNOWN: [Guarantee; 7] = [
    Guarantee::StrictSerializability,
    Guarantee::SnapshotIsolation,
    Guarantee::Linearizability,
    Guarantee::CausalConsistency,
    Guarantee::ReadYourWrites,
    Guarantee::MonotonicReads,
    Guarantee::Durability,
];

/// Returns the claims of a store, without those that follow from others. Durability counts only if it survives a crash.
pub fn given(config: &ClusterConfig) -> Vec<Claim> {
    let mut claims = config.own_claims();
    claims.retain(|claim| match claim.guarantee {
        Guarantee::Convergence => true,
        Guarantee::Durability if claim.ended_by.contains(&Fault::Crash) => false,
        guarantee => guarantee.applies_to(config),
    });
    claims
}

/// Returns the well-known guarantees that a store doesn't give, and that a search can check.
pub fn lacking(config: &ClusterConfig) -> Vec<Guarantee> {
    let claims = given(config);
    let is_given = |goal| claims.iter().any(|it| it.guarantee == goal || it.guarantee.implied().contains(&goal));
    RandomRuns::goals(config).filter(|goal| WELL_KNOWN.contains(goal) && !is_given(*goal)).collect()
}

/// Says in a few words who is answered while servers are cut off, and then in full. The search demands this.
pub fn availability(config: &ClusterConfig) -> Option<(&'static str, &'static str)> {
    match config.protocol.survives(config)? {
        _ if config.sites() == 1 => None,
        Survives::AllBut(1) => {
            Some(("Each replica answers alone", "A client is served by any replica that it reaches."))
        }
        Survives::AllButOwnSite => Some((
            "Each site answers alone",
            "A client that stays at its site is served, even while the site is cut off. This guarantee holds if no \
             server of that site crashes, and no shard moves.",
        )),
        Survives::AnyMinority => {
            Some(("A majority answers", "It works while a majority of each shard's replicas can reach each other."))
        }
        Survives::AllBut(_) | Survives::TransientFaults => None,
    }
}

/// Says what a claim means, and which faults end it.
pub fn fine_print(claim: &Claim) -> String {
    let conditions: Vec<&str> = claim.ended_by.iter().map(|fault| fault.condition()).collect();
    let meaning = claim.guarantee.meaning();
    if conditions.is_empty() { meaning.into() } else { format!("{meaning} It holds if {}.", conditions.join(", and ")) }
}

/// Returns the search for a run that shows that a store lacks a guarantee.
pub fn search_against(guarantee: Guarantee, config: &ClusterConfig) -> SearchJob {
    // A crash that erases a write breaks all guarantees alike, and shows nothing about this one. So can keys that move.
    let mut without = vec![Fault::Crash, Fault::Resharding];
    let claims = config.claims();
    without.retain(|fault| guarantee != Guarantee::Durability && claims.iter().any(|it| it.ended_by.contains(fault)));
    // Clients go where the router in the type sends them.
    without.push(Fault::Roaming);
    let run = share::encode(&Recording::new(config.clone(), 1), Time::ZERO);
    SearchJob {
        run,
        seed: 1,
        runs: RUNS,
        goal: Some(guarantee),
        watches_inside: false,
        without,
        story: Vec::new(),
        code: None,
        lab: None,
    }
}

/// A run that shows the lack of a guarantee, which the page plays with its steps as captions.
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

    /// Whether a search has found the run. Otherwise, it is a written one.
    pub fn is_from_search(&self) -> bool {
        self.found.runs > 0
    }

    /// Returns the instant of the first input.
    pub fn start(&self) -> Time {
        self.recording.inputs().first().map_or(Time::ZERO, |(at, _)| at.time)
    }

    /// Iterates over the steps that have begun by an instant.
    pub fn steps(&self, now: Time) -> impl Iterator<Item = &str> {
        let ended = self.found.steps.iter().filter(|step| step.at.min(self.end) <= now).count();
        self.found.steps.iter().take(ended + 1).map(|step| step.text.as_str())
    }

    /// Tells the step that is going on, or at the end what is wrong.
    pub fn caption(&self, now: Time) -> String {
        match self.steps(now).last() {
            Some(step) if now < self.end => step.into(),
            _ => format!("**“{}” doesn't hold.** {}{}", self.found.name, sentence(&self.found.outcome), self.reason()),
        }
    }

    /// Siblings have vector clocks, so readers expect them to be causal.
    fn reason(&self) -> &'static str {
        let config = &self.recording.config;
        let stays_with_siblings =
            config.causality_tracking() == Some(CausalityTracking::Dots) && config.routing == RoutingOptions::Sticky;
        if stays_with_siblings && self.found.name == Guarantee::CausalConsistency.title() {
            " Each key has its own clock, which doesn't track dependencies on other keys."
        } else {
            ""
        }
    }
}
