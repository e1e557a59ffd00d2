//! Tests of single messages, following the report.

use alloc::vec::Vec;

use kvs_process::op::KVSOperation;
use kvs_process::rules::RuleSet;

use super::*;
use crate::consensus::Reply;
use crate::consensus::test_host::{ME, THIRD, TestHost, YOU, put, request};

/// A replica with its machine and its disk.
struct Bench {
    vr: Vr,
    host: TestHost,
}

/// The messages sent, with their receivers.
type Sent = Vec<(NodeId, Message)>;

impl Bench {
    fn new(servers: &[NodeId], rules: RuleSet<Rule>) -> Self {
        let options = VrOptions { rules, ..VrOptions::default() };
        let vr = Vr::new(Arc::new(options), servers.into(), ME);
        let mut bench = Self { vr, host: TestHost::following(&rules) };
        bench.step(Event::Boot);
        bench
    }

    /// Creates one of three replicas: ME leads view 1, and YOU lead view 2.
    fn primary() -> Self {
        Self::new(&[ME, YOU, THIRD], RuleSet::default())
    }

    /// Creates one of three replicas: YOU lead view 1, ME leads view 2, and THIRD leads view 3.
    fn backup() -> Self {
        Self::new(&[YOU, ME, THIRD], RuleSet::default())
    }

    fn step(&mut self, event: Event<Message, Timer>) -> Sent {
        let Self { vr, host } = self;
        host.step(|cx| vr.step(event, cx))
    }

    fn receive(&mut self, from: NodeId, message: Message) -> Sent {
        self.step(Event::Receive { from, message })
    }

    fn submit(&mut self, sequence: u32, op: KVSOperation) -> Sent {
        let Self { vr, host } = self;
        host.step(|cx| vr.submit(&request(sequence, op), cx))
    }

    /// Crashes and restarts the replica. Returns the first messages it sends.
    fn restart(&mut self) -> Sent {
        self.host.crash();
        self.vr = Vr::new(self.vr.options.clone(), self.vr.servers.clone(), ME);
        self.step(Event::Boot)
    }

    /// Returns the sequence numbers of the requests in the log, and how many of them are executed.
    fn log(&self) -> (Vec<u32>, u64) {
        (self.vr.log.iter().map(|request| request.id.sequence).collect(), self.vr.commit)
    }
}

/// Creates requests with these sequence numbers.
fn entries(numbers: &[u32]) -> LogEntries {
    numbers.iter().map(|number| request(*number, put())).collect()
}

fn prepare(view: u32, op: u32, commit: u64) -> Message {
    Message::Prepare { view, op: u64::from(op), request: request(op, put()), commit }
}

fn to_others(message: &Message) -> Sent {
    [YOU, THIRD].map(|to| (to, message.clone())).into()
}

/// "The primary advances op-number, adds the request to the end of the log […]. Then it sends a PREPARE message to the
/// other replicas."
#[test]
fn primary_assigns_one_slot_per_request_and_backup_redirects() {
    let mut primary = Bench::primary();
    assert_eq!(primary.submit(1, put()), to_others(&prepare(1, 1, 0)));
    assert_eq!(primary.submit(1, put()), [], "a retry gets no second slot");
    assert_eq!(primary.submit(2, put()), to_others(&prepare(1, 2, 0)));
    assert_eq!((primary.log(), primary.host.replies.len()), ((vec![1, 2], 0), 0));

    let mut backup = Bench::backup();
    assert_eq!(backup.submit(1, put()), []);
    assert!(matches!(backup.host.replies[..], [Reply::Redirect { to: Some(YOU), .. }]));
}

