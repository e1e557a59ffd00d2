//! What a reader sees of the database's transactions.

use kvs_draw::figure::{FigureOptions, draw};
use kvs_player::Player;
use kvs_process::store::Figure;
use kvs_search::Report;
use kvs_web::model::guide::GuidedPlayer;
use kvs_web::model::start::Start;
use kvs_zoo::NodeId;

use crate::pages::read;
use crate::runs::assert_expectations_hold;

/// A violation of isolation that a scene of the chapter shows.
struct Anomaly {
    name: &'static str,
    scene: &'static str,
    /// The labels of the arrows between its transactions.
    arrows: &'static [&'static str],
}

const ANOMALIES: [Anomaly; 4] = [
    Anomaly { name: "aborted read", scene: "dirty_read", arrows: &["sees"] },
    Anomaly { name: "read skew", scene: "half_a_transfer", arrows: &["misses", "sees"] },
    Anomaly { name: "lost update", scene: "two_raises", arrows: &["misses", "overwritten by"] },
    Anomaly { name: "write skew", scene: "write_skew", arrows: &["misses", "misses"] },
];

/// What is shown at the end of a scene.
struct Ending {
    figure_texts: Vec<String>,
    report: String,
}

fn play(scene: &str) -> Ending {
    let outcome = assert_expectations_hold(&read(&format!("scenes/transactions/{scene}.kvs")));
    let mut player = Player::at(outcome.recording.clone(), outcome.end);
    player.finish_seek();

    let drawing = draw(Figure::Lanes, &player, &FigureOptions::new(780.0, 290.0));
    let parts = drawing.root.children.iter().flat_map(|layer| &layer.children);
    Ending {
        figure_texts: parts.map(|part| part.text.clone()).collect(),
        report: Report::from_anomaly(&outcome.recording, player.anomaly().unwrap()).to_string(),
    }
}

#[test]
fn figure_has_an_arrow_for_each_dependency_of_an_anomaly() {
    for Anomaly { name, scene, arrows } in ANOMALIES {
        let mut labels = play(scene).figure_texts;
        labels.retain(|text| matches!(text.as_str(), "misses" | "sees" | "overwritten by"));

        assert_eq!(labels, arrows, "{name}");
    }
}

#[test]
fn each_anomaly_is_called_by_its_usual_name() {
    for Anomaly { name, scene, .. } in ANOMALIES {
        let Ending { figure_texts, report } = play(scene);

        assert!(figure_texts.contains(&format!("Not isolated: {name}")), "{name}: {figure_texts:?}");
        assert!(report.to_lowercase().contains(name), "{name}: {report}");
    }
}

#[test]
fn playground_opens_with_a_committed_transaction() {
    let start = Start::parse([("store", "database")], crate::library()).unwrap();
    let mut run = GuidedPlayer::from_start(&start, crate::library().catalog());

    let _changes = run.warm_up().unwrap();
    run.player.finish_seek();

    let server = run.player.world().node(NodeId(0)).as_server().unwrap();
    assert_eq!(server.lines(), ["x = 1"]);
}
