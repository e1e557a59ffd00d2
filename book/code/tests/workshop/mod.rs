//! The Workshop, where a reader edits and tests a whole file. These helpers stand in for its page and its workers.

mod cluster;
mod download;
mod files;
mod labs;
mod search;
mod template_list;

use kvs_lesson::work::{Dispatcher, Job, JobReport};
use kvs_lesson::workbench::{Bench, LabTest, TaskReply, WorkerTask};
use kvs_lesson::workshop::{self, Template, WorkshopFile};

/// The width and height of a picture, in pixels.
const PICTURE_SIZE: (u32, u32) = (640, 420);

fn templates() -> Vec<Template> {
    workshop::templates(crate::library())
}

fn template(address: &str) -> WorkshopFile {
    templates().iter().find(|template| template.address() == address).unwrap().file.clone()
}

/// Executes a job. Its reports are encoded and decoded, as on their way from a worker.
fn execute(job: Job) -> Vec<JobReport> {
    let mut reports = Vec::new();
    job.execute(crate::library(), &mut |report| {
        reports.push(postcard::from_bytes(&postcard::to_allocvec(&report).unwrap()).unwrap());
    });
    reports
}

/// Gives a task to a worker, and returns its last reply.
fn ask_worker(task: WorkerTask) -> TaskReply {
    match execute(Job::Workbench(task)).pop() {
        Some(JobReport::Workbench(reply)) => reply,
        other => panic!("{other:?}"),
    }
}

/// How the test of a file has ended.
enum Tested {
    /// The editor shows a failure.
    Failed(Box<Bench>),
    /// The search has found nothing. The summary says what it has tested.
    Passed { summary: String },
}

impl Tested {
    #[track_caller]
    fn expect_failure(self) -> Bench {
        match self {
            Self::Failed(bench) => *bench,
            Self::Passed { summary } => panic!("the file passes: {summary}"),
        }
    }

    #[track_caller]
    fn expect_pass(self) -> String {
        match self {
            Self::Failed(bench) => panic!("the file fails: {:?}", bench.test().unwrap().verdict),
            Self::Passed { summary } => summary,
        }
    }
}

/// Tests a file as the page does.
fn test_file(text: &str, lab: Option<LabTest>) -> Tested {
    let mut bench = Bench::from_file(text);
    let mut dispatcher = match ask_worker(WorkerTask::BeginFileTest(bench.begin_test(), lab.clone())) {
        TaskReply::SearchStarted(driver, _) => Dispatcher::for_file(bench.submission(), lab, *driver),
        reply => {
            bench.receive(reply);
            return Tested::Failed(Box::new(bench));
        }
    };

    let mut results = Vec::new();
    while let Some(job) = dispatcher.next_job(std::mem::take(&mut results)) {
        for report in execute(job) {
            match report {
                JobReport::Simulated(new) => results = new,
                JobReport::Workbench(reply) => bench.receive(reply),
                JobReport::NoViolation(_, summary) => return Tested::Passed { summary },
                other => panic!("{other:?}"),
            }
        }
    }
    Tested::Failed(Box::new(bench))
}
