//! The *proof* that a history is not linearizable: operations that contradict each other whatever the others did.

use kvs_check::foreign::{CheckOptions, ForeignHistory, ModelName};
use kvs_check::linearizable::{NotLinearizable, OperationNumber};
use kvs_check::{Budget, Verdict};

use super::{read, read_lines, with_model, write_lines};

const WRITER: u32 = 0;
const READER: u32 = 1;

#[track_caller]
fn proof(text: &str, options: &CheckOptions) -> NotLinearizable {
    match read(text.as_bytes()).unwrap().judge(options, Budget::PATIENT) {
        Ok((_, Verdict::Broken(proof))) => proof,
        other => panic!("expected a violation, not {other:?}"),
    }
}

/// Describes each operation, after the lines of its call and its return.
fn describe(history: &ForeignHistory, numbers: &[OperationNumber]) -> Vec<String> {
    let descriptions = numbers.iter().map(|number| {
        let operation = &history.operations()[*number as usize];
        let returned = operation.returned.expect("every call has returned");
        format!("{}-{returned} {}", operation.called, history.describe(operation))
    });
    descriptions.collect()
}

#[test]
fn stale_read_of_a_register_is_proved_by_the_last_two_writes() {
    let writes: String = (0..200).map(|value| write_lines(WRITER, value)).collect();
    let text = writes + &read_lines(READER, 198);
    let history = read(text.as_bytes()).unwrap();

    let result = history.judge(&CheckOptions::default(), Budget::LIVE);

    let Ok((ModelName::CasRegister, Verdict::Broken(proof))) = &result else {
        panic!("expected a broken register, not {result:?}")
    };
    assert_eq!(
        describe(&history, &proof.operations),
        ["397-398 write 198", "399-400 write 199", "401-402 read → 198"]
    );
}

/// Until the second put fails, it may have written the `[value version]` that the get returned.
#[test]
fn proof_includes_an_operation_that_failed_later() {
    let text = "\
        0 :invoke :put [3 0]
        1 :invoke :put [1 1]
        2 :invoke :get nil
        2 :ok :get [1 2]
        1 :fail :put [1 1] :no-key";

    let proof = proof(text, &with_model(ModelName::Versioned));

    let failed_put = 1;
    let get = 2;
    assert_eq!(proof.operations, [failed_put, get]);
    assert_eq!(proof.cannot_be_placed, failed_put);
}

#[test]
fn read_of_an_unwritten_value_is_a_proof_by_itself() {
    let unwritten = 77;
    for writes in [60, 400] {
        let text = write_lines(WRITER, 3).repeat(writes) + &read_lines(READER, 3) + &read_lines(READER, unwritten);

        let proof = proof(&text, &CheckOptions::default());

        assert_eq!(proof.operations.len(), 1, "{writes} writes: {proof:?}");
        assert!(proof.is_minimal, "{writes} writes: {proof:?}");
    }
}

/// A write of 3 that the proof left out could take effect after the write of 4, and so explain the read.
#[test]
fn proof_of_a_stale_read_needs_every_write_of_its_value() {
    let text = write_lines(WRITER, 3).repeat(30) + &write_lines(WRITER, 4) + &read_lines(READER, 3);

    let proof = proof(&text, &CheckOptions::default());

    assert_eq!(proof.operations.len(), 32, "all operations are needed: {proof:?}");
    assert!(proof.is_minimal, "{proof:?}");
}

#[test]
fn proof_of_a_stale_read_needs_only_one_operation_on_the_newer_value() {
    let operations = [
        write_lines(WRITER, 3).repeat(30),
        write_lines(WRITER, 4),
        write_lines(WRITER, 3),
        write_lines(WRITER, 4),
        read_lines(READER, 4),
        read_lines(READER, 3),
    ];

    let proof = proof(&operations.concat(), &CheckOptions::default());

    // The 31 writes of 3, one operation on 4, and the stale read.
    assert_eq!(proof.operations.len(), 33, "{proof:?}");
    assert!(proof.is_minimal, "{proof:?}");
}
