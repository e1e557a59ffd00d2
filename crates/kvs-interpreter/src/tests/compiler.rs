//! Runs the installed rustc.

use alloc::string::{String, ToString};
use alloc::vec::Vec;
use std::io::Write;
use std::process::{Command, Stdio};

/// Returns rustc's errors for each of these bodies of functions, which can use `items`.
pub(super) fn errors_of_rustc(items: &str, bodies: &[&str]) -> Vec<Vec<String>> {
    let mut source = String::new();
    for (index, body) in bodies.iter().enumerate() {
        source += &format!("mod case_{index} {{ {items} fn f() {{ {body} }} }}\n");
    }

    let mut rustc = Command::new("rustc")
        .args([
            "--edition=2024",
            "--crate-type=lib",
            "--error-format=short",
            "-Awarnings",
            "--emit=mir",
            "-o-",
            "-",
        ])
        // Without this option, rustc writes the names of long types into a file in the current folder.
        .arg("--verbose")
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    rustc.stdin.take().unwrap().write_all(source.as_bytes()).unwrap();
    let stderr = String::from_utf8(rustc.wait_with_output().unwrap().stderr).unwrap();

    // An error reads `<anon>:line:column: message`, and each case has one line.
    let mut errors = vec![Vec::new(); bodies.len()];
    for line in stderr.lines() {
        if let ["<anon>", number, _, message] = line.splitn(4, ':').collect::<Vec<_>>()[..] {
            errors[number.parse::<usize>().unwrap() - 1].push(message.to_string());
        }
    }
    errors
}
