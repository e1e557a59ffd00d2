//! Which subscription a notice belongs to, and when notices end.

use super::run::Run;

#[test]
fn each_subscription_gets_its_own_changes() {
    Run::play(
        "zoo smr
         C2: subscribe x -> N1
         C2: subscribe y -> N1
         C3: subscribe y -> N1
         run 100ms
         put x=1
         put y=2
         run 500ms
         expect heard C2 \"x = 1\" \"y = 2\"
         expect heard C3 \"y = 2\"",
    );
}

#[test]
fn client_subscribes_to_a_prefix_once_at_each_replica() {
    let run = Run::play(
        "zoo smr
         subscribe x -> N1
         subscribe x -> N1
         subscribe x -> N2",
    );

    assert_eq!(run.sent("Subscribe C1->N1"), 1);
    assert_eq!(run.sent("Subscribe C1->N2"), 1);
}

#[test]
fn unsubscribing_ends_notices_and_renewals() {
    let run = Run::play(
        "zoo smr
         C2: subscribe x -> N1
         run 100ms",
    );

    let later = run.then(
        "C2: unsubscribe x -> N1
         put x=1
         run 500ms",
    );

    assert_eq!(later.sent("Notify"), 0);
    assert_eq!(later.timers("C2"), 0);
}

#[test]
fn unwanted_notice_makes_the_client_unsubscribe_again() {
    let run = Run::play(
        "zoo smr
         C2: subscribe x -> N1
         run 100ms
         drop next Unsubscribe
         C2: unsubscribe x -> N1
         put x=1
         run 500ms",
    );

    assert_eq!(run.sent("Unsubscribe"), 2);
}

#[test]
fn duplicate_of_a_notice_is_not_acknowledged() {
    let run = Run::play(
        "zoo smr
         links N1 -> C2 duplication=100%
         C2: subscribe x -> N1
         run 100ms",
    );

    assert_eq!(
        run.sent("Subscribe"),
        2,
        "one to subscribe, and one to acknowledge the notice"
    );
}

#[test]
fn change_is_on_disk_before_a_subscriber_hears_of_it() {
    Run::play(
        "zoo smr
         C2: subscribe x -> N1
         run 100ms
         put x=1
         deliver Notify N1->C2
         crash N1
         restart N1
         expect N1 x = 1",
    );
}

#[test]
fn subscriber_that_has_seen_no_change_is_told_what_it_may_have_missed_in_a_crash() {
    let run = Run::play(
        "zoo smr
         C2: subscribe x -> N1
         run 100ms
         hold Subscribe
         crash N1
         restart N1
         put x=1
         run 500ms",
    );

    let later = run.then(
        "release Subscribe
         run 100ms",
    );

    assert_ne!(later.sent("Notify"), 0);
}
