//! Repeats a run in the store that it is compared with.

use kvs_process::store::{ClusterConfig, Names, OptionError};
use kvs_sim::Recording;

use crate::model::zoo::translate::translate_run;

/// Repeats a run in another store, for the second side of a comparison.
pub(crate) fn second_run(run: &Recording, store: ClusterConfig) -> Result<Recording, OptionError> {
    Ok(translate_run(run, &adapted(store, &run.config)?))
}

/// Gives a store the same clients as the one that it is compared with.
pub(super) fn adapted(mut store: ClusterConfig, other: &ClusterConfig) -> Result<ClusterConfig, OptionError> {
    store.clients = other.clients;
    store.validate()?;
    store.name_by_site();

    let [names, other_names] = [&store, other].map(Names::new);
    for (client, other_client) in store.client_ids().zip(other.client_ids()) {
        if names.name(client) != other_names.name(other_client) {
            // A client whom a link has named otherwise keeps that name.
            let _already_named = store.names.give(names.standard(client), other_names.name(other_client));
        }
    }
    Ok(store)
}
