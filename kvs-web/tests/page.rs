//! A helper that uses the zoo's page as a reader does. That page shows a store on a stage, with a headline above it,
//! and menus that swap the parts of the store.

use std::sync::LazyLock;

use kvs_explain::Narration;
use kvs_explain::lesson::Lesson;
use kvs_lesson::library::Library;
use kvs_player::{Command, Player};
use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, Guarantee};
use kvs_process::time::Span;
use kvs_sim::Input;
use kvs_sim::check::Judge;
use kvs_web::model::guide::GuidedPlayer;
use kvs_web::model::route::PageRoute;
use kvs_web::model::start::Start;
use kvs_web::model::work::CheckResults;
use kvs_web::model::zoo::parts::{StoreType, TypeSlot};

// The buttons with which the two clients write and read the key `cart`.
pub(crate) const ALICE_PUTS: usize = 0;
pub(crate) const ALICE_READS: usize = 1;
pub(crate) const BOB_PUTS: usize = 2;
pub(crate) const BOB_READS: usize = 3;

pub(crate) const SLOTS: [TypeSlot; 5] = [
    TypeSlot::Values,
    TypeSlot::Shards,
    TypeSlot::Storage,
    TypeSlot::Router,
    TypeSlot::Replicas,
];

/// Returns the stores with the names that the page has.
pub(crate) fn library() -> &'static Library {
    static LIBRARY: LazyLock<Library> = LazyLock::new(|| crate::library().with_plain_names());
    &LIBRARY
}

/// Like [`library`], with the stores of the book.
pub(crate) fn published_library() -> &'static Library {
    static LIBRARY: LazyLock<Library> = LazyLock::new(|| kvs_book::library().with_plain_names());
    &LIBRARY
}

/// The page, as a reader uses it.
pub(crate) struct Page {
    pub(crate) run: GuidedPlayer,
}

impl Page {
    pub(crate) fn open(fragment: &str) -> Self {
        let Ok(PageRoute::Run(start)) = PageRoute::parse(fragment, library()) else {
            panic!("{fragment} is no run")
        };
        Self::visit(&start)
    }

    /// Opens an address of the published playground, which also has the stores of the book.
    pub(crate) fn open_published(fragment: &str) -> Self {
        let Ok(PageRoute::Run(start)) = PageRoute::parse(fragment, published_library()) else {
            panic!("{fragment} is no run")
        };
        Self::visit_in(&start, published_library())
    }

    pub(crate) fn visit(start: &Start) -> Self {
        Self::visit_in(start, library())
    }

    fn visit_in(start: &Start, library: &Library) -> Self {
        let mut run = GuidedPlayer::new(Player::new(start.recording.clone()), library.catalog());
        run.preferences.stops_at_anomalies = true;
        let _changes = run.open(start).unwrap();
        Self { run }
    }

    pub(crate) fn apply(&mut self, command: Command) {
        let _changes = self.run.apply(command).unwrap();
        self.run.player.finish_seek();
    }

    pub(crate) fn play_until_pause(&mut self, frame_ms: f64) {
        while self.run.player.is_playing() {
            let _changes = self.run.advance(frame_ms, || true).unwrap();
        }
    }

    pub(crate) fn node(&self, name: &str) -> NodeId {
        self.run.player.names().node(name).expect(name)
    }

    pub(crate) fn wait(&mut self, span: Span) {
        self.apply(Command::Seek(self.run.player.now() + span));
    }

    /// Presses a button, but lets no time pass.
    pub(crate) fn send(&mut self, button: usize) {
        let input = self.run.stage_options().buttons[button].input(&self.run.player);
        self.apply(Command::input(input));
    }

    /// Chooses a part of the store from its menu.
    pub(crate) fn choose(&mut self, part: &str) {
        let store = offered(self.run.player.config(), part).unwrap();
        self.apply(Command::Reconfigure(Box::new(store)));
    }

    /// Applies an input, and lets five seconds pass, unless the run pauses.
    pub(crate) fn act(&mut self, input: Input) {
        self.apply(Command::input(input));
        let _changes = self.run.player.advance_by(Span::from_secs(5), || true);
    }

    /// Presses a button, and returns the reply.
    pub(crate) fn press(&mut self, index: usize) -> String {
        let button = &self.run.stage_options().buttons[index];
        self.act(button.input(&self.run.player));
        let ended = &self.run.player.last_operation_of(button.client).unwrap().ended;
        ended
            .as_ref()
            .map_or_else(|| "waits".into(), |ended| ended.outcome.to_string())
    }

    /// Presses a button, and watches its request as a reader does. Returns each line that is shown above the stage.
    pub(crate) fn follow(&mut self, index: usize) -> Vec<String> {
        self.send(index);
        let mut lines = vec![self.run.caption().headline];
        while self.run.player.round().is_some() {
            assert!(self.run.player.is_playing(), "{lines:?}");
            let _changes = self.run.advance(100.0, || true).unwrap();
            lines.push(self.run.caption().headline);
        }
        lines.dedup();
        lines
    }

    pub(crate) fn holds(&self, guarantee: Guarantee) -> Option<bool> {
        let player = &self.run.player;
        CheckResults::check_if_short(player, &mut Judge::new(player.config()))
            .unwrap()
            .get(guarantee)
            .unwrap()
            .holds
    }
}

/// Returns the store that a menu item leads to, or the reason why that item is disabled.
pub(crate) fn offered(config: &ClusterConfig, part: &str) -> Result<ClusterConfig, String> {
    let own = StoreType::from_config(config, library().catalog()).unwrap();
    SLOTS
        .into_iter()
        .flat_map(|slot| own.choices(slot))
        .find(|choice| choice.name == part)
        .unwrap()
        .store
        .map_err(|why| why.to_string())
}

/// Returns the words for how the latest action ends for the clients, even while its rounds are playing.
pub(crate) fn ending_of(player: &Player) -> Narration {
    let lesson = Lesson {
        ending: &player.episode().unwrap().ending,
        consequences: Vec::new(),
        choice: None,
    };
    lesson.narrate(player.recording(), player.world())
}
