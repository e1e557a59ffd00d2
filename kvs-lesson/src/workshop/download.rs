//! Packs a Workshop file into a crate that the reader can download and compile.
//!
//! The crate consists of a manifest and the reader's file, with an added test that repeats the playground's random
//! search. It is delivered as a tar archive in the POSIX ustar format, which is simple enough to write by hand.

use kvs_interpreter::LatticeListing;

use super::WorkshopFile;

const TEST_NAME: &str = "no_run_of_the_workshop_fails";
const HASH_ORDER_WARNING: &str = "\
// In the interpreter, the seed decides the order of a `HashMap` or a `HashSet`. In compiled code, it changes each
// time, so a run that depends on it doesn't repeat. For this test, use `BTreeMap` and `BTreeSet` in their place.
";
/// A tar archive pads each header and each file to a multiple of this size.
const BLOCK_BYTES: usize = 512;
/// The byte offset of the checksum field in a tar header.
const CHECKSUM_OFFSET: usize = 148;

impl WorkshopFile {
    /// Returns the name and the bytes of a tar archive with the crate.
    pub fn to_crate(&self) -> (String, Vec<u8>) {
        // The prefix keeps the name from being a keyword, starting with a digit, or clashing with a dependency.
        let package = format!("my_{}", self.name().trim_end_matches(".rs"));

        let mut archive = Vec::new();
        append_file(&mut archive, &format!("{package}/Cargo.toml"), &manifest(&package));
        append_file(&mut archive, &format!("{package}/src/lib.rs"), &with_test(&self.text));
        // Two empty blocks mark the end of the archive.
        archive.extend([0; 2 * BLOCK_BYTES]);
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

/// Appends the test to the reader's code, unless the code already has it from an earlier download.
fn with_test(text: &str) -> String {
    if text.contains(TEST_NAME) {
        return text.into();
    }

    let search = match lattice_type_name(text) {
        Some(lattice) => {
            let store = format!("KVSServer::<{lattice}, _, _>::new(kvs_zoo::backend::Gossip::default(), Sticky)");
            format!("hunt(&{store}).check(Guarantee::Convergence)")
        }
        None => "hunt(&server()).check_all()".into(),
    };
    let warning = if text.contains("HashMap") || text.contains("HashSet") {
        HASH_ORDER_WARNING
    } else {
        ""
    };
    format!("{text}\n{warning}#[test]\nfn {TEST_NAME}() {{\n    println!(\"{{}}\", {search}.unwrap());\n}}\n")
}

/// Returns the name of the type that implements `Crdt`, or `None` if the file is not a lattice.
fn lattice_type_name(text: &str) -> Option<&str> {
    if !LatticeListing::is_lattice(text) {
        return None;
    }
    let rest_of_line = text
        .lines()
        .find_map(|line| line.trim_start().strip_prefix("impl Crdt for "))?;
    rest_of_line.split([' ', '{']).next()
}

/// Adds a file to a tar archive. `path` must be ASCII, and shorter than 100 bytes.
fn append_file(archive: &mut Vec<u8>, path: &str, text: &str) {
    append_padded(archive, &tar_header(path, text.len()));
    append_padded(archive, text.as_bytes());
}

fn append_padded(archive: &mut Vec<u8>, bytes: &[u8]) {
    archive.extend(bytes);
    archive.resize(archive.len().next_multiple_of(BLOCK_BYTES), 0);
}

/// Returns the ustar header of a file, without the optional fields at its end. Numbers are written in octal.
fn tar_header(path: &str, size: usize) -> Vec<u8> {
    let mut header = format!("{path:\0<100}").into_bytes();
    header.extend(b"0000644\0"); // permissions
    header.extend(b"0000000\0"); // user ID
    header.extend(b"0000000\0"); // group ID
    header.extend(format!("{size:011o}\0").as_bytes());
    header.extend(b"00000000000\0"); // modification time
    header.extend([b' '; 8]); // checksum, which counts as spaces while it is computed
    header.push(b'0'); // type: regular file
    header.extend([0; 100]); // link target
    header.extend(b"ustar\0"); // format name
    header.extend(b"00"); // format version

    let sum: u32 = header.iter().copied().map(u32::from).sum();
    let checksum = format!("{sum:06o}\0");
    header[CHECKSUM_OFFSET..][..checksum.len()].copy_from_slice(checksum.as_bytes());
    header
}
