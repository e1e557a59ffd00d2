//! Caches the digests that anti-entropy compares.

use core::sync::atomic::AtomicU64;
use core::sync::atomic::Ordering::Relaxed;

use kvs_process::model::StoredCrdt;
use serde::Serialize;

/// The state of a key, with a cache for its digest.
///
/// The digest is cached because idle replicas compare the same digests again and again. It is computed lazily because
/// under load, a state often changes before its digest is needed.
#[derive(Debug, Serialize)]
#[serde(transparent)]
pub(super) struct Digested {
    pub(super) stored: StoredCrdt,
    /// The cached digest of `stored`, or [`Self::NOT_COMPUTED`] if it hasn't been needed yet.
    #[serde(skip)]
    digest: AtomicU64,
}

impl Digested {
    const NOT_COMPUTED: u64 = 0;

    pub(super) fn new(stored: StoredCrdt) -> Self {
        Self {
            stored,
            digest: AtomicU64::new(Self::NOT_COMPUTED),
        }
    }

    pub(super) fn digest(&self) -> u64 {
        match self.digest.load(Relaxed) {
            Self::NOT_COMPUTED => {
                let digest = self.stored.digest();
                self.digest.store(digest, Relaxed);
                digest
            }
            cached => cached,
        }
    }
}

impl Clone for Digested {
    fn clone(&self) -> Self {
        Self {
            stored: self.stored.clone(),
            digest: AtomicU64::new(self.digest.load(Relaxed)),
        }
    }
}

impl PartialEq for Digested {
    fn eq(&self, other: &Self) -> bool {
        self.stored == other.stored
    }
}

impl Eq for Digested {}
