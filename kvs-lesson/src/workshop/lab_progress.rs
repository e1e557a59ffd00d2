//! Tracks a file's progress through the tests of a lab.
//!
//! A lab has several parts, each with scripted tests and random searches. The tests run one at a time, and stop at the
//! first failure. They are reordered so that the reader quickly gets a result for the part that they are working on,
//! but the tests of earlier parts still run, to catch regressions.

use crate::lab::Lab;
use crate::workbench::LabTest;

/// The order in which a lab's tests run, and how many of them have passed.
pub struct LabProgress {
    lab: &'static Lab,
    /// The indexes of all tests, in the order in which they run.
    order: Vec<usize>,
    /// A summary for each test that has passed, in the same order as `order`.
    passed: Vec<String>,
}

impl LabProgress {
    /// Starts with the tests of `part`, which counts from 1. The tests of earlier parts run last.
    pub fn new(lab: &'static Lab, part: usize) -> Self {
        let first = lab.tests().take_while(|(test_part, _)| *test_part < part).count();
        let count = lab.tests().count();
        let order = (first..count).chain(0..first).collect();
        Self {
            lab,
            order,
            passed: Vec::new(),
        }
    }

    /// Like [`new`](Self::new), but the scripted tests of the parts before `part` run first, because they are quick and
    /// pinpoint a new mistake better. Only the random tests of those parts run last.
    pub fn resumed(lab: &'static Lab, part: usize) -> Self {
        let mut order = Vec::new();
        let mut postponed = Vec::new();
        for (index, (test_part, test)) in lab.tests().enumerate() {
            if test_part < part && test.is_random() {
                postponed.push(index);
            } else {
                order.push(index);
            }
        }
        order.extend(postponed);
        Self {
            lab,
            order,
            passed: Vec::new(),
        }
    }

    /// Returns the current test, which is running or has failed. Returns `None` once all tests have passed.
    pub fn current_test(&self) -> Option<LabTest> {
        let index = *self.order.get(self.passed.len())?;
        Some(LabTest {
            lab: self.lab.name.into(),
            index,
        })
    }

    /// Returns the number of the part that the current test belongs to.
    pub fn part(&self) -> Option<usize> {
        let (part, _test) = self.lab.tests().nth(self.current_test()?.index)?;
        Some(part)
    }

    /// Marks the current test as passed. `summary` describes its random runs, and is empty for a scripted test.
    pub fn pass(&mut self, summary: String) {
        self.passed.push(summary);
    }

    /// Returns the summary of the lab's test at `index`, or `None` if that test hasn't passed.
    pub fn passed(&self, index: usize) -> Option<&str> {
        let position = self.order.iter().position(|test| *test == index)?;
        self.passed.get(position).map(String::as_str)
    }
}
