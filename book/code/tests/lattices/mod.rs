//! The scenes of lattices, in a workbench without a browser.

mod brute_force;
mod compiled;
mod errors;
mod verdicts;

use kvs_lesson::scene::Scene;
use kvs_lesson::workbench::lattice::{LatticeVerdict, LatticeView};
use kvs_lesson::workbench::{Workbench, WorkerTask};
use kvs_sim::schedule::LatticeCheck;

use crate::scenes::{parse_scene, text_of};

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
    fn failed(&mut self) -> Option<&str> {
        let passed = self.judge().passed;
        self.scene.header.lattice.as_ref().unwrap().checks.get(passed).map(LatticeCheck::name)
    }

    fn view(&mut self) -> LatticeView {
        self.execute(self.bench.draw_task((640, 380)).unwrap());
        assert_eq!(self.bench.error(), None);
        self.bench.session().unwrap().view().unwrap().clone()
    }

    /// Presses buttons, each given by its replica and its label.
    fn press(&mut self, buttons: &[(usize, &str)]) -> LatticeView {
        for &(replica, label) in buttons {
            let next =
                self.view().replicas[replica].buttons.iter().find(|button| button.label == label).unwrap().action;
            self.bench.session_mut().unwrap().make_move(next.unwrap());
        }
        self.view()
    }
}
