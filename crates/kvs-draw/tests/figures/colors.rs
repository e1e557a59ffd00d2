//! Colors mean the same in all figures: green is a success, and each kind of message has its declared color.

use kvs_process::store::Figure;
use kvs_sim::TraceEvent;

use super::{draw_medium, with_class};
use crate::runs::run;
use crate::support::catalog;

#[test]
fn refused_write_is_not_green() {
    // The put expects version 5 of a key that doesn't exist.
    let player = run("
        zoo versioned
        put x=1 @5 expect refused
    ");

    let description = draw_medium(Figure::Time, &player).description;
    assert!(description.contains("refused"), "{description}");

    for figure in Figure::ALL {
        let drawing = draw_medium(figure, &player);
        let green = with_class(&drawing, "f-good");
        assert!(green.is_empty(), "{figure:?}: {green:?}");
    }
}

#[test]
fn no_message_of_a_built_in_store_falls_back_to_the_generic_look() {
    let mut checked = 0;
    for store in catalog().stores() {
        let player = run(&format!(
            "
            zoo {}
            traffic every 100ms
            run 2s
            ",
            store.name
        ));

        for entry in player.trace() {
            let TraceEvent::Sent { message, .. } = &entry.event else {
                continue;
            };
            let label = message.label();
            // All idle messages look like heartbeats.
            if message.is_between_nodes() && !label.is_idle {
                assert_eq!(label.look().name, label.kind, "{}", store.name);
                checked += 1;
            }
        }
    }
    assert_ne!(checked, 0, "no messages were sent");
}
