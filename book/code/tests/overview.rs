//! The guarantees that the zoo lists beside the book's stores.

use kvs_player::{Command, Player};
use kvs_process::store::{Claim, Fault, Guarantee};
use kvs_sim::check::Judge;
use kvs_web::model::work::CheckResults;
use kvs_web::model::zoo::guarantees::{given, lacking};

use crate::runs::parse_schedule;

#[test]
fn store_that_stays_linearizable_through_crashes_is_listed_as_durable() {
    for store in ["small-paxos", "small-raft", "small-quorums"] {
        let config = crate::library().catalog().get(store).config();

        assert!(given(&config).contains(&Claim::new(Guarantee::Durability, &[Fault::Wipe])), "{store}");
        assert_eq!(lacking(&config), [], "{store}");
    }
}

#[test]
fn weaker_store_is_not_listed_as_durable() {
    let config = crate::library().catalog().get("leaderless").config();

    assert!(given(&config).iter().all(|claim| claim.guarantee != Guarantee::Durability));
}

#[test]
fn lost_disk_voids_an_implied_durability() {
    let run = parse_schedule("zoo small-quorums\nput x=1 expect ok\nwipe Berlin\nrun 1s").run(&mut ());
    let mut player = Player::new(run.recording);
    let _changes = player.apply(Command::Seek(run.end)).unwrap();

    let results = CheckResults::check_if_short(&player, &mut Judge::new(player.config())).unwrap();

    assert!(results.of_claim(Guarantee::Durability).unwrap().ended_by.contains(&Fault::Wipe));
}
