//! A search that several workers share: each tries its part of the seeds, and the first that finds something shrinks
//! it.

use super::{FoundRun, Report, Search};

impl Search {
    /// Divides the job into this many parts of about the same size.
    pub fn parts(&self, count: u32) -> impl Iterator<Item = Self> + '_ {
        let runs = self.runs.div_ceil(count.max(1));
        let part = move |number| Self { seed: self.seed.wrapping_add(number * runs), runs, ..self.clone() };
        (0..count.max(1)).map(part)
    }
}

/// Merges the reports of the workers.
#[derive(Clone, Debug)]
pub struct Merger {
    /// For each worker, how many runs it has tried.
    tried: Vec<u32>,
    /// How many workers have tried all of theirs.
    done: usize,
    /// The worker that has found something or failed. Only its reports count from then on.
    chosen: Option<usize>,
}

impl Merger {
    /// Creates a merger for this many workers.
    pub fn new(workers: usize) -> Self {
        Self { tried: vec![0; workers], done: 0, chosen: None }
    }

    /// The worker that has found something. The others can end.
    pub fn chosen(&self) -> Option<usize> {
        self.chosen
    }

    /// Takes a report of a worker, and returns that of all together. None if it no longer matters.
    pub fn merge(&mut self, worker: usize, report: Report) -> Option<Report> {
        if self.chosen.is_some_and(|chosen| chosen != worker) {
            return None;
        }
        match &report {
            Report::Searching(tried) => self.tried[worker] = *tried,
            Report::Nothing(tried) => {
                self.tried[worker] = *tried;
                self.done += 1;
            }
            Report::Found(found) => {
                self.tried[worker] = found.runs;
                self.chosen = Some(worker);
            }
            _ => self.chosen = Some(worker),
        }
        let runs = self.tried.iter().sum();
        Some(match report {
            Report::Nothing(_) if self.done == self.tried.len() => Report::Nothing(runs),
            Report::Searching(_) | Report::Nothing(_) => Report::Searching(runs),
            Report::Found(found) => Report::Found(FoundRun { runs, ..found }),
            other => other,
        })
    }
}
