//! One moment of a run, from which still pictures are drawn.

use std::slice;

use kvs_draw::board::Board;
use kvs_draw::figure::{self, DisplayMode, Drawing, FigureNote, FigureOptions};
use kvs_draw::stage::{self, Interaction, Stage, StageOptions};
use kvs_player::Player;
use kvs_process::store::{Figure, Guarantee};
use kvs_process::time::Time;
use kvs_sim::Recording;

use super::{CueEffect, Passage, Scene, StillKind};
use crate::puzzle::{Attempt, Turn};

/// The height in pixels that a [crowded](stage::is_crowded) stage needs.
const CROWDED_HEIGHT_MIN: f64 = 440.0;

/// A run that is stopped at one moment.
pub(crate) struct FreezeFrame<'a> {
    player: Player,
    options: StageOptions,
    /// Whether the stage is among the pictures.
    has_stage: bool,
    notes: Vec<FigureNote<'a>>,
    guarantees: Vec<Guarantee>,
    /// A puzzle's board, which is drawn in place of the figure of the same kind.
    board: Option<Board>,
}

impl<'a> FreezeFrame<'a> {
    /// Stops a run that isn't part of a scene.
    pub(crate) fn new(recording: &Recording, at: Time, options: StageOptions) -> Self {
        let mut player = Player::at(recording.clone(), at);
        player.finish_seek();
        Self::of_player(player, options)
    }

    fn of_player(player: Player, options: StageOptions) -> Self {
        Self {
            player,
            options,
            has_stage: false,
            notes: Vec::new(),
            guarantees: Vec::new(),
            board: None,
        }
    }

    /// Stops the author's run at a time in the last of `passages`. The earlier ones only supply the author's notes.
    /// `pictures` are those that will be shown together.
    pub(crate) fn of_scene(scene: &Scene, passages: &'a [Passage], at: Time, pictures: &[StillKind]) -> Self {
        let recording = &passages[passages.len() - 1].recording;
        Self::new(recording, at, StageOptions::default()).in_scene(scene, passages, at, pictures)
    }

    /// Stops the author's run at the end of each of `passages`, and gives each of these frames to `draw`. A passage
    /// that continues the one before it isn't played from the start again.
    pub(crate) fn map_passages<T>(
        scene: &Scene,
        passages: impl IntoIterator<Item = &'a Passage>,
        pictures: &[StillKind],
        mut draw: impl FnMut(&Passage, &Self) -> T,
    ) -> Vec<T> {
        let mut drawings = Vec::new();
        let mut last_player = None;
        for passage in passages {
            let Passage { recording, to, .. } = passage;
            let stopped = match last_player.filter(|player| leads_to(player, recording)) {
                Some(mut player) => {
                    player.continue_to(recording.clone(), *to);
                    Self::of_player(player, StageOptions::default())
                }
                None => Self::new(recording, *to, StageOptions::default()),
            };
            let frame = stopped.in_scene(scene, slice::from_ref(passage), *to, pictures);
            drawings.push(draw(passage, &frame));
            last_player = Some(frame.player);
        }
        drawings
    }

    /// Adds what the scene shows at the time `at` of the last of `passages`.
    fn in_scene(mut self, scene: &Scene, passages: &'a [Passage], at: Time, pictures: &[StillKind]) -> Self {
        let passage = &passages[passages.len() - 1];
        self.options = scene.stage_options(&self.player, &mut passage.cues.iter().filter(|cue| cue.at <= at));
        self.guarantees.clone_from(&scene.guarantees);

        // Figures show the notes only if there is no stage to show them.
        self.has_stage = pictures.contains(&StillKind::Stage);
        if !self.has_stage {
            self.notes = notes_until(passages, at);
        }
        if let Some(puzzle) = &scene.puzzle {
            let mut attempt = Attempt::solved(puzzle.clone());
            attempt.take(Turn::Show(attempt.board().steps_ended_by(at)));
            self.board = Some(attempt.board());
        }
        self
    }

    /// Draws a picture of this size in pixels. A figure with many rows, or a stage with many servers, is taller.
    pub(crate) fn draw(&self, picture: StillKind, width: f64, height: f64) -> Drawing {
        match picture {
            StillKind::Stage if stage::is_crowded(self.player.config()) => {
                self.draw_stage(width, height.max(CROWDED_HEIGHT_MIN))
            }
            StillKind::Stage => self.draw_stage(width, height),
            StillKind::Figure(figure) => self.draw_figure(figure, width, height),
        }
    }

    fn draw_stage(&self, width: f64, height: f64) -> Drawing {
        let without_controls = StageOptions {
            buttons: Vec::new(),
            is_locked: true,
            ..self.options.clone()
        };
        let stage = Stage::new(&self.player, &without_controls, width, height);
        Drawing {
            root: stage.draw(&Interaction::default()),
            height: stage.height(),
            description: "The cluster.".into(),
            axis: None,
        }
    }

    fn draw_figure(&self, figure: Figure, width: f64, height: f64) -> Drawing {
        if let Some(board) = &self.board
            && board.figure() == figure
        {
            return board.draw_for_export(width, height);
        }
        let options = FigureOptions {
            hidden: &self.options.hidden,
            cards: &self.options.cards,
            has_stage: self.has_stage,
            notes: &self.notes,
            stated_guarantees: &self.guarantees,
            mode: DisplayMode::File,
            ..FigureOptions::new(width, height)
        };
        figure::draw(figure, &self.player, &options)
    }
}

/// Whether `recording` is the run of `player`, at most with further inputs.
fn leads_to(player: &Player, recording: &Recording) -> bool {
    let played = player.recording();
    played.config == recording.config
        && played.seed == recording.seed
        && recording.inputs().starts_with(played.inputs())
}

/// Returns the author's notes that have appeared by the time `at`.
pub(crate) fn notes_until(passages: &[Passage], at: Time) -> Vec<FigureNote<'_>> {
    let mut notes = Vec::new();
    for cue in passages.iter().flat_map(|passage| &passage.cues) {
        if cue.at <= at
            && let CueEffect::Note(node, text) = &cue.effect
        {
            notes.push(FigureNote {
                time: cue.at,
                node: *node,
                text,
            });
        }
    }
    notes
}
