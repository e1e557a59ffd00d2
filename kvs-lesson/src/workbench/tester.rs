//! Loads a reader's code into the interpreter, so that a worker can run it as a store.
//!
//! The code fills a hole in a scene or is a standalone file, and it implements a server or a lattice. A [`Tester`]
//! gives all four cases one interface. The tests themselves are in [`hole`](super::hole) and [`file`](mod@super::file).

use std::cell::RefCell;
use std::rc::Rc;

use kvs_interpreter::{Error, LatticeListing, Program};
use kvs_process::store::{ClusterConfig, StoreInfo};
use kvs_search::explore::{CheckTarget, WorkLimit};
use kvs_search::search::{Search, Shrinking};
use xxhash_rust::xxh64::xxh64;

use super::lattice::LatticeModel;
use super::{Chapter, Draft, Exercise, SourceKind, Submission, TaskError};
use crate::lattice_store::LatticeType;
use crate::library::Library;
use crate::scene::Scene;

/// The operations of the interpreter that servers may use for one seed of a search. They take a few seconds.
const WORK_PER_SEED: u64 = 60_000_000;

thread_local! {
    /// The code that was loaded last. It is cached because a worker gets many tasks in a row for the same code.
    static LAST_LOADED: RefCell<Option<(Submission, Rc<Tester>)>> = const { RefCell::new(None) };
}

/// A reader's code that has passed the type check, with everything needed to test it.
pub(crate) struct Tester {
    pub(super) library: Library,
    /// The scene for which the reader has written the code. `None` for a standalone file and for a lattice.
    pub(super) scene: Option<Rc<Scene>>,
    /// The store to test. Use [`with_reader_code`](Self::with_reader_code) to put the reader's code into its servers.
    pub(super) config: ClusterConfig,
    /// The code of the servers. `None` for a lattice, which runs on the built-in gossip servers.
    pub(super) programs: Option<ServerPrograms>,
    /// Additional cluster sizes that the code must work for.
    pub(super) sizes: Vec<u32>,
    /// The other holes of the same file, with their answers. The code under test fills the hole of
    /// [`Chapter::open_rule`].
    pub(super) chapter: Chapter,
}

/// The versions of the server code that a test can run.
pub(super) struct ServerPrograms {
    /// The reader's code.
    pub(super) reader: Program,
    /// The book's answer. `None` for a standalone file.
    pub(super) reference: Option<Program>,
    /// The reader's code, set up to compare its steps with those of `reference`, if there is one.
    pub(super) compared: Program,
}

impl Tester {
    /// Type-checks the code, and builds its store. A mistake in the reader's code gives [`TaskError::Code`].
    pub(crate) fn load(code: &Submission, library: &Library) -> Result<Rc<Self>, TaskError> {
        if let Some((last_code, tester)) = LAST_LOADED.with_borrow(Clone::clone)
            && last_code == *code
            && tester.library == *library
        {
            return Ok(tester);
        }
        let tester = Rc::new(Self::new(code, library)?);
        LAST_LOADED.set(Some((code.clone(), tester.clone())));
        Ok(tester)
    }

    fn new(code: &Submission, library: &Library) -> Result<Self, TaskError> {
        if code.scene.is_none() {
            return Ok(Self::from_file(&code.draft.text(), library)?);
        }

        let scene = Rc::new(code.load_scene(library)?);
        if scene.header.lattice.is_some() {
            let config = LatticeModel::load(code, library)?.gossip_config()?;
            return Ok(Self::from_config(config, library));
        }
        let exercise = Exercise::in_chapter(&scene, &code.chapter)?;
        Self::from_exercise(&scene, code.chapter.clone(), exercise, &code.draft)
    }

