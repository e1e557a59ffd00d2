//! The part of a [`Review`] that finds notes which no reader would see.

use kvs_sim::schedule::Statement;

use super::{Mistake, Review};

impl Review {
    /// Returns a warning for each note at a node that the scene hides.
    pub fn hidden_notes(&self) -> Vec<Mistake> {
        let mut warnings = Vec::new();
        for part in self.schedule.parts() {
            let names = part.names();
            for line in &part.lines {
                if let Statement::Note { node, .. } = line.statement
                    && self
                        .scene
                        .header
                        .hidden
                        .iter()
                        .any(|name| names.node(name) == Some(node))
                {
                    let name = names.name(node);
                    let message = format!("nobody sees this note, because `hide` leaves out {name}");
                    warnings.push(Mistake::new(line.number, message));
                }
            }
        }
        // An alternative ending repeats the lines before it.
        warnings.sort_by_key(|warning| warning.line);
        warnings.dedup();
        warnings
    }
}