/// "Backups process PREPARE messages in order: a backup won't accept a prepare with op-number n until it has entries
/// for all earlier requests."
#[test]
fn backup_accepts_prepares_in_order() {
    let mut backup = Bench::backup();
    let ok = |op| vec![(YOU, Message::PrepareOk { view: 1, op })];
    let missing = |op| vec![(YOU, Message::GetState { view: 1, op })];
    assert_eq!(backup.receive(YOU, prepare(1, 2, 0)), missing(0));
    assert_eq!(backup.receive(YOU, prepare(1, 1, 0)), ok(1));
    assert_eq!(backup.receive(YOU, prepare(1, 1, 0)), ok(1), "a duplicate has no effect");
    assert_eq!(backup.receive(YOU, prepare(1, 3, 1)), missing(1));
    assert_eq!(backup.log(), (vec![1], 0));
    assert_eq!(backup.receive(YOU, prepare(1, 2, 1)), ok(2));
    assert_eq!(backup.log(), (vec![1, 2], 1), "committed requests are executed");
}

/// "The primary waits for f PREPAREOK messages from different backups; at this point it considers the operation (and
/// all earlier ones) to be committed."
#[test]
fn requests_are_committed_when_f_backups_have_them() {
    let mut primary = Bench::primary();
    primary.submit(1, put());
    primary.submit(2, put());
    primary.receive(YOU, Message::PrepareOk { view: 2, op: 2 });
    assert_eq!(primary.log().1, 0, "replies from another view do not count");
    primary.receive(YOU, Message::PrepareOk { view: 1, op: 2 });
    assert_eq!((primary.log().1, primary.host.replies.len()), (2, 2));

    let others = [YOU, THIRD, NodeId(8), NodeId(9)];
    let mut of_five = Bench::new(&[&[ME][..], &others[..]].concat(), RuleSet::default());
    of_five.submit(1, put());
    for (from, committed) in [(YOU, 0), (YOU, 0), (THIRD, 1)] {
        of_five.receive(from, Message::PrepareOk { view: 1, op: 1 });
        assert_eq!(of_five.log().1, committed, "from {from}");
    }
}

/// "When a backup learns of a commit, it waits until it has the request in its log and until it has executed all
/// earlier operations."
#[test]
fn backup_executes_committed_requests_and_fetches_missing_ones() {
    let mut backup = Bench::backup();
    backup.receive(YOU, prepare(1, 1, 0));
    let sent = backup.receive(YOU, Message::Commit { view: 1, commit: 3 });
    assert_eq!((sent, backup.log()), (vec![(YOU, Message::GetState { view: 1, op: 1 })], (vec![1], 1)));
    let rest = Message::NewState { view: 1, after: 1, log: entries(&[2, 3]), commit: 3 };
    assert_eq!(backup.receive(YOU, rest.clone()), [(YOU, Message::PrepareOk { view: 1, op: 3 })]);
    backup.receive(YOU, rest);
    assert_eq!(backup.log(), (vec![1, 2, 3], 3), "a duplicate has no effect");
}

/// "[…] it instead informs the backups of the latest commit." A backup that has not acknowledged an entry gets it
/// again.
#[test]
fn primary_resends_unacknowledged_requests() {
    let mut primary = Bench::primary();
    primary.submit(1, put());
    primary.receive(YOU, Message::PrepareOk { view: 1, op: 1 });
    let sent = primary.step(Event::Timer(Timer::Again));
    assert_eq!(sent, [(YOU, Message::Commit { view: 1, commit: 1 }), (THIRD, prepare(1, 1, 1))]);
}

/// "A replica i that notices the need for a view change advances its view-number, sets its status to view-change, and
/// sends a STARTVIEWCHANGE message to all other replicas": after a timeout, or when another replica does.
#[test]
fn backup_starts_a_view_change_after_a_timeout() {
    let mut backup = Bench::backup();
    let wanted = to_others(&Message::StartViewChange { view: 2 });
    assert_eq!(backup.step(Event::Timer(Timer::ViewChange)), wanted);
    assert_eq!((backup.vr.view(), backup.vr.is_normal()), (2, false));
    assert_eq!(backup.receive(YOU, prepare(1, 1, 0)), [], "messages of the old view are ignored");
    assert!(backup.vr.log.is_empty());
    assert_eq!(Bench::primary().step(Event::Timer(Timer::ViewChange)), [], "the primary ignores this timer");
    assert_eq!(
        Bench::backup().receive(THIRD, Message::StartViewChange { view: 1 }),
        [],
        "this view has already started"
    );
}

