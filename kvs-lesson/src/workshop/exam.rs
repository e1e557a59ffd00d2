//! The way of one text through the tests of a lab.

use crate::lab::Lab;
use crate::workbench::LabTest;

/// The tests of a lab, up to the first that fails.
pub struct LabProgress {
    lab: &'static Lab,
    /// The indexes of all tests, in the order in which they run.
    order: Vec<usize>,
    /// For each test that has passed, the runs that it has made. Empty for a script.
    passed: Vec<String>,
}

impl LabProgress {
    /// Begins at the part with this number, from 1. Earlier parts come last.
    pub fn new(lab: &'static Lab, part: usize) -> Self {
        let first = lab.tests().take_while(|(number, _)| *number < part).count();
        Self { lab, order: (first..lab.tests().count()).chain(0..first).collect(), passed: Vec::new() }
    }

    /// Puts only the random runs of earlier parts off. Their scripts are quick, and name a new mistake more exactly.
    pub fn resumed(lab: &'static Lab, part: usize) -> Self {
        let (mut order, mut last) = (Vec::new(), Vec::new());
        for (index, (number, test)) in lab.tests().enumerate() {
            if number < part && test.is_random() {
                last.push(index);
            } else {
                order.push(index);
            }
        }
        order.extend(last);
        Self { lab, order, passed: Vec::new() }
    }

    /// Returns the test that is running or has failed. None if all have passed.
    pub fn present(&self) -> Option<LabTest> {
        Some(LabTest { lab: self.lab.name.into(), index: *self.order.get(self.passed.len())? })
    }

    /// Returns the number of that test's part.
    pub fn part(&self) -> Option<usize> {
        Some(self.lab.tests().nth(self.present()?.index)?.0)
    }

    /// Ticks the present test off. `tested` describes its random runs.
    pub fn pass(&mut self, tested: String) {
        self.passed.push(tested);
    }

    /// Returns that description, if the test with this index has passed.
    pub fn passed(&self, index: usize) -> Option<&str> {
        self.passed.get(self.order.iter().position(|test| *test == index)?).map(String::as_str)
    }
}
