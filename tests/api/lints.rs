//! The `clippy.toml` that the tutorial gives to users forbids what the simulator can't control, such as the real clock.

use std::fs;
use std::path::Path;
use std::process::Command;

const FORBIDDEN: [&str; 14] = [
    "std::time::Instant::now()",
    "|start: std::time::Instant| start.elapsed()",
    "std::time::SystemTime::now()",
    "std::time::UNIX_EPOCH.elapsed()",
    "std::thread::sleep(std::time::Duration::ZERO)",
    "std::thread::spawn(|| ())",
    "std::thread::scope(|_| ())",
    "std::thread::Builder::new().spawn(|| ())",
    "std::collections::HashMap::<u8, u8>::new()",
    "std::collections::HashSet::<u8>::new()",
    "std::hash::RandomState::new()",
    "std::fs::File::open(\"log\")",
    "std::net::TcpStream::connect(\"peer:1\")",
    "std::net::UdpSocket::bind(\"me:1\")",
];

/// Runs clippy on a program, and returns its errors, one on each line.
fn clippy_errors(program: &str) -> String {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR"));
    fs::write(folder.join("store.rs"), program).unwrap();

    let output = Command::new("clippy-driver")
        .args([
            "store.rs",
            "--edition=2024",
            "--emit=metadata",
            "--error-format=short",
            "-Dwarnings",
        ])
        .env(
            "CLIPPY_CONF_DIR",
            concat!(env!("CARGO_MANIFEST_DIR"), "/examples/lints"),
        )
        .current_dir(folder)
        .output()
        .unwrap();
    String::from_utf8_lossy(&output.stderr).into_owned()
}

#[test]
fn clippy_disallows_each_source_of_nondeterminism() {
    let one_per_line = FORBIDDEN.map(|code| format!("_ = {code};\n")).concat();

    let errors = clippy_errors(&format!("fn main() {{ {one_per_line} }}"));

    assert!(
        !errors.contains("clippy.toml"),
        "the configuration is invalid:\n{errors}"
    );
    let disallowed: String = errors.lines().filter(|error| error.contains("disallowed")).collect();
    for (line, code) in (1..).zip(FORBIDDEN) {
        let place = format!("store.rs:{line}:");
        assert!(disallowed.contains(&place), "`{code}` is allowed:\n{errors}");
    }
}
