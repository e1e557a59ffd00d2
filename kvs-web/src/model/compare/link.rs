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
use kvs_process::store::Catalog;

use super::openings::{self, PAGE_NAME};
use super::second_run::second_run;
use crate::model::start::{Start, preset_start};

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
