//! The code pane of the workbench: the instructions, the editor, and a footer with the test button and two drawers.
//!
//! One drawer offers suggestions and the book's answer. The other lists the reader's saved versions, and the ways to
//! export the code.
//!
//! These are methods of [`WorkbenchPanel`]. In some chapters, the exercises [add up to one program](super::rules).
//! There, the code that the reader writes for one exercise is called a *rule*.

use kvs_lesson::workbench::{Answer, TextOrigin};
use yew::prelude::*;

use super::editor::EditorState;
use super::tools::values_caption;
use super::widgets::{ShareButton, button};
use super::{EditorDrawer, Msg, WorkbenchPanel, WorkbenchTab};
use crate::ui::panels::emphasis::rich_text;

/// The maximum number of characters of code in the preview of a saved version.
const PREVIEW_MAX: usize = 200;

impl WorkbenchPanel {
    pub(super) fn code_pane(&self) -> Html {
        let rule_list = if self.ends_chapter() {
            self.rule_list()
        } else {
            Html::default()
        };
        let editor = if self.bench.origin() == TextOrigin::Skipped {
            self.skipped_rule()
        } else {
            self.tools.editor(self.editor_state())
        };

        // Absent parts are rendered as empty nodes. If the number of siblings changed, Yew would recreate the editor.
        html! { <>
            { rule_list }
            <p class="bench-prompt">{ rich_text(self.prompt()) }<small>{ self.describe_values() }</small></p>
            { editor }
            { self.origin_note().unwrap_or_default() }
            { self.lattice_checklist().unwrap_or_default() }
            { self.code_footer() }
        </> }
    }

    fn prompt(&self) -> &str {
        match self.tab {
            WorkbenchTab::Scene if self.bench.origin() != TextOrigin::Start && !self.bench.is_lattice() => {
                "While you attack, the servers run the starting code, not the code below."
            }
            WorkbenchTab::Scene if self.bench.chapter().open > 0 => {
                "You will write the marked lines. While you attack, the book supplies the other rules."
            }
            WorkbenchTab::Scene => "The servers run this code. You will write the marked lines.",
            WorkbenchTab::Code | WorkbenchTab::Run | WorkbenchTab::Cluster(_) => &self.bench.exercise().hole.text,
        }
    }

    fn editor_state(&self) -> EditorState {
        let exercise = self.bench.exercise();
        let values = if self.shows_values() {
            self.bench.values()
        } else {
            Vec::new()
        };
        EditorState {
            functions: exercise.functions.clone(),
            is_whole: self.is_whole_file,
            has_hole: true,
            folds: exercise.folds.clone(),
            error: self.bench.error(),
            ..self.tools.editor_state(&self.bench, values)
        }
    }

    /// Whether the editor shows runtime values next to the lines of code. They come from the debugger's current step or
    /// from the lattice figure.
    fn shows_values(&self) -> bool {
        self.visible_run().is_some() || self.bench.session().is_some()
    }

    /// Returns a caption that says where the runtime values beside the code come from, or why the current step has no
    /// values.
    fn describe_values(&self) -> Option<String> {
        if !self.shows_values() || self.bench.blamed_rule().is_some() {
            return None;
        }

        if let Some((traced, index)) = self.visible_run() {
            // In a lattice exercise, the debugger shows a built-in store that holds the reader's lattice. Such a run
            // records no values for the reader's lines.
            if self.bench.is_lattice() {
                return None;
            }
            let step = &traced.steps[index];
            if step.server.is_none() {
                return Some(format!("Your lines don't run {}.", step.when));
            }
        }
        values_caption(&self.bench)
    }

    /// If the reader didn't write the code in the editor, says where it comes from, and offers to restore the reader's
    /// own code.
    fn origin_note(&self) -> Option<Html> {
        let own_code = self.saved_work.latest_first().first().copied().cloned();
        let text = match self.bench.origin() {
            TextOrigin::Start if own_code.is_some() => "The scene begins with this code.".into(),
            TextOrigin::Start | TextOrigin::Reader | TextOrigin::Skipped => return None,
            TextOrigin::Book => "This is the book's answer.".into(),
            TextOrigin::Link => "This code came from a link.".into(),
            TextOrigin::Suggestion(_) => format!("Suggestion: {}.", self.bench.suggestion()?.answer.text),
        };
        let has_hidden_changes = self.bench.has_changes_outside() && !self.is_whole_file;
        let on_restore = own_code.map(|answer| self.on_click(move || Msg::Restore(answer.clone())));

        Some(html! {
            <p class="bench-origin">
                { text }
                if has_hidden_changes {
                    <button class="quiet" onclick={self.on_click(|| Msg::ToggleWholeFile)}>
                        { "It changes other lines, too" }
                    </button>
                }
                if let Some(onclick) = on_restore {
                    <button class="quiet" data-testid="own-code" {onclick}>{ "Back to my code" }</button>
                }
            </p>
        })
    }