/// "When replica i receives STARTVIEWCHANGE messages for its view-number from f other replicas, it sends a DOVIEWCHANGE
/// message to the node that will be the primary in the new view."
#[test]
fn log_goes_to_the_next_primary_after_f_view_change_messages() {
    let mut backup = Bench::backup();
    backup.receive(YOU, prepare(1, 1, 0));
    backup.receive(YOU, prepare(1, 2, 1));
    let offer = Message::DoViewChange { view: 3, after: 0, log: entries(&[1, 2]), last_normal: 1, commit: 1 };
    let mut expected = to_others(&Message::StartViewChange { view: 3 });
    expected.push((THIRD, offer));
    assert_eq!(backup.receive(YOU, Message::StartViewChange { view: 3 }), expected);
    assert_eq!(backup.receive(YOU, Message::StartViewChange { view: 3 }), [], "sent only once");

    let mut of_five = Bench::new(&[YOU, THIRD, ME, NodeId(8), NodeId(9)], RuleSet::default());
    for (from, is_enough) in [(YOU, false), (YOU, false), (NodeId(8), true)] {
        let sent = of_five.receive(from, Message::StartViewChange { view: 2 });
        let offers = sent.iter().any(|(to, message)| *to == THIRD && matches!(message, Message::DoViewChange { .. }));
        assert_eq!(offers, is_enough, "from {from}");
    }
}

/// "[…] selects as the new log the one contained in the message with the largest v′; if several messages have the same
/// v′ it selects the one among them with the largest n. […] it sets its commit-number to the largest such number."
#[test]
fn new_primary_adopts_the_longest_log_of_the_latest_view() {
    let offer = |last_normal, log: &[u32], commit| {
        let log = entries(log);
        Message::DoViewChange { view: 5, after: 0, log, last_normal, commit }
    };
    for (told, taken) in [
        // YOU were in a later view, with a shorter log.
        (offer(4, &[7], 1), (&[7][..], 1)),
        // YOU were in the same view, with a longer log; with a shorter one.
        (offer(1, &[1, 2, 3], 2), (&[1, 2, 3], 2)),
        (offer(1, &[1], 1), (&[1, 2], 1)),
        // YOU were in an earlier view, with a longer log.
        (offer(0, &[8, 9, 10], 0), (&[1, 2], 0)),
    ] {
        for takes_longest_log in [true, false] {
            let mut bench = Bench::new(&[YOU, ME, THIRD], RuleSet::default().with(Rule::LongestLog, takes_longest_log));
            bench.receive(YOU, prepare(1, 1, 0));
            bench.receive(YOU, prepare(1, 2, 0));
            bench.receive(THIRD, Message::StartViewChange { view: 5 });
            assert!(!bench.vr.leads(), "its own log is not enough");
            let sent = bench.receive(YOU, told.clone());
            let (log, commit) = if takes_longest_log { taken } else { (&[1, 2][..], taken.1) };
            assert_eq!(sent, to_others(&Message::StartView { view: 5, after: 0, log: entries(log), commit }), "{told}");
            assert_eq!((bench.log(), bench.vr.leads()), ((log.to_vec(), commit), true), "{told}");
        }
    }
}

/// "When other replicas receive the STARTVIEW message, they replace their log with the one in the message, […] change
/// their status to normal, […] send a PREPAREOK […]. Then they execute all operations known to be committed."
#[test]
fn backup_installs_the_log_of_a_new_view_once() {
    let mut backup = Bench::backup();
    backup.receive(YOU, prepare(1, 1, 0));
    let begins = Message::StartView { view: 3, after: 0, log: entries(&[5, 6]), commit: 1 };
    assert_eq!(backup.receive(YOU, begins.clone()), [], "YOU are not the primary of view 3");
    let ok = |op| vec![(THIRD, Message::PrepareOk { view: 3, op })];
    assert_eq!(backup.receive(THIRD, begins.clone()), ok(2));
    assert_eq!((backup.log(), backup.vr.is_normal()), ((vec![5, 6], 1), true));
    backup.receive(THIRD, Message::Prepare { view: 3, op: 3, request: request(7, put()), commit: 1 });
    assert_eq!(backup.receive(THIRD, begins), ok(3));
    assert_eq!(backup.log(), (vec![5, 6, 7], 1), "a late duplicate has no effect");
}

