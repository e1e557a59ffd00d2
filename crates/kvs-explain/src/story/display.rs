//! Prints a story for a terminal: the numbered steps, any unusual messages, and the final state of the servers.

use alloc::string::String;
use alloc::vec::Vec;
use core::fmt;

use kvs_process::process::SourceLine;
use kvs_sim::words::time;

use super::{Story, StoryStep};

/// The column at which text is wrapped.
const WIDTH: usize = 120;
/// The minimum width of the column with the step numbers.
const NUMBER_WIDTH_MIN: usize = 3;
/// If a story has more numbered lines than this, its middle is left out so that the report fits on a screen.
const LINES_MAX: usize = 64;
/// The number of lines that are kept at the start of an overlong story.
const HEAD_LINES: usize = 4;
/// The number of lines that are kept at the end of an overlong story, which is where the failure happens.
const TAIL_LINES: usize = 8;

impl fmt::Display for Story {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let lines = &self.lines;
        let number_width = lines
            .iter()
            .map(|line| line.numbers().len())
            .fold(NUMBER_WIDTH_MIN, usize::max);
        let mut output = self.format_lines(number_width);

        if lines.len() > LINES_MAX {
            let middle = HEAD_LINES..lines.len() - TAIL_LINES;
            let count = lines[middle.end].steps.start - lines[middle.start].steps.start;
            output.splice(
                middle,
                [format!("{:>number_width$}  {count} steps are left out here.", "…")],
            );
        }

        for (title, items) in [("Messages in full:", &self.messages), ("At the end:", &self.servers)] {
            if !items.is_empty() {
                output.push(title.into());
                output.extend(items.iter().map(|item| format!("  {item}")));
            }
        }
        f.write_str(&output.join("\n"))
    }
}

impl Story {
    /// Returns the numbered and wrapped text of each line.
    fn format_lines(&self, number_width: usize) -> Vec<String> {
        let mut cited_rules = Vec::new();
        let mut output = Vec::new();
        for line in &self.lines {
            let step = &self.steps[line.steps.start];
            let mut rule = String::from(&step.text[step.event_length..]);
            // Cite the source location of a rule only the first time that the rule comes up.
            if let Some((file, line_number)) = step.missed_rule_line.and_then(SourceLine::location)
                && !cited_rules.contains(&(file, line_number))
            {
                rule += &format!(" ({file}:{line_number})");
                cited_rules.push((file, line_number));
            }

            let mut number = format!("{:>number_width$}.", line.numbers());
            if !self.is_timed {
                output.push(wrap(&number, &(line.text() + &rule)));
                continue;
            }
            let mut rows = Vec::new();
            for (index, StoryStep { at, text, .. }) in line.rows.iter().enumerate() {
                let ending = if index + 1 == line.rows.len() { &rule } else { "" };
                rows.push(wrap(
                    &format!("{number} {:>8} ", time(at.time)),
                    &format!("{text}{ending}"),
                ));
                number = " ".repeat(number.len());
            }
            output.push(rows.join("\n"));
        }
        output
    }
}

/// Appends `text` to `margin`, wrapping it between words. Continuation lines are indented by the width of the margin.
fn wrap(margin: &str, text: &str) -> String {
    let mut wrapped = String::from(margin);
    let mut column = margin.len();
    for word in text.split(' ') {
        let length = 1 + word.chars().count();
        if column + length > WIDTH && column > margin.len() {
            column = margin.len();
            wrapped += &format!("\n{:column$}", "");
        }
        column += length;
        wrapped.push(' ');
        wrapped.push_str(word);
    }
    wrapped
}
