//! A file as a crate, whose test repeats the page's search.

use kvs_interpreter::LatticeListing;

use super::WorkshopFile;

const TEST: &str = "no_run_of_the_workshop_fails";
const HASH_ORDER: &str = "\
// In the interpreter, the seed decides the order of a `HashMap` or a `HashSet`. In compiled code, it changes each
// time, so a run that depends on it doesn't repeat. For this test, use `BTreeMap` and `BTreeSet` in their place.
";
/// The bytes of a block of an archive.
const BLOCK: usize = 512;

impl WorkshopFile {
    /// Returns the name and the bytes of a tar archive with the crate.
    pub fn to_crate(&self) -> (String, Vec<u8>) {
        // With the prefix, no name is a keyword, a number or that of a dependency.
        let package = format!("my_{}", self.name().trim_end_matches(".rs"));
        let mut archive = Vec::new();
        append(&mut archive, &format!("{package}/Cargo.toml"), &manifest(&package));
        append(&mut archive, &format!("{package}/src/lib.rs"), &with_test(&self.text));
        archive.extend([0; 2 * BLOCK]);
        (package + ".tar", archive)
    }
}

fn manifest(package: &str) -> String {
    let version = env!("CARGO_PKG_VERSION");
    format!(
        r#"# `cargo test` searches for a run that fails.

[package]
name = "{package}"
edition = "2024"

[dependencies]
# Until kvs-zoo is on crates.io, clone its repository, and run `cargo add kvs-zoo --path PATH_OF_THE_CLONE`.
kvs-zoo = "{version}"
postcard = {{ version = "1", default-features = false, features = ["alloc"] }}
serde = {{ version = "1", features = ["derive"] }}

# A search makes many runs.
[profile.dev]
opt-level = 1
debug = false
"#
    )
}

fn with_test(text: &str) -> String {
    if text.contains(TEST) {
        return text.into();
    }
    let value =
        text.lines().find_map(|line| line.trim_start().strip_prefix("impl Crdt for ")?.split([' ', '{']).next());
    let search = match value {
        Some(value) if LatticeListing::is_lattice(text) => {
            let store = format!("KVSServer::<{value}, _, _>::new(kvs_zoo::backend::Gossip::default(), Sticky)");
            format!("hunt(&{store}).check(Guarantee::Convergence)")
        }
        _ => "hunt(&server()).check_all()".into(),
    };
    let warning = if text.contains("HashMap") || text.contains("HashSet") { HASH_ORDER } else { "" };
    format!("{text}\n{warning}#[test]\nfn {TEST}() {{\n    println!(\"{{}}\", {search}.unwrap());\n}}\n")
}

/// Adds a file in the format ustar of POSIX. Its path has fewer than 100 bytes.
fn append(archive: &mut Vec<u8>, path: &str, text: &str) {
    const CHECKSUM: usize = 148;
    // Path, mode, owner, group, size, time, a blank checksum, type, target of a link, and the name of the format.
    let fields = format!(
        "{path:\0<100}0000644\0{0:07}\0{0:07}\0{1:011o}\0{0:011}\0{2:8}0{2:\0<100}ustar\0{0:02}",
        0,
        text.len(),
        ""
    );
    let mut header = fields.into_bytes();
    let sum: u32 = header.iter().copied().map(u32::from).sum();
    header[CHECKSUM..CHECKSUM + 7].copy_from_slice(format!("{sum:06o}\0").as_bytes());
    for part in [&header, text.as_bytes()] {
        archive.extend(part);
        archive.resize(archive.len().next_multiple_of(BLOCK), 0);
    }
}
