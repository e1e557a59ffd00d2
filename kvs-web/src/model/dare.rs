//! The dare on the front page: Alice's write was acknowledged, and the user makes Bob miss it. Then Raft gets the same
//! requests and the same cut.

use kvs_core::catalog;
use kvs_core::op::{KVSResponse, Outcome};
use kvs_core::process::NodeId;
use kvs_core::time::{Span, Time};
use kvs_sim::Recording;
use kvs_sim::schedule::Schedule;

use kvs_draw::command::{Command, Speed};
use kvs_draw::player::{Player, script};

/// Alice's write is acknowledged while Berlin's messages to the other replicas are in flight. They arrive before a read
/// by Bob does.
const BEGINNING: &str = "zoo replicated direct-mail=on latency-min=40ms latency-max=40ms
names C1=Alice C2=Bob R1=Berlin R2=Tokyo R3=Lima
links R1 -> R2 R3 latency-min=75ms latency-max=75ms
C1: put meet=noon -> R1 expect ok
run 3ms";

const WITH_RAFT: &str = "zoo raft latency-min=40ms latency-max=40ms
names C1=Alice C2=Bob S1=Berlin S2=Tokyo S3=Lima
fire Election S1
run 300ms
cut S1 | S2
C1: put meet=noon -> S1 expect ok
C2: get meet -> S2 expect noon";

/// What the page is, in a sentence.
pub const HEADLINE: &str = "Break a distributed database, and see why it broke.";
/// The situation.
pub const STORY: &str = "Three servers keep copies of the same data. Alice was told that her note is saved.";
/// The user's task.
pub const TASK: &str = "Can you make Bob miss it?";

/// Whether the catalog has the stores of the dare.
pub fn has_stores() -> bool {
    catalog::find("replicated").is_some() && catalog::find("raft").is_some()
}

/// The user's moves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Move {
    /// Starts the run, or restarts it.
    Begin,
    /// Bob reads the note.
    Read,
    /// Replays the story with Raft.
    Raft,
}

/// The run up to the moment at which the user takes over.
pub struct Dare {
    beginning: Recording,
    /// When Alice gets its acknowledgment.
    acknowledged: Time,
    /// The run with Raft, and when it ends.
    with_raft: (Recording, Time),
}

/// The state of the dare.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DareStage {
    /// Alice writes.
    Writing,
    /// It is the user's turn.
    Open,
    /// Bob waits for a reply.
    Reading,
    /// Bob has read the value.
    Found,
    /// Bob has read no value.
    Missed,
    /// Bob got no reply.
    Silent,
    /// Raft gets the same requests.
    Replaying,
    /// With Raft, Bob has read the value.
    Replayed,
}

impl Dare {
    /// Returns None if the beginning fails to run, which a test rules out.
    pub fn new() -> Option<Self> {
        let run = |text| Some(Schedule::parse(text).ok()?.run(&mut ())).filter(|outcome| outcome.failure.is_none());
        let (gossip, raft) = (run(BEGINNING)?, run(WITH_RAFT)?);
        Some(Self { beginning: gossip.recording, acknowledged: gossip.end, with_raft: (raft.recording, raft.end) })
    }

    /// Returns a player at the start of the run.
    pub fn player(&self) -> Player {
        Player::new(self.beginning.clone())
    }

    /// Returns the time until the user's turn, or until Raft's run ends. None once the run has an input from the user.
    pub fn waits_in(&self, player: &Player) -> Option<Span> {
        let (recording, end) =
            if is_raft(player) { (&self.with_raft.0, self.with_raft.1) } else { (&self.beginning, self.acknowledged) };
        let is_untouched = player.recording().inputs().len() == recording.inputs().len();
        is_untouched.then(|| end.max(player.now()).since(player.now()))
    }

    /// Says why Bob got the note from Raft, and what that cost. The times are those of the run.
    pub fn moral(&self, with_raft: &Player) -> String {
        let ms = |player: &Player, index: usize| {
            let operation = player.history().operation(index)?;
            Some(operation.ended.as_ref()?.at.since(operation.called).as_us() / 1_000)
        };
        let before = Player::at(self.beginning.clone(), self.acknowledged);
        let [before, write, read] = [ms(&before, 0), ms(with_raft, 0), ms(with_raft, 1)].map(Option::unwrap_or_default);
        format!(
            "Bob got the note. Raft said “saved” only when two of the three servers had it, and Tokyo sent Bob to the \
             leader. That costs time: Alice waited {write} ms instead of {before}, and Bob {read} ms."
        )
    }

