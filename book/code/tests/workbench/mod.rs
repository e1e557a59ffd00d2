//! The workbench, in which the reader fills in a hole: a gap in a store's code. These helpers stand in for its page.
//!
//! The workbench compares the reader's answer with the book's. A refutation is a run in which the answer fails.

mod answers;
mod blame;
mod final_scenes;
mod holes;
mod links;
mod place;
mod rules;
mod values;
mod verdicts;
mod wording;

use std::collections::BTreeMap;
use std::rc::Rc;

use kvs_interpreter::Difference;
use kvs_lesson::scene::Scene;
use kvs_lesson::work::{Job, JobReport, SearchJob};
use kvs_lesson::workbench::{Answer, Chapter, TaskReply, TestVerdict, TracedRun, TracedStep, Workbench, WorkerTask};
use kvs_search::moves::Move;

use crate::scenes::{attacks_on, parse_scene, text_of};

/// The search must refute a wrong answer within this many runs.
const RUNS_TO_REFUTE: u32 = 300;

/// A statement that makes an answer act differently from the book's, but breaks no guarantee.
const HARMLESS_WRITE: &str = r#"cx.disk().append("notes", &[0]);"#;

/// A workbench, and what the page and its workers do for it.
pub(crate) struct Page {
    scene: Rc<Scene>,
    pub(crate) bench: Workbench,
    /// The scenes of the chapter whose attacks an answer must survive.
    scenes: Vec<String>,
    /// The moves with which the reader has broken the store.
    attack: Vec<Move>,
}

impl Page {
    pub(crate) fn open(name: &str) -> Self {
        let scene = Rc::new(parse_scene(&text_of(name.trim_end_matches(".kvs"))));
        Self { bench: Workbench::new(&scene).unwrap(), scene, scenes: attacks_on(name), attack: Vec::new() }
    }

    /// Opens a scene for a reader who has already written some of the chapter's rules, given by their numbers.
    fn with_rules(name: &str, answers: &[(u32, Answer)]) -> Self {
        let scene = Rc::new(parse_scene(&text_of(name)));
        let scenes = attacks_on(name);
        let answers = BTreeMap::from_iter(answers.to_vec());
        let chapter =
            Chapter::from_scene(&scene, &scenes).unwrap().with_answers(|rule| answers.get(&rule.number).cloned());
        Self { bench: Workbench::in_chapter(&scene, chapter).unwrap(), scene, scenes, attack: Vec::new() }
    }

    /// Returns a workbench whose editor has the chapter's rule with this index.
    fn open_rule(&self, index: usize) -> Workbench {
        Workbench::in_chapter(&self.scene, Chapter { open: index, ..self.bench.chapter().clone() }).unwrap()
    }

    /// Replaces the code in the hole.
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

    /// Tests the code, but gives the search that follows a difference no runs.
    fn test(&mut self) -> &TestVerdict {
        self.test_with_search(0)
    }

    /// Tests the code. If it acts differently from the book's answer, searches this many runs for a failure.
    pub(crate) fn test_with_search(&mut self, runs: u32) -> &TestVerdict {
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

    /// Returns the step that the debugger shows. After a test, that is the one that it blames.
    fn blamed_step(&self) -> &TracedStep {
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
        let text = self.bench.draft().text();
        let (line, _) = (1..).zip(text.lines()).find(|(_, line)| line.contains(words)).expect(words);
        let found = self.bench.values().into_iter().find(|values| values.line == line && values.has_run)?;
        Some(found.values.iter().map(|value| &*value.text).collect::<Vec<_>>().join("; "))
    }
}

/// Returns an answer that changes nothing outside of its hole.
fn answer(code: &str) -> Answer {
    Answer { code: code.into(), patch: String::new() }
}

/// Tests a wrong answer to the hole of a scene, and returns the text that explains its failure.
fn refutation_of(scene: &str, code: &str) -> String {
    let mut page = Page::open(scene);
    page.write(code).test_with_search(RUNS_TO_REFUTE);
    page.refutation()
}
