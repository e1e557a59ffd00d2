//! Free play: a user clicks and drags on the stage, which is the picture of the cluster, without a script. The clients
//! Alice and Bob share the key `cart`, and servers are named after cities.

mod frames;
mod headlines;
mod layout;
mod stage;
mod time_bar;

use kvs_draw::markup::Element;
use kvs_draw::stage::{Intent, Interaction, Places, Point, Stage, StagePart};
use kvs_player::Command;
use kvs_sim::{Fate, Input};

use crate::drawing::attribute;
use crate::page::Page;
use crate::picture::drag;

/// The size of the stage, in pixels.
#[derive(Clone, Copy, Debug)]
struct Size {
    width: f64,
    height: f64,
}

/// The stage on a screen of 1366 × 768 pixels.
const LAPTOP: Size = Size {
    width: 1022.0,
    height: 476.0,
};

struct User {
    page: Page,
    size: Size,
    places: Places,
    interaction: Interaction,
}

impl User {
    /// Opens a store, and pauses it.
    fn new(store: &str) -> Self {
        Self::with_size(store, LAPTOP)
    }

    fn with_size(store: &str, size: Size) -> Self {
        let mut page = Page::open(store);
        page.apply(Command::Pause);
        Self {
            page,
            size,
            places: Places::default(),
            interaction: Interaction::default(),
        }
    }

    fn picture(&self) -> Element {
        let run = &self.page.run;
        Stage::within(
            &self.places,
            &run.player,
            &run.stage_options(),
            self.size.width,
            self.size.height,
        )
        .draw(&self.interaction)
    }

    fn click(&mut self, part: StagePart) {
        self.apply(part.intent(&self.page.run.player, &self.page.run.stage_options()));
    }

    fn drag(&mut self, part: StagePart, points: &[Point]) {
        let options = self.page.run.stage_options();
        let stage = Stage::within(
            &self.places,
            &self.page.run.player,
            &options,
            self.size.width,
            self.size.height,
        );
        // The points are in the picture's coordinates, which a large stage magnifies.
        let picture = stage.draw(&self.interaction);
        // A view box is `x y width height`.
        let width: f64 = attribute(&picture, "viewBox")
            .split(' ')
            .nth(2)
            .unwrap()
            .parse()
            .unwrap();
        let pixels: Vec<Point> = points.iter().map(|at| *at * (self.size.width / width)).collect();
        let intent = drag(&mut self.interaction.gestures, &stage, part, &pixels);
        self.apply(intent);
    }

    fn apply(&mut self, intent: Option<Intent>) {
        if let Some(Intent::Apply(inputs)) = intent {
            self.page.apply(Command::Inputs(inputs));
        }
    }

    /// Presses Next, and waits until the picture rests.
    fn press_next(&mut self) {
        self.page.apply(Command::StepForward);
        self.page.play_until_pause(250.0);
    }

    /// Drops or duplicates the first message of the round that is shown.
    fn set_fate_of_current_message(&mut self, fate: Fate) {
        let id = self.page.run.player.round().unwrap().flights[0].id;
        self.page.apply(Command::input(Input::Message { id, fate }));
    }
}
