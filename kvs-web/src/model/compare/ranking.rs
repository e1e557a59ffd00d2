//! Ranks a store by the results of the survey.

use kvs_sim::explore::FaultScenario;
use kvs_sim::explore::survey::{ConsistencyLevel, SURVEYED};

use crate::model::work::Measured;

/// A store's consistency level: the weakest one in its runs without crashes, and in those with crashes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoreLevel {
    /// The weakest level in runs without crashes.
    pub level: ConsistencyLevel,
    /// The weakest level in runs with crashes. None if crashes don't lower it.
    pub after_crashes: Option<ConsistencyLevel>,
    /// The run with the weakest level, as the fragment of a link.
    pub run: String,
}

/// Returns a store's consistency level. None until all of its runs are measured.
pub fn standing(measured: &[Measured], store: &str) -> Option<StoreLevel> {
    let of = |scenario: FaultScenario| {
        let is_it = |known: &&Measured| known.store == store && known.scenario() == Some(scenario);
        measured.iter().find(is_it)
    };
    let all: Option<Vec<&Measured>> = SURVEYED.into_iter().map(of).collect();
    let all = all?;
    let is_crash =
        |known: &Measured| matches!(known.scenario(), Some(FaultScenario::OneDown | FaultScenario::MostDown));
    let (crashes, others): (Vec<&Measured>, Vec<&Measured>) = all.into_iter().partition(|known| is_crash(known));
    // Among equal levels, takes the last scenario. That is the partition, which shows the most.
    let lowest = others.into_iter().rev().min_by_key(|known| known.level())?;
    let fallen = crashes.into_iter().min_by_key(|known| known.level())?;
    let is_lower = fallen.level() < lowest.level();
    Some(StoreLevel {
        level: lowest.level(),
        after_crashes: is_lower.then(|| fallen.level()),
        run: if is_lower { fallen.run.clone() } else { lowest.run.clone() },
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn measured(scenario: u32, level: u32) -> Measured {
        Measured {
            store: "raft".into(),
            scenario,
            level,
            is_sure: true,
            served: Vec::new(),
            durable: None,
            run: format!("raft?seed={scenario}"),
        }
    }

    #[test]
    fn a_store_is_ranked_by_its_worst_scenario() {
        let mut all: Vec<Measured> = (0..5).map(|scenario| measured(scenario, 0)).collect();
        assert_eq!(standing(&all, "raft"), None, "one run is missing");
        all.push(measured(5, 0));
        let of = |all: &[Measured]| standing(all, "raft").expect("all are known");
        assert_eq!((of(&all).level, of(&all).after_crashes), (ConsistencyLevel::Linearizable, None));
        all[2].level = 3;
        assert_eq!((of(&all).level, of(&all).run.as_str()), (ConsistencyLevel::Sessions, "raft?seed=2"));
        all[5].level = 5;
        assert_eq!((of(&all).after_crashes, of(&all).run.as_str()), (Some(ConsistencyLevel::Nothing), "raft?seed=5"));
        assert_eq!(standing(&all, "local"), None);
    }
}
