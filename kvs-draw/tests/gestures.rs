//! A gesture on the stage does what it looks like.

use kvs_draw::Selection;
use kvs_draw::command::Command;
use kvs_draw::markup::Element;
use kvs_draw::player::Player;
use kvs_draw::stage::{Intent, Interaction, Point, Stage, StageOptions, StagePart};
use kvs_process::process::NodeId;

use crate::picture::{center, drag, find, texts};
use crate::runs::run;
use crate::support::catalog;

const LAPTOP: (f64, f64) = (960.0, 480.0);
const PHONE: (f64, f64) = (368.0, 440.0);

struct Reader {
    player: Player,
    options: StageOptions,
    interaction: Interaction,
    size: (f64, f64),
}

impl Reader {
    fn new(store: &str, size: (f64, f64)) -> Self {
        let player = run(&format!("zoo {store}"));
        Self {
            options: StageOptions::for_free_play(&player),
            player,
            interaction: Interaction::default(),
            size,
        }
    }

    fn picture(&self) -> Element {
        Stage::new(&self.player, &self.options, self.size.0, self.size.1).draw(&self.interaction)
    }

    fn id(&self, name: &str) -> NodeId {
        self.player.names().node(name).unwrap()
    }

    fn apply(&mut self, intent: Option<Intent>) {
        let Some(Intent::Apply(inputs)) = intent else {
            panic!("nothing happens: {intent:?}")
        };
        let _changes = self.player.apply(Command::Inputs(inputs)).unwrap();
    }

    fn drag(&mut self, part: StagePart, points: &[Point]) {
        let stage = Stage::new(&self.player, &self.options, self.size.0, self.size.1);
        let intent = drag(&mut self.interaction.gestures, &stage, part, points);
        self.apply(intent);
    }

    fn outline(&self, name: &str) -> [Point; 5] {
        find(&self.picture(), "rect", name)[0].extent().outline(8.0)
    }

    fn circle(&mut self, name: &str) {
        self.drag(StagePart::Ground, &self.outline(name));
    }

    /// Lists the nodes that a node can send to.
    fn reaches(&self, name: &str) -> String {
        let world = self.player.world();
        let reached = world
            .node_ids()
            .filter(|other| *other != self.id(name) && !world.is_cut(self.id(name), *other));
        Vec::from_iter(reached.map(|other| self.player.names().name(other))).join(" ")
    }
}

#[test]
fn a_loop_or_a_u_cuts_off_exactly_the_node_inside_it() {
    for store in catalog().stores() {
        // The fifth point closes the loop.
        for (size, corners) in [(LAPTOP, 5), (LAPTOP, 4), (PHONE, 5)] {
            let mut reader = Reader::new(store.name, size);
            let names: Vec<String> = reader.player.names().iter().map(String::from).collect();
            for name in &names {
                reader.drag(StagePart::Ground, &reader.outline(name)[..corners]);
                assert_eq!(reader.reaches(name), "", "{name} of {}", store.name);
                // Each link is cut in both directions.
                let cuts = reader.player.world().cuts().count();
                assert_eq!(cuts, 2 * (names.len() - 1), "{name} of {}", store.name);
                let _changes = reader.player.apply(Command::Undo).unwrap();
            }
        }
    }
}

#[test]
fn walls_add_up_and_heal_one_by_one() {
    let mut reader = Reader::new("replicated", LAPTOP);
    reader.circle("R1");
    reader.circle("R2");
    assert_eq!(reader.reaches("R3"), "C1 C2");
    assert_eq!(find(&reader.picture(), "path", "wall").len(), 2);

    reader.apply(StagePart::Wall(0).intent(&reader.player, &reader.options));
    assert_eq!(reader.reaches("R1"), "R3 C1 C2");
    assert_eq!(reader.reaches("R2"), "");

    let _changes = reader.player.apply(Command::Undo).unwrap();
    assert_eq!(reader.reaches("R1"), "", "one undo brings the wall back");
}

#[test]
fn a_wall_shows_its_effect_before_the_release() {
    let mut reader = Reader::new("replicated", LAPTOP);
    let outline = reader.outline("R3");
    let stage = Stage::new(&reader.player, &reader.options, LAPTOP.0, LAPTOP.1);
    reader.interaction.gestures.press(&stage, StagePart::Ground, outline[0]);
    for at in outline {
        reader.interaction.gestures.move_to(&stage, at);
    }

    assert_eq!(texts(&reader.picture(), "lit name"), ["R3"]);
    assert_eq!(texts(&reader.picture(), "labels"), ["Cuts off R3"]);
}

#[test]
fn a_person_who_is_dragged_behind_a_wall_is_on_that_side() {
    let mut reader = Reader::new("replicated", LAPTOP);
    reader.circle("R3");
    let way = ["C1", "R3"].map(|name| center(&reader.picture(), name));
    reader.drag(StagePart::Node(reader.id("C1")), &way);

    assert_eq!(
        reader.player.sim().connection_of(reader.id("C1")),
        Some(reader.id("R3"))
    );
    assert_eq!(reader.reaches("C1"), "R3");
    assert_eq!(reader.reaches("R1"), "R2 C2");
    assert_eq!(find(&reader.picture(), "g", "heal").len(), 1);
}

#[test]
fn a_slash_cuts_only_its_link() {
    let mut reader = Reader::new("replicated", LAPTOP);
    let middle = (center(&reader.picture(), "R1") + center(&reader.picture(), "R2")) * 0.5;
    reader.drag(StagePart::Ground, &[-25.0, 25.0].map(|y| middle + Point { x: 0.0, y }));

    assert_eq!(reader.reaches("R1"), "R3 C1 C2");
    assert_eq!(reader.player.world().cuts().count(), 2, "one cut in each direction");
}

#[test]
fn a_click_on_a_server_opens_its_menu() {
    let mut reader = Reader::new("replicated replicas=4", LAPTOP);
    let stage = Stage::new(&reader.player, &reader.options, LAPTOP.0, LAPTOP.1);
    let gestures = &mut reader.interaction.gestures;
    assert_eq!(
        gestures.click(&stage, StagePart::Node(NodeId(0))),
        Some(Intent::OpenMenu(Selection::Node(NodeId(0))))
    );
}

#[test]
fn picked_servers_are_cut_off_unless_they_are_clicked_again() {
    let mut reader = Reader::new("replicated replicas=4", LAPTOP);
    let stage = Stage::new(&reader.player, &reader.options, LAPTOP.0, LAPTOP.1);
    let gestures = &mut reader.interaction.gestures;

    gestures.start_picking();
    for server in [0, 1, 2, 1] {
        assert_eq!(gestures.click(&stage, StagePart::Node(NodeId(server))), None);
    }
    let intent = gestures.finish_picking(&stage);
    reader.apply(intent);
    assert_eq!(reader.reaches("R1"), "R3");
}
