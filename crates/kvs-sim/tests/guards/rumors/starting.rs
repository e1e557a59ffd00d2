//! Which writes start a rumor, which a replica then repeats to its peers. `spreading` counts a replica's rumors.
//!
//! The `expect` lines of a schedule are assertions, which `Run::play` checks.

use crate::guards::run::Run;

/// Two replicas that share writes only by rumors, in a round every 500 ms.
const PAIR: &str = "zoo replicated replicas=2 anti-entropy=off";

#[test]
fn each_write_of_a_key_starts_a_rumor() {
    Run::play(&format!(
        "{PAIR}
         put x=1 -> R1
         run 3s
         put x=2 -> R1
         run 3s
         put x=3 -> R1
         run 3s
         expect R2 x = 3"
    ));
}

#[test]
fn new_write_replaces_the_rumor_about_its_key() {
    let run = Run::play(&format!(
        "{PAIR}
         put x=1 -> R1 expect ok
         put x=2 -> R1 expect ok"
    ));

    assert_eq!(run.status("R1").spreading, 1);
}

#[test]
fn write_that_changes_nothing_starts_no_rumor() {
    let run = Run::play(&format!(
        "{PAIR} values=set
         add 1 -> R1
         run 3s
         add 1 -> R1 expect ok"
    ));

    assert_eq!(run.status("R1").spreading, 0);
}

#[test]
fn older_value_starts_no_rumor() {
    let run = Run::play(&format!(
        "{PAIR} direct-mail=on
         hold Mail
         put x=1 -> R1
         put x=2 -> R1
         run 3s
         deliver Mail R1->R2"
    ));

    assert_eq!(run.status("R2").spreading, 0);
}

#[test]
fn write_starts_no_rumor_if_rumors_are_off() {
    for delivery in ["eventual", "causal"] {
        let run = Run::play(&format!(
            "{PAIR} delivery={delivery} rumors=off direct-mail=on
             put x=1 -> R1
             run 1s"
        ));

        assert_eq!(run.status("R1").spreading, 0, "{delivery}");
        assert_eq!(run.status("R2").spreading, 0, "{delivery}");
    }
}

#[test]
fn update_that_has_waited_for_its_dependencies_starts_a_rumor() {
    let run = Run::play(&format!(
        "{PAIR} delivery=causal direct-mail=on gossip-interval=60s
         hold Mail
         put x=1 -> R1 expect ok
         put y=1 -> R1 expect ok
         deliver Mail R1->R2 #2"
    ));

    assert_eq!(run.status("R2").spreading, 0);

    let later = run.then("deliver Mail R1->R2");

    assert_eq!(later.status("R2").spreading, 2);
}
