//! The names by which test scripts and their failure messages refer to servers.

use std::fmt;

use kvs_process::process::NodeId;

pub(crate) const S1: TestServer = TestServer(NodeId(0));
pub(crate) const S2: TestServer = TestServer(NodeId(1));
pub(crate) const S3: TestServer = TestServer(NodeId(2));
pub(crate) const S4: TestServer = TestServer(NodeId(3));
pub(crate) const S5: TestServer = TestServer(NodeId(4));

/// A server of the cluster under test. It is displayed as `S1`, `S2` and so on.
#[derive(Clone, Copy, PartialEq)]
pub(crate) struct TestServer(pub(super) NodeId);

impl fmt::Display for TestServer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let NodeId(index) = self.0;
        write!(f, "S{}", index + 1)
    }
}

/// Lists servers for a failure message, as in `S2 and S3`.
pub(crate) fn join_names(servers: &[TestServer], separator: &str) -> String {
    servers
        .iter()
        .map(TestServer::to_string)
        .collect::<Vec<_>>()
        .join(separator)
}
