//! The holes of the book, in a workbench without a browser.

mod answers;
mod blame;
mod holes;
mod links;
mod rules;
mod values;
mod verdicts;

use std::rc::Rc;

use kvs_interpreter::Difference;
use kvs_lesson::scene::Scene;
use kvs_lesson::work::{Job, JobReport, SearchJob};
use kvs_lesson::workbench::{TaskReply, TestVerdict, TracedRun, TracedStep, Workbench, WorkerTask};
use kvs_sim::moves::Move;

use crate::scenes::{Checked, attacks_on, check_all, parse_scene, server_scenes_with, text_of};

/// The search must refute a wrong answer within this many runs.
const RUNS_TO_REFUTE: u32 = 300;

/// A workbench, and what the page and its workers do for it.
pub(crate) struct Page {
    scene: Rc<Scene>,
    pub(crate) bench: Workbench,
    scenes: Vec<String>,
    attack: Vec<Move>,
}

impl Page {
    pub(crate) fn open(name: &str) -> Self {
        let scene = Rc::new(parse_scene(&text_of(name.trim_end_matches(".kvs"))));
        Self { bench: Workbench::new(&scene).unwrap(), scene, scenes: attacks_on(name), attack: Vec::new() }
    }

    pub(crate) fn write(&mut self, code: &str) -> &mut Self {
        self.bench.edit(self.bench.exercise().with_code(&code.lines().map(String::from).collect::<Vec<_>>()));
        self
    }

    /// Takes a report as it comes from a worker: encoded.
    fn receive(&mut self, report: &JobReport) {
        match postcard::from_bytes(&postcard::to_allocvec(report).unwrap()).unwrap() {
            JobReport::Workbench(reply) => self.bench.receive(reply),
            JobReport::Refused(why) => panic!("{why}"),
            _ => {}
        }
    }

    /// Tests the code. After a difference, searches this many runs.
    pub(crate) fn test(&mut self, runs: u32) -> &TestVerdict {
        self.test_quickly();
        if let TestVerdict::Differs(_) = self.verdict() {
            self.search(runs);
        }
        self.verdict()
    }

    fn test_quickly(&mut self) {
        let code = self.bench.begin_test();
        let task = if self.bench.is_lattice() {
            WorkerTask::Judge(code)
        } else {
            WorkerTask::Test { code, attack: self.attack.clone(), scenes: self.scenes.clone() }
        };
        Job::Workbench(task).execute(crate::library(), &mut |report| self.receive(&report));
    }

    fn search(&mut self, runs: u32) {
        let search = SearchJob::for_scene(&self.scene, &self.bench.exercise().config, Some(self.bench.submission()));
        SearchJob { runs, ..search }.execute(crate::library(), &mut |report| self.receive(&report));
    }

    fn verdict(&self) -> &TestVerdict {
        self.bench.test().and_then(|test| test.verdict.as_ref()).expect("a verdict")
    }

    fn replay(&self) -> &TracedRun {
        self.bench.test().unwrap().traced_run().expect("a run")
    }

    fn step(&self) -> &TracedStep {
        &self.replay().steps[self.bench.test().unwrap().step]
    }

    /// Returns the headline, the bold sentence and the steps.
    fn refutation(&self) -> String {
        let TracedRun { headline, steps, run, .. } = self.replay();
        let mut lines = vec![format!("    {headline}")];
        if let Some(TracedStep { when, server: Some(server), difference: Some(difference), .. }) =
            run.mistake.map(|index| &steps[index])
        {
            let Difference { own, reference } = difference;
            lines.push(format!("    **{when}, {server} {own}.** With the book's rule, it {reference}."));
        }
        lines.extend(steps.iter().map(|step| format!("      {}: {}", step.when, step.caption)));
        lines.join("\n")
    }

    fn picture(&self) -> String {
        let mut replies = Vec::new();
        self.bench.draw_task((640, 400)).unwrap().execute(crate::library(), &mut |reply| replies.push(reply)).unwrap();
        let [TaskReply::Drawn(picture)] = &replies[..] else { panic!("{replies:?}") };
        picture.svg.clone()
    }

    /// Returns the values beside the first line that has these words. None if it hasn't run.
    fn values_at(&self, words: &str) -> Option<String> {
        let line = (1..).zip(self.bench.draft().text().lines()).find(|(_, line)| line.contains(words)).unwrap().0;
        let found = self.bench.values().into_iter().find(|values| values.line == line && values.has_run)?;
        Some(found.values.iter().map(|value| &*value.text).collect::<Vec<_>>().join("; "))
    }
}

fn check_holes(check: &dyn Fn(Page) -> Checked) {
    check_all(&server_scenes_with("hole"), &|name, _| check(Page::open(name)));
}

fn all_problems(results: impl Iterator<Item = Checked>) -> Checked {
    let problems: Vec<String> = results.filter_map(Result::err).collect();
    if problems.is_empty() { Ok(()) } else { Err(problems.join("\n")) }
}

/// Asserts that the refutation of some code has all these words.
fn assert_refuted_with(scene: &str, code: &str, expected: &[&str]) {
    let mut page = Page::open(scene);

    page.write(code).test(RUNS_TO_REFUTE);

    let text = page.refutation();
    for words in expected {
        assert!(text.contains(words), "no {words:?} in:\n{text}");
    }
}
