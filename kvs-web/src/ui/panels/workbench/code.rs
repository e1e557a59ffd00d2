//! The side with the code: the instruction, the editor, the suggestions, and the ways to take the code along.

use kvs_lesson::workbench::{Answer, TextOrigin};
use yew::prelude::*;

use super::editor::EditorState;
use super::tools::{ShareButton, whose_values};
use super::{Drawer, Frame, Msg, Tab};
use crate::ui::panels::emphasis::with_terms;

/// The most characters with which a version is listed.
const PREVIEW_MAX: usize = 200;

impl Frame {
    pub(super) fn code(&self) -> Html {
        let (exercise, has_values) = (self.bench.exercise(), self.shown().is_some() || self.bench.session().is_some());
        let state = EditorState {
            functions: exercise.functions.clone(),
            is_whole: self.is_whole_file,
            has_hole: true,
            folds: exercise.folds.clone(),
            error: self.bench.error(),
            ..self.tools.editor_state(&self.bench, if has_values { self.bench.values() } else { Vec::new() })
        };
        let whose = match self.shown().map(|(replay, step)| &replay.steps[step]) {
            _ if self.bench.culprit().is_some() => None,
            // A run on the real gossip doesn't record the lines of a value that merges.
            Some(_) if self.bench.is_lattice() => None,
            Some(step) if step.server.is_none() => Some(format!("Your lines don't run {}.", step.place)),
            _ if has_values => whose_values(&self.bench),
            _ => None,
        };
        let prompt = match self.tab {
            Tab::Scene if self.bench.chapter().open > 0 => {
                "You will write the marked lines. While you attack, the book supplies the other rules."
            }
            Tab::Scene => "The servers run this code. You will write the marked lines.",
            Tab::Code | Tab::Run | Tab::Cluster(_) => &exercise.hole.text,
        };
        let toggle = |drawer: Drawer, testid: &'static str, label: &'static str| {
            html! {
                <button aria-expanded={(self.drawer == Some(drawer)).to_string()} data-testid={testid}
                    onclick={self.on(move || Msg::Toggle(drawer))}>{ label }</button>
            }
        };
        let open = self.drawer;
        let onkeydown = self
            .link
            .batch_callback(move |event: KeyboardEvent| (event.key() == "Escape").then_some(Msg::Toggle(open?)));
        html! { <>
            { if self.is_ending() { self.rule_list() } else { Html::default() } }
            <p class="bench-prompt">{ with_terms(prompt) }<small>{ whose }</small></p>
            { if self.bench.origin() == TextOrigin::Skipped { self.skipped_rule() } else { self.tools.editor(state) } }
            // A missing sibling would make Yew create the editor anew.
            { self.origin().unwrap_or_default() }
            { self.demands().unwrap_or_default() }
            <footer {onkeydown}>
                { self.tools.test_button() }
                { toggle(Drawer::Suggestions, "suggestions", "Show suggestions") }
                if self.drawer == Some(Drawer::Suggestions) { { self.suggestions() } }
                { toggle(Drawer::More, "more", "More") }
                if self.drawer == Some(Drawer::More) { { self.more() } }
            </footer>
        </> }
    }

    /// Says whose code this is, unless it is the reader's, and offers the way back.
    fn origin(&self) -> Option<Html> {
        let own = self.versions.latest_first().first().copied().cloned();
        let words = match self.bench.origin() {
            TextOrigin::Reader | TextOrigin::Skipped => return None,
            TextOrigin::Start => own.as_ref().map(|_| "The scene begins with this code.".into())?,
            TextOrigin::Book => "This is the book's answer.".into(),
            TextOrigin::Link => "This code came from a link.".into(),
            TextOrigin::Suggestion(_) => format!("Suggestion: {}.", self.bench.suggestion()?.answer.text),
        };
        Some(html! {
            <p class="bench-origin">
                { words }
                if self.bench.has_changes_outside() && !self.is_whole_file {
                    <button class="quiet" onclick={self.on(|| Msg::ToggleWholeFile)}>
                        { "It changes other lines, too" }
                    </button>
                }
                if let Some(own) = own {
                    <button class="quiet" data-testid="own-code" onclick={self.on(move || Msg::Restore(own.clone()))}>
                        { "Back to my code" }
                    </button>
                }
            </p>
        })
    }

    fn suggestions(&self) -> Html {
        let suggestions = &self.bench.exercise().hole.suggestions;
        html! {
            <div class="bench-drawer">
                // A single suggestion is the answer.
                if suggestions.len() > 1 {
                    <p>{ "Not all of these work. Your own code is kept." }</p>
                    for (index, suggestion) in suggestions.iter().enumerate() {
                        <button data-testid="suggestion" onclick={self.on(move || Msg::TrySuggestion(index))}>
                            { &suggestion.answer.text }
                        </button>
                    }
                }
                <button class="quiet" data-testid="show-code" onclick={self.on(|| Msg::ShowSolution)}>
                    { "Show the book's answer" }
                </button>
            </div>
        }
    }

    fn more(&self) -> Html {
        let versions = self.versions.latest_first();
        let link = self.link_to_answer();
        let version = |answer: &Answer| {
            let words = answer.code.split_whitespace().flat_map(|word| word.chars().chain([' ']));
            let more = if answer.patch.is_empty() { "" } else { "// and other lines" };
            let (preview, answer) = (words.take(PREVIEW_MAX).collect::<String>() + more, answer.clone());
            html! {
                <button class="bench-version" data-testid="version"
                    onclick={self.on(move || Msg::Restore(answer.clone()))}>
                    { if preview.is_empty() { "// nothing" } else { &preview } }
                </button>
            }
        };
        html! {
            <div class="bench-drawer">
                <button data-testid="whole-file" onclick={self.on(|| Msg::ToggleWholeFile)}>
                    { if self.is_whole_file { "Close the file" } else { "Edit the whole file" } }
                </button>
                <button data-testid="reset-code" onclick={self.on(|| Msg::Reset)}>{ "Start over" }</button>
                { for self.ways_out() }
                if !self.bench.chapter().is_revisiting() { <ShareButton {link} /> }
                if !versions.is_empty() { <p>{ "Your versions, newest first:" }</p> }
                { for versions.into_iter().map(version) }
            </div>
        }
    }
}