    fn from_file(text: &str, library: &Library) -> Result<Self, Error> {
        // Stores are compared by name, so different texts need different names.
        let name = format!("file-{:x}", xxh64(text.as_bytes(), 0));
        if LatticeListing::is_lattice(text) {
            let store = LatticeType::from_file(text)?.store(StoreInfo::named(name.leak()))?;
            return Ok(Self::from_config(store.with_plain_names().config(), library));
        }

        let config = kvs_interpreter::load(&name, text)?.with_plain_names().config();
        let Some(listing) = kvs_interpreter::listing(&config) else {
            unreachable!("a loaded store is editable")
        };
        let all_lines = Draft::whole(text).hole();
        let reader = Program::new(listing, text, &[all_lines])?;
        let programs = ServerPrograms {
            compared: reader.clone(),
            reader,
            reference: None,
        };
        Ok(Self {
            programs: Some(programs),
            ..Self::from_config(config, library)
        })
    }

    /// Returns a tester that runs `config` as it is, without replacing the code of its servers.
    pub(super) fn from_config(config: ClusterConfig, library: &Library) -> Self {
        Self {
            library: library.clone(),
            scene: None,
            config,
            programs: None,
            sizes: Vec::new(),
            chapter: Chapter::default(),
        }
    }

    fn from_exercise(
        scene: &Rc<Scene>,
        mut chapter: Chapter,
        exercise: Exercise,
        draft: &Draft,
    ) -> Result<Self, TaskError> {
        let SourceKind::Process(listing) = exercise.source.kind else {
            return Err(TaskError::NoServers);
        };
        let solution = exercise.with_solution();
        // Store the draft as the answer to the rule being edited, so that it stays in the program when `with_chapter`
        // switches to another rule. If the draft equals the book's answer, store `None`, which stands for that answer.
        if let Some(rule) = chapter.rules.get_mut(chapter.open) {
            rule.answer = (*draft != solution).then(|| exercise.answer(draft));
        }

        let compile = |draft: &Draft| Program::new(listing, &draft.text(), &exercise.own_lines(draft));
        let reader = compile(draft)?;
        let reference = compile(&solution).map_err(TaskError::InvalidSolution)?;
        let compared = reader.compared_with(&reference);
        Ok(Self {
            library: scene.library.clone(),
            scene: Some(scene.clone()),
            config: exercise.config,
            sizes: exercise.hole.cluster_sizes,
            programs: Some(ServerPrograms {
                reader,
                reference: Some(reference),
                compared,
            }),
            chapter,
        })
    }

    /// Returns a tester for the same scene that uses the answers in `chapter`, and tests the rule `chapter.open`.
    /// Returns `None` if the resulting program has an error.
    pub(super) fn with_chapter(&self, chapter: Chapter) -> Option<Self> {
        let rule = chapter.open_rule()?;
        let scene = self.scene.as_ref()?;
        let exercise = Exercise::in_chapter(scene, &chapter).ok()?;
        let draft = match &rule.answer {
            Some(answer) => exercise.with_answer(answer),
            None => exercise.with_solution(),
        };
        Self::from_exercise(scene, chapter, exercise, &draft).ok()
    }

    /// Returns a search for violations of the store's claims. It makes the same runs as `hunt(&server()).check_all()`
    /// does in a compiled test.
    pub(super) fn default_search(&self) -> Search {
        let mut search = Search::new(self.config.clone(), CheckTarget::Claims, &[]);
        self.install(&mut search);
        search
    }

    /// Returns a copy of `config` whose servers run the reader's code.
    pub(super) fn with_reader_code(&self, config: &ClusterConfig) -> ClusterConfig {
        match &self.programs {
            Some(programs) => programs.reader.install(config),
            None => config.clone(),
        }
    }

    /// Makes `search` run the reader's code. Turns its shrinking off, because [`explain`](Self::explain) does that.
    pub(crate) fn install(&self, search: &mut Search) {
        search.settings.config = self.with_reader_code(&search.settings.config);
        search.settings.cluster_sizes.clone_from(&self.sizes);
        search.settings.work_limit = self.work_limit();
        search.shrinking = Shrinking::Off;
    }

    fn work_limit(&self) -> Option<WorkLimit> {
        if let Some(lattice) = LatticeType::from_config(&self.config) {
            return Some(lattice.work_limit());
        }
        let program = self.programs.as_ref()?.reader.clone();
        Some(WorkLimit::new(WORK_PER_SEED, move || program.work()))
    }
}
