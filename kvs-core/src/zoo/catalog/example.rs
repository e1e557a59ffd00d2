//! Shared parts of the stores whose servers are [examples](crate::examples) of the typed API.

use alloc::vec::Vec;

use crate::options::{NamedOptions, OptionValue};
use crate::server::{ClientOptions, Node};
use crate::time::Span;
use crate::typed::{KeyValue, Process, Setting};
use crate::zoo::error::check;
use crate::zoo::{Architecture, OptionError, ReplicationOptions, StoreKind};

/// Returns the store that `KVSServer` makes of a user's process: three servers, and clients that don't retry.
pub(super) fn architecture(kind: StoreKind, replication: ReplicationOptions) -> Architecture {
    let client = ClientOptions { retries: 0, retry_after: Span::from_secs(1), ..ClientOptions::default() };
    Architecture { kind, servers: 3, replication, client, ..super::local::INFO.architecture() }
}

/// Creates the servers, and passes them the store's options.
pub(super) fn build<P: Process>(store: &Architecture, options: &dyn NamedOptions) -> Vec<Node> {
    store.custom_servers(store.process_server::<P, KeyValue>(&settings(P::OPTIONS, options)))
}

fn settings(declared: &[(&'static str, Setting)], options: &dyn NamedOptions) -> Vec<(&'static str, Setting)> {
    let setting = |&(name, _): &(&'static str, Setting)| match options.get(name)? {
        OptionValue::Count(number) => Some((name, Setting::Number(number))),
        OptionValue::Switch(is_on) => Some((name, Setting::Switch(is_on))),
        _ => None,
    };
    declared.iter().filter_map(setting).collect()
}

/// Checks the number of servers.
pub(super) fn validate(store: &Architecture) -> Result<(), OptionError> {
    check((2..=9).contains(&store.servers), || format!("replicas must be from 2 to 9 here, not {}", store.servers))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::examples::dynamo::Dynamo;
    use crate::examples::followers::Followers;
    use crate::zoo::catalog::{DynamoOptions, FollowersOptions};

    #[test]
    fn catalog_has_the_options_and_defaults_that_the_examples_declare() {
        assert_eq!(settings(Followers::OPTIONS, &FollowersOptions::default()), Followers::OPTIONS);
        assert_eq!(FollowersOptions::OPTIONS.len(), Followers::OPTIONS.len());
        assert_eq!(settings(Dynamo::OPTIONS, &DynamoOptions::default()), Dynamo::OPTIONS);
        assert_eq!(DynamoOptions::OPTIONS.len(), Dynamo::OPTIONS.len());
    }
}
