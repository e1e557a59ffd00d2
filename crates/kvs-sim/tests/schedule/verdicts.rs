//! Expectations about guarantees, such as `expect linearizable holds`.

use kvs_process::store::Guarantee;
use kvs_sim::check::play;

use crate::support::parse_schedule;

const STALE_READ: &str = "zoo replicated
    put k=x -> R1 expect ok
    get k -> R3 expect none";

fn failure(text: &str) -> Option<String> {
    let schedule = parse_schedule(text).unwrap_or_else(|error| panic!("{error}\n{text}"));
    play(&schedule, &mut ()).failure.map(|failure| failure.to_string())
}

#[test]
fn expected_verdicts_pass() {
    let text = format!(
        "{STALE_READ}
         expect linearizable broken
         expect durable holds"
    );

    assert_eq!(failure(&text), None);
}

#[test]
fn unexpected_violation_fails_its_line() {
    let message = failure(&format!("{STALE_READ}\nexpect linearizable holds")).unwrap();

    assert!(
        message.starts_with("line 4: expected linearizable holds, found it is broken: "),
        "{message}"
    );
}

#[test]
fn missing_violation_fails_its_line() {
    let message = failure(
        "zoo local
         put k=x expect ok
         expect linearizable broken
         get k expect y",
    )
    .unwrap();

    assert_eq!(message, "line 3: expected linearizable broken, found it holds");
}

#[test]
fn guarantee_is_judged_by_the_history_up_to_its_line() {
    let text = "zoo replicated
                put k=x -> R1 expect ok
                expect linearizable holds
                get k -> R3 expect none";

    assert_eq!(failure(text), None);
}

#[test]
fn undecided_guarantee_fails_its_line() {
    let message = failure(
        "zoo replicated
         put k=x -> R1 expect ok
         expect convergent holds",
    )
    .unwrap();

    assert_eq!(
        message,
        "line 3: expected convergent holds, found it is undecided: replicas still differ: updates take time"
    );
}

#[test]
fn guarantee_that_does_not_apply_has_no_verdict() {
    for verdict in ["holds", "broken"] {
        // A single server can't diverge.
        let message = failure(&format!(
            "zoo local
             put k=x expect ok
             expect convergent {verdict}"
        ))
        .expect(verdict);

        assert_eq!(
            message,
            format!("line 3: expected convergent {verdict}, found this store isn't checked for it")
        );
    }
}

#[test]
fn each_guarantee_round_trips_as_text() {
    let header = "zoo local\nseed 1\n";
    for guarantee in Guarantee::ALL {
        let text = format!("{header}expect {} holds\n", guarantee.name());

        assert_eq!(parse_schedule(&text).expect(&text).to_string(), text);
    }
}

#[test]
fn verdict_must_be_holds_or_broken() {
    let error = parse_schedule("expect linearizable maybe").unwrap_err();

    assert_eq!(
        error.to_string(),
        "line 1, column 21: expected holds or broken, not `maybe`"
    );
}
