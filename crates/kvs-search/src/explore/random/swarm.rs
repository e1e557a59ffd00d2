//! Swarm testing: each run leaves out some kinds of faults and requests.
//!
//! One feature can hide the bugs of another. For example, a put covers up a lost delete, and a crash voids a guarantee
//! that a partition would have broken. See Groce et al., *Swarm Testing*, ISSTA 2012.

use kvs_process::random::Choose;
use kvs_process::store::{Claim, Fault, Faults};

use super::{RandomRuns, RunRng, Style};
use crate::explore::CheckTarget;

/// One in this many runs doesn't exclude the faults that void the store's claims. Even if its claims are void, such a
/// run still tests invariants and progress.
const RUNS_PER_UNRESTRICTED_RUN: u32 = 5;

/// The kinds of faults and requests that one run uses. Each run draws its own subset.
#[derive(Clone, Copy)]
pub(super) struct Swarm {
    /// The kinds of fault that this run may have. They fit its [`Style`], and don't void the claim that the run is
    /// meant to test.
    pub(super) allowed: Faults,
    /// The subset of `allowed` that this run injects at random moments.
    pub(super) injected: Faults,
    pub(super) has_deletes: bool,
    /// Whether there are compare-and-sets and puts with a version.
    pub(super) has_conditional_writes: bool,
    /// Whether the run's requests include reads of several keys, and state machine commands such as `Exists` or
    /// `Batch`.
    pub(super) has_commands: bool,
    /// Restricts the requests that a custom specification generates.
    pub(super) choices: ChoiceFilter,
}

impl Swarm {
    pub(super) fn draw(settings: &RandomRuns, style: Style, random: &mut RunRng) -> Self {
        let excluded = draw_excluded_faults(settings, random);
        let allowed = style.faults(settings.faults).difference(excluded);
        Self {
            allowed,
            injected: draw_faults(settings, style, allowed, random),
            has_deletes: !random.one_in(4),
            has_conditional_writes: !random.one_in(4),
            has_commands: !random.one_in(4),
            choices: ChoiceFilter::draw(random),
        }
    }
}

/// Draws the claim that a run is meant to test, and returns the faults that would void that claim.
fn draw_excluded_faults(settings: &RandomRuns, random: &mut RunRng) -> Faults {
    if settings.target != CheckTarget::Claims || random.one_in(RUNS_PER_UNRESTRICTED_RUN) {
        return Faults::NONE;
    }
    let claims = settings.config.strongest_claims();
    let Some(Claim { ended_by, .. }) = random.choose(&claims) else {
        return Faults::NONE;
    };

    // Drift needn't be excluded, because a search keeps it within the bounds that claims tolerate.
    let faults = ended_by.iter().copied().collect::<Faults>().without(&[Fault::Drift]);
    // `DamagedDisk` is never injected directly. It stands for two more specific faults.
    if faults.contains(Fault::DamagedDisk) {
        faults.with(&[Fault::FlippedBit, Fault::DamagedFile])
    } else {
        faults
    }
}

/// Draws a subset of `allowed`. Each group of faults in the table is kept with its own probability, and the kinds that
/// are not listed are always kept.
fn draw_faults(settings: &RandomRuns, style: Style, allowed: Faults, random: &mut RunRng) -> Faults {
    use Fault::{
        BadLinks, Crash, CutLink, DamagedFile, Delay, Drift, Duplicate, EarlyTimer, FlippedBit, Loss, Overload,
        Partition, Pause, Resharding, Skew, Wipe,
    };

    // Overload a gossiping store only rarely: such a run takes three times as long, and reveals little, because its
    // servers have no timeouts to miss.
    let overload = if settings.config.replication().gossips() { 6 } else { 25 };
    let crash = if style == Style::Crashes { 100 } else { 50 };
    // Epochs rely on partitions: no other fault gets a leader replaced while it keeps running.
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

/// Makes a user's request generator leave out some kinds of request in each run (swarm testing), without knowing what
/// those kinds are.
///
/// Whenever the generator chooses among a few alternatives, the filter lets it reach only a fixed subset of them.
#[derive(Clone, Copy)]
pub(super) struct ChoiceFilter {
    /// Determines which alternatives are kept.
    seed: u32,
    /// The chance that each of the generator's alternatives is kept, in percent. At least two alternatives are always
    /// kept.
    kept_percent: u32,
    /// The number of requests after which the filter first switches to a different subset of alternatives, or `None` if
    /// it never switches. After a switch, requests no longer touch some of the data, so that data gets a chance to age.
    first_switch: Option<u32>,
}

impl ChoiceFilter {
    const FIRST_SWITCH: u32 = 8;

    fn draw(random: &mut RunRng) -> Self {
        let seed = random.below(u32::MAX);
        let first_switch = seed.is_multiple_of(2).then_some(Self::FIRST_SWITCH);
        Self {
            seed,
            kept_percent: random.one_of([100, 100, 50, 25]),
            first_switch,
        }
    }

    /// Wraps `source` so that a choice among a few alternatives only returns those that the filter keeps. The kept
    /// subset can change during a run, so it depends on `request_index`.
    pub(super) fn apply(self, request_index: u32, source: &mut RunRng) -> impl Choose {
        // Switches get rarer over time: they come after 8, 32, 128, … requests.
        let switches = self
            .first_switch
            .and_then(|first| (request_index / first).checked_ilog(4))
            .map_or(0, |log| log + 1);
        FilteredRng {
            // Each switch needs a new seed. Change the high bits, because `FilteredRng` derives further seeds by adding
            // small numbers to this one.
            seed: self.seed.wrapping_add(switches << 16),
            kept_percent: self.kept_percent,
            source,
        }
    }
}

/// A [`ChoiceFilter`] applied to the choices of one request.
struct FilteredRng<'a> {
    seed: u32,
    kept_percent: u32,
    source: &'a mut RunRng,
}

impl Choose for FilteredRng<'_> {
    fn choose(&mut self, bound: u32) -> u32 {
        /// Choices with more alternatives than this aren't filtered, because the generator is then probably picking a
        /// number, not a kind of request.
        const ALTERNATIVES_MAX: u32 = 32;

        if !(3..=ALTERNATIVES_MAX).contains(&bound) {
            return self.source.below(bound);
        }

        // All choices with the same bound use the same seed, so they keep the same alternatives.
        let mut subset_rng = RunRng::new(u64::from(self.seed) + u64::from(bound));
        let (first, second) = subset_rng.two_below(bound);
        let mut kept = vec![first, second];
        for alternative in 0..bound {
            if !kept.contains(&alternative) && subset_rng.percent(self.kept_percent) {
                kept.push(alternative);
            }
        }
        self.source.pick(&kept, first)
    }
}
