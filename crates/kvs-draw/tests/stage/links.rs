//! Where the links between nodes run on the stage, the animated picture of the cluster.

use kvs_draw::markup::Element;
use kvs_draw::stage::{Interaction, Stage, StageOptions};

use super::drawn;
use crate::drawing::attribute;
use crate::picture::{center, find, points_along};
use crate::runs::run;

/// The two ways in which a chain can learn its members.
const VIEWS: [&str; 2] = ["service", "external"];

fn chain(views: &str) -> Element {
    let player = run(&format!("zoo primary-backup form=chain views={views}"));
    drawn(&player, &StageOptions::default())
}

#[test]
fn chain_runs_from_left_to_right() {
    for views in VIEWS {
        let stage = chain(views);

        let [head, middle, tail] = ["S1", "S2", "S3"].map(|name| center(&stage, name));
        let row = format!("{views}: {head:?}, {middle:?}, {tail:?}");
        assert!(head.x < middle.x, "{row}");
        assert!(middle.x < tail.x, "{row}");
        assert!((head.y - middle.y).abs() + (middle.y - tail.y).abs() < 1.0, "{row}");
    }
}

#[test]
fn chain_links_only_neighbors() {
    for views in VIEWS {
        let mut svg = String::new();
        chain(views).print(&mut svg);

        let mut links = vec!["S1-S2", "S2-S3", "S1-S3"];
        links.retain(|link| svg.contains(*link));
        assert_eq!(links, ["S1-S2", "S2-S3"], "{views}");
    }
}

#[test]
fn link_of_a_client_goes_around_a_server_in_its_way() {
    let player = run("
        zoo replicated replicas=2
        C1: put x=1 -> R1 expect ok
        C2: put x=2 -> R1 expect ok
    ");

    let stage = Stage::new(&player, &StageOptions::default(), 1_000.0, 370.0).draw(&Interaction::default());

    let obstacle = find(&stage, "rect", "R2 body").first().unwrap().extent().shrunk(1.0);
    let links = find(&stage, "path", "client wire");
    assert_eq!(links.len(), 2);
    for link in links {
        for point in points_along(attribute(link.element, "d")) {
            assert!(!obstacle.contains(point), "{point:?} is inside R2");
        }
    }
}
