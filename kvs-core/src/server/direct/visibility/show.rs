//! Finds the reason why a write is held back, for the server's waits.

use kvs_process::model::{Key, StoredCrdt};

use super::Visibility;

impl Visibility {
    /// Returns a key that a held version depends on, and whose needed version is not known to be visible at this site.
    pub(crate) fn missing_dependency<'a>(&self, own_key: &Key, held: &'a StoredCrdt) -> Option<&'a Key> {
        for (key, version) in &held.dependencies()?.0 {
            let is_here = self.visible.get(key).and_then(StoredCrdt::version) >= Some(*version);
            let is_reported = self
                .inventories
                .values()
                .any(|other| other.visible.0.get(key) >= Some(version));
            // The held version stands in for the earlier versions of its own key.
            if key != own_key && !is_here && !is_reported {
                return Some(key);
            }
        }
        None
    }
}
