//! A user's own conditions of liveness, for a protocol without clients.

use kvs_zoo::Hunt;
use kvs_zoo::prelude::*;

use crate::fails;

const RIGHT: u8 = 0;
const NEVER_SUSPECTS: u8 = 1;
const SUSPECTS_TOO_SOON: u8 = 2;
const IS_SILENT_AFTER_RESTART: u8 = 3;
const NEVER_STARTS: u8 = 4;

const INTERVAL: Span = Span::from_ms(200);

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
        self.silence.retain(|_, ticks| *ticks < 4 || BUG == NEVER_SUSPECTS);
        if BUG != SUSPECTS_TOO_SOON || self.ticks.is_multiple_of(6) {
            cx.broadcast(());
        }
        cx.set_timer((), INTERVAL);
    }
}

fn one_leader<const BUG: u8>(servers: &[&Elector<BUG>]) -> Result<(), String> {
    match servers
        .iter()
        .filter(|server| server.silence.keys().all(|other| server.me < *other))
        .count()
    {
        1 => Ok(()),
        leaders => Err(format!("{leaders} servers lead")),
    }
}

fn election<const BUG: u8>() -> Servers<Elector<BUG>> {
    Servers::new(3).without_clients().eventually(one_leader)
}

fn search<const BUG: u8>(servers: &Servers<Elector<BUG>>) -> Hunt {
    hunt(servers).runs(30)
}

#[test]
fn an_election_passes_without_a_request() {
    let summary = search(&election::<RIGHT>().surviving(Survives::AllBut(1)))
        .check_all()
        .unwrap();

    assert_eq!(summary.requests, 0, "{summary}");
    assert_eq!(summary.with_progress, 30, "{summary}");
    assert_eq!(summary.served_without, Some(2), "{summary}");
}

#[test]
fn no_server_stays_down_by_default() {
    search(&election::<NEVER_SUSPECTS>()).check_all().unwrap();
}

#[test]
fn a_server_stays_down_if_the_protocol_claims_to_survive_that() {
    let result = search(&election::<NEVER_SUSPECTS>().surviving(Survives::AnyMinority)).check_all();
    fails(result, "no progress: 0 servers lead\n  S1 is ", 1);
}

#[test]
fn a_condition_must_stay_true() {
    let report = fails(
        search(&election::<SUSPECTS_TOO_SOON>()).check_all(),
        "never stays true for 5s",
        0,
    )
    .to_string();
    // The run goes on until a server has forgotten the first heartbeats, which left after six ticks.
    assert!(report.contains("silence: {}, ticks: 10"), "{report}");
}

#[test]
fn servers_that_never_talk_do_not_pass() {
    let mute = Servers::<Elector<NEVER_STARTS>>::new(3)
        .without_clients()
        .invariant("test", |_| Ok(()));
    let error = search(&mute).check_all().unwrap_err().to_string();
    assert!(error.starts_with("no server ever got a message"), "{error}");
}

#[test]
fn a_stall_of_clients_that_were_not_meant_names_the_fix() {
    fails(
        search(&Servers::new(3).eventually(one_leader::<RIGHT>))
            .runs(1)
            .check_all(),
        "`Servers::without_clients()`",
        1,
    );
}

#[test]
fn a_stall_with_a_silent_server_can_be_replayed() {
    let wrong = search(&election::<IS_SILENT_AFTER_RESTART>());
    let failure = fails(wrong.check_all(), "Nothing comes back from S1", 2);
    fails(
        wrong.replay(failure.saved_run().unwrap()).check_all(),
        "2 servers lead",
        2,
    );
}

#[test]
fn a_second_condition_is_checked_too() {
    fails(
        search(&election::<RIGHT>().eventually(|_| Err("never".into())))
            .runs(1)
            .check_all(),
        "never",
        0,
    );
}

#[test]
fn a_panic_in_a_condition_is_a_failure() {
    fails(
        search(&election::<RIGHT>().eventually(|_| panic!("oops")))
            .runs(1)
            .check_all(),
        "oops",
        usize::MAX,
    );
}
