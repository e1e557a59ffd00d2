//! Draws a run of the reader's code. That replays it, so a worker does it.

use kvs_draw::figure::{self, Circle, FigureOptions, MoveOptions, StepCursor, Stop, Tone};
use kvs_draw::player::Player;
use kvs_process::store::{Catalog, EncodedConfig, Figure};
use kvs_process::time::Time;
use kvs_sim::world::Moment;
use kvs_sim::{Input, Recording, Runner};
use serde::{Deserialize, Serialize};

use super::Tester;

/// A run with the stops of its cursor.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DebuggedRun {
    /// The parts of the [`Recording`]. Only workers may know its store, so the page can't hold the recording itself.
    pub(super) config: EncodedConfig,
    pub(super) seed: u64,
    pub(super) inputs: Vec<(Moment, Input)>,
    pub(super) until: Time,
    /// The instant of each move. None if the run is in real time.
    pub(super) moves: Option<Vec<Time>>,
    /// Whether the messages of clients are moves, too.
    pub(super) holds_clients: bool,
    /// Each with the number of events and inputs up to its end.
    pub(super) stops: Vec<(u64, Stop)>,
    /// The index of the step in which the reader's code goes wrong, or differs from the book's. In a whole file, it
    /// is the last step before a check fails.
    pub mistake: Option<usize>,
    /// False if the code only differs from the book's.
    pub has_failed: bool,
}

/// The picture of a [`DebuggedRun`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Picture {
    /// Several `svg` elements: the diagram, its [margins](figure::draw_margins), and a server's disk if the scene is
    /// about that.
    pub svg: String,
    /// Whether time runs downwards.
    pub runs_down: bool,
    /// The position of each step on the axis of time, in pixels.
    pub positions: Vec<i32>,
}

impl Picture {
    /// Returns the index of the step that is nearest to a point.
    pub fn step_at(&self, x: f64, y: f64) -> Option<usize> {
        let distance = |step: &usize| (f64::from(self.positions[*step]) - if self.runs_down { y } else { x }).abs();
        (0..self.positions.len()).min_by(|one, other| distance(one).total_cmp(&distance(other)))
    }
}

impl DebuggedRun {
    pub(super) fn draw(
        &self,
        tester: &Tester,
        catalog: &Catalog,
        step: usize,
        (width, height): (u32, u32),
    ) -> Result<Picture, String> {
        // The tester's store may be a file that no catalog has. An attack from another scene can have another store.
        let own = tester.config.store.as_ref().and_then(|store| self.config.decode_as(store));
        let config = own.or_else(|| catalog.decode(&self.config));
        let mut recording = Recording::new(config.ok_or("the store of this run is unknown")?, self.seed);
        recording.swap_tail(0, self.inputs.clone());
        recording.config = tester.running(&recording.config);
        let front = tester.scene.as_ref().map(|scene| scene.header.clone()).unwrap_or_default();
        let (progress, chosen) = self.stops[step];
        let mut runner = Runner::new(recording.clone(), &mut ());
        while runner.replay().progress() < progress && runner.step(&mut ()) {}
        // The caption tells the whole move.
        if self.stops.get(step + 1).is_none_or(|(_, next)| next.at > chosen.at) {
            runner.advance_to(chosen.at, &mut ());
        }
        let player_at = |at| {
            let mut player = Player::at(recording.clone(), at);
            player.finish_seek();
            player
        };
        let mut view = FigureOptions::new(width.into(), height.into());
        let disk =
            (front.figure == Some(Figure::Disk)).then(|| figure::draw(Figure::Disk, &player_at(chosen.at), &view));
        view.height -= disk.as_ref().map_or(0.0, |disk| disk.height);

        let stops: Vec<Stop> = self.stops.iter().map(|(_, stop)| *stop).collect();
        let circled = self.mistake.map(|index| stops[index]);
        let tone = if self.has_failed { Tone::Bad } else { Tone::Neutral };
        let circle = circled.and_then(|stop| Some(Circle { at: stop.at, node: stop.marked?, words: None, tone }));
        let shows_people = front.shows_people || self.holds_clients || recording.config.servers == 1;
        let moves = self.moves.clone().map(|instants| MoveOptions { instants, shows_people, ..MoveOptions::default() });
        let cursor = StepCursor { stops: &stops, chosen, circled, world: disk.is_none().then(|| runner.world()) };
        let view = FigureOptions {
            card: &front.card,
            circle: circle.as_ref(),
            moves: moves.as_ref(),
            cursor: Some(&cursor),
            ..view
        };
        let player = player_at(self.until);
        let diagram = figure::draw(Figure::Time, &player, &view);
        let margins = diagram.axis.as_ref().map(|axis| figure::draw_margins(&player, &view, axis)).unwrap_or_default();

        let mut svg = String::new();
        [&diagram].into_iter().chain(&margins).chain(&disk).for_each(|drawing| drawing.root.print(&mut svg));
        #[expect(clippy::cast_possible_truncation, reason = "coordinates are small")]
        let positions = stops.iter().filter_map(|stop| Some(diagram.axis.as_ref()?.x_of_stop(stop) as i32)).collect();
        Ok(Picture { svg, positions, runs_down: diagram.axis.is_some_and(|axis| axis.runs_down) })
    }
}
