//! Membership changes: how a leader and its followers behave when a server joins or leaves.

use kvs_process::disk::{Disk, Honesty};
use kvs_process::process::Event;
use kvs_process::replication::LogCommand;
use kvs_process::routing::view::{Shard, ShardName, ShardView};

use super::super::*;
use super::{Bench, FAR_AHEAD, at, entries, request_vote, vote_reply};
use crate::consensus::test_host::{ME, THIRD, YOU, put};

impl Bench {
    fn announce(&mut self, epoch: u32, nodes: &[NodeId]) -> Vec<(NodeId, Message)> {
        let all = Shard {
            name: ShardName::whole(),
            nodes: nodes.into(),
        };
        let view = ShardView {
            epoch,
            shards: [all].into(),
        };
        self.with(|raft, cx| raft.request_members(&view, cx))
    }

    fn members(&self) -> Vec<NodeId> {
        self.raft.members().servers.to_vec()
    }

    fn acknowledge_all(&mut self, from: NodeId) -> Vec<(NodeId, Message)> {
        self.acknowledge(from, self.raft.log.last().index)
    }

    /// A follower answers the latest round: it stores the log up to `upto`.
    fn acknowledge(&mut self, from: NodeId, upto: u64) -> Vec<(NodeId, Message)> {
        let round = if let RaftRole::Leader(leadership) = &self.raft.role {
            leadership.round
        } else {
            1
        };
        self.receive(
            from,
            Message::AppendReply {
                term: self.raft.term,
                round,
                result: AppendResult::UpTo(upto),
            },
        )
    }
}

fn messages_to(sent: &[(NodeId, Message)], server: NodeId) -> usize {
    sent.iter().filter(|(to, _)| *to == server).count()
}

fn with_one_spare(options: &mut RaftOptions) {
    options.spares = 1;
}

/// Thesis, section 4.2.1: a new server receives the log first and does not count before it has it.
#[test]
fn new_servers_start_as_learners() {
    let mut bench = Bench::new(with_one_spare).elected();
    assert_eq!(bench.members(), [ME, YOU]);
    assert_eq!(messages_to(&bench.announce(2, &[ME, YOU, THIRD]), THIRD), 1);
    assert_eq!(bench.members(), [ME, YOU]);

    bench.submit(1, put());
    let commit = bench.raft.commit;
    bench.receive(
        THIRD,
        Message::AppendReply {
            term: 1,
            round: 1,
            result: AppendResult::Refused { term: None, index: 1 },
        },
    );
    assert_eq!(bench.raft.commit, commit);
    assert_eq!(bench.members(), [ME, YOU]);

    bench.acknowledge_all(YOU);
    assert_eq!(bench.raft.commit, commit + 1);

    bench.acknowledge_all(THIRD);
    assert_eq!(bench.members(), [ME, YOU, THIRD]);

    bench.acknowledge_all(THIRD);
    assert_eq!(bench.raft.commit, bench.raft.log.last().index, "two of three");
}

/// A learner that was slow must also receive the entries added meanwhile.
#[test]
fn slow_learner_has_not_caught_up() {
    let mut bench = Bench::new(with_one_spare).elected();
    bench.announce(2, &[ME, YOU, THIRD]);
    bench.host.now = Instant::START + bench.raft.options.election_timeout;
    bench.acknowledge_all(THIRD);
    assert_eq!(bench.members(), [ME, YOU]);
    bench.acknowledge_all(THIRD);
    assert_eq!(bench.members(), [ME, YOU, THIRD]);
}

#[test]
fn without_catch_up_a_new_server_joins_at_once() {
    let mut bench = Bench::new(|options| {
        options.spares = 1;
        options.catch_up = false;
    })
    .elected();
    bench.announce(2, &[ME, YOU, THIRD]);
    assert_eq!(bench.members(), [ME, YOU, THIRD]);
}

/// A change waits until the previous one is committed, and the first one until an entry of the leader's own term is.
#[test]
fn servers_leave_one_by_one_and_the_own_entry_rule_delays_the_first() {
    for (change_after_own_entry, early) in [(true, 3), (false, 2)] {
        let mut bench = Bench::with_rule(Rule::ChangeAfterOwnEntry, change_after_own_entry);
        bench.step(Event::Timer(Timer::Election));
        bench.receive(YOU, vote_reply(1, true));
        bench.announce(2, &[ME]);
        bench.acknowledge(YOU, 0);
        assert_eq!(bench.members().len(), early, "with the rule: {change_after_own_entry}");

        if change_after_own_entry {
            bench.acknowledge_all(YOU);
            bench.acknowledge_all(YOU);
        }

        assert_eq!(
            bench.members(),
            [ME, YOU],
            "one server leaves at a time, first the one that has not replied"
        );

        bench.acknowledge_all(YOU);
        assert_eq!(bench.members(), [ME]);
        assert_eq!(bench.raft.commit, bench.raft.log.last().index);
    }
}

