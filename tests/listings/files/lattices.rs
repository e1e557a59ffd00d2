//! The interpreter loads a file that defines a CRDT instead of a whole store.

use kvs_interpreter::Lattice;

use crate::line_of;

/// A maximum that starts at 7. It is generic, and it reuses the names `ReplicaId`, `Result` and `merge` on purpose.
const LATTICE: &str = "use kvs_zoo::prelude::*;
    type ReplicaId = u32;
    type Result<T> = std::result::Result<T, ReplicaId>;

    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    pub struct Top<T>(T);

    impl Default for Top<u8> { fn default() -> Self { Top(7) } }

    impl<T: Ord + Copy> Merge for Top<T> {
        fn merge(&mut self, other: &Self) -> bool { other.0 > self.0 && { self.0 = other.0; true } }
    }

    impl Crdt for Top<u8> {
        type Update = u8;
        fn update(&mut self, new: &u8, _: Replica<'_>) { self.0 = self.0.max(*new) }
        fn random_update(_: &mut Random<'_>) -> u8 { 9 }
    }

    impl Top<u8> {
        fn merge(&self) -> Result<()> { Err(0) }
        fn updates() -> Vec<(String, u8)> { vec![(\"9\".into(), 9)] }
        fn label(&self) -> String { self.0.to_string() }
    }

    #[test] fn starts_at_7() { assert_eq!(Top::<u8>::default().0, 7) }";

#[test]
fn bottom_is_the_default_of_the_files_type() {
    let lattice = Lattice::from_file(LATTICE, &[]).unwrap();

    let bottom = lattice.bottom().unwrap();

    assert_eq!(lattice.label(&bottom).unwrap(), "7");
}

#[test]
fn loading_runs_the_tests_of_the_file() {
    let lattice = Lattice::from_file(LATTICE, &[]).unwrap();

    assert_eq!(lattice.notes().passed_tests, 1);
}

#[test]
fn unsupported_method_of_crdt_is_an_error_at_its_line() {
    let with_context = LATTICE.replace(
        "type Update = u8;",
        "type Update = u8; fn context(&self) -> VectorClock { todo!() }",
    );

    let error = Lattice::from_file(&with_context, &[]).err().unwrap();

    assert!(error.message.contains("method `context`"), "{error}");
    assert_eq!(error.line, line_of(LATTICE, "type Update"), "{error}");
}