    /// Returns the state of the dare at the player's present.
    pub fn stage(&self, player: &Player) -> DareStage {
        let now = player.now();
        if is_raft(player) {
            return if now < self.with_raft.1 { DareStage::Replaying } else { DareStage::Replayed };
        }
        let last = player.last_operation_of(reader(player));
        let last = last.map(|operation| operation.ended.as_ref().filter(|ended| ended.at <= now));
        match last {
            // "Rewind to just before" goes to the microsecond before the user's first move. From there, it is the
            // user's turn again.
            None if player.now() + Span::from_us(1) < self.acknowledged => DareStage::Writing,
            None => DareStage::Open,
            Some(None) => DareStage::Reading,
            Some(Some(ended)) => match &ended.outcome {
                Outcome::Ok(KVSResponse::GetResult { values, .. }) if values.is_empty() => DareStage::Missed,
                Outcome::Ok(_) => DareStage::Found,
                _ => DareStage::Silent,
            },
        }
    }

    /// Returns the commands that carry out a move. Without motion, the run starts at the user's turn.
    pub fn commands(&self, player: &Player, step: Move, is_still: bool) -> Vec<Command> {
        let show = |recording: &Recording, from: Time, to: Time, speed: Speed| {
            let load = Command::Load(Box::new(recording.clone()), if is_still { to } else { from });
            [load, Command::SetSpeed(speed)].into_iter().chain((!is_still).then_some(Command::Play)).collect()
        };
        match step {
            Move::Begin => show(&self.beginning, Time::ZERO, self.acknowledged, Speed::default().slower()),
            Move::Read => script::command(player, "C2: get meet").into_iter().chain([Command::Play]).collect(),
            Move::Raft => {
                // The election is not part of the story.
                let (recording, end) = &self.with_raft;
                let cut = recording.inputs().get(1).map_or(Time::ZERO, |(at, _)| at.time);
                show(recording, cut, *end, Speed::default())
            }
        }
    }

    /// Whether Bob waits for a reply.
    pub fn is_reading(&self, player: &Player) -> bool {
        self.stage(player) == DareStage::Reading
    }
}

fn is_raft(player: &Player) -> bool {
    player.architecture().protocol.part().name == "raft"
}

/// Returns the ID of Bob.
fn reader(player: &Player) -> NodeId {
    NodeId(player.architecture().servers + 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn played(moves: &str) -> (DareStage, Player) {
        let dare = Dare::new().expect("it begins");
        let mut player = dare.player();
        player.set_stops(true);
        assert_eq!(
            (dare.stage(&player), dare.waits_in(&player)),
            (DareStage::Writing, Some(dare.acknowledged.since(Time::ZERO)))
        );
        let _changes = player.apply(Command::Seek(dare.acknowledged)).expect("an instant");
        assert_eq!((dare.stage(&player), dare.waits_in(&player)), (DareStage::Open, Some(Span::ZERO)));
        let _changes = player.apply(script::command(&player, moves).expect("moves")).expect("they are done");
        (dare.stage(&player), player)
    }

    #[test]
    fn only_cutting_the_link_to_r2_causes_a_stale_read() {
        assert_eq!(played("C2: get meet; run 300ms").0, DareStage::Found);
        assert_eq!(played("cut R1 | R3; C2: get meet; run 300ms").0, DareStage::Found);
        assert_eq!(played("cut R1 | R2; C2: get meet; run 10ms").0, DareStage::Reading);
        assert_eq!(played("cut R1 | R2; C2: get meet; run 300ms").0, DareStage::Missed);
    }

    #[test]
    fn with_raft_bob_gets_the_note_from_the_leader_and_both_wait_longer() {
        let dare = Dare::new().expect("it begins");
        let mut player = dare.player();
        for command in dare.commands(&player, Move::Raft, true) {
            let _changes = player.apply(command).expect("it is valid");
        }
        assert_eq!(dare.stage(&player), DareStage::Replayed);
        let is_redirect = |entry: &kvs_sim::TraceEntry| {
            matches!(&entry.what, kvs_sim::TraceEvent::Sent { from: NodeId(1), to: NodeId(4), .. })
        };
        assert!(player.trace().iter().any(is_redirect), "Tokyo answers Bob");
        let moral = dare.moral(&player);
        // A round trip takes 80 ms, and the syncs of the leader and a follower 16 ms. Bob is redirected once.
        assert!(moral.ends_with("Alice waited 176 ms instead of 80, and Bob 256 ms."), "{moral}");
    }

    #[test]
    fn the_run_stops_at_the_stale_read_and_the_user_can_go_back_to_before_it() {
        let (_, mut player) = played("cut R1 | R2; C2: get meet");
        let _changes = player.apply(Command::Play).expect("it plays");
        for _ in 0..200 {
            let _changes = player.advance(50.0);
        }
        let broken = player.broken().expect("it stops").anomaly.clone();
        let explained = crate::model::anomaly::Explained::new(&player, &broken);
        assert!(explained.headline.contains("the link between Berlin and Tokyo was cut"), "{}", explained.headline);
        assert!(explained.remedy.is_some());
        let before = player.before_broken().expect("it is broken");
        let _changes = player.apply(Command::Seek(before)).expect("an instant");
        assert_eq!(Dare::new().expect("it begins").stage(&player), DareStage::Open);
    }
}
