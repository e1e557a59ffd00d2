//! Draws the debugger's picture: a space-time diagram of a run, with a cursor at the current step.
//!
//! Drawing replays the run, which executes the reader's code, so it has to happen in a worker. The main thread keeps
//! the [`DebuggedRun`], sends it to a worker for each step that the reader selects, and gets a [`Picture`] back.

use std::iter;

use kvs_draw::figure::{
    self, Circle, CircleTone, CursorStop, DisplayMode, Drawing, FigureOptions, MoveOptions, StepCursor,
};
use kvs_player::Player;
use kvs_process::store::{Catalog, EncodedConfig, Figure};
use kvs_process::time::Time;
use kvs_sim::world::Moment;
use kvs_sim::{Input, Recording, Runner};
use serde::{Deserialize, Serialize};

use super::steps::StepPosition;
use super::{TaskError, Tester};

/// A run, with the positions of the debugger's steps in it.
///
/// It holds the fields of a [`Recording`] separately. An actual `Recording` would refer to the reader's store, which
/// only workers may load.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DebuggedRun {
    pub(super) config: EncodedConfig,
    pub(super) seed: u64,
    pub(super) inputs: Vec<(Moment, Input)>,
    /// The time at which the diagram ends.
    pub(super) until: Time,
    /// The time of each move, if the run consists of the moves of a puzzle.
    pub(super) move_times: Option<Vec<Time>>,
    /// Whether messages to and from clients have to be delivered by a move, like those between servers, instead of
    /// arriving automatically.
    pub(super) holds_clients: bool,
    /// Where each step of the debugger is in the run.
    pub(super) positions: Vec<StepPosition>,
    /// The index of the step in which the reader's code goes wrong, or differs from the book's answer. For a standalone
    /// file, it is the last step before a check fails.
    pub mistake: Option<usize>,
    /// Whether a check fails in the run. If not, the code violates nothing, and only acts differently from the book's
    /// answer.
    pub has_failed: bool,
}

impl DebuggedRun {
    /// Draws the run with the cursor at the step with index `step`. The width and the height are in pixels.
    pub(super) fn draw(
        &self,
        tester: &Tester,
        catalog: &Catalog,
        step: usize,
        (width, height): (u32, u32),
    ) -> Result<Picture, TaskError> {
        let recording = self.recording(tester, catalog)?;
        let header = tester
            .scene
            .as_ref()
            .map(|scene| scene.header.clone())
            .unwrap_or_default();
        let stops: Vec<CursorStop> = self.positions.iter().map(|position| position.stop).collect();
        let runner = self.replay_to(step, &recording);

        // A scene about disks also shows the disk, and the diagram gets the remaining height.
        let mut options = FigureOptions::new(width.into(), height.into());
        let shows_disk = header.figure == Some(Figure::Disk);
        let disk = shows_disk.then(|| figure::draw(Figure::Disk, &player_at(&recording, stops[step].at), &options));
        if let Some(disk) = &disk {
            options.height -= disk.height;
        }

        let mistake = self.mistake.map(|index| stops[index]);
        let circle = mistake.and_then(|stop| self.circle_around(stop));
        let shows_people = header.shows_people || self.holds_clients || recording.config.servers == 1;
        let moves = self.move_times.clone().map(|instants| MoveOptions {
            instants,
            shows_people,
            ..MoveOptions::default()
        });
        let world = if shows_disk { None } else { Some(runner.world()) };
        let cursor = StepCursor {
            stops: &stops,
            selected: stops[step],
            circled: mistake,
            world,
        };
        let options = FigureOptions {
            cards: &header.cards,
            circle: circle.as_ref(),
            moves: moves.as_ref(),
            mode: DisplayMode::Debugger(&cursor),
            ..options
        };

        let player = player_at(&recording, self.until);
        let diagram = figure::draw(Figure::Time, &player, &options);
        let margins = diagram
            .axis
            .as_ref()
            .map(|axis| figure::draw_margins(&player, &options, axis))
            .unwrap_or_default();

        let mut svg = String::new();
        for drawing in iter::once(&diagram).chain(&margins).chain(&disk) {
            drawing.root.print(&mut svg);
        }
        Ok(Picture::new(svg, &diagram, &stops))
    }

    /// Reassembles the recording, with the reader's code in its servers.
    fn recording(&self, tester: &Tester, catalog: &Catalog) -> Result<Recording, TaskError> {
        // Try the tester's store first, because a standalone file isn't in the catalog. A run that comes from another
        // scene may use a different store.
        let own_config = tester
            .config
            .store
            .as_ref()
            .and_then(|store| self.config.decode_as(store));
        let config = own_config
            .or_else(|| catalog.decode(&self.config))
            .ok_or(TaskError::UnknownStore)?;

        let mut recording = Recording::new(config, self.seed);
        recording.swap_tail(0, self.inputs.clone());
        recording.config = tester.with_reader_code(&recording.config);
        Ok(recording)
    }

    /// Replays the run to the end of the step with index `step`.
    fn replay_to(&self, step: usize, recording: &Recording) -> Runner {
        let StepPosition { progress, stop } = self.positions[step];
        let mut runner = Runner::new(recording.clone(), &mut ());
        while runner.replay().progress() < progress {
            let has_stepped = runner.step(&mut ());
            if !has_stepped {
                break;
            }
        }

        // One move of a puzzle can cause several events at the same simulated time, and the step's caption describes
        // all of them. So unless the debugger has another step at this time, play the remaining events, too.
        let is_last_of_instant = self.positions.get(step + 1).is_none_or(|next| next.stop.at > stop.at);
        if is_last_of_instant {
            runner.advance_to(stop.at, &mut ());
        }
        runner
    }

    fn circle_around(&self, mistake: CursorStop) -> Option<Circle> {
        let tone = if self.has_failed {
            CircleTone::Bad
        } else {
            CircleTone::Neutral
        };
        Some(Circle {
            at: mistake.at,
            node: mistake.marked?,
            label: None,
            tone,
        })
    }
}

fn player_at(recording: &Recording, time: Time) -> Player {
    let mut player = Player::at(recording.clone(), time);
    player.finish_seek();
    player
}

/// The picture of a [`DebuggedRun`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Picture {
    /// Several `svg` elements: the diagram, its [margins](figure::draw_margins), and in a scene about disks, the disk.
    pub svg: String,
    /// Whether the time axis is vertical.
    pub runs_down: bool,
    /// The position of each step on the axis of time, in pixels.
    pub positions: Vec<i32>,
}

impl Picture {
    fn new(svg: String, diagram: &Drawing, stops: &[CursorStop]) -> Self {
        let Some(axis) = &diagram.axis else {
            return Self {
                svg,
                runs_down: false,
                positions: Vec::new(),
            };
        };
        #[expect(clippy::cast_possible_truncation, reason = "coordinates are small")]
        let positions = stops.iter().map(|stop| axis.position_of_stop(stop) as i32).collect();
        Self {
            svg,
            runs_down: axis.runs_down,
            positions,
        }
    }

    /// Returns the index of the step that is nearest to a point.
    pub fn step_at(&self, x: f64, y: f64) -> Option<usize> {
        let along_axis = if self.runs_down { y } else { x };
        let distance = |step: &usize| (f64::from(self.positions[*step]) - along_axis).abs();
        (0..self.positions.len()).min_by(|one, other| distance(one).total_cmp(&distance(other)))
    }
}
