//! Limits the memory of long runs: above a threshold, the player drops half of its past states.

use kvs_player::Player;

/// The size of the WebAssembly memory above which past states are first dropped. The browser's own memory for the page
/// comes on top of this.
const INITIAL_THRESHOLD_MB: usize = 128;
/// How much the memory may grow in MB before past states are dropped again.
const GROWTH_MB: usize = 8;

/// Watches the size of the WebAssembly memory.
pub(super) struct MemoryMonitor {
    threshold_mb: usize,
    has_warned: bool,
}

impl Default for MemoryMonitor {
    fn default() -> Self {
        Self {
            threshold_mb: INITIAL_THRESHOLD_MB,
            has_warned: false,
        }
    }
}

impl MemoryMonitor {
    /// Drops half of the player's past states if memory is above the threshold. Returns a warning for the user the
    /// first time that there is nothing left to drop.
    pub(super) fn check(&mut self, player: &mut Player) -> Option<String> {
        let size_mb = size_mb();
        if size_mb <= self.threshold_mb {
            return None;
        }

        // Freed memory is reused, but WebAssembly memory never shrinks, so the threshold has to rise.
        self.threshold_mb = size_mb + GROWTH_MB;
        let has_freed = player.free_memory();
        if has_freed || self.has_warned {
            return None;
        }

        self.has_warned = true;
        Some(format!(
            "This store alone uses {size_mb} MB of memory. The run continues, but only a few earlier states are \
             saved."
        ))
    }
}

/// The memory in MB that the program has allocated from the browser.
fn size_mb() -> usize {
    #[cfg(target_arch = "wasm32")]
    {
        // A WebAssembly page has 64 KiB.
        const PAGES_PER_MB: usize = 16;
        core::arch::wasm32::memory_size::<0>() / PAGES_PER_MB
    }
    #[cfg(not(target_arch = "wasm32"))]
    0
}
