//! A run that fails, as one HTML page that needs no server: its story, with the diagram after each step.

use kvs_process::process::SourceLine;
use kvs_sim::story::{Report, StoryStep};

use crate::board::Board;
use crate::figure;
use crate::markup::escape;

const TEMPLATE: &str = include_str!("report.html");
/// The widths of the diagram in pixels, for a desktop and for a phone. The page shows one of them.
const WIDTHS: [f64; 2] = [900.0, 366.0];
const HEIGHT: f64 = 360.0;

/// Returns the page. The first line of the verdict is its heading. None if the report has no steps.
pub fn to_html(report: &Report) -> Option<String> {
    let story = report.story.as_ref()?;
    let (heading, details) = report.verdict.split_once('\n').unwrap_or((&report.verdict, ""));
    let steps: String = story.steps.iter().map(list_item).collect();
    let parts = [
        ("{title}", escape(heading)),
        ("{styles}", figure::STYLES.into()),
        ("{heading}", escape(heading)),
        ("{details}", escape(details)),
        ("{pictures}", pictures(report, story.steps.len())?),
        ("{steps}", steps),
        ("{messages}", escape(&story.messages.join("\n"))),
        ("{servers}", escape(&story.servers.join("\n"))),
        ("{conclusion}", escape(&report.conclusion.join("\n"))),
    ];
    // The parts are in the order of the template, so that no placeholder is looked for in a user's text.
    let (mut page, mut rest) = (String::new(), TEMPLATE);
    for (placeholder, part) in parts {
        let (before, after) = rest.split_once(placeholder).unwrap_or((rest, ""));
        page.extend([before, &part]);
        rest = after;
    }
    Some(page + rest)
}

fn list_item(step: &StoryStep) -> String {
    let mut text = String::new();
    for (index, part) in escape(&step.text).split('`').enumerate() {
        text += &if index % 2 == 1 { format!("<code>{part}</code>") } else { part.into() };
    }
    let mut class = "";
    if let Some((file, line)) = step.rule.and_then(SourceLine::place) {
        text += &format!(" <small>{}:{line}</small>", escape(file));
        class = " class=\"rule\"";
    }
    format!("<li{class}><button>{text}</button></li>\n")
}

/// Returns one `section` for each step.
fn pictures(report: &Report, steps: usize) -> Option<String> {
    let mut sections = String::new();
    for shown in 1..=steps {
        let board = Board::of_report(report, shown)?;
        sections += "<section>";
        for width in WIDTHS {
            board.draw_still(width, HEIGHT).root.print(&mut sections);
        }
        sections += "</section>\n";
    }
    Some(sections)
}
