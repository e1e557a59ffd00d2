//! The rows of the table.

use std::fmt;

pub const HEADER: &str = "| task | ours | peer | peer's | ratio |\n|---|--:|---|--:|--:|";

/// One comparison. It displays as the cells of a row.
pub struct Row {
    pub task: String,
    /// The peer's name and version.
    pub peer: String,
    pub figures: Figures,
}

/// Our figure, and then the peer's.
pub enum Figures {
    Seconds(f64, f64),
    Bytes(u64, u64),
    /// A number that is better if it is higher.
    Count(usize, usize),
    /// Our seconds for a task that the peer doesn't do.
    OnlyOurs(f64),
    NotInstalled,
}

impl Row {
    /// Creates a comparison with a crate, whose version comes from the lock file.
    pub fn new(task: impl Into<String>, peer: &str, figures: Figures) -> Self {
        let name = format!("name = \"{peer}\"");
        let line = include_str!("../../Cargo.lock")
            .lines()
            .skip_while(|line| *line != name)
            .nth(1);
        let version = line
            .and_then(|line| line.split('"').nth(1))
            .expect("the lock file has the peer");
        Self {
            task: task.into(),
            peer: format!("`{peer}` {version}"),
            figures,
        }
    }
}

impl fmt::Display for Row {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { task, peer, figures } = self;
        let (ours, theirs, ratio) = match *figures {
            Figures::Seconds(ours, theirs) => (time(ours), time(theirs), theirs / ours),
            Figures::Bytes(ours, theirs) => (size(ours), size(theirs), theirs as f64 / ours as f64),
            Figures::Count(ours, theirs) => (ours.to_string(), theirs.to_string(), ours as f64 / theirs as f64),
            Figures::OnlyOurs(ours) => return write!(f, "{task} | {} | {peer} | doesn't |", time(ours)),
            Figures::NotInstalled => return write!(f, "{task} | | {peer} | not installed |"),
        };
        write!(f, "{task} | {ours} | {peer} | {theirs} | {}", rounded(ratio))
    }
}

/// Formats a time in the unit that suits it.
pub fn time(seconds: f64) -> String {
    let (factor, unit) = match seconds {
        1.0.. => (1.0, "s"),
        1e-3.. => (1e3, "ms"),
        1e-6.. => (1e6, "µs"),
        _ => (1e9, "ns"),
    };
    format!("{} {unit}", rounded(seconds * factor))
}

fn size(bytes: u64) -> String {
    format!("{} MB", rounded(bytes as f64 / 1e6))
}

/// Formats a number with as many decimals as two significant digits need.
fn rounded(number: f64) -> String {
    let decimals = (1.0 - number.log10().floor()).clamp(0.0, 6.0) as usize;
    format!("{number:.decimals$}")
}
