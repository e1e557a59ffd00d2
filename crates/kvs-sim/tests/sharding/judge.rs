//! A `Judge` keeps state between its verdicts. If a run is rewound, it must forget the undone changes of shards.

use kvs_sim::check::Judge;

use crate::helpers::{judgments, run};

#[test]
fn reused_judge_agrees_with_a_new_one_after_a_change_of_shards_is_undone() {
    let puts: String = (1..=9).map(|key| format!("C1: put k{key}=1 expect ok\n")).collect();
    let leaves = run("zoo sharded routing=sticky
        leave S1
        settle");
    let joins = run(&format!(
        "zoo sharded routing=sticky
         join S4
         settle
         {puts}C1: getall -> S2
         settle"
    ));
    let mut reused = Judge::new(&joins.recording.config);
    let mut fresh = Judge::new(&joins.recording.config);

    judgments(&mut reused, &leaves);

    assert_eq!(judgments(&mut reused, &joins), judgments(&mut fresh, &joins));
}
