//! A figure depends on the current time of the run, not on how the player got there.

use kvs_player::{Command, Player};
use kvs_process::store::Figure;
use kvs_process::time::Time;

use super::draw_medium;
use crate::runs::{played, saved};

#[test]
fn rewound_run_has_the_same_figures_as_one_that_was_played_forward() {
    let time = Time::from_us(1_000_000);
    let mut rewound = played(&saved("split_brain"));
    let forward = Player::at(rewound.recording().clone(), time);
    // Drawing the end of the run must leave nothing behind.
    let _at_the_end = draw_medium(Figure::Logs, &rewound);

    let _changes = rewound.apply(Command::Seek(time)).unwrap();

    for figure in Figure::ALL {
        let drawing = draw_medium(figure, &rewound);
        let expected = draw_medium(figure, &forward);
        assert_eq!(drawing.description, expected.description, "{figure:?}");
        // Only the space-time diagram may draw a part of what is still to come.
        if figure != Figure::Time {
            assert_eq!(drawing, expected, "{figure:?}");
        }
    }
}
