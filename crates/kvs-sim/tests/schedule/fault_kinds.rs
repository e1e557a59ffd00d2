//! The kind of fault that each input counts as.

use kvs_process::process::NodeId;
use kvs_process::store::Fault;
use kvs_sim::{Input, Links};

use super::helpers::holds;

/// The lines of one schedule, each with the fault that it injects.
const LINES: [(&str, Option<Fault>); 27] = [
    ("zoo replicated", None),
    ("traffic every 1s keys 2 reads 50%", None),
    ("cut R1 | R2 R3", Some(Fault::Partition)),
    ("heal", None),
    ("isolate R2", Some(Fault::Partition)),
    ("heal R2 | R1 R3", None),
    ("crash R1", Some(Fault::Crash)),
    ("restart R1", None),
    ("wipe R1", Some(Fault::Wipe)),
    ("restart R1", None),
    ("pause R2", Some(Fault::Pause)),
    ("resume R2", None),
    ("clock R3 +1s", Some(Fault::Skew)),
    ("clock R3 +0s", None),
    ("drop next Rumor", Some(Fault::Loss)),
    ("hold Rumor", Some(Fault::Delay)),
    ("put x=1 -> R2", None),
    ("run 500ms", None),
    ("release Rumor", None),
    ("links loss=10%", Some(Fault::BadLinks)),
    ("fire GossipTick R1", Some(Fault::EarlyTimer)),
    ("C2: put y=1 -> R1", None),
    ("duplicate Request", Some(Fault::Duplicate)),
    ("hold Request #1", Some(Fault::Delay)),
    ("release Request #1", None),
    ("deliver Request #1", Some(Fault::Delay)),
    ("drop Request #1", Some(Fault::Loss)),
];

#[test]
fn disruptions_count_as_faults_but_repairs_do_not() {
    let text = LINES.map(|(line, _)| line).join("\n");
    let expected: Vec<Fault> = LINES.into_iter().filter_map(|(_, fault)| fault).collect();

    let recording = holds(&text);

    let faults: Vec<Fault> = recording
        .inputs()
        .iter()
        .filter_map(|(_, input)| input.fault())
        .collect();
    assert_eq!(faults, expected);
}

#[test]
fn cut_between_two_nodes_is_no_partition() {
    let cut = Input::Cut(Links::pair(NodeId(0), NodeId(1)));

    assert_eq!(cut.fault(), Some(Fault::CutLink));
}
