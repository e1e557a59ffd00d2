//! Maelstrom's workload `lin-kv`: concurrent reads, writes and compare-and-sets must be linearizable.

mod workload;

use kvs_check::foreign::{CheckOptions, KeySource, ModelName, Reader};
use kvs_check::{Budget, Verdict};

use self::workload::run_workload;
use super::{Maelstrom, Result};

#[test]
fn lin_kv_is_linearizable_with_raft() -> Result<()> {
    let network = Maelstrom::start(&["raft", "--maelstrom", "lin-kv"])?;

    let history = run_workload(&network);

    for function in ["read", "write", "cas"] {
        assert!(history.has_enough(function), "{function}: {:?}", history.successes);
    }
    let mut reader = Reader::default();
    reader.read(history.text.as_bytes())?;
    let options = CheckOptions {
        model: Some(ModelName::CasRegister),
        keys: Some(KeySource::InValues),
        ..CheckOptions::default()
    };
    let (_, verdict) = reader.finish()?.judge(&options, Budget::PATIENT)?;
    assert_eq!(verdict, Verdict::Holds, "{}", history.text);
    Ok(())
}
