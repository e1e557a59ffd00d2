//! The methods of [`Workshop`] that render its "Parts" tab, which lists the tests of a lab with their results.
//!
//! A lab is a longer assignment, such as implementing Raft. Its tests are grouped into parts, numbered from 1.
//! A test is identified by its index in the whole lab, not in its part.

use kvs_lesson::lab::{Lab, LabPart, Test};
use yew::prelude::*;

use super::{Msg, Workshop};
use crate::ui::panels::emphasis::rich_text;
use crate::ui::panels::workbench::widgets::button;

impl Workshop {
    pub(super) fn lab_parts(&self, lab: &Lab) -> Html {
        let instructions = book_link(&format!("reference/{}-lab.html", lab.name), "The lab's instructions");
        let parts = (1..)
            .zip(lab.parts)
            .map(|(number, part)| self.lab_part(lab, number, part));

        html! { <>
            { self.verdict_banner() }
            <div class={classes!("lab-parts", self.bench.is_stale().then_some("stale"))} data-testid="parts">
                <p>{ instructions }</p>
                { for parts }
            </div>
            { self.progress_footer().unwrap_or_default() }
        </> }
    }

    fn lab_part(&self, lab: &Lab, number: usize, part: &LabPart) -> Html {
        let first_index = lab.tests().take_while(|(part_number, _)| *part_number < number).count();
        let total = part.tests.len();
        let indexes = first_index..first_index + total;
        let passed = indexes
            .clone()
            .filter(|&index| self.coverage_if_passed(index).is_some())
            .count();
        let items = indexes.zip(part.tests).map(|(index, test)| self.test_item(index, test));

        // A lab's tests are grouped into parts. Expand the part whose test is running or has failed, or the first part
        // if no test has run yet.
        let open = match &self.tests.lab_progress {
            Some(progress) => progress.part() == Some(number),
            None => number == 1,
        };

        html! {
            <details {open}>
                <summary>
                    <b class={(passed == total).then_some("done")}>{ format!("{number}. {}", part.title) }</b>
                    <span>{ format!("{passed} of {total}") }</span>
                </summary>
                <ul class="bench-demands">{ for items }</ul>
                { button("Test from here", "test-part", Some(self.on_click(move || Msg::TestPart(number)))) }
            </details>
        }
    }

    fn test_item(&self, index: usize, test: &Test) -> Html {
        let coverage = self.coverage_if_passed(index);
        let is_current = self.tests.current_test().is_some_and(|current| current.index == index);
        let class = if coverage.is_some() {
            "done"
        } else if is_current && self.failed_test().is_some() {
            "failed"
        } else {
            "open"
        };
        html! { <li {class}>{ rich_text(test.requirement) }<small>{ coverage }</small></li> }
    }

    /// Returns `None` unless the test with this index has passed. If it has, returns a description of the random runs
    /// that it tried, or an empty string if it only plays a fixed script.
    fn coverage_if_passed(&self, index: usize) -> Option<&str> {
        self.tests.lab_progress.as_ref()?.passed(index)
    }

    /// Renders what the failed test requires, with a link to the section of the book that explains it.
    pub(super) fn failed_requirement(&self) -> Option<Html> {
        let (_, test) = self.tests.current_test()?.find()?;
        let text = format!(
            "**Part {} requires:** {} ",
            self.tests.current_part()?,
            test.requirement
        );
        let link = book_link(test.section, "Read the section");
        Some(html! { <p class="lab-demand" data-testid="demand">{ rich_text(&text) }{ link }</p> })
    }
}

fn book_link(page: &str, label: &'static str) -> Html {
    html! { <a href={format!("book/{page}")} target="_blank">{ label }</a> }
}
