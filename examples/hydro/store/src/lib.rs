//! The program of each server, written with Hydro. Edit this file to try your own store.
//!
//! This store gossips: a server replies at once, and twice a second it sends all that it knows to the others. The
//! newest write to a key wins.
#[cfg(stageleft_runtime)]
hydro_lang::setup!();

use std::collections::BTreeMap;

use hydro_lang::live_collections::stream::NoOrder;
use hydro_lang::prelude::*;

/// The cluster of all servers.
pub struct Server {}

/// A request of a client.
#[derive(Clone, Debug)]
pub struct Request {
    /// Identifies the request among those that the same server has received.
    pub id: u64,
    /// The time of day on the server's clock, in µs.
    pub time: u64,
    pub key: String,
    /// The value to write. None if this is a read.
    pub value: Option<String>,
}

/// A key, the time of its newest write, and the value.
pub type Entry = (String, (u64, String));

/// The streams that leave a server.
pub struct Output<'a> {
    /// The reply to each request: for a read, the value.
    pub replies: Stream<(Request, Option<String>), Cluster<'a, Server>, Unbounded, NoOrder>,
    /// The keys and values of the server, whenever they may have changed. Used by checks and the playground.
    pub contents: Stream<BTreeMap<String, String>, Cluster<'a, Server>, Unbounded>,
}

/// Builds the dataflow that every server runs. `ticks` yields an item every half second.
pub fn store<'a>(requests: Stream<Request, Cluster<'a, Server>>, ticks: Stream<(), Cluster<'a, Server>>) -> Output<'a> {
    let servers = requests.location().clone();
    // Gossip both depends on the stored data and feeds into it, so declare the stream now and complete it below.
    let (gossip, received) = servers.forward_ref::<Stream<Entry, _, Unbounded, NoOrder>>();

    // Merge local writes with received ones, keeping the newest value of each key.
    let written = requests
        .clone()
        .filter_map(q!(|request| Some((request.key, (request.time, request.value?)))));
    let stored = written.merge_unordered(received).fold(
        q!(|| BTreeMap::<String, (u64, String)>::new()),
        q!(
            |stored, (key, new)| {
                let old = stored.entry(key).or_default();
                if new > *old {
                    *old = new;
                }
            },
            commutative = manual_proof!(/** the newest write wins, in any order */)
        ),
    );

    // On each tick, send all entries to the other servers.
    let sent = sliced! {
        let ticks = use::batch(ticks, nondet!(/** gossip may happen at any time */));
        let stored = use::snapshot(stored.clone(), nondet!(/** and may lack the last writes */));
        ticks.cross_singleton(stored).flat_map_unordered(q!(|(_, stored)| stored))
    };
    let network = TCP
        .lossy(nondet!(/** the next gossip has it again */))
        .embedded()
        .name("gossip");
    gossip.complete(
        sent.broadcast(&servers, network, nondet!(/** all servers are known from the start */))
            .values(),
    );

    // Answer each request from the local data.
    let replies = sliced! {
        let requests = use::batch(requests, nondet!(/** a server replies at once */));
        let stored = use::snapshot(stored.clone(), nondet!(/** and may lack writes of other servers */));
        requests
            .cross_singleton(stored)
            .map(q!(|(request, stored)| {
                let value = stored.get(&request.key).map(|(_, value)| value.clone());
                (request, value)
            }))
            .weaken_ordering()
    };

    // Publish the data without its timestamps.
    let contents = sliced! {
        let stored = use::snapshot(stored, nondet!(/** only the last state is shown */));
        stored.into_stream()
    };
    let contents = contents.map(q!(|stored| stored
        .into_iter()
        .map(|(key, (_, value))| (key, value))
        .collect()));
    Output { replies, contents }
}
