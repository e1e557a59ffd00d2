//! The Workshop without a browser.

mod cluster;
mod files;
mod labs;
mod search;

use kvs_lesson::work::{Dispatcher, Job, JobReport};
use kvs_lesson::workbench::{Bench, LabTest, TaskReply, WorkerTask};
use kvs_lesson::workshop::{self, Template, WorkshopFile};

const ROOM: (u32, u32) = (640, 420);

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

fn ask(task: WorkerTask) -> TaskReply {
    match execute(Job::Workbench(task)).pop() {
        Some(JobReport::Workbench(reply)) => reply,
        other => panic!("{other:?}"),
    }
}

/// Tests a text as the page does. The error says what a search without a failure has tested.
fn test(text: &str, lab: Option<LabTest>) -> Result<Bench, String> {
    let mut bench = Bench::from_file(text);
    let mut dispatcher = match ask(WorkerTask::BeginFileTest(bench.begin_test(), lab.clone())) {
        TaskReply::SearchStarted(driver, _) => Dispatcher::for_file(bench.submission(), lab, *driver),
        reply => {
            bench.receive(reply);
            return Ok(bench);
        }
    };
    let mut results = Vec::new();
    while let Some(job) = dispatcher.next_job(std::mem::take(&mut results)) {
        for report in execute(job) {
            match report {
                JobReport::Simulated(new) => results = new,
                JobReport::Workbench(reply) => bench.receive(reply),
                JobReport::NoViolation(_, tested) => return Err(tested),
                other => panic!("{other:?}"),
            }
        }
    }
    Ok(bench)
}
