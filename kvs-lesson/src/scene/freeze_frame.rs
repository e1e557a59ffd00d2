//! One moment of a run, from which still pictures are drawn.

use std::slice;

use kvs_draw::board::Board;
use kvs_draw::figure::{self, DisplayMode, Drawing, FigureNote, FigureOptions};
use kvs_draw::stage::{Interaction, Places, Stage, StageOptions};
use kvs_player::Player;
use kvs_process::store::{Figure, Guarantee};
use kvs_process::time::Time;
use kvs_sim::Recording;

use super::{CueEffect, Passage, Scene, ScenePart, StillKind};
use crate::puzzle::{Attempt, Turn};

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

    /// Stops one of the author's runs at a time. `pictures` are those that will be shown together.
    pub(crate) fn of_scene(scene: &Scene, part: &'a ScenePart, at: Time, pictures: &[StillKind]) -> Self {
        let begun = part.passages.partition_point(|passage| passage.from <= at).max(1);
        let passages = &part.passages[..begun];
        let frame = Self::new(&passages[begun - 1].recording, at, StageOptions::default());
        frame.in_scene(scene, passages, at, pictures)
    }

    /// Draws the `pictures` at the end of each of `passages`. The stage has the same places in all of them, and a
    /// figure has at least this height.
    pub(crate) fn draw_passages(
        scene: &Scene,
        passages: &[&'a Passage],
        pictures: &[StillKind],
        width: f64,
        height: f64,
    ) -> Vec<Vec<Drawing>> {
        let places = Places::default();
        let mut drawings = Vec::new();
        let mut last_player = None;
        for &passage in passages {
            let stopped = Self::at_end_of(passage, last_player);
            let frame = stopped.in_scene(scene, slice::from_ref(passage), passage.to, pictures);
            let draw = |picture: &StillKind| frame.draw_in(Some(&places), *picture, width, height);
            drawings.push(pictures.iter().map(draw).collect());
            last_player = Some(frame.player);
        }
        drawings
    }

    /// A passage that continues the run of `last_player` isn't played from the start again.
    fn at_end_of(passage: &Passage, last_player: Option<Player>) -> Self {
        let Passage { recording, to, .. } = passage;
        match last_player.filter(|player| player.recording().leads_to(recording)) {
            Some(mut player) => {
                player.continue_to(recording.clone(), *to);
                Self::of_player(player, StageOptions::default())
            }
            None => Self::new(recording, *to, StageOptions::default()),
        }
    }

    /// Adds what the scene shows at the time `at` of the last of `passages`.
    fn in_scene(mut self, scene: &Scene, passages: &'a [Passage], at: Time, pictures: &[StillKind]) -> Self {
        let passage = &passages[passages.len() - 1];
        self.options = scene.stage_options(&self.player, &mut passage.cues.iter().filter(|cue| cue.at <= at));
        self.options.run = scene.part_of(passage);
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

    /// Draws a picture of this size in pixels. A figure with many rows is taller, and the stage is as high as its
    /// content.
    pub(crate) fn draw(&self, picture: StillKind, width: f64, height: f64) -> Drawing {
        self.draw_in(None, picture, width, height)
    }

    fn draw_in(&self, places: Option<&Places>, picture: StillKind, width: f64, height: f64) -> Drawing {
        if let StillKind::Figure(figure) = picture {
            return self.draw_figure(figure, width, height);
        }
        let options = self.options.clone().for_paper();
        let stage = match places {
            Some(places) => Stage::within(places, &self.player, &options, width, 0.0),
            None => Stage::new(&self.player, &options, width, 0.0),
        };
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
