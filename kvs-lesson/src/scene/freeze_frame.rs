//! One moment of a run, from which still pictures are drawn.

use std::slice;

use kvs_draw::board::Board;
use kvs_draw::figure::{self, DisplayMode, Drawing, FigureNote, FigureOptions};
use kvs_draw::sheet;
use kvs_draw::stage::story::{self, Snapshot, Story};
use kvs_draw::stage::{self, Interaction, Stage, StageOptions};
use kvs_player::Player;
use kvs_process::store::{Figure, Guarantee};
use kvs_process::time::Time;
use kvs_sim::Recording;

use super::{CueEffect, FIRST_PASSAGE, Passage, Scene, ScenePart, StillKind};
use crate::puzzle::{Attempt, Turn};

/// The height in pixels that a [crowded](stage::is_crowded) stage needs.
const CROWDED_HEIGHT_MIN: f64 = 440.0;

/// A run that is stopped at one moment.
pub(crate) struct FreezeFrame<'a> {
    player: Player,
    options: StageOptions,
    story: Story,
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
            story: Story::new(player.recording(), Time::ZERO),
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
        let mut frame = Self::new(&passages[begun - 1].recording, at, StageOptions::default());
        frame.story = story_of(part);
        frame.in_scene(scene, passages, at, pictures)
    }

    /// Draws the `pictures` at the end of each of `passages`, which begin with those of `part`. The stage has the same
    /// places in all of them. `height_of` returns the least height of a picture.
    pub(crate) fn draw_passages(
        scene: &Scene,
        part: &ScenePart,
        passages: &[&'a Passage],
        pictures: &[StillKind],
        width: f64,
        height_of: &dyn Fn(StillKind) -> f64,
    ) -> Vec<Vec<Drawing>> {
        let mut sheets = None;
        if pictures.contains(&StillKind::Stage) {
            let snapshots = Self::map_passages(scene, part, passages, pictures, Self::snapshot);
            let snapshots: Option<Vec<Snapshot>> = snapshots.into_iter().collect();
            sheets = snapshots.and_then(|snapshots| story::lay_out(&snapshots, width));
        }
        if let (Some(sheets), [StillKind::Stage]) = (&sheets, pictures) {
            return sheets.iter().map(|stage| vec![sheet::draw(stage)]).collect();
        }

        let mut sheets = sheets.into_iter().flatten();
        Self::map_passages(scene, part, passages, pictures, |frame| {
            let stage = sheets.next();
            let draw = |picture: &StillKind| match (picture, &stage) {
                (StillKind::Stage, Some(stage)) => sheet::draw(stage),
                _ => frame.draw_in_box(*picture, width, height_of(*picture)),
            };
            pictures.iter().map(draw).collect()
        })
    }

    /// Stops the author's run at the end of each of `passages`, and gives each of these frames to `look_at`.
    fn map_passages<T>(
        scene: &Scene,
        part: &ScenePart,
        passages: &[&'a Passage],
        pictures: &[StillKind],
        mut look_at: impl FnMut(&Self) -> T,
    ) -> Vec<T> {
        let story = story_of(part);
        let mut results = Vec::new();
        let mut last_player = None;
        for &passage in passages {
            let mut stopped = Self::at_end_of(passage, last_player);
            stopped.story = story.clone();
            let frame = stopped.in_scene(scene, slice::from_ref(passage), passage.to, pictures);
            results.push(look_at(&frame));
            last_player = Some(frame.player);
        }
        results
    }

    /// A passage that continues the run of `last_player` isn't played from the start again.
    fn at_end_of(passage: &Passage, last_player: Option<Player>) -> Self {
        let Passage { recording, to, .. } = passage;
        match last_player.filter(|player| leads_to(player, recording)) {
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

    /// Draws a picture of this size in pixels. A figure with many rows, or a stage with many servers, is taller. The
    /// stage of a small cluster is as high as its content.
    pub(crate) fn draw(&self, picture: StillKind, width: f64, height: f64) -> Drawing {
        if picture == StillKind::Stage
            && let Some(sheets) = story::lay_out(self.snapshot().as_slice(), width)
        {
            return sheet::draw(&sheets[0]);
        }
        self.draw_in_box(picture, width, height)
    }

    fn snapshot(&self) -> Option<Snapshot> {
        Snapshot::take(&self.player, &self.options, &self.story)
    }

    fn draw_in_box(&self, picture: StillKind, width: f64, height: f64) -> Drawing {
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

fn story_of(part: &ScenePart) -> Story {
    Story::new(&part.last().recording, part.passages[FIRST_PASSAGE].from)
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