/// Not in the report: a view change sends only the end of the log. A replica that lacks more asks for it, and does not
/// become primary.
#[test]
fn view_change_sends_only_the_end_of_the_log() {
    let options = Arc::new(VrOptions { overlap: 1, ..VrOptions::default() });
    let new = |servers: &[NodeId]| {
        let mut bench = Bench::new(servers, RuleSet::default());
        bench.vr.options = options.clone();
        bench
    };
    let mut backup = new(&[YOU, ME, THIRD]);
    for op in 1..=4 {
        backup.receive(YOU, prepare(1, op, u64::from(op) - 1));
    }
    let offer = Message::DoViewChange { view: 3, after: 2, log: entries(&[3, 4]), last_normal: 1, commit: 3 };
    assert!(backup.receive(YOU, Message::StartViewChange { view: 3 }).contains(&(THIRD, offer.clone())));
    let begins = Message::StartView { view: 3, after: 2, log: entries(&[3, 5]), commit: 3 };
    assert_eq!(backup.receive(THIRD, begins.clone()), [(THIRD, Message::PrepareOk { view: 3, op: 4 })]);
    assert_eq!(backup.log(), (vec![1, 2, 3, 5], 3));

    let mut behind = new(&[YOU, ME, THIRD]);
    behind.receive(YOU, prepare(1, 1, 1));
    assert_eq!(behind.receive(THIRD, begins), [(THIRD, Message::GetState { view: 3, op: 1 })]);
    assert_eq!((behind.log(), behind.vr.view()), ((vec![1], 1), 1));

    let mut next = new(&[YOU, THIRD, ME]);
    next.receive(YOU, prepare(1, 1, 1));
    next.receive(YOU, Message::StartViewChange { view: 3 });
    next.receive(YOU, offer);
    assert!(!next.vr.leads(), "it lacks request 2");
}

/// Section 5.2: uncommitted requests are replaced with the log of a later view, but only once that log has arrived.
#[test]
fn uncommitted_requests_stay_until_a_later_log_arrives() {
    let mut backup = Bench::backup();
    backup.receive(YOU, prepare(1, 1, 0));
    backup.receive(YOU, prepare(1, 2, 1));
    let later = Message::Prepare { view: 3, op: 3, request: request(9, put()), commit: 1 };
    assert_eq!(backup.receive(THIRD, later), [(THIRD, Message::GetState { view: 3, op: 1 })]);
    assert_eq!(backup.log(), (vec![1, 2], 1), "it may be the last copy");
    let state = Message::NewState { view: 3, after: 1, log: entries(&[8, 9]), commit: 2 };
    assert_eq!(backup.receive(THIRD, state), [(THIRD, Message::PrepareOk { view: 3, op: 3 })]);
    assert_eq!((backup.log(), backup.vr.view()), ((vec![1, 8, 9], 2), 3));
}

/// "A replica responds to a GETSTATE message only if its status is normal and it is currently in view v."
#[test]
fn only_replicas_in_the_same_view_send_their_log() {
    let mut primary = Bench::primary();
    primary.submit(1, put());
    primary.submit(2, put());
    let state = Message::NewState { view: 1, after: 1, log: entries(&[2]), commit: 0 };
    assert_eq!(primary.receive(YOU, Message::GetState { view: 1, op: 1 }), [(YOU, state)]);
    assert_eq!(primary.receive(YOU, Message::GetState { view: 2, op: 1 }), []);
    primary.receive(YOU, Message::StartViewChange { view: 2 });
    assert_eq!(primary.receive(YOU, Message::GetState { view: 2, op: 1 }), []);
}

