//! What the zoo tells a reader who crashes servers, draws walls, and heals them.

use kvs_draw::command::Command;
use kvs_draw::player::{Player, statements};
use kvs_process::time::Span;
use kvs_sim::Input;
use kvs_web::model::guide::GuidedPlayer;
use kvs_web::model::route::PageRoute;

/// For each of the original stores, and for Raft: a server to crash, and one side of a wall.
const STORES: [(&str, &str, &str); 10] = [
    ("local", "Berlin", "Alice"),
    ("replicated", "Tokyo", "Berlin Alice"),
    ("sharded", "Lima", "Tokyo"),
    ("sharded-replicated", "TokyoC", "BerlinA BerlinB BerlinC Alice"),
    ("linearizable", "LEADER", "LEADER"),
    ("smr", "Tokyo", "Berlin Alice"),
    ("versioned", "Berlin", "Alice"),
    ("primary-backup", "LEADER", "LEADER Alice"),
    ("sharded-causal", "TokyoA", "BerlinA BerlinB Alice"),
    ("raft", "LEADER", "LEADER Alice"),
];

/// A reader in the zoo, who watches each action to its end.
struct Reader(GuidedPlayer);

impl Reader {
    fn open(store: &str) -> Self {
        let library = crate::page::library();
        let Ok(PageRoute::Run(start)) = PageRoute::parse(store, library) else {
            panic!("{store} is no run")
        };
        let mut run = GuidedPlayer::new(Player::new(start.recording.clone()), library.catalog());
        let _changes = run.open(&start).unwrap();

        let mut reader = Self(run);
        reader.wait();
        reader
    }

    fn apply(&mut self, command: Command) {
        let _changes = self.0.apply(command).unwrap();
    }

    /// Lets so much time pass that every request ends.
    fn wait(&mut self) {
        self.apply(Command::Seek(self.0.player.now() + Span::from_secs(10)));
    }

    /// Replaces the word `LEADER` with the name of the current leader.
    fn with_leader(&self, text: &str) -> String {
        let player = &self.0.player;
        let status = |server| player.world().node(server).status();
        let leaders = player.config().server_ids().filter(|server| status(*server).leads);
        match leaders.max_by_key(|server| status(*server).term) {
            Some(leader) => text.replace("LEADER", player.names().name(leader)),
            None => text.into(),
        }
    }

    /// Returns the statement that cuts these nodes off from all others.
    fn wall_around(&self, side: &str) -> String {
        let side = self.with_leader(side);
        let is_outside = |name: &&str| side.split(' ').all(|inside| inside != *name);
        let others: Vec<&str> = self.0.player.names().iter().filter(is_outside).collect();
        format!("cut {side} | {}", others.join(" "))
    }

    /// Does what some statements of a schedule say, as if with clicks.
    fn act(&mut self, text: &str) {
        let command = statements::parse_command(&self.0.player, &self.with_leader(text)).unwrap();
        let Command::Continue(recording, _) = command else {
            panic!("{text} does nothing")
        };
        for (_, input) in &recording.inputs()[self.0.player.inputs_done()..] {
            self.apply(Command::input(input.clone()));
        }
    }

    fn has_more_steps(&self) -> bool {
        self.0.fault_caption().is_some()
            || self
                .0
                .player
                .followed()
                .is_some_and(|followed| followed.step().is_some())
    }

    /// Acts, and returns each line that is then shown above the stage, and the reason that is shown beside it.
    fn watch(&mut self, text: &str) -> String {
        self.act(text);
        let mut lines = vec![self.0.headline()];
        while self.has_more_steps() && self.0.player.is_playing() {
            let _changes = self.0.advance(500.0, || true).unwrap();
            lines.push(self.0.headline());
        }
        lines.dedup();

        let reason = match (self.0.player.followed(), &self.0.fault) {
            (Some(followed), _) => &followed.path.reason,
            (None, Some(fault)) => &fault.story.reason,
            (None, None) => "",
        };
        if !reason.is_empty() {
            lines.push(format!("Why? {reason}"));
        }
        lines.join("\n")
    }
}

