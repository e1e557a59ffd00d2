//! The parts of a lab, with their tests.

use kvs_lesson::lab::{Lab, LabPart, Test};
use yew::prelude::*;

use super::{Msg, Workshop};
use crate::ui::panels::emphasis::with_terms;
use crate::ui::panels::workbench::tools::button;

impl Workshop {
    pub(super) fn parts(&self, lab: &Lab) -> Html {
        html! { <>
            { self.head() }
            <div class={classes!("lab-parts", self.bench.is_stale().then_some("stale"))} data-testid="parts">
                <p>{ book_link(&format!("reference/{}-lab.html", lab.name), "The lab's instructions") }</p>
                { for (1..).zip(lab.parts).map(|(number, part)| self.part(lab, number, part)) }
            </div>
            { self.activity().unwrap_or_default() }
        </> }
    }

    fn part(&self, lab: &Lab, number: usize, part: &LabPart) -> Html {
        let first = lab.tests().take_while(|(other, _)| *other < number).count();
        let all = part.tests.len();
        let tests = (first..).zip(part.tests);
        let passed = (first..first + all).filter_map(|index| self.passed(index)).count();
        let open = if self.tests.exam.is_some() { self.tests.part() == Some(number) } else { number == 1 };
        html! {
            <details {open}>
                <summary>
                    <b class={(passed == all).then_some("done")}>{ format!("{number}. {}", part.title) }</b>
                    <span>{ format!("{passed} of {all}") }</span>
                </summary>
                <ul class="bench-demands">{ for tests.map(|(index, test)| self.item(index, test)) }</ul>
                { button("Test from here", "test-part", Some(self.on(move || Msg::TestPart(number)))) }
            </details>
        }
    }

    fn passed(&self, index: usize) -> Option<&str> {
        self.tests.exam.as_ref()?.passed(index)
    }

    fn item(&self, index: usize, test: &Test) -> Html {
        let is_present = self.tests.present().is_some_and(|present| present.index == index);
        let class = match self.passed(index) {
            Some(_) => "done",
            None if is_present && self.failure().is_some() => "failed",
            None => "open",
        };
        html! { <li {class}>{ with_terms(test.demands) }<small>{ self.passed(index) }</small></li> }
    }

    /// Renders the demand of the test that has failed.
    pub(super) fn demand(&self) -> Option<Html> {
        let (_, test) = self.tests.present()?.find()?;
        let words = format!("**Part {} requires:** {} ", self.tests.part()?, test.demands);
        let link = book_link(test.section, "Read the section");
        Some(html! { <p class="lab-demand" data-testid="demand">{ with_terms(&words) }{ link }</p> })
    }
}

fn book_link(page: &str, label: &'static str) -> Html {
    html! { <a href={format!("book/{page}")} target="_blank">{ label }</a> }
}
