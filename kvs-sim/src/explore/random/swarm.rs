//! Swarm testing: each run leaves out some kinds of fault and of request.
//!
//! One feature can hide the mistakes of another. A put covers up a delete that was lost, and a crash ends a guarantee
//! that a partition would have broken. Groce et al., *Swarm Testing*, ISSTA 2012.

use kvs_process::random::Choose;
use kvs_process::store::{Claim, Fault, Faults};

use super::{Random, RandomRuns, Style};
use crate::explore::CheckTarget;

/// One of so many runs may have the faults that end a claim. Invariants and progress are still checked after them.
const RUNS_PER_UNRESTRICTED_RUN: u32 = 5;

/// The features of one run.
#[derive(Clone, Copy)]
pub(super) struct Swarm {
    /// The kinds of fault that fit the style, and don't end the claim that the run is meant to test.
    pub(super) allowed: Faults,
    /// Those among them that occur at random moments.
    pub(super) faults: Faults,
    pub(super) has_deletes: bool,
    /// Whether there are compare-and-sets and puts with a version.
    pub(super) has_conditional_writes: bool,
    /// Whether there are reads of several keys, and the commands of a state machine.
    pub(super) has_commands: bool,
    /// The requests of a user's type.
    pub(super) choices: ChoiceFilter,
}

impl Swarm {
    pub(super) fn draw(hunt: &RandomRuns, style: Style, random: &mut Random) -> Self {
        let allowed = style.faults(hunt.faults).difference(faults_that_end_a_claim(hunt, random));
        Self {
            allowed,
            faults: draw_faults(hunt, style, allowed, random),
            has_deletes: !random.one_in(4),
            has_conditional_writes: !random.one_in(4),
            has_commands: !random.one_in(4),
            choices: ChoiceFilter::draw(random),
        }
    }
}

/// Draws the claim that a run is meant to test, and returns the faults that would end it.
fn faults_that_end_a_claim(hunt: &RandomRuns, random: &mut Random) -> Faults {
    if hunt.target != CheckTarget::Claims || random.one_in(RUNS_PER_UNRESTRICTED_RUN) {
        return Faults::NONE;
    }
    let claims = hunt.config.own_claims();
    let Some(Claim { ended_by, .. }) = random.choose(&claims) else { return Faults::NONE };
    // The drift of a search stays within what a claim allows.
    let faults = ended_by.iter().copied().collect::<Faults>().without(&[Fault::Drift]);
    if faults.contains(Fault::DamagedDisk) { faults.with(&[Fault::FlippedBit, Fault::DamagedFile]) } else { faults }
}

fn draw_faults(hunt: &RandomRuns, style: Style, allowed: Faults, random: &mut Random) -> Faults {
    use Fault::{
        BadLinks, Crash, CutLink, DamagedFile, Delay, Drift, Duplicate, EarlyTimer, FlippedBit, Loss, Overload,
        Partition, Pause, Resharding, Skew, Wipe,
    };
    // With gossip, an overloaded run takes three times as long, and no server has a timeout to miss.
    let overload = if hunt.config.replication().gossips() { 6 } else { 25 };
    let crash = if style == Style::Crashes { 100 } else { 50 };
    // No other fault replaces a leader and also lets it go on.
    let partition = if style == Style::Epochs { 85 } else { 50 };
    let percentages: [(&[Fault], u32); 14] = [
        (&[Crash], crash),
        (&[Wipe], 25),
        (&[FlippedBit], 25),
        (&[DamagedFile], 25),
        (&[Overload], overload),
        (&[CutLink], 50),
        (&[Pause], 33),
        (&[Skew, Drift], 33),
        (&[Loss, Duplicate], 50),
        (&[BadLinks], 50),
        (&[Resharding], 50),
        (&[Delay], 50),
        (&[Partition], partition),
        (&[EarlyTimer], 50),
    ];
    let mut faults = allowed;
    for (kinds, percent) in percentages {
        if !random.percent(percent) {
            faults = faults.without(kinds);
        }
    }
    faults
}

/// Leaves out kinds of request without knowing them: of each choice among a few alternatives that a user's code
/// makes, some alternatives are never taken.
#[derive(Clone, Copy)]
pub(super) struct ChoiceFilter {
    seed: u32,
    /// The share of alternatives that are kept, besides two that always are.
    kept_percent: u32,
    /// The number of requests after which others are first kept. Then some data lies untouched, and grows old.
    phase: u32,
}

impl ChoiceFilter {
    fn draw(random: &mut Random) -> Self {
        let seed = random.below(u32::MAX);
        let phase = if seed.is_multiple_of(2) { 8 } else { u32::MAX };
        Self { seed, kept_percent: random.pick(&[100, 100, 50, 25], 100), phase }
    }

    /// Returns a source that draws only the alternatives that are kept for the request with this index.
    pub(super) fn apply(self, request: u32, source: &mut Random) -> impl Choose {
        // Phases get longer and longer.
        let phases = (request / self.phase).checked_ilog(4).map_or(0, |phases| phases + 1);
        Filtered { filter: Self { seed: self.seed.wrapping_add(phases << 16), ..self }, source }
    }
}

struct Filtered<'a> {
    filter: ChoiceFilter,
    source: &'a mut Random,
}

impl Choose for Filtered<'_> {
    fn choose(&mut self, bound: u32) -> u32 {
        /// A choice among more is taken for a number.
        const ALTERNATIVES_MAX: u32 = 32;
        if !(3..=ALTERNATIVES_MAX).contains(&bound) {
            return self.source.below(bound);
        }
        // Each choice with this bound gets the same stream, and so the same alternatives.
        let mut fixed = Random::new(u64::from(self.filter.seed) + u64::from(bound));
        let first = fixed.below(bound);
        let second = (first + 1 + fixed.below(bound - 1)) % bound;
        let mut kept = vec![first, second];
        for alternative in 0..bound {
            if !kept.contains(&alternative) && fixed.percent(self.filter.kept_percent) {
                kept.push(alternative);
            }
        }
        self.source.pick(&kept, first)
    }
}
