//! Tests of the simulated disk.

mod crashes;
mod operations;
mod reordering;
mod syncs;

use super::*;

/// Always makes the same choice, or the highest possible one if that is lower.
struct Always(u32);

impl Choose for Always {
    fn choose(&mut self, bound: u32) -> u32 {
        self.0.min(bound.saturating_sub(1))
    }
}

/// The name and the text of each file.
type Files = Vec<(String, String)>;

fn disk_with_durable_file(name: &str, bytes: &[u8]) -> Disk {
    let mut disk = Disk::new(Honesty::Honest);
    disk.append(name, bytes);
    disk.reach_medium(disk.last_write());
    disk
}

/// Returns the name and the text of each file, as the node would read them.
fn content(disk: &Disk) -> Files {
    let text = |name: &str| String::from_utf8_lossy(disk.read(name).unwrap_or_default()).into_owned();
    disk.files().map(|name| (name.to_owned(), text(name))).collect()
}

fn files<const N: usize>(files: [(&str, &str); N]) -> Files {
    files
        .map(|(name, content)| (name.to_owned(), content.to_owned()))
        .to_vec()
}
