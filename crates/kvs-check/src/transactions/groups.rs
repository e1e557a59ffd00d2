//! A compact, immutable replacement for `Vec<Vec<u32>>`.

use alloc::vec::Vec;

/// A list of groups, each of which is a list of `u32`s. All members are stored back to back, so even millions of groups
/// need only two allocations.
pub(super) struct Groups {
    /// For each group, the index of its first member. The last entry is the number of members.
    offsets: Vec<u32>,
    members: Vec<u32>,
}

impl Groups {
    /// Sorts `(group, member)` pairs into this many groups. The members of a group keep their order.
    pub(super) fn new(groups: usize, pairs: &[(u32, u32)]) -> Self {
        // A counting sort: first compute where each group ends.
        let mut offsets = vec![0; groups + 1];
        for &(group, _) in pairs {
            offsets[group as usize] += 1;
        }
        for group in 0..groups {
            offsets[group + 1] += offsets[group];
        }

        // Then fill each group from back to front, which moves its offset from its end to its start.
        let mut members = vec![0; pairs.len()];
        for &(group, member) in pairs.iter().rev() {
            let offset = &mut offsets[group as usize];
            *offset -= 1;
            members[*offset as usize] = member;
        }
        Self { offsets, members }
    }

    /// Returns the members of a group.
    pub(super) fn get(&self, group: u32) -> &[u32] {
        let start = self.offsets[group as usize] as usize;
        let end = self.offsets[group as usize + 1] as usize;
        &self.members[start..end]
    }
}
