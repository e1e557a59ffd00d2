//! Subscriptions to the changes of keys with a prefix. A replica reports changes in `Notify`. A client sends
//! `Subscribe` to begin or renew a subscription, and also to acknowledge a notification.
//!
//! N1 and N2 are replicas, and C1 to C3 are clients. A line that names no client is for C1.
//!
//! The `expect` lines of a schedule are assertions, which `Run::play` checks.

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

    assert_eq!(run.sent("Subscribe C1->N1"), 1, "the repetition must not be sent");
    assert_eq!(run.sent("Subscribe C1->N2"), 1, "N2 needs its own subscription");
}

#[test]
fn unsubscribing_ends_the_subscription_on_both_sides() {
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

    assert_eq!(later.sent("Notify"), 0, "N1 no longer reports changes");
    assert_eq!(later.timers("C2"), 0, "C2 no longer renews its subscription");
}

#[test]
fn unwanted_notification_makes_the_client_unsubscribe_again() {
    let run = Run::play(
        "zoo smr
         C2: subscribe x -> N1
         run 100ms
         drop next Unsubscribe
         C2: unsubscribe x -> N1
         put x=1
         run 500ms",
    );

    assert_eq!(run.sent("Unsubscribe"), 2, "the dropped one, and its repetition");
}

#[test]
fn duplicate_of_a_notification_is_not_acknowledged() {
    let run = Run::play(
        "zoo smr
         links N1 -> C2 duplication=100%
         C2: subscribe x -> N1
         run 100ms",
    );

    assert_eq!(
        run.sent("Subscribe"),
        2,
        "one to subscribe, and one to acknowledge the notification"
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
fn restarted_replica_notifies_a_subscriber_that_may_have_missed_its_first_change() {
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

    assert_ne!(later.sent("Notify"), 0, "N1 must notify C2 after the renewal");
}
