//! Exports a failing run as a self-contained HTML page, which lists the run's steps and has a diagram for each.
//!
//! All diagrams are drawn in advance and filled into the template `report.html`, so the page needs no simulator.

use kvs_explain::story::StoryStep;
use kvs_process::process::SourceLine;
use kvs_search::Report;

use crate::board::Board;
use crate::markup::escape;

const TEMPLATE: &str = include_str!("report.html");
/// The widths of the diagram in pixels, for a desktop and for a phone. The page shows one of them.
const WIDTHS: [f64; 2] = [900.0, 366.0];
const HEIGHT: f64 = 360.0;

/// Renders a report as HTML, with the first line of its verdict as the heading. The page's steps come from
/// `report.story`, so this returns `None` if the report has no story.
pub fn to_html(report: &Report) -> Option<String> {
    let story = report.story.as_ref()?;
    let (heading, details) = report.verdict.split_once('\n').unwrap_or((&report.verdict, ""));
    let steps: String = story.steps.iter().map(list_item).collect();
    let parts = [
        ("{title}", escape(heading)),
        ("{styles}", crate::STYLES.into()),
        ("{heading}", escape(heading)),
        ("{details}", escape(details)),
        ("{pictures}", pictures(report, story.steps.len())?),
        ("{steps}", steps),
        ("{messages}", escape(&story.messages.join("\n"))),
        ("{servers}", escape(&story.servers.join("\n"))),
        ("{conclusion}", escape(&report.conclusion.join("\n"))),
    ];
    Some(fill_template(&parts))
}

/// Replaces each placeholder with its HTML. `parts` must be in the order of the template.
///
/// Unlike repeated calls of `replace`, this never mistakes inserted text for a placeholder.
fn fill_template(parts: &[(&str, String)]) -> String {
    let mut page = String::new();
    let mut rest = TEMPLATE;
    for (placeholder, html) in parts {
        let (before, after) = rest.split_once(*placeholder).unwrap_or((rest, ""));
        page += before;
        page += html;
        rest = after;
    }
    page + rest
}

/// Renders a step as a button in a list. If a disabled safety rule would have acted in this step, the button also shows
/// that rule's source location.
fn list_item(step: &StoryStep) -> String {
    let mut text = String::new();
    for (index, part) in escape(&step.text).split('`').enumerate() {
        let is_in_backticks = index % 2 == 1;
        if is_in_backticks {
            text += &format!("<code>{part}</code>");
        } else {
            text += part;
        }
    }

    let mut class = "";
    if let Some((file, line)) = step.missed_rule_line.and_then(SourceLine::location) {
        text += &format!(" <small>{}:{line}</small>", escape(file));
        class = " class=\"rule\"";
    }
    format!("<li{class}><button>{text}</button></li>\n")
}

/// Renders a `section` for each step, with its diagram in both widths.
fn pictures(report: &Report, steps: usize) -> Option<String> {
    let mut sections = String::new();
    for shown in 1..=steps {
        let board = Board::from_report(report, shown)?;
        sections += "<section>";
        for width in WIDTHS {
            board.draw_for_export(width, HEIGHT).root.print(&mut sections);
        }
        sections += "</section>\n";
    }
    Some(sections)
}
