//! Describes a node's disk for the pictures.

use kvs_process::disk::Disk;

/// Whether anything was ever written to a disk.
pub fn is_used(disk: &Disk) -> bool {
    disk.last_write().0 > 0 || disk.files_on_medium().next().is_some()
}

/// Describes the writes that are not durable yet, such as `41 B unsynced`, or returns None if there are none.
///
/// If the pending changes have no bytes, as when a file is removed, the text counts the changes instead.
pub fn describe_unsynced(disk: &Disk) -> Option<String> {
    match (disk.pending().len(), disk.pending_bytes()) {
        (0, _) => None,
        (1, 0) => Some("1 change unsynced".into()),
        (changes, 0) => Some(format!("{changes} changes unsynced")),
        (_, bytes) => Some(format!("{} unsynced", format_size(bytes))),
    }
}

/// Formats a size as `41 B` or `1.2 kB`, rounding down.
pub(crate) fn format_size(bytes: usize) -> String {
    if bytes < 1_000 {
        return format!("{bytes} B");
    }
    let kilobytes = bytes / 1_000;
    let tenths = bytes % 1_000 / 100;
    format!("{kilobytes}.{tenths} kB")
}

#[cfg(test)]
mod tests {
    use kvs_process::disk::Honesty;

    use super::*;

    #[test]
    fn pending_writes_are_counted_in_bytes_or_else_in_changes() {
        let mut disk = Disk::new(Honesty::Honest);
        disk.append("store", &[0; 1_234]);
        assert_eq!(describe_unsynced(&disk), Some("1.2 kB unsynced".into()));

        disk.reach_medium(disk.last_write());
        assert_eq!(describe_unsynced(&disk), None);

        disk.remove("store");
        assert_eq!(describe_unsynced(&disk), Some("1 change unsynced".into()));
    }
}
