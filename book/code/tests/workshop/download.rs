//! A reader can download a file of the Workshop as a crate in a tar archive.

use std::io::Write;
use std::process::{Command, Stdio};

use super::template;

/// Extracts one file with the system's `tar`.
fn extract(archive: &[u8], path: &str) -> String {
    let mut tar =
        Command::new("tar").args(["xOf", "-", path]).stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    tar.stdin.take().unwrap().write_all(archive).unwrap();
    String::from_utf8(tar.wait_with_output().unwrap().stdout).unwrap()
}

#[test]
fn crate_has_the_readers_code_followed_by_a_test() {
    let file = template("store").with_name("../Ünder 9.rs");

    let (_, archive) = file.to_crate();

    // Characters that a package name can't have become underscores.
    let library = extract(&archive, "my_____nder_9/src/lib.rs");
    let added = library.strip_prefix(&file.text).expect(&library);
    assert!(added.contains("hunt(&server()).check_all()"), "{added}");
}
