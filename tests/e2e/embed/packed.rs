//! `kvs-zoo offline` packs the playground into one file, which works without a server.

use std::path::Path;
use std::process::Command;

use super::{HOLE, open_editor};
use crate::harness::release::Folder;
use crate::harness::{WIDE, browse, built};

/// Runs a command in the repository, and returns what it prints.
fn output_of(command: &mut Command) -> String {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let output = command.current_dir(root).output().expect("it starts");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).expect("text")
}

#[test]
fn hole_can_be_tested_in_a_page_that_is_opened_from_a_file_in_chromium() {
    let folder = Folder::new("packed");
    let package = folder.path.join("package");
    output_of(Command::new("scripts/package").arg(built()).arg(&package));
    let dependencies = output_of(Command::new("cargo").args(["tools", "packages"]));
    folder.link("node_modules", Path::new(dependencies.trim()));
    folder.link("talk/book", &built().join("book"));
    let talk = format!("<script type=module src=kvs/kvs-zoo.js></script><kvs-zoo id=hole src={HOLE}></kvs-zoo>");
    folder.write("talk/talk.html", talk);

    let packed = output_of(
        Command::new("node")
            .arg(package.join("command.js"))
            .arg("offline")
            .arg(folder.path.join("talk/talk.html")),
    );

    folder.write("lecture/talk.html", packed);
    let page = browse(WIDE);
    page.go(&format!("file://{}/lecture/talk.html", folder.path.display()));
    page.wait_for("kvs-zoo:defined");
    let element = page.element("hole");
    open_editor(&element);
    element.click("[data-testid=test-code]");
    element.wait_for("[data-verdict=fails]");
}
