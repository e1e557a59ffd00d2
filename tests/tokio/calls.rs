//! Calls between async servers, on a network that can duplicate them.

use kvs_zoo::prelude::*;

use crate::primary::{Primary, RIGHT};
use crate::probe::{Cx, Handler, Probe};
use crate::{S1, S2, store};

#[test]
fn each_copy_of_a_call_is_handled() {
    // S2 forwards Alice's write to S1, in a call that the network holds and duplicates.
    let mut cluster = Cluster::new(&store::<Primary<RIGHT>>(), Seed(1)).unwrap();
    cluster.messages().from(S2).to(S1).hold().unwrap();
    assert_eq!(cluster.client("Alice").at(S2).put("x", "1"), Err(Error::Unknown));
    cluster.messages().from(S2).repeat().unwrap();

    for copy in ["first", "second"] {
        cluster.client("Bob").at(S1).put("x", "2").unwrap();

        cluster.messages().from(S2).deliver().unwrap();

        let value = cluster.client("Bob").at(S1).get("x");
        assert_eq!(
            value,
            Ok(Some("1".into())),
            "the {copy} copy must overwrite Bob's write"
        );
    }
}

#[test]
fn call_gets_its_own_reply_despite_duplicates_and_crashes() {
    struct ExpectsEcho;
    impl Handler for ExpectsEcho {
        async fn on_request(cx: &Cx<Self>) {
            let number = cx.random_below(1_000_000);
            assert_eq!(cx.call(S1, number).await, number);
        }
    }

    let summary = hunt(&store::<Probe<ExpectsEcho>>())
        .runs(20)
        .check_assertions()
        .unwrap();

    assert!(summary.answered > 0, "no call has returned: {summary}");
}