#[test]
fn without_one_change_at_a_time_two_servers_leave_at_once() {
    let mut bench = Bench::with_rule(Rule::OneChangeAtATime, false).elected();
    bench.announce(2, &[ME]);
    assert_eq!(bench.members(), [ME]);
}

/// Thesis, section 4.2.2: a removed leader leads until its removal is committed, and does not count itself.
#[test]
fn removed_leader_does_not_count_itself_and_steps_down() {
    let mut bench = Bench::new(|_| {}).elected();
    bench.announce(2, &[YOU, THIRD]);
    assert_eq!(
        bench.members(),
        [ME, YOU, THIRD],
        "the leader stays until both others have replied: they must commit its removal"
    );

    bench.acknowledge_all(YOU);
    bench.acknowledge_all(THIRD);
    assert_eq!(bench.members(), [YOU, THIRD]);
    assert!(bench.raft.leads());

    bench.acknowledge_all(YOU);
    assert!(bench.raft.leads(), "a removed leader's own copy does not count");

    let sent = bench.acknowledge_all(THIRD);
    assert!(!bench.raft.leads());
    assert_eq!(bench.raft.commit, 2);
    assert!(
        matches!(&sent[..], [.., (THIRD, Message::AppendEntries { commit: 2, .. })]),
        "{sent:?}"
    );
    assert_eq!(bench.step(Event::Timer(Timer::Election)), []);
}

/// Thesis, section 4.1: "a server always uses the latest configuration in its log, regardless of whether the entry is
/// committed".
#[test]
fn uncommitted_membership_applies_until_it_is_deleted() {
    let mut bench = Bench::new(|_| {});
    let change = Entry {
        term: 1,
        command: LogCommand::Members(Members::new(2, [YOU, THIRD])),
    };
    bench.receive(
        YOU,
        Message::AppendEntries {
            term: 1,
            prev: at(0, 0),
            entries: [change].into(),
            commit: 0,
            round: 1,
        },
    );
    assert_eq!(bench.members(), [YOU, THIRD]);
    assert_eq!(
        bench.step(Event::Timer(Timer::Election)).len(),
        2,
        "a removed server can still become a candidate"
    );

    bench.receive(YOU, vote_reply(2, true));
    assert!(!bench.raft.leads(), "a removed server's own vote does not count");

    bench.receive(THIRD, entries(3, at(0, 0), &[3], 0));
    assert_eq!(bench.members(), [ME, YOU, THIRD]);
}

/// Thesis, section 4.2.3: a removed server does not disrupt servers that hear from a leader.
#[test]
fn followers_of_a_live_leader_ignore_nonmember_candidates() {
    let mut bench = Bench::new(with_one_spare);
    bench.receive(YOU, entries(1, at(0, 0), &[1], 0));
    let vote_request = request_vote(7, FAR_AHEAD);
    assert_eq!(bench.receive(THIRD, vote_request.clone()), []);
    assert_eq!(bench.raft.term, 1);
    bench.host.now = Instant::START + bench.raft.options.election_timeout;
    assert_eq!(bench.receive(THIRD, vote_request), [(THIRD, vote_reply(7, true))]);
}

/// A spare server never starts an election.
#[test]
fn nonmembers_start_no_election() {
    let mut bench = Bench::new(with_one_spare);
    // Restarts with an empty disk.
    bench.host.disk = Arc::new(Disk::new(Honesty::Honest));
    bench.raft = Raft::new(bench.raft.options.clone(), [YOU, THIRD, ME].into(), ME);
    bench.step(Event::Boot);
    assert_eq!(bench.raft.status().role, Some(ServerRole::NotAMember));

    bench.receive(YOU, entries(1, at(0, 0), &[1], 1));
    assert_eq!(bench.raft.status().role, Some(ServerRole::Learner));
    assert_eq!(bench.step(Event::Timer(Timer::Election)), []);
    assert_eq!(bench.raft.status().role, Some(ServerRole::NotAMember));
}
