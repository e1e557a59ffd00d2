//! The banner above a run, which gives the reader a task or the verdict of a test.

use kvs_lesson::workbench::Bench;
use yew::prelude::*;

use crate::ui::panels::emphasis::rich_text_with_clients;

/// A headline with a remark in smaller print. Both can contain inline markup, such as `**bold**`.
pub struct Banner {
    pub kind: BannerKind,
    pub headline: String,
    pub remark: String,
    /// Whether the reader has changed the code since the test that the banner describes.
    pub is_stale: bool,
}

impl Banner {
    pub fn new(kind: BannerKind, headline: &str, remark: &str) -> Self {
        Self {
            kind,
            headline: headline.into(),
            remark: remark.into(),
            is_stale: false,
        }
    }

    /// Returns the banner above the figure of a lattice while there is no verdict to show.
    pub fn for_untested_lattice(bench: &Bench) -> Self {
        if bench.error().is_some() {
            Self::new(BannerKind::Error, "The code can't run here. See the marked line.", "")
        } else {
            Self::new(
                BannerKind::Idle,
                "The figure updates as you type. Test it to search other runs.",
                "",
            )
        }
    }

    /// Renders the banner, with each name from `clients` in that client's color.
    pub fn view(&self, clients: &[String]) -> Html {
        let class = classes!("bench-verdict", self.is_stale.then_some("stale"));
        html! {
            <div {class} role="status" data-testid="verdict" data-verdict={self.kind.as_str()}>
                <p>{ rich_text_with_clients(&self.headline, clients) }</p>
                <small>{ rich_text_with_clients(&self.remark, clients) }</small>
            </div>
        }
    }
}

/// What a banner reports, which determines its icon and its color.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum BannerKind {
    /// There is no result yet, and no test is running.
    Idle,
    /// The banner tells the reader what to try.
    Task,
    Testing,
    /// The code has an error, or the worker that ran it has failed.
    Error,
    Fails,
    /// No run has failed, but the code behaves differently from the book's.
    Differs,
    /// The code has behaved like the book's in every step that was compared.
    Alike,
    Passes,
    /// The reader has won a puzzle, or the reader's program has survived the attacks of a chapter.
    Won,
}

impl BannerKind {
    /// Returns the value of the `data-verdict` attribute, which `workbench.css` uses to style the banner.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Idle => "none",
            Self::Task => "task",
            Self::Testing => "testing",
            Self::Error => "error",
            Self::Fails => "fails",
            Self::Differs => "differs",
            Self::Alike => "alike",
            Self::Passes => "passes",
            Self::Won => "won",
        }
    }
}
