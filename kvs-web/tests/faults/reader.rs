//! Causes faults on the page, and collects their narration.

use kvs_explain::Topic;
use kvs_player::{Command, Player, statements};
use kvs_process::time::Span;
use kvs_web::model::guide::GuidedPlayer;
use kvs_web::model::route::PageRoute;

/// A reader in the zoo, who watches each action to its end.
pub(super) struct Reader {
    pub(super) run: GuidedPlayer,
}

impl Reader {
    pub(super) fn open(store: &str) -> Self {
        let library = crate::page::library();
        let Ok(PageRoute::Run(start)) = PageRoute::parse(store, library) else {
            panic!("{store} is no run")
        };
        let mut run = GuidedPlayer::new(Player::new(start.recording.clone()), library.catalog());
        let _changes = run.open(&start).unwrap();

        let mut reader = Self { run };
        reader.wait();
        reader
    }

    pub(super) fn apply(&mut self, command: Command) {
        let _changes = self.run.apply(command).unwrap();
    }

    /// Lets so much time pass that every request ends.
    pub(super) fn wait(&mut self) {
        self.apply(Command::Seek(self.run.player.now() + Span::from_secs(10)));
    }

    /// Replaces the word `LEADER` with the name of the current leader.
    pub(super) fn with_leader(&self, text: &str) -> String {
        let player = &self.run.player;
        let status = |server| player.world().node(server).status();
        let leaders = player.config().server_ids().filter(|server| status(*server).leads);
        match leaders.max_by_key(|server| status(*server).term) {
            Some(leader) => text.replace("LEADER", player.names().name(leader)),
            None => text.into(),
        }
    }

    /// Returns the statement that cuts these nodes off from all others.
    pub(super) fn wall_around(&self, side: &str) -> String {
        let side = self.with_leader(side);
        let is_outside = |name: &&str| side.split(' ').all(|inside| inside != *name);
        let others: Vec<&str> = self.run.player.names().iter().filter(is_outside).collect();
        format!("cut {side} | {}", others.join(" "))
    }

    /// Does what some statements of a schedule say, as if with clicks.
    pub(super) fn act(&mut self, text: &str) {
        let command = statements::parse_command(&self.run.player, &self.with_leader(text)).unwrap();
        let Command::Continue(recording, _) = command else {
            panic!("{text} does nothing")
        };
        for (_, input) in &recording.inputs()[self.run.player.inputs_done()..] {
            self.apply(Command::input(input.clone()));
        }
    }

    fn has_more_rounds(&self) -> bool {
        self.run
            .player
            .followed()
            .is_some_and(|followed| followed.round().is_some())
    }

    pub(super) fn caption(&self) -> String {
        let caption = self.run.caption();
        format!("{} {}", caption.headline, caption.reason).trim_end().into()
    }

    /// Acts, and returns each caption that is then shown above the stage, and the reason that is shown beside it.
    pub(super) fn watch(&mut self, text: &str) -> String {
        self.act(text);
        let mut lines = vec![self.caption()];
        while self.has_more_rounds() && self.run.player.is_playing() {
            let _changes = self.run.advance(500.0, || true).unwrap();
            lines.push(self.caption());
        }
        lines.dedup();

        let narration = self.run.player.narration().unwrap_or_default();
        let reason = narration.about(&[Topic::Principle]);
        if !reason.is_empty() {
            lines.push(format!("Why? {reason}"));
        }
        lines.join("\n")
    }
}
