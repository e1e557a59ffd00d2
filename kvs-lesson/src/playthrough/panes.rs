//! The methods of [`Playthrough`] that decide which panes a scene has, and which of them is in front.
//!
//! A frame shows one picture at a time, and has a switch for the others. Unless the reader uses that, the scene brings
//! forward the pane that matters most.

use kvs_process::store::Figure;
use kvs_sim::Input;
use kvs_sim::schedule::{FigurePlace, SceneButton};

use super::{PassageState, Playthrough};
use crate::scene::{FIRST_PASSAGE, PassageText};

/// An area of a scene that has its own tab.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Pane {
    /// The stage, or the puzzle in its place.
    Stage,
    /// The figure that accompanies the stage.
    Figure(Figure),
    /// The listing, or the code that has just run.
    Code,
    /// The failing run that a search has found.
    Failure,
}

impl Playthrough {
    /// Returns the scene's panes, in the order of their tabs. The list is empty if the scene doesn't use these tabs.
    pub fn panes(&self, figure: Option<Figure>, shows_code: bool) -> Vec<Pane> {
        if let Some(experiment) = &self.experiment {
            let mut panes = vec![Pane::Code, Pane::Stage];
            if experiment.failure().is_some() {
                panes.push(Pane::Failure);
            }
            return panes;
        }
        // A workbench, a puzzle and an ordering game each have a layout of their own.
        if self.scene.header.listing.is_some() || self.puzzle.is_some() || self.active_game.is_some() {
            return Vec::new();
        }

        if let Some(figure) = figure
            && self.scene.header.hides_stage()
        {
            return vec![Pane::Figure(figure)];
        }

        let mut panes = vec![Pane::Stage];
        if let Some(figure) = figure {
            panes.push(Pane::Figure(figure));
        }
        if shows_code {
            panes.push(Pane::Code);
        }
        panes
    }

    /// Returns the pane that is in front. Unless the reader has `chosen` one, this is the pane that shows the result,
    /// or the pane in which the reader acts next.
    pub fn front_pane(&self, panes: &[Pane], chosen: Option<Pane>) -> Pane {
        if let Some(chosen) = chosen
            && panes.contains(&chosen)
        {
            return chosen;
        }
        match panes {
            [only] => *only,
            [.., Pane::Failure] => Pane::Failure,
            [Pane::Code, ..] if self.puzzle.is_none() => Pane::Code,
            [_, Pane::Figure(figure), ..] if self.prefers_figure(*figure) => Pane::Figure(*figure),
            _ => Pane::Stage,
        }
    }

    /// Whether the current run has only captions: no question, task or setting.
    fn is_only_a_story(&self) -> bool {
        let mut texts = self.current_part().passages.iter().map(|passage| &passage.text);
        let asks_reader = texts.any(|text| matches!(text, PassageText::Ask(_) | PassageText::Task(_)));
        !asks_reader && self.scene.header.controls.is_empty()
    }

    /// Whether the author's solution has a crash, a pause or a cut for which the scene has no button.
    fn needs_faults_on_stage(&self) -> bool {
        let [.., before, last] = &self.current_part().passages[..] else {
            return false;
        };
        let solution = last.recording.inputs().iter().skip(before.recording.inputs().len());
        let mut inputs = solution.map(|(_, input)| input);
        let has_fault = inputs.any(|input| {
            matches!(
                input,
                Input::Crash(_) | Input::Pause(_) | Input::Cut(_) | Input::HealAll
            )
        });
        let has_own_buttons = !self.scene.header.buttons.iter().all(SceneButton::is_single_request);
        self.has_task() && has_fault && !has_own_buttons
    }

    /// Whether `figure` currently matters more than the stage.
    fn prefers_figure(&self, figure: Figure) -> bool {
        let place = self.scene.header.figure_place;
        if place != FigurePlace::Automatic {
            return place != FigurePlace::Second;
        }

        let buttons = &self.scene.header.buttons;
        let has_stage_buttons = buttons.iter().any(SceneButton::is_single_request);

        // The stage shows logs, too, along with the faults and replies that a story's captions tell of.
        if figure == Figure::Logs && self.is_only_a_story() {
            return false;
        }

        // These figures are the subject of their scenes, and the reader can make requests while she looks at them.
        let is_subject = matches!(figure, Figure::Lanes | Figure::Load | Figure::Ring | Figure::Disk);
        if is_subject && !self.needs_faults_on_stage() {
            return true;
        }

        // The reader solves a task on the stage, and then sees the result in the figure. A timeline would only repeat
        // it.
        if self.scene.has_task() {
            return figure != Figure::Time && self.success.is_some() && self.state != PassageState::Playing;
        }

        // The versions are those of values that the story has yet to write.
        if figure == Figure::Versions {
            return self.state == PassageState::End && !has_stage_buttons;
        }

        // A scene with buttons and a single caption is meant for free play on the stage.
        let has_single_passage = self.current_part().last_index() == FIRST_PASSAGE;
        !(has_stage_buttons && has_single_passage && self.text_above().question.is_none())
    }
}
