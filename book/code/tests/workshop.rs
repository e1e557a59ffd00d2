//! The Workshop without a browser: its templates, its cluster, its search, its labs, and the reader's files.

#![allow(unreachable_pub, dead_code, reason = "a template is the root of a reader's crate")]

#[path = "../../../kvs-lesson/templates/gossip.rs"]
mod gossip;
#[path = "../../../kvs-lesson/templates/lattice.rs"]
mod lattice;
#[path = "../../../kvs-lesson/templates/primary.rs"]
mod primary;
#[path = "../../../kvs-lesson/templates/store.rs"]
mod store;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::io::Write;
use std::process::{Command, Stdio};
use std::rc::Rc;

use kvs_draw::stage::StagePart;
use kvs_lesson::work::{Dispatcher, Job, JobReport};
use kvs_lesson::workbench::live::{FrameRequest, LiveAction, LiveFrame, LiveMode};
use kvs_lesson::workbench::{Bench, LabTest, TaskReply, TestPhase, TestVerdict, WorkerTask};
use kvs_lesson::workshop::{self, BrowserStorage, LabProgress, OpenFile, SavedFiles, Template, WorkshopFile};
use kvs_zoo::backend::Gossip;
use kvs_zoo::prelude::{Error, Guarantee, KVSServer, NodeId, Sticky, hunt};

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

fn play(text: &str, mode: LiveMode, clicks: &[LiveAction]) -> LiveFrame {
    let code = Bench::from_file(text).submission();
    match ask(WorkerTask::Play(FrameRequest { code, mode, actions: clicks.into(), elapsed_ms: None, size: ROOM })) {
        TaskReply::Played(frame) => *frame,
        other => panic!("{other:?}"),
    }
}

