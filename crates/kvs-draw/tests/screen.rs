//! Helpers that use the mouse on the stage.

use kvs_draw::markup::Element;
use kvs_draw::stage::{Intent, Interaction, Point, Stage, StageOptions, StagePart};
use kvs_player::{Command, Player};
use kvs_process::process::NodeId;

use crate::drawing::attribute;
use crate::picture::{drag, find};
use crate::runs::run;

#[derive(Clone, Copy, Debug)]
pub(crate) struct Size {
    pub(crate) width: f64,
    pub(crate) height: f64,
}

/// A wider stage would magnify its picture.
pub(crate) const LAPTOP: Size = Size {
    width: 760.0,
    height: 480.0,
};
pub(crate) const PHONE: Size = Size {
    width: 368.0,
    height: 440.0,
};

/// A run on the screen, and the state of the mouse.
pub(crate) struct Screen {
    pub(crate) player: Player,
    pub(crate) options: StageOptions,
    pub(crate) interaction: Interaction,
    size: Size,
}

impl Screen {
    pub(crate) fn new(store: &str, size: Size) -> Self {
        let player = run(&format!("zoo {store}"));
        Self {
            options: StageOptions::for_free_play(&player),
            player,
            interaction: Interaction::default(),
            size,
        }
    }

    pub(crate) fn picture(&self) -> Element {
        Stage::new(&self.player, &self.options, self.size.width, self.size.height).draw(&self.interaction)
    }

    pub(crate) fn id(&self, name: &str) -> NodeId {
        self.player.names().node(name).unwrap()
    }

    pub(crate) fn apply(&mut self, intent: Option<Intent>) {
        let Some(Intent::Apply(inputs)) = intent else {
            panic!("nothing happens: {intent:?}")
        };
        let _changes = self.player.apply(Command::Inputs(inputs)).unwrap();
    }

    pub(crate) fn drag(&mut self, part: StagePart, points: &[Point]) {
        let stage = Stage::new(&self.player, &self.options, self.size.width, self.size.height);
        let intent = drag(&mut self.interaction.gestures, &stage, part, points);
        self.apply(intent);
    }

    /// Returns the corners of a loop around a node. The fifth point closes the loop.
    pub(crate) fn outline(&self, name: &str) -> [Point; 5] {
        let picture = self.picture();
        let units: f64 = attribute(&picture, "viewBox")
            .split(' ')
            .nth(2)
            .unwrap()
            .parse()
            .unwrap();
        let outline = find(&picture, "rect", name)[0].extent().outline(8.0);
        outline.map(|corner| corner * (self.size.width / units))
    }

    pub(crate) fn circle(&mut self, name: &str) {
        self.drag(StagePart::Ground, &self.outline(name));
    }

    /// Lists the nodes that a node can send to.
    pub(crate) fn reaches(&self, name: &str) -> String {
        let world = self.player.world();
        let reached = world
            .node_ids()
            .filter(|other| *other != self.id(name) && !world.is_cut(self.id(name), *other));
        Vec::from_iter(reached.map(|other| self.player.names().name(other))).join(" ")
    }
}
