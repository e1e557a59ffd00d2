//! A flat file must escape the separators in its values.

use kvs_core::storage::engine::{EngineOptions, FlatFileMode, FlatFileOptions, LineFormat};
use kvs_process::disk::{CrashFate, Honesty};

use super::crashes::{NoChoice, Run};

#[test]
fn mutant_comma_format_loses_a_value_without_a_crash() {
    let options = EngineOptions::FlatFile(FlatFileOptions {
        mode: FlatFileMode::AtomicReplace,
        format: LineFormat::Commas,
        spare_changes: 3,
    });
    let run = Run::new(options, Honesty::Honest);

    // The second change of the script puts "several\nlines, and commas".
    let changes = 2;
    let mut disk = run.disks[changes].clone();
    disk.crash(CrashFate::Kept, &mut NoChoice);
    let fault = run
        .fault(disk, changes, changes)
        .expect("the value has a comma and two lines");

    // Half of the value was read as a key that no client has put.
    assert!(!fault.contains("several"), "{fault}");
    assert!(fault.contains(r#"("lines","#), "{fault}");
}