    fn code_footer(&self) -> Html {
        let open_drawer = self.drawer;
        let close_on_escape = self.link.batch_callback(move |event: KeyboardEvent| {
            if event.key() == "Escape" {
                open_drawer.map(Msg::ToggleDrawer)
            } else {
                None
            }
        });

        html! {
            <footer onkeydown={close_on_escape}>
                { self.tools.test_button() }
                { self.drawer_button(EditorDrawer::Suggestions, "suggestions", "Show suggestions") }
                if open_drawer == Some(EditorDrawer::Suggestions) { { self.suggestions_drawer() } }
                { self.drawer_button(EditorDrawer::More, "more", "More") }
                if open_drawer == Some(EditorDrawer::More) { { self.more_drawer() } }
            </footer>
        }
    }

    fn drawer_button(&self, drawer: EditorDrawer, testid: &'static str, label: &'static str) -> Html {
        let is_open = self.drawer == Some(drawer);
        let onclick = self.on_click(move || Msg::ToggleDrawer(drawer));
        html! { <button aria-expanded={is_open.to_string()} data-testid={testid} {onclick}>{ label }</button> }
    }

    fn suggestions_drawer(&self) -> Html {
        let suggestions = &self.bench.exercise().hole.suggestions;
        html! {
            <div class="bench-drawer">
                // If there is only one suggestion, it is the book's answer, which has its own button below.
                if suggestions.len() > 1 {
                    <p>{ "Not all of these work. Your own code is kept." }</p>
                    for (index, suggestion) in suggestions.iter().enumerate() {
                        <button data-testid="suggestion" onclick={self.on_click(move || Msg::TrySuggestion(index))}>
                            { &suggestion.answer.text }
                        </button>
                    }
                }
                <button class="quiet" data-testid="show-code" onclick={self.on_click(|| Msg::ShowSolution)}>
                    { "Show the book's answer" }
                </button>
            </div>
        }
    }

    fn more_drawer(&self) -> Html {
        let versions = self.saved_work.latest_first();
        let link = self.link_to_answer();
        html! {
            <div class="bench-drawer">
                <button data-testid="whole-file" onclick={self.on_click(|| Msg::ToggleWholeFile)}>
                    { if self.is_whole_file { "Close the file" } else { "Edit the whole file" } }
                </button>
                <button data-testid="reset-code" onclick={self.on_click(|| Msg::StartOver)}>{ "Start over" }</button>
                { for self.export_buttons() }
                if !self.bench.chapter().is_revisiting() { <ShareButton {link} /> }
                if !versions.is_empty() { <p>{ "Your versions, newest first:" }</p> }
                { for versions.into_iter().map(|answer| self.version_button(answer)) }
            </div>
        }
    }

    pub(super) fn export_buttons(&self) -> [Html; 2] {
        [
            button("Download", "download-code", Some(self.on_click(|| Msg::Download))),
            button(
                "Open in the Workshop",
                "to-workshop",
                Some(self.on_click(|| Msg::OpenWorkshop)),
            ),
        ]
    }

    fn version_button(&self, answer: &Answer) -> Html {
        let label = preview(answer);
        let answer = answer.clone();
        let onclick = self.on_click(move || Msg::Restore(answer.clone()));
        html! { <button class="bench-version" data-testid="version" {onclick}>{ label }</button> }
    }
}

/// Returns the beginning of a saved version's code, on a single line.
fn preview(answer: &Answer) -> String {
    let single_line = answer
        .code
        .split_whitespace()
        .flat_map(|word| word.chars().chain([' ']));
    let mut preview: String = single_line.take(PREVIEW_MAX).collect();
    if !answer.patch.is_empty() {
        preview.push_str("// and other lines");
    }
    if preview.is_empty() {
        "// nothing".into()
    } else {
        preview
    }
}
