//! Provides what the scripts in `scripts/build` need: a runtime for JavaScript, and the packages from npm.
//!
//! The runtime is the user's Node.js, or else Deno. Deno runs the same scripts, and its makers publish it as a single
//! program on npm, from where the build must be able to download anyway.

use std::env::consts::{ARCH, EXE_SUFFIX, OS};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::Result;
use crate::cache::Cache;
use crate::command::{is_at_least, run_download, version_of};
use crate::download::sha256;
use crate::tool::NPM_UTILS;

const OLDEST_NODE: &str = "18.17";
const DENO_VERSION: &str = "2.9.6";
/// The npm that Deno runs.
const DENO_NPM: &str = "npm:npm@11.6.2";
const NPM: &str = if cfg!(windows) { "npm.cmd" } else { "npm" };
/// The number of digits of the lock file's checksum in the name of the packages' folder.
const CHECKSUM_DIGITS: usize = 12;

/// Returns a command that runs the script that is its next argument.
pub(crate) fn provide_runtime(cache: &Cache) -> Result<Command> {
    if has_node() {
        Ok(cache.command("node"))
    } else {
        provide_deno(cache)
    }
}

/// Installs the packages of `kvs-web/package-lock.json`, and returns their folder `node_modules`.
pub(crate) fn provide_packages(cache: &Cache) -> Result<PathBuf> {
    let checksum = sha256(Path::new("kvs-web/package-lock.json"))?;
    let home = cache.folder().join(format!("page-{}", &checksum[..CHECKSUM_DIGITS]));
    let packages = home.join("node_modules");
    // A program that cleans caches may have deleted the files, and left their folders.
    if !packages.join("esbuild/package.json").exists() {
        install_packages(cache, &home)?;
    }
    Ok(packages)
}

fn has_node() -> bool {
    is_at_least(Command::new("node"), OLDEST_NODE)
}

/// Returns a command that runs npm. [`run_npm`] starts it.
pub(crate) fn provide_npm(cache: &Cache) -> Result<Command> {
    // Debian installs Node.js without npm.
    if has_node() && version_of(Command::new(NPM)).is_some() {
        return Ok(Command::new(NPM));
    }
    let mut deno = provide_deno(cache)?;
    deno.arg(DENO_NPM);
    Ok(deno)
}

/// Runs a command of npm that installs packages.
pub(crate) fn run_npm(npm: &mut Command) -> Result {
    npm.args(["--no-audit", "--no-fund", "--loglevel=error"]);
    // If a proxy refuses, the requests that wait for a free socket start again forever, and npm shows no error.
    npm.arg("--maxsockets=256");
    // By default, npm waits for over a minute before it reports that it can't connect.
    npm.arg("--fetch-retry-mintimeout=1000")
        .arg("--fetch-retry-maxtimeout=3000");
    run_download(npm)
}

fn install_packages(cache: &Cache, home: &Path) -> Result {
    let mut npm = provide_npm(cache)?;
    eprintln!("setup: installing packages from npm into {}", cache.folder().display());
    let scratch = cache.scratch()?;
    for file in ["package.json", "package-lock.json"] {
        fs::copy(Path::new("kvs-web").join(file), scratch.join(file))?;
    }
    npm.args(["ci", "--ignore-scripts"]);
    // The user's settings may leave these out.
    npm.args(["--include=dev", "--include=optional"]);
    npm.current_dir(&scratch);
    run_npm(&mut npm).map_err(|error| format!("can't install the page's packages from npm: {error}. Try again."))?;
    if home.exists() {
        fs::remove_dir_all(home)?;
    }
    Ok(fs::rename(scratch, home)?)
}

fn provide_deno(cache: &Cache) -> Result<Command> {
    let program = cache.folder().join(format!("deno-{DENO_VERSION}{EXE_SUFFIX}"));
    if version_of(Command::new(&program)).is_none() {
        install_deno(cache, &program).map_err(|error| {
            format!("{error}\nThe build needs Deno only if you have no Node.js {OLDEST_NODE} or newer, with npm.")
        })?;
    }

    let mut deno = cache.command(program);
    deno.args(["run", "--quiet", "--allow-all", "--no-config", "--no-lock"]);
    deno.env("DENO_DIR", cache.folder().join("deno"));
    deno.env("DENO_NO_UPDATE_CHECK", "1");
    // A company's proxy may have a certificate that only the system knows.
    deno.env("DENO_TLS_CA_STORE", "system,mozilla");
    Ok(deno)
}

fn install_deno(cache: &Cache, program: &Path) -> Result {
    let package = deno_package()?;
    eprintln!("setup: the PATH has no Node.js {OLDEST_NODE} or newer with npm, so npm-utils will fetch Deno");
    NPM_UTILS.provide(cache)?;

    eprintln!("setup: installing Deno into {}", cache.folder().display());
    let scratch = cache.scratch()?;
    let mut fetch = cache.command("npm-utils");
    fetch.args(["install", "--quiet", "--no-lockfile"]);
    fetch.arg(format!("{package}@{DENO_VERSION}"));
    fetch.current_dir(&scratch);
    run_download(&mut fetch).map_err(|error| format!("can't download Deno: {error}."))?;

    let fetched = scratch.join(format!("node_modules/{package}/deno{EXE_SUFFIX}"));
    #[cfg(unix)]
    fs::set_permissions(&fetched, std::os::unix::fs::PermissionsExt::from_mode(0o755))?;
    version_of(Command::new(&fetched)).ok_or("Deno doesn't run on this system.")?;
    Ok(fs::rename(fetched, program)?)
}

fn deno_package() -> Result<&'static str> {
    match (OS, ARCH) {
        ("linux", "x86_64") => Ok("@deno/linux-x64-glibc"),
        ("linux", "aarch64") => Ok("@deno/linux-arm64-glibc"),
        ("macos", "x86_64") => Ok("@deno/darwin-x64"),
        ("macos", "aarch64") => Ok("@deno/darwin-arm64"),
        ("windows", "x86_64") => Ok("@deno/win32-x64"),
        ("windows", "aarch64") => Ok("@deno/win32-arm64"),
        _ => Err(format!("there is no Deno for {OS} on {ARCH}.").into()),
    }
}