#[test]
fn a_crash_a_partition_and_their_healing_are_told_in_each_store() {
    let mut told = Vec::new();
    for (store, victim, side) in STORES {
        let mut reader = Reader::open(store);
        // Some openings end with a wall.
        reader.apply(Command::input(Input::HealAll));
        reader.wait();
        let victim = reader.with_leader(victim);
        for action in [
            "crash",
            "restart",
            "cut",
            "Alice: put cart=tea",
            "Bob: put cart=jam",
            "heal",
        ] {
            let statement = match action {
                "crash" | "restart" => format!("{action} {victim}"),
                "cut" => reader.wall_around(side),
                _ => action.into(),
            };
            told.push(format!("== {store}: {statement}\n{}", reader.watch(&statement)));
            reader.wait();
        }
    }

    insta::assert_snapshot!(told.join("\n\n"));
}

#[test]
fn a_stuck_request_says_what_it_lacks() {
    let mut reader = Reader::open("linearizable");
    reader.watch(&reader.wall_around("Acceptor2 Acceptor3"));

    let told = reader.watch("Alice: put cart=tea");

    for expected in [
        "The messages to Acceptor2 and Acceptor3 are lost",
        "Proposer1 needs 2 of 3 acceptors, but only 1 can answer. Acceptor2 and Acceptor3 are behind the wall.",
        "Why? ",
    ] {
        assert!(told.contains(expected), "{expected} is missing in:\n{told}");
    }
}

#[test]
fn a_quorum_stays_the_same_while_servers_are_down() {
    let mut reader = Reader::open("raft?replicas=5");
    for _ in 0..2 {
        reader.watch("crash LEADER");

        for value in ["tea", "jam"] {
            let told = reader.watch(&format!("Alice: put cart={value}"));
            assert!(told.contains("needed 3 of 5 servers"), "{told}");
        }
    }
}

#[test]
fn the_last_of_several_actions_is_told_with_its_cause() {
    for (store, actions, expected) in [
        (
            "local",
            "crash Berlin; Bob: get cart; restart Berlin",
            "kept its data only in memory",
        ),
        (
            "local",
            "cut Berlin -> Alice; Alice: put k=1; heal",
            "Berlin sends the saved reply",
        ),
        (
            "replicated",
            "heal; Alice: put k=1; Bob: delete k",
            "a delete only removes what its client has seen",
        ),
        (
            "linearizable",
            "Alice: put k=1; crash Berlin; restart Berlin",
            "executes `cart=milk` and `k=1`",
        ),
        ("sharded", "isolate Tokyo; cut Bob | Proxy", "Bob can't reach Proxy"),
        (
            "primary-backup",
            "crash Views",
            "While Views is down, the view can't change.",
        ),
        ("linearizable", "crash Proxy; Alice: put k=1", "Proxy is down"),
        ("sharded-causal", "Bob: get reply", "the earlier write to `cat`"),
        (
            "sharded-causal",
            "heal; isolate TokyoB; Bob: put k=3; Alice: put k=4",
            "TokyoB is behind the wall",
        ),
        (
            "primary-backup",
            "crash Views; crash LEADER",
            "Only the view service can replace a server",
        ),
        (
            "primary-backup",
            "crash Tokyo; crash Lima; crash Berlin; restart Berlin",
            "needs a server that is known to have the latest data",
        ),
    ] {
        let mut reader = Reader::open(store);

        let told: Vec<String> = actions.split("; ").map(|action| reader.watch(action)).collect();

        assert!(told.last().unwrap().contains(expected), "{store}: {told:#?}");
    }
}

#[test]
fn a_wait_that_a_new_view_has_ended_is_not_given_as_the_rule() {
    let mut reader = Reader::open("primary-backup");
    reader.act("crash Tokyo");

    reader.watch("Alice: put k=1");

    let conclusion = reader.0.headline();
    assert!(conclusion.starts_with("Alice gets `ok`"), "{conclusion}");
    assert!(!conclusion.contains("both backups"), "{conclusion}");
}

#[test]
fn next_and_back_move_between_the_steps_of_a_fault() {
    let mut reader = Reader::open("raft");
    reader.act("crash LEADER");
    let crash = reader.0.headline();

    reader.apply(Command::StepForward);
    let timeout = reader.0.headline();
    reader.apply(Command::StepBack);

    assert!(timeout.contains("candidate"), "{timeout}");
    assert_eq!(reader.0.headline(), crash);
}

#[test]
fn an_undone_fault_is_no_longer_told() {
    let mut reader = Reader::open("raft");
    reader.watch("crash LEADER");

    reader.apply(Command::Undo);

    assert!(reader.0.fault.is_none(), "{}", reader.0.headline());
}
