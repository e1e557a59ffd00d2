//! Prints a schedule as text that the parser reads back to the same statements.
//!
//! The original wording is not preserved: comments are gone, and shorthands such as `reboot` appear expanded. This
//! module lays out the schedule as a whole, and [`header`] and [`statement`] print the individual lines.

mod header;
mod statement;

use alloc::string::String;
use alloc::vec::Vec;
use core::fmt;

use kvs_process::data::quotes::{in_quotes, quoted};
use kvs_process::store::{ClusterConfig, Names};

use self::header::write_scene_header;
pub(super) use self::statement::outcome_text;
use super::{Line, Schedule};

impl fmt::Display for Schedule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(title) = &self.header.title {
            writeln!(f, "title {}", in_quotes(title))?;
        }
        if let Some(rule) = &self.header.rule {
            writeln!(f, "rule {}", in_quotes(rule))?;
        }

        let names = self.names();
        write_zoo_line(f, &self.config)?;
        writeln!(f, "seed {}", self.seed)?;
        write_names_line(f, &self.config, &names)?;
        write_scene_header(f, &self.header, &names)?;

        write_statements(f, &self.lines, &names)?;
        if let Some(second) = &self.second_part {
            write_second_part(f, self, second)?;
        }
        Ok(())
    }
}

/// Writes the store's name, and the options that differ from its defaults.
fn write_zoo_line(f: &mut fmt::Formatter<'_>, config: &ClusterConfig) -> fmt::Result {
    write!(f, "zoo {}", quoted(config.name()))?;
    for (option, value) in config.changes() {
        write!(f, " {}={value}", option.name)?;
    }
    writeln!(f)
}

fn write_names_line(f: &mut fmt::Formatter<'_>, config: &ClusterConfig, names: &Names) -> fmt::Result {
    // A change of options may have removed a node that was given a name. Skip such names, because the parser rejects
    // unknown nodes.
    let assignments: Vec<String> = config
        .names
        .iter()
        .filter(|(node, _)| names.node(node).is_some())
        .map(|(node, name)| format!("{node}={name}"))
        .collect();
    if !assignments.is_empty() {
        writeln!(f, "names {}", assignments.join(" "))?;
    }
    Ok(())
}

/// Writes the second part of a scene. It starts with `fix` if it changes options, and with `instead` otherwise.
fn write_second_part(f: &mut fmt::Formatter<'_>, first: &Schedule, second: &Schedule) -> fmt::Result {
    if second.config == first.config {
        writeln!(f, "instead")?;
        // `second.lines` begins with lines that the parser copied from `first`. Don't print them, because parsing
        // `instead` copies them again.
        let copied_count = first.setup_for_alternative_ending().len();
        let own_lines = second.lines.get(copied_count..).unwrap_or_default();
        return write_statements(f, own_lines, &first.names());
    }

    write!(f, "fix")?;
    for (option, value) in second.config.changes_since(&first.config) {
        write!(f, " {}={value}", option.name)?;
    }
    writeln!(f)?;
    write_statements(f, &second.lines, &second.names())
}

fn write_statements(f: &mut fmt::Formatter<'_>, lines: &[Line], names: &Names) -> fmt::Result {
    lines
        .iter()
        .try_for_each(|line| writeln!(f, "{}", line.statement.text(names)))
}
