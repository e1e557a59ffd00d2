//! Keyframes: saved states of a run, from which the player replays when it seeks.
//!
//! Their number is bounded, so a long run has to thin them out. They stay close together near the current moment, which
//! keeps stepping back fast, and grow further apart elsewhere. All distances are in steps, that is, events and inputs.

use super::replay_state::ReplayState;

/// The minimum distance between two keyframes. Replaying that many steps takes well under 5 ms.
const SPACING_MIN: u64 = 512;
/// In a long run, the spacing of keyframes grows by [`SPACING_MIN`] each time this many steps have passed. Keyframes
/// slow the replay down, because it must copy any state that it shares with a keyframe before changing it.
const STEPS_PER_SPACING_INCREASE: u64 = 5_000_000;
const INITIAL_CAPACITY: usize = 160;
/// The number of keyframes that are kept even when memory is short.
const CAPACITY_MIN: usize = 10;

/// Eviction prefers keyframes that are far from the current step. This offset is added to each distance, so that small
/// differences among the nearest keyframes hardly matter.
const DISTANCE_OFFSET: u64 = 4 * SPACING_MIN;
/// For eviction, all keyframes beyond a certain distance count as equally far away. That distance is about the length
/// of the run divided by this number.
const DISTANCE_CAP_DIVISOR: u64 = 48;
/// The cost of evicting a keyframe is a fixed-point number with this many fractional bits.
const COST_FRACTION_BITS: u32 = 20;

pub(super) struct Keyframes {
    /// Sorted by step. The first one is the beginning of the run, and is never removed.
    frames: Vec<ReplayState>,
    capacity: usize,
}

impl Keyframes {
    pub(super) fn new(first: ReplayState) -> Self {
        Self {
            frames: vec![first],
            capacity: INITIAL_CAPACITY,
        }
    }

    /// Returns the last keyframe that is not after `step`.
    pub(super) fn at_or_before(&self, step: u64) -> &ReplayState {
        self.last_where(|keyframe| keyframe.progress() <= step)
    }

    /// Returns the last keyframe that satisfies `is_before`, or the first keyframe if none does. This is a binary
    /// search, so the keyframes that satisfy the predicate must precede all others.
    pub(super) fn last_where(&self, is_before: impl Fn(&ReplayState) -> bool) -> &ReplayState {
        &self.frames[self.frames.partition_point(is_before).saturating_sub(1)]
    }

    /// Saves the current state as a keyframe, unless there already is one nearby.
    pub(super) fn save_if_due(&mut self, current: &ReplayState) {
        let step = current.progress();
        let spacing = spacing_at(current);
        let index = self.frames.partition_point(|keyframe| keyframe.progress() <= step);

        let previous = &self.frames[index.saturating_sub(1)];
        if step < previous.progress() + spacing {
            return;
        }
        let next = self.frames.get(index);
        if next.is_some_and(|next| next.progress().saturating_sub(step) < spacing) {
            return;
        }

        self.frames.insert(index, current.clone());
        if self.frames.len() > self.capacity {
            self.evict_one(step);
        }
    }

    pub(super) fn discard_after(&mut self, step: u64) {
        self.frames.retain(|keyframe| keyframe.progress() <= step);
    }

    /// Halves the capacity, and evicts keyframes to fit. Returns false if the capacity was already at its minimum.
    pub(super) fn halve_capacity(&mut self, current_step: u64) -> bool {
        let can_shrink = self.capacity > CAPACITY_MIN;
        self.capacity = (self.capacity / 2).max(CAPACITY_MIN);
        while self.frames.len() > self.capacity {
            self.evict_one(current_step);
        }
        can_shrink
    }

    /// Removes the least useful keyframe, preferring one whose neighbors are close together and that is far from the
    /// current step. The first and the last keyframe always stay.
    fn evict_one(&mut self, current_step: u64) {
        // Cap the distance from the current step. Otherwise, distant keyframes would be thinned out until the gaps
        // between them took too long to replay.
        let last_step = self.frames.last().map_or(0, ReplayState::progress);
        let distance_cap = last_step / DISTANCE_CAP_DIVISOR + SPACING_MIN;

        let inner = 1..self.frames.len().saturating_sub(1);
        let cheapest = inner.min_by_key(|&index| {
            let gap = self.frames[index + 1].progress() - self.frames[index - 1].progress();
            let distance = current_step.abs_diff(self.frames[index].progress()) + DISTANCE_OFFSET;
            (gap << COST_FRACTION_BITS) / distance.min(distance_cap)
        });
        if let Some(index) = cheapest {
            self.frames.remove(index);
        }
    }
}

/// Returns the minimum number of steps between a keyframe saved at `state` and the neighboring keyframes.
fn spacing_at(state: &ReplayState) -> u64 {
    let for_long_run = state.progress() / STEPS_PER_SPACING_INCREASE * SPACING_MIN;
    // Saving a keyframe copies all pending events. Keep keyframes at least that many steps apart, so that copying
    // doesn't cost more than replaying.
    let pending_events = state.replay.sim().world().pending_event_count() as u64;
    SPACING_MIN.max(for_long_run).max(pending_events)
}
