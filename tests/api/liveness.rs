//! Searching a protocol without clients, here a leader election. `Servers::eventually` gives the condition that must
//! become true, and stay true, once the faults are over.

use kvs_zoo::Hunt;
use kvs_zoo::prelude::*;

use crate::{assert_contains, assert_inputs_at_most, assert_starts_with, failure_of, why_invalid};

const RIGHT: u8 = 0;
/// Keeps following a server that has gone silent.
const NEVER_SUSPECTS: u8 = 1;
/// Sends heartbeats so rarely that the others suspect it in between.
const SENDS_RARE_HEARTBEATS: u8 = 2;
const IS_SILENT_AFTER_RESTART: u8 = 3;
const NEVER_STARTS: u8 = 4;

const INTERVAL: Span = Span::from_ms(200);
const TICKS_UNTIL_SUSPECTED: u32 = 4;
const TICKS_PER_RARE_HEARTBEAT: u32 = 6;
const RUNS: u32 = 30;

/// Follows the first server that it has lately heard from.
#[derive(Clone, Debug)]
struct Elector<const BUG: u8> {
    me: NodeId,
    /// For each other server: the number of ticks since its last heartbeat.
    silence: BTreeMap<NodeId, u32>,
    ticks: u32,
}

impl<const BUG: u8> Process for Elector<BUG> {
    type Message = ();
    type Timer = ();
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        if BUG != NEVER_STARTS && (BUG != IS_SILENT_AFTER_RESTART || cx.incarnation() == 0) {
            cx.set_timer((), INTERVAL);
        }
        Self {
            me: cx.me(),
            silence: BTreeMap::new(),
            ticks: 0,
        }
    }

    fn on_message(&mut self, from: NodeId, (): (), _: &mut Context<'_, Self>) {
        self.silence.insert(from, 0);
    }

    fn on_timer(&mut self, (): (), cx: &mut Context<'_, Self>) {
        self.ticks += 1;
        self.silence.values_mut().for_each(|ticks| *ticks += 1);
        self.silence
            .retain(|_, ticks| *ticks < TICKS_UNTIL_SUSPECTED || BUG == NEVER_SUSPECTS);
        if BUG != SENDS_RARE_HEARTBEATS || self.ticks.is_multiple_of(TICKS_PER_RARE_HEARTBEAT) {
            cx.broadcast(());
        }
        cx.set_timer((), INTERVAL);
    }
}

impl<const BUG: u8> Elector<BUG> {
    fn leads(&self) -> bool {
        self.silence.keys().all(|other| self.me < *other)
    }
}

fn one_leader<const BUG: u8>(servers: &[&Elector<BUG>]) -> Result<(), String> {
    match servers.iter().filter(|server| server.leads()).count() {
        1 => Ok(()),
        leaders => Err(format!("{leaders} servers lead")),
    }
}

fn election<const BUG: u8>() -> Servers<Elector<BUG>> {
    Servers::new(3).without_clients().eventually(one_leader)
}

fn search<const BUG: u8>(servers: &Servers<Elector<BUG>>) -> Hunt {
    hunt(servers).runs(RUNS)
}

#[test]
fn correct_election_makes_progress_without_a_request() {
    let store = election::<RIGHT>().surviving(Survives::AllBut(1));

    let summary = search(&store).check_all().unwrap();

    assert_eq!(summary.requests, 0, "{summary}");
    assert_eq!(summary.with_progress, RUNS, "{summary}");
    assert_eq!(summary.served_without, Some(2), "two servers stay down: {summary}");
}

#[test]
fn election_without_failover_passes_if_it_does_not_claim_to_survive_a_lost_server() {
    search(&election::<NEVER_SUSPECTS>()).check_all().unwrap();
}

#[test]
fn election_without_failover_fails_if_it_claims_to_survive_a_lost_server() {
    let store = election::<NEVER_SUSPECTS>().surviving(Survives::AnyMinority);

    let failure = failure_of(search(&store).check_all());

    assert_contains(failure.reason(), "no progress: 0 servers lead\n  S1 is ");
    assert_inputs_at_most(&failure, 1);
}

#[test]
fn condition_must_stay_true() {
    let failure = failure_of(search(&election::<SENDS_RARE_HEARTBEATS>()).check_all());

    assert_contains(failure.reason(), "never stays true for 5s");
    assert_inputs_at_most(&failure, 0);
    // The run goes on until a server has forgotten the first heartbeats.
    let ticks = TICKS_PER_RARE_HEARTBEAT + TICKS_UNTIL_SUSPECTED;
    assert_contains(&failure.to_string(), &format!("silence: {{}}, ticks: {ticks}"));
}

#[test]
fn servers_that_never_send_a_message_do_not_pass() {
    let store = Servers::<Elector<NEVER_STARTS>>::new(3)
        .without_clients()
        .invariant("test", |_| Ok(()));

    let why = why_invalid(search(&store).check_all());

    assert_starts_with(&why, "no server ever got a message");
}

#[test]
fn report_suggests_without_clients_if_the_user_has_left_it_out() {
    let store = Servers::new(3).eventually(one_leader::<RIGHT>);

    let failure = failure_of(search(&store).runs(1).check_all());

    assert_contains(failure.reason(), "`Servers::without_clients()`");
    assert_inputs_at_most(&failure, 1);
}

#[test]
fn stall_with_a_silent_server_can_be_replayed() {
    let search = search(&election::<IS_SILENT_AFTER_RESTART>());
    let found = failure_of(search.check_all());
    assert_contains(found.reason(), "Nothing comes back from S1");
    assert_inputs_at_most(&found, 2);

    let failure = failure_of(search.replay(found.saved_run().unwrap()).check_all());

    assert_contains(failure.reason(), "2 servers lead");
    assert_inputs_at_most(&failure, 2);
}

#[test]
fn second_condition_is_checked_too() {
    let store = election::<RIGHT>().eventually(|_| Err("never".into()));

    let failure = failure_of(search(&store).runs(1).check_all());

    assert_contains(failure.reason(), "never");
    assert_inputs_at_most(&failure, 0);
}

#[test]
fn panic_in_a_condition_fails_the_run() {
    let store = election::<RIGHT>().eventually(|_| panic!("oops"));

    let failure = failure_of(search(&store).runs(1).check_all());

    assert_contains(failure.reason(), "oops");
}
