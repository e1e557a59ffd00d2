//! The arrows that explain an anomaly. Each one that isn't missing must be a message of the run.

use kvs_draw::command::Command;
use kvs_draw::player::{Player, violations};
use kvs_sim::TraceEvent;
use kvs_web::model::anomaly::AnomalyExplanation;

use crate::support::parse_schedule;

/// Explains all anomalies of a run, checks that each arrow is a delivered message, and returns their labels.
fn checked_arrows(schedule: &str) -> Vec<String> {
    let schedule = parse_schedule(schedule).expect("a schedule");
    let outcome = schedule.run(&mut ());
    assert_eq!(outcome.failure, None);
    let mut player = Player::new(outcome.recording);
    let _changes = player.apply(Command::Seek(outcome.end)).expect("an instant");
    player.finish_seek();
    let anomalies = violations(player.recording(), outcome.end);
    let arrows: Vec<String> = anomalies
        .iter()
        .flat_map(|anomaly| AnomalyExplanation::new(&player, anomaly).hop_labels)
        .map(|label| label.text)
        .collect();
    let messages: Vec<String> = (player.trace().iter())
        .filter_map(|entry| match &entry.event {
            TraceEvent::Delivered { from, to, .. } => {
                Some(format!("{} → {}", player.names().name(*from), player.names().name(*to)))
            }
            _ => None,
        })
        .collect();
    for arrow in arrows.iter().filter(|arrow| !arrow.ends_with(": missing")) {
        let (ends, _) = arrow.split_once(": ").expect("a label");
        assert!(
            messages.iter().any(|message| message == ends),
            "{arrow} is no message of the run"
        );
    }
    arrows
}

#[test]
fn an_arrow_is_a_message_of_the_run() {
    let faults = "traffic every 50ms keys 2 reads 50%\nrun 1s\ncut ONE | OTHER\nrun 2s\nheal\ncrash ONE\nrun 2s\n\
                  restart ONE\nrun 5s\n";
    for (store, one, other) in [("replicated", "R1", "R2"), ("local journal=off", "S1", "C1")] {
        let schedule = format!("zoo {store}\n{faults}")
            .replace("ONE", one)
            .replace("OTHER", other);
        assert!(!checked_arrows(&schedule).is_empty(), "{store}: no arrows to check");
    }
}