/// "The recovering replica waits to receive at least f + 1 RECOVERYRESPONSE messages from different replicas, all
/// containing the nonce it sent […], including one from the primary of the latest view it learns of in these messages."
#[test]
fn restarted_replica_recovers_from_a_majority_first() {
    let mut backup = Bench::backup();
    backup.receive(YOU, prepare(1, 1, 0));
    assert_eq!(backup.restart(), to_others(&Message::Recovery { nonce: 1, view: 1 }));
    assert_eq!(backup.receive(YOU, prepare(1, 1, 0)), []);
    assert_eq!(backup.receive(THIRD, Message::StartViewChange { view: 2 }), []);
    let told = |view, nonce, log: Option<&[u32]>| {
        let state = log.map(|log| (entries(log), 1));
        Message::RecoveryResponse { view, nonce, state }
    };
    backup.receive(YOU, told(1, 1, Some(&[1])));
    backup.receive(YOU, told(1, 1, Some(&[1])));
    backup.receive(THIRD, told(1, 0, None));
    assert!(backup.vr.is_recovering(), "a reply with an old nonce does not count");
    backup.receive(THIRD, told(3, 1, None));
    assert!(backup.vr.is_recovering(), "THIRD is the primary of the latest view and has not sent its log");
    assert_eq!(backup.receive(THIRD, told(3, 1, Some(&[1, 4]))), [(THIRD, Message::PrepareOk { view: 3, op: 2 })]);
    assert_eq!((backup.log(), backup.vr.view(), backup.vr.is_normal()), ((vec![1, 4], 1), 3, true));

    let mut late = Bench::backup();
    late.restart();
    late.receive(YOU, told(1, 1, Some(&[1])));
    late.receive(THIRD, told(4, 1, None));
    assert!(late.vr.is_recovering(), "YOU are the primary of view 4 as well, but have sent the log of view 1");

    let without_recovery = RuleSet::default().with(Rule::RecoveryQuorum, false);
    let mut without_recovery = Bench::new(&[YOU, ME, THIRD], without_recovery);
    without_recovery.receive(YOU, prepare(1, 1, 0));
    assert!(
        without_recovery.restart().is_empty() && without_recovery.vr.is_normal() && without_recovery.vr.log.is_empty()
    );
}

/// Not in the report: a restarted replica does not return to a view earlier than one it has named in a message.
#[test]
fn view_number_survives_a_crash() {
    for (keeps_view, kept) in [(true, 2), (false, 0)] {
        let mut backup = Bench::new(&[YOU, ME, THIRD], RuleSet::default().with(Rule::KeepView, keeps_view));
        backup.step(Event::Timer(Timer::ViewChange));
        assert_eq!(backup.restart(), to_others(&Message::Recovery { nonce: 1, view: kept }));
        for from in [YOU, THIRD] {
            let state = (from == YOU).then(|| (entries(&[]), 0));
            backup.receive(from, Message::RecoveryResponse { view: 1, nonce: 1, state });
        }
        assert_eq!(backup.vr.is_recovering(), keeps_view);
    }
}

/// "A replica j replies to a RECOVERY message only when its status is normal." It also joins a later view that the
/// message names.
#[test]
fn normal_replicas_answer_recovery_and_join_a_later_view() {
    let answer = |state| vec![(THIRD, Message::RecoveryResponse { view: 1, nonce: 4, state })];
    let mut primary = Bench::primary();
    primary.submit(1, put());
    assert_eq!(primary.receive(THIRD, Message::Recovery { nonce: 4, view: 1 }), answer(Some((entries(&[1]), 0))));
    let mut backup = Bench::backup();
    assert_eq!(backup.receive(THIRD, Message::Recovery { nonce: 4, view: 0 }), answer(None));
    let sent = backup.receive(THIRD, Message::Recovery { nonce: 4, view: 3 });
    assert_eq!((sent, backup.vr.view()), (to_others(&Message::StartViewChange { view: 3 }), 3));
    assert_eq!(
        backup.receive(THIRD, Message::Recovery { nonce: 4, view: 3 }),
        [],
        "a replica does not reply during a view change"
    );
}
