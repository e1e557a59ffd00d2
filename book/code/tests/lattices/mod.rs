//! The scenes in which the reader writes a lattice: a value that replicas merge. These helpers stand in for their page.

mod brute_force;
mod compiled;
mod dom_pair;
mod errors;
mod figures;
mod oracle;
mod verdicts;

use kvs_lesson::scene::Scene;
use kvs_lesson::workbench::lattice::{LatticeVerdict, LatticeView};
use kvs_lesson::workbench::{Workbench, WorkerTask};
use kvs_sim::schedule::LatticeCheck;

use crate::scenes::{parse_scene, text_of};

/// The width and height of a figure, in pixels.
const FIGURE_SIZE: (u32, u32) = (640, 380);

/// A workbench, and what the page and its workers do for it.
struct Page {
    scene: Scene,
    bench: Workbench,
}

impl Page {
    fn open(name: &str) -> Self {
        let scene = parse_scene(&text_of(name.trim_end_matches(".kvs")));
        Self { bench: Workbench::new(&scene).unwrap(), scene }
    }

    fn write(&mut self, code: &str) -> &mut Self {
        self.bench.edit(self.bench.exercise().with_code(&code.lines().map(String::from).collect::<Vec<_>>()));
        self
    }

    fn execute(&mut self, task: WorkerTask) {
        task.execute(crate::library(), &mut |reply| self.bench.receive(reply)).unwrap();
    }

    fn judge(&mut self) -> LatticeVerdict {
        let code = self.bench.begin_test();
        self.execute(WorkerTask::Judge(code));
        let test = self.bench.test().unwrap();
        test.lattice_verdict.clone().unwrap_or_else(|| panic!("{:?}: {}", test.verdict, self.bench.draft().code))
    }

    /// Returns the name of the first check that fails.
    fn failed_check(&mut self) -> Option<&str> {
        let passed = self.judge().passed;
        self.scene.header.lattice.as_ref().unwrap().checks.get(passed).map(LatticeCheck::name)
    }

    fn view(&mut self) -> LatticeView {
        self.execute(self.bench.draw_task(FIGURE_SIZE).unwrap());
        assert_eq!(self.bench.error(), None);
        self.bench.session().unwrap().view().unwrap().clone()
    }

    /// Presses one of a replica's buttons: an update, `from Tokyo` for waiting gossip, or `⇄`.
    fn press(&mut self, replica: &str, label: &str) {
        let view = self.view();
        let controls = view.replicas.iter().find(|controls| controls.name == replica).expect(replica);
        let gossip = controls.inbox.iter().flat_map(|gossip| [&gossip.deliver].into_iter().chain(&gossip.cross));
        let button = controls.updates.iter().chain(gossip).find(|button| button.label == label).expect(label);
        self.bench.session_mut().unwrap().make_move(button.action);
    }
}