#[test]
fn each_template_has_its_own_address_and_runs() {
    for each @ Template { file, .. } in &templates() {
        assert_eq!(template(&each.address()), *file);
        if let Some(figure) = Bench::from_file(&file.text).draw_task(ROOM) {
            assert!(matches!(ask(figure), TaskReply::Viewed(_, Ok(_))), "{}", file.name());
        }
        for mode in [LiveMode::Stage, LiveMode::Puzzle] {
            assert_eq!(play(&file.text, mode, &[]).status.failure, None, "{}", file.name());
        }
    }
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn the_page_and_cargo_find_a_bug_in_the_same_run() {
    let pages = ["store", "gossip"].map(|name| test(&template(name).text, None).unwrap());
    for (bench, compiled) in pages.iter().zip([hunt(&store::server()), hunt(&gossip::server())]) {
        let Err(Error::Failed(failure)) = compiled.check_all() else { panic!("the template has a bug") };
        let passed = bench.test().unwrap().runs_of(TestPhase::Search).unwrap();
        assert_eq!(failure.seed().0, u64::from(passed) + 1);
        assert!(bench.values().iter().any(|line| !line.values.is_empty()));
        assert!(
            matches!(ask(bench.draw_task(ROOM).unwrap()), TaskReply::Drawn(picture) if picture.svg.contains("Berlin"))
        );
    }
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn a_mended_store_passes_and_the_verdict_says_what_was_tested() {
    let redirect = "if cx.me() != NodeId(0) { return cx.redirect(request.id, Some(NodeId(0))); } let response";
    let tested = test(&template("store").text.replace("let response", redirect), None).err().unwrap();
    assert!(tested.contains("500 random runs") && tested.contains("Not tested: progress"), "{tested}");
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn the_primary_is_right_until_it_claims_too_much() {
    let text = template("primary").text.replace("Survives::TransientFaults", "Survives::AnyMinority");
    hunt(&primary::server()).runs(50).check_all().unwrap();
    let bench = test(&text, None).unwrap();
    assert_eq!(bench.test().unwrap().traced_run().unwrap().run.mistake, None, "a stall has no circle");
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn the_lattice_breaks_a_law_until_it_is_mended() {
    let text = template("lattice").text;
    let bench = test(&text, None).unwrap();
    let replay = bench.test().unwrap().traced_run().unwrap();
    assert!(replay.headline.starts_with("**Merge is not commutative.**"), "{}", replay.headline);
    let with_test =
        text.replace("other.items.len() > before", "true") + "#[test]\nfn a() {}\n#[test]\nfn b() { 1.5; }\n";
    let tested = test(&with_test, None).err().unwrap();
    assert!(tested.contains("1 test of the file passed. Not tested: the test `b`"), "{tested}");
    let compiled = hunt(&KVSServer::<lattice::List, _, _>::new(Gossip::default(), Sticky));
    assert!(matches!(compiled.check(Guarantee::Convergence), Err(Error::Failed(_))));
}

#[test]
fn a_cut_link_leads_to_a_stale_read_on_the_stage() {
    let text = template("store").text;
    assert_eq!(
        play(&text, LiveMode::Stage, &[LiveAction::Stage(StagePart::Link(NodeId(0), NodeId(1)))]).status.failure,
        None
    );
    assert!(
        play(&text, LiveMode::Stage, &[LiveAction::Statements("crash Rome!".into())]).status.caption.contains("Line 1")
    );
    let frame =
        play(&text, LiveMode::Stage, &[LiveAction::Statements("Bob: get x -> Tokyo".into()), LiveAction::Explain]);
    assert!(frame.status.failure.unwrap().contains("Bob"));
    assert!(matches!(frame.verdict, Some(TestVerdict::Fails(_))));
}

#[test]
fn an_endless_loop_stops_the_stage() {
    let text = template("store").text.replace("let response", "while true {} let response");
    let status = play(&text, LiveMode::Stage, &[]).status;
    assert!(status.failure.is_some() && !status.is_moving);
}

#[test]
fn the_moves_of_the_network_are_repeated_after_an_edit() {
    let text = template("store").text;
    let mut status = play(&text, LiveMode::Puzzle, &[]).status;
    for (person, button) in [(0, 0), (1, 1)] {
        status =
            play(&text, LiveMode::Puzzle, &[LiveAction::Move(status.clients[person].buttons[button].1.clone())]).status;
    }
    assert!(status.failure.is_some());
    let status = play(&text.replace("Linearizability", "MonotonicReads"), LiveMode::Puzzle, &[]).status;
    assert!(status.failure.is_none() && status.caption.contains("Move 2"), "{status:?}");
    assert_eq!(status.values.unwrap().0, "Tokyo");
}

#[test]
fn a_skeleton_fails_its_lab_with_a_run() {
    for file in ["raft-lab", "paxos-lab"].map(template) {
        let bench = test(&file.text, LabProgress::new(file.lab().unwrap(), 1).current_test()).unwrap();
        assert!(!bench.test().unwrap().traced_run().unwrap().headline.contains("S1"));
        assert!(matches!(ask(bench.draw_task(ROOM).unwrap()), TaskReply::Drawn(_)));
    }
}

#[test]
fn earlier_parts_come_last() {
    let lab = template("raft-lab").lab().unwrap();
    assert_eq!(parts_of(LabProgress::new(lab, 3)), [3, 4, 5, 6, 1, 2]);
    assert_eq!(parts_of(LabProgress::resumed(lab, 4)), [1, 2, 3, 4, 5, 6, 3], "only random runs are put off");
}

fn parts_of(mut exam: LabProgress) -> Vec<usize> {
    let mut parts = Vec::new();
    while let Some(part) = exam.part() {
        parts.push(part);
        exam.pass(String::new());
    }
    parts.dedup();
    parts
}

#[derive(Clone, Default)]
struct Browser {
    items: Rc<RefCell<BTreeMap<String, String>>>,
    is_full: bool,
}

impl Browser {
    fn tab(&self) -> (SavedFiles, OpenFile) {
        templates();
        let shelf = SavedFiles::new(Box::new(self.clone()), crate::library());
        let open = shelf.latest();
        (shelf, open)
    }
}

impl BrowserStorage for Browser {
    fn keys(&self) -> Vec<String> {
        self.items.borrow().keys().cloned().collect()
    }

    fn get(&self, key: &str) -> Option<String> {
        self.items.borrow().get(key).cloned()
    }

    fn set(&self, key: &str, value: Option<&str>) -> bool {
        match value {
            Some(_) if self.is_full => return false,
            Some(value) => self.items.borrow_mut().insert(key.into(), value.into()),
            None => self.items.borrow_mut().remove(key),
        };
        true
    }
}

fn write((shelf, open): &mut (SavedFiles, OpenFile), text: &str, now_ms: u64) -> Option<&'static str> {
    shelf.save(open, open.file.clone().with_text(text.into()), now_ms)
}

fn texts(shelf: &SavedFiles) -> Vec<String> {
    shelf.files().into_iter().map(|saved| saved.file.text).collect()
}

#[test]
fn no_tab_link_or_template_replaces_a_text() {
    let browser = Browser::default();
    let mut first = browser.tab();
    write(&mut first, "a", 1);
    let mut second = browser.tab();
    assert_eq!(write(&mut first, "first", 2), None);
    assert!(write(&mut second, "second", 3).unwrap().contains("Another tab"));
    for (address, text, now_ms) in [(&*first.1.file.address(), "link", 4), ("store", "template", 5)] {
        first.1 = first.0.open(address).unwrap();
        write(&mut first, text, now_ms);
    }
    assert_eq!(texts(&second.0), ["template", "link", "second", "first"]);
    second.0.delete(&mut second.1);
    assert_eq!(texts(&first.0), ["template", "link", "first"]);
}

#[test]
fn with_a_full_storage_the_tab_keeps_the_text() {
    let browser = Browser::default();
    write(&mut browser.tab(), "stored", 1);
    let mut tab = Browser { is_full: true, ..browser }.tab();
    write(&mut tab, "new", 2);
    assert!(write(&mut tab, "newer", 3).unwrap().contains("can't save"));
    assert_eq!(texts(&tab.0), ["newer", "stored"]);
}

#[test]
fn a_link_brings_its_lab_and_no_damaged_or_huge_text() {
    let ((shelf, _), file) = (Browser::default().tab(), template("raft-lab"));
    assert_eq!(shelf.open(&file.address()).unwrap().file, file);
    for address in [&file.address()[..99], &file.with_text("\r".repeat(9_000)).address(), "file/7", "elephant"] {
        assert!(shelf.open(address).is_err(), "{address}");
    }
}

#[test]
fn tar_unpacks_the_crate() {
    let file = template("store").with_name("../Ünder 9.rs");
    let mut tar = Command::new("tar");
    tar.args(["xOf", "-", "my_____nder_9/src/lib.rs"]).stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut tar = tar.spawn().unwrap();
    tar.stdin.take().unwrap().write_all(&file.to_crate().1).unwrap();
    let unpacked = String::from_utf8(tar.wait_with_output().unwrap().stdout).unwrap();
    assert!(unpacked.strip_prefix(&file.text).unwrap().contains("hunt(&server()).check_all()"));
}
