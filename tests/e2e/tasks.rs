//! All tasks of the book, played with the mouse.

use crate::harness::book::{ALL_SCENES, LAPTOP_PAGE, check_scenes};

#[test]
fn every_task_is_won_by_clicks_that_are_two_seconds_apart_and_not_by_doing_nothing() {
    check_scenes("solve", ALL_SCENES, LAPTOP_PAGE);
}
