//! Provides the command wasm-bindgen. Trunk would download it by itself, but only after the long compilation, and it
//! has no other source.

use std::fs;
use std::path::Path;
use std::process::Command;

use crate::Result;
use crate::cache::{Cache, caches};
use crate::command::{cargo_install, parse_version, run, version_of};
use crate::download::Build;
use crate::links::{add_link, add_to_path, trunk_cache};

/// The command works only with the library of exactly the same version.
const VERSION: &str = "0.2.130";
const PROGRAM: &str = "wasm-bindgen";
const TEST_RUNNER: &str = "wasm-bindgen-test-runner";

/// Makes sure that Trunk and wasm-pack find the command: on the PATH, or else in their own caches.
pub(crate) fn provide(cache: &Cache) -> Result {
    // On Windows, links need a privilege, so the download is left to Trunk.
    if cfg!(windows) || version_of(Command::new(PROGRAM)) == parse_version(VERSION) {
        return Ok(());
    }

    let name = format!("{PROGRAM}-{VERSION}");
    let home = cache.folder().join(&name);
    let bin = home.join("bin");
    if !bin.join(PROGRAM).exists() {
        install(cache, &home).map_err(|error| {
            format!("can't install {PROGRAM}: {error}. Try again, or put {PROGRAM} {VERSION} on your PATH.")
        })?;
    }
    let for_wasm_pack = caches()?.join(format!(".wasm-pack/{PROGRAM}-cargo-install-{VERSION}"));
    add_link(&bin, &for_wasm_pack)?;
    add_link(&bin.join(PROGRAM), &trunk_cache()?.join(name).join(PROGRAM))?;
    // wasm-pack expects the test runner beside the command.
    add_to_path(cache, &[bin.join(PROGRAM), bin.join(TEST_RUNNER)]);
    Ok(())
}

fn install(cache: &Cache, home: &Path) -> Result {
    let folder = cache.folder().display();
    eprintln!("setup: installing {PROGRAM} into {folder}, because the PATH doesn't have version {VERSION}");
    let bin = home.join("bin");
    fs::create_dir_all(&bin)?;
    let Err(reason) = download(cache, &bin) else {
        return Ok(());
    };

    // The whole package takes three times as long to compile as the part that Trunk calls.
    eprintln!("setup: compiling {PROGRAM}, which can take a minute, because {reason}");
    fs::copy(
        Path::new("scripts/wasm-bindgen").join(TEST_RUNNER),
        bin.join(TEST_RUNNER),
    )?;
    run(cargo_install(home).args(["--path", "scripts/wasm-bindgen", "--target-dir", "target/tools"]))
}

fn download(cache: &Cache, bin: &Path) -> Result {
    Build::of(PROGRAM, VERSION)?.install(&[TEST_RUNNER, PROGRAM], &cache.scratch()?, bin)
}
