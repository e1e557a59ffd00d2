//! The operations that prove that a history is not linearizable.

use kvs_check::foreign::ModelName::Versioned;
use kvs_check::foreign::{CheckOptions, ForeignHistory, ModelName};
use kvs_check::{Budget, Verdict};

use super::{read, with_model};

fn read_all(text: &str) -> ForeignHistory {
    read(text.as_bytes()).unwrap_or_else(|error| panic!("{error}\n{text}"))
}

#[test]
fn proof_is_minimal_and_names_its_lines() {
    let mut text = String::new();
    for value in 0..200 {
        text += &format!(
            "{{:process 0 :type :invoke :f :write :value {value}}}\n{{:process 0 :type :ok :f :write :value {value}}}\n"
        );
    }

    text += "{:process 1 :type :invoke :f :read}\n{:process 1 :type :ok :f :read :value 198}\n";
    let history = read(text.as_bytes()).expect("a history");
    let (model, Verdict::Broken(proof)) = history.judge(&CheckOptions::default(), Budget::LIVE).expect("judged") else {
        panic!("it is stale");
    };
    assert_eq!(model, ModelName::CasRegister);

    let told: Vec<String> = proof
        .operations
        .iter()
        .map(|number| {
            let operation = &history.operations()[*number as usize];
            format!(
                "{}-{} {}",
                operation.called,
                operation.returned.expect("every call has returned"),
                history.describe(operation)
            )
        })
        .collect();
    assert_eq!(told, ["397-398 write 198", "399-400 write 199", "401-402 read → 198"]);
}

/// Until a versioned put returns, it may have written the value that a read returned.
#[test]
fn proof_includes_an_operation_that_failed_later() {
    let history = read_all(
        "0 :invoke :put [3 0]\n1 :invoke :put [1 1]\n2 :invoke :get nil\n2 :ok :get [1 2]\n1 :fail :put [1 1] :no-key",
    );
    let options = with_model(Versioned);
    let Ok((_, Verdict::Broken(proof))) = history.judge(&options, Budget::PATIENT) else {
        panic!("no operation wrote 1");
    };

    assert_eq!(proof.operations, vec![1, 2]);
    assert_eq!(proof.cannot_be_placed, 1);
}

#[test]
fn proof_is_minimal_despite_repeated_writes() {
    let write = "{:process 0 :type :invoke :f :write :value 3} {:process 0 :type :ok :f :write :value 3}\n";
    let read =
        |value| format!("{{:process 1 :type :invoke :f :read}} {{:process 1 :type :ok :f :read :value {value}}}\n");
    let other = write.replace('3', "4");
    // Nobody writes 77, so that read is a proof by itself.
    for (text, expected) in [
        (write.repeat(60) + &read(3) + &read(77), 1),
        (write.repeat(400) + &read(3) + &read(77), 1),
        // No write of 3 may come after the write of 4.
        (write.repeat(30) + &other + &read(3), 32),
        (write.repeat(30) + &other + write + &other + &read(4) + &read(3), 33),
    ] {
        let history = read_all(&text);
        let Ok((_, Verdict::Broken(proof))) = history.judge(&CheckOptions::default(), Budget::PATIENT) else {
            panic!("{text}");
        };
        assert_eq!(proof.operations.len(), expected, "{text}");
        assert!(proof.is_minimal, "{text}");
    }
}
