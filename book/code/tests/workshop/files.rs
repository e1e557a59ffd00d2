//! Saving, sharing and downloading the reader's files.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::io::Write;
use std::process::{Command, Stdio};
use std::rc::Rc;

use kvs_lesson::workshop::{BrowserStorage, OpenFile, SavedFiles};

use super::template;

#[derive(Clone, Default)]
struct Browser {
    items: Rc<RefCell<BTreeMap<String, String>>>,
    is_full: bool,
}

impl Browser {
    fn tab(&self) -> Tab {
        let files = SavedFiles::new(Box::new(self.clone()), crate::library());
        let open = files.latest();
        Tab { files, open }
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

struct Tab {
    files: SavedFiles,
    open: OpenFile,
}

impl Tab {
    /// Saves a new text of the open file. Returns the warning that the reader gets.
    fn write(&mut self, text: &str, now_ms: u64) -> Option<&'static str> {
        let edited = self.open.file.clone().with_text(text.into());
        self.files.save(&mut self.open, edited, now_ms)
    }

    fn texts(&self) -> Vec<String> {
        self.files.files().into_iter().map(|saved| saved.file.text).collect()
    }
}

#[test]
fn no_tab_link_or_template_replaces_a_text() {
    let browser = Browser::default();
    let mut first = browser.tab();
    first.write("a", 1);
    let mut second = browser.tab();

    assert_eq!(first.write("first", 2), None);
    let warning = second.write("second", 3).expect("a warning");
    assert!(warning.contains("Another tab"), "{warning}");

    for (address, text, now_ms) in [(&*first.open.file.address(), "link", 4), ("store", "template", 5)] {
        first.open = first.files.open(address).unwrap();
        first.write(text, now_ms);
    }
    assert_eq!(second.texts(), ["template", "link", "second", "first"]);

    second.files.delete(&mut second.open);
    assert_eq!(first.texts(), ["template", "link", "first"]);
}

#[test]
fn with_a_full_storage_the_tab_keeps_the_text() {
    let browser = Browser::default();
    browser.tab().write("stored", 1);
    let mut tab = Browser { is_full: true, ..browser }.tab();

    tab.write("new", 2);
    let warning = tab.write("newer", 3).expect("a warning");

    assert!(warning.contains("can't save"), "{warning}");
    assert_eq!(tab.texts(), ["newer", "stored"]);
}

#[test]
fn a_link_brings_its_lab() {
    let shelf = Browser::default().tab().files;
    let file = template("raft-lab");

    assert_eq!(shelf.open(&file.address()).unwrap().file, file);
}

#[test]
fn a_truncated_huge_or_unknown_link_is_refused() {
    let shelf = Browser::default().tab().files;
    let truncated = &template("raft-lab").address()[..99];
    let huge = template("raft-lab").with_text("\r".repeat(9_000)).address();

    for address in [truncated, &huge, "file/7", "elephant"] {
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

    let added = unpacked.strip_prefix(&file.text).expect(&unpacked);
    assert!(added.contains("hunt(&server()).check_all()"), "{added}");
}
