//! The servers' cards, which are those of the stage. They stand at the heads of the servers' lines.

use kvs_process::process::NodeId;

use super::CircleTone;
use crate::figure::RunView;
use crate::figure::canvas::Canvas;
use crate::geometry::{Area, Point};
use crate::stage::{ServerCard, StageOptions};

/// The width of a card at the head of a horizontal line, in pixels.
pub(super) const WIDTH: f64 = 196.0;

/// The cards of some servers, before they have places.
#[derive(Default)]
pub(super) struct Cards(Vec<Card>);

struct Card {
    server: NodeId,
    contents: ServerCard,
    /// Whether the server has taken the step where the run goes wrong.
    is_culprit: bool,
}

impl Cards {
    /// Fills the cards with the current state, or in the debugger with the state at the cursor. `room` is the width of
    /// a card, and the height that it should keep to.
    pub(super) fn new(run: RunView<'_>, servers: &[NodeId], room: Point) -> Self {
        let Some(world) = run.options.mode.cursor().map_or(Some(run.world), |cursor| cursor.world) else {
            return Self::default();
        };
        let options = StageOptions {
            hidden: run.options.hidden.to_vec(),
            cards: run.options.cards.clone(),
            is_scene: run.shows_moves() && !run.options.mode.is_debugger(),
            ..StageOptions::default()
        };
        let circle = run.options.circle;
        let culprit = circle.filter(|circle| circle.tone == CircleTone::Bad && circle.at <= world.now());
        let card = |&server: &NodeId| Card {
            server,
            contents: ServerCard::new(run.player, world, &options, server, room),
            is_culprit: culprit.is_some_and(|circle| circle.node == server),
        };
        Self(servers.iter().map(card).collect())
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the height of the tallest card.
    pub(super) fn height(&self) -> f64 {
        self.0.iter().map(|card| card.contents.height()).fold(0.0, f64::max)
    }

    /// Draws each card into the area for its server, and describes it for screen readers.
    pub(super) fn draw(self, canvas: &mut Canvas, area_of: &dyn Fn(NodeId) -> Area) {
        for card in self.0 {
            let area = area_of(card.server);
            canvas.describe(&card.contents.description);
            canvas.reserve_area(area);
            canvas.add_piece(card.contents.draw(area, card.is_culprit));
        }
    }
}
