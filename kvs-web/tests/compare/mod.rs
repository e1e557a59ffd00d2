//! Comparisons: the page shows two stores side by side, and mirrors a reader's actions from one to the other.

mod actions;
mod differences;
mod headlines;
mod independence;
mod setup;

use kvs_draw::stage::{Intent, StagePart};
use kvs_player::{Command, Player};
use kvs_process::process::NodeId;
use kvs_process::store::ClusterConfig;
use kvs_process::time::{Span, Time};
use kvs_sim::{Input, Links, Recording};
use kvs_web::model::compare::{ComparisonEvent, Runs, Side};
use kvs_web::model::guide::GuidedPlayer;
use kvs_web::model::route::PageRoute;
use kvs_web::model::start::Start;

use crate::page::library;

/// A wall is a partition that is drawn on the stage. A click heals it.
const FIRST_WALL: StagePart = StagePart::Wall(0);

/// A reader in front of the page.
struct Reader {
    runs: Runs,
}

impl Reader {
    fn open(fragment: &str) -> Self {
        match PageRoute::parse(fragment, library()) {
            Ok(PageRoute::Run(start)) => Self::visit(&start),
            other => panic!("{fragment} leads to {other:?}"),
        }
    }

    fn visit(start: &Start) -> Self {
        let mut run = GuidedPlayer::new(Player::new(start.recording.clone()), library().catalog());
        run.preferences.stops_at_anomalies = true;
        let mut runs = Runs::new(run);
        let _changes = runs.open(start).unwrap();
        runs.finish_seek();
        Self { runs }
    }

    fn compare_with(&mut self, store: ClusterConfig) {
        let _changes = self
            .runs
            .change_comparison(ComparisonEvent::Add(Box::new(store)))
            .unwrap();
    }

    fn player(&self, side: Side) -> &Player {
        &self.runs.side(side).player
    }

    fn apply(&mut self, side: Side, command: Command) {
        let _changes = self.runs.apply(side, command).unwrap();
        self.runs.finish_seek();
    }

    fn node(&self, side: Side, name: &str) -> NodeId {
        self.player(side).names().node(name).expect(name)
    }

    fn click(&mut self, side: Side, part: StagePart) {
        let run = self.runs.side(side);
        if let Some(Intent::Apply(inputs)) = part.intent(&run.player, &run.stage_options()) {
            self.apply(side, Command::Inputs(inputs));
        }
    }

    /// Presses a button, but lets no time pass.
    fn send(&mut self, button: usize) {
        let run = self.runs.side(Side::First);
        let request = run.request_buttons()[button].input(&run.player);
        self.apply(Side::First, Command::input(request));
    }

    /// Presses a button, and lets a second pass.
    fn press(&mut self, button: usize) {
        self.send(button);
        self.wait(Span::from_secs(1));
    }

    fn toggle_power(&mut self, side: Side, name: &str) {
        self.click(side, StagePart::Power(self.node(side, name)));
    }

    fn draw_wall_around(&mut self, side: Side, names: &[&str]) {
        let inside: Vec<NodeId> = names.iter().map(|name| self.node(side, name)).collect();
        let outside = self
            .player(side)
            .world()
            .node_ids()
            .filter(|node| !inside.contains(node));
        let wall = Links::Between(vec![outside.collect(), inside.clone()]);
        self.apply(side, Command::input(Input::Cut(wall)));
    }

    fn wait(&mut self, span: Span) {
        self.apply(Side::First, Command::Seek(self.player(Side::First).now() + span));
    }

    fn play_frames(&mut self, frames: u32) {
        for _ in 0..frames {
            let _changes = self.runs.advance(100.0, || true).unwrap();
        }
    }

    fn names_of(&self, side: Side, matches: impl Fn(&Player, NodeId) -> bool) -> Vec<&str> {
        let player = self.player(side);
        let nodes = player.world().node_ids().filter(|node| matches(player, *node));
        nodes.map(|node| player.names().name(node)).collect()
    }

    fn cut_off_from(&self, side: Side, name: &str) -> Vec<&str> {
        let from = self.node(side, name);
        self.names_of(side, |player, node| player.world().is_cut(from, node))
    }

    fn down(&self, side: Side) -> Vec<&str> {
        self.names_of(side, |player, node| !player.world().is_up(node))
    }

    fn recordings(&self) -> [Recording; 2] {
        Side::BOTH.map(|side| self.player(side).recording().clone())
    }
}

fn store(name: &str) -> ClusterConfig {
    library().catalog().get(name).config()
}

#[derive(Debug, PartialEq)]
struct Request {
    time: Time,
    /// The index among the clients, which is the same in both stores.
    client: usize,
    operation: String,
}

fn requests(run: &Recording) -> Vec<Request> {
    let mut requests = Vec::new();
    for (at, input) in run.inputs() {
        if let Input::Call { client, call } = input {
            requests.push(Request {
                time: at.time,
                client: run.config.client_ids().position(|id| id == *client).unwrap(),
                operation: call.op.to_string(),
            });
        }
    }
    requests
}
