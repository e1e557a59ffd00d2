//! The addresses of comparisons.
//!
//! | fragment | comparison |
//! |---|---|
//! | `compare`, `compare/crash` | one of the [openings](super::openings) |
//! | `FIRST/vs/SECOND` | two runs, each with the address that it would have alone |
//!
//! If the second address has no inputs, its store gets those of the first. So `replicated/vs/raft` plays the opening of
//! Replicated in Raft, too.

use kvs_lesson::share::{self, Presentation, ShareError};
use kvs_player::Player;
use kvs_process::store::{Catalog, ClusterConfig, Names, OptionError};
use kvs_sim::Recording;

use super::openings::{self, PAGE_NAME};
use crate::model::start::Start;
use crate::model::zoo::opening::preset_start;
use crate::model::zoo::translate::translate_run;

const SEPARATOR: &str = "/vs/";

/// Whether an address fragment leads to a comparison.
pub(crate) fn is_comparison(fragment: &str) -> bool {
    fragment.split('/').next() == Some(PAGE_NAME) || fragment.contains(SEPARATOR)
}

/// Parses an untrusted fragment for which [`is_comparison`] is true.
pub(crate) fn parse_link(fragment: &str, catalog: &Catalog) -> Result<Start, ShareError> {
    let Some((first, second)) = fragment.split_once(SEPARATOR) else {
        let name = fragment.split_once('/').map_or("", |(_, name)| name);
        return openings::start(name, catalog).ok_or(ShareError::BadPart(PAGE_NAME));
    };

    let mut start = match catalog.find(first) {
        Some(store) => preset_start(&store, catalog),
        None => Start::from_link(first, catalog)?,
    };
    let fingerprint = Presentation::decode(second)?.fingerprint;
    let (mut second, second_at) = share::decode(second, catalog)?;
    // Both runs open at the instant of the first.
    start.fingerprints[1] = fingerprint.filter(|_| second_at == start.at && !second.inputs().is_empty());
    if second.inputs().is_empty() {
        second = second_run(&start.recording, second.config)?;
    }
    if second.config.clients != start.recording.config.clients {
        return Err(ShareError::BadPart("clients"));
    }
    start.opening = openings::recognize(&start.recording, &second, catalog).or(start.opening);
    Ok(start.versus(second))
}

pub(super) fn join(first_link: &str, second: &Player) -> String {
    let presentation = Presentation {
        fingerprint: second.fingerprint(),
        ..Presentation::default()
    };
    let second_link = share::encode_presented(second.recording(), second.now(), &presentation);
    format!("{first_link}{SEPARATOR}{second_link}")
}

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
