//! The `clippy.toml` that the tutorial gives to users.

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

#[test]
fn clippy_refuses_what_the_simulator_does_not_control() {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR"));
    let body = FORBIDDEN.map(|code| format!("_ = {code};\n")).concat();
    fs::write(folder.join("store.rs"), format!("fn main() {{ {body} }}")).unwrap();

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

    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(!errors.contains("clippy.toml"), "{errors}");
    for (line, code) in (1..).zip(FORBIDDEN) {
        let refuses = |error: &str| error.starts_with(&format!("store.rs:{line}:")) && error.contains("disallowed");
        assert!(errors.lines().any(refuses), "{code}\n{errors}");
    }
}
