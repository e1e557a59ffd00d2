//! Membership changes, as in chapter 4 of Ongaro's thesis. A spare is a server that isn't a member yet, and a learner
//! is a spare that is receiving the log.
//!
//! A `Bench` runs the server `ME`. The test plays the two others, `YOU` and `THIRD`.

use kvs_process::disk::{Disk, Honesty};
use kvs_process::routing::view::{Shard, ShardName, ShardView};
use kvs_process::status::ServerRole;

use super::*;
use crate::consensus::test_host::put;

impl Bench {
    /// Asks the leader to make these servers the members.
    fn request_members(&mut self, nodes: &[NodeId]) -> Vec<(NodeId, Message)> {
        let all = Shard {
            name: ShardName::whole(),
            nodes: nodes.into(),
        };
        let view = ShardView {
            epoch: 2,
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

fn with_one_spare(options: &mut RaftOptions) {
    options.spares = 1;
}

/// Thesis, section 4.2.1: a new server receives the log first and does not count before it has it.
#[test]
fn new_server_receives_the_log_before_it_becomes_a_member() {
    let mut bench = Bench::with_options(with_one_spare).elected();
    assert_eq!(bench.members(), [ME, YOU]);

    let sent = bench.request_members(&[ME, YOU, THIRD]);

    assert_eq!(messages_to(&sent, THIRD), 1);
    assert_eq!(bench.members(), [ME, YOU]);
}

/// Returns a leader with an uncommitted put at index 2. The learner `THIRD` has replied that its log is empty.
fn leader_with_a_learner() -> Bench {
    let mut bench = Bench::with_options(with_one_spare).elected();
    bench.request_members(&[ME, YOU, THIRD]);
    bench.submit(1, put());
    let result = AppendResult::Refused { term: None, index: 1 };
    bench.receive(
        THIRD,
        Message::AppendReply {
            term: 1,
            round: 1,
            result,
        },
    );
    bench
}

#[test]
fn members_commit_without_the_learner() {
    let mut bench = leader_with_a_learner();
    assert_eq!(bench.raft.commit, 1);

    bench.acknowledge_all(YOU);

    assert_eq!(bench.raft.commit, 2);
}

#[test]
fn learner_that_has_caught_up_becomes_a_voting_member() {
    let mut bench = leader_with_a_learner();
    assert_eq!(bench.members(), [ME, YOU]);

    bench.acknowledge_all(YOU);
    bench.acknowledge_all(THIRD);
    assert_eq!(bench.members(), [ME, YOU, THIRD]);

    // The leader and the new member are a majority, so they commit the change.
    bench.acknowledge_all(THIRD);
    assert_eq!(bench.raft.commit, bench.raft.log.last().index);
}

/// A learner that was slow must also receive the entries added meanwhile.
#[test]
fn learner_that_took_an_election_timeout_needs_another_round() {
    let mut bench = Bench::with_options(with_one_spare).elected();
    bench.request_members(&[ME, YOU, THIRD]);

    bench.host.now = Instant::START + bench.raft.options.election_timeout;
    bench.acknowledge_all(THIRD);
    assert_eq!(bench.members(), [ME, YOU]);

    bench.acknowledge_all(THIRD);
    assert_eq!(bench.members(), [ME, YOU, THIRD]);
}

#[test]
fn without_catch_up_a_new_server_joins_at_once() {
    let mut bench = Bench::with_options(|options| {
        options.spares = 1;
        options.catch_up = false;
    })
    .elected();
    bench.request_members(&[ME, YOU, THIRD]);
    assert_eq!(bench.members(), [ME, YOU, THIRD]);
}

/// Elects the server, and asks it to remove both others. Only `YOU` replies, and doesn't have any entry yet.
fn new_leader_that_must_remove_both_followers(mut bench: Bench) -> Bench {
    bench.step(Event::Timer(Timer::Election));
    bench.receive(YOU, vote_granted(1));
    bench.request_members(&[ME]);
    bench.acknowledge(YOU, 0);
    bench
}

#[test]
fn leader_changes_no_members_before_it_has_committed_an_entry_of_its_term() {
    let bench = new_leader_that_must_remove_both_followers(Bench::new());

    assert_eq!(bench.members(), [ME, YOU, THIRD]);
}

#[test]
fn servers_leave_one_at_a_time_starting_with_the_silent_one() {
    let mut bench = new_leader_that_must_remove_both_followers(Bench::new());

    bench.acknowledge_all(YOU);
    bench.acknowledge_all(YOU);
    assert_eq!(bench.members(), [ME, YOU]);

    bench.acknowledge_all(YOU);
    assert_eq!(bench.members(), [ME]);
    assert_eq!(bench.raft.commit, bench.raft.log.last().index);
}

#[test]
fn without_the_own_entry_rule_a_new_leader_starts_removing_servers_at_once() {
    let mut bench = new_leader_that_must_remove_both_followers(Bench::without(Rule::ChangeAfterOwnEntry));
    assert_eq!(bench.members(), [ME, YOU]);

    bench.acknowledge_all(YOU);
    assert_eq!(bench.members(), [ME]);
    assert_eq!(bench.raft.commit, bench.raft.log.last().index);
}

#[test]
fn without_one_change_at_a_time_two_servers_leave_at_once() {
    let mut bench = Bench::without(Rule::OneChangeAtATime).elected();
    bench.request_members(&[ME]);
    assert_eq!(bench.members(), [ME]);
}

#[test]
fn leader_removes_itself_only_after_both_others_have_replied() {
    let mut bench = Bench::new().elected();
    bench.request_members(&[YOU, THIRD]);
    assert_eq!(
        bench.members(),
        [ME, YOU, THIRD],
        "the others must be able to commit the removal"
    );

    bench.acknowledge_all(YOU);
    bench.acknowledge_all(THIRD);
    assert_eq!(bench.members(), [YOU, THIRD]);
}

/// Thesis, section 4.2.2.
#[test]
fn removed_leader_steps_down_once_the_others_have_committed_its_removal() {
    let mut bench = Bench::new().elected();
    bench.request_members(&[YOU, THIRD]);
    bench.acknowledge_all(YOU);
    bench.acknowledge_all(THIRD);
    assert!(bench.raft.leads(), "the removal is only in the leader's log");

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

/// Returns a follower whose log has an uncommitted entry that removes it.
fn removed_follower() -> Bench {
    let mut bench = Bench::new();
    let change = Entry {
        term: 1,
        command: LogCommand::Members(Members::new(2, [YOU, THIRD])),
    };
    bench.receive(
        YOU,
        Message::AppendEntries {
            term: 1,
            prev: EMPTY_LOG,
            entries: [change].into(),
            commit: 0,
            round: 1,
        },
    );
    bench
}

#[test]
fn removed_server_can_campaign_but_does_not_count_its_own_vote() {
    let mut bench = removed_follower();

    let requests = bench.step(Event::Timer(Timer::Election));
    bench.receive(YOU, vote_granted(2));

    assert_eq!(requests.len(), 2, "{requests:?}");
    assert!(!bench.raft.leads());
}

/// Thesis, section 4.1: "a server always uses the latest configuration in its log, regardless of whether the entry is
/// committed".
#[test]
fn uncommitted_membership_applies_until_it_is_deleted() {
    let mut bench = removed_follower();
    assert_eq!(bench.members(), [YOU, THIRD]);

    // A new leader overwrites the entry.
    bench.receive(THIRD, Append::in_term(3).entry_terms(&[3]));
    assert_eq!(bench.members(), [ME, YOU, THIRD]);
}

/// Thesis, section 4.2.3: a removed server does not disrupt servers that hear from a leader.
#[test]
fn followers_of_a_live_leader_ignore_nonmember_candidates() {
    let mut bench = Bench::with_options(with_one_spare);
    bench.receive(YOU, Append::in_term(1).entry_terms(&[1]));

    let vote_request = request_vote(7, FAR_AHEAD);
    assert_eq!(bench.receive(THIRD, vote_request.clone()), []);
    assert_eq!(bench.raft.term, 1);

    bench.host.now = Instant::START + bench.raft.options.election_timeout;
    assert_eq!(bench.receive(THIRD, vote_request), [(THIRD, vote_granted(7))]);
}

#[test]
fn learner_that_times_out_becomes_a_spare_instead_of_a_candidate() {
    let mut bench = Bench::with_options(with_one_spare);
    // Start over as the last of the servers, which is the spare.
    bench.host.disk = Arc::new(Disk::new(Honesty::Honest));
    bench.raft = Raft::new(bench.raft.options.clone(), [YOU, THIRD, ME].into(), ME);
    bench.step(Event::Boot);
    assert_eq!(bench.raft.status().role, Some(ServerRole::NotAMember));

    bench.receive(YOU, Append::in_term(1).entry_terms(&[1]).commit(1));
    assert_eq!(bench.raft.status().role, Some(ServerRole::Learner));

    assert_eq!(bench.step(Event::Timer(Timer::Election)), []);
    assert_eq!(bench.raft.status().role, Some(ServerRole::NotAMember));
}
