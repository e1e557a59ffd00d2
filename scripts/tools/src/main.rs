//! Installs the tools that the page is built with, and starts its build. Trunk's hooks call this program, so that
//! `trunk serve` needs only Rust and Trunk.
//!
//! A tool on the PATH is used if its version works. Any other goes into [our cache](cache::Cache), without root, and
//! replaces no program of the user. The program runs in the top folder of the repository, as `cargo tools`.

mod bindgen;
mod cache;
mod command;
mod download;
mod javascript;
mod links;
mod tool;
mod wasm_opt;

use std::env;
use std::error::Error;
use std::process::ExitCode;

use cache::Cache;
use command::run;

type Result<T = ()> = std::result::Result<T, Box<dyn Error>>;

const USAGE: &str = "\
use one of these commands:
  prepare          installs all that a build of the page needs
  build            adds the scripts, the styles and the book to the program that Trunk has built
  packages         installs the page's packages from npm, and prints their folder
  install TOOL...  installs each tool that is missing or too old
  npm ARGUMENT...  runs a command of npm that installs packages, with a time limit";

fn main() -> ExitCode {
    let arguments: Vec<String> = env::args().skip(1).collect();
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    match execute(&arguments) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("error: {error}");
            ExitCode::FAILURE
        }
    }
}

fn execute(arguments: &[&str]) -> Result {
    let cache = Cache::open()?;
    match arguments {
        ["prepare"] => prepare(&cache),
        ["build"] => build(cache),
        ["packages"] => {
            println!("{}", javascript::provide_packages(&cache)?.display());
            Ok(())
        }
        ["install", names @ ..] => names.iter().try_for_each(|name| install(&cache, name)),
        ["npm", arguments @ ..] => javascript::run_npm(javascript::provide_npm(&cache)?.args(arguments)),
        _ => Err(USAGE.into()),
    }
}

/// Runs before Trunk compiles the program, so that nobody waits minutes for a build that can't finish.
fn prepare(cache: &Cache) -> Result {
    javascript::provide_runtime(cache)?;
    javascript::provide_packages(cache)?;
    tool::MDBOOK.provide(cache)?;
    bindgen::provide(cache)?;
    if env::var_os("TRUNK_PROFILE").is_some_and(|profile| profile == "release") {
        wasm_opt::provide(cache)?;
    }
    Ok(())
}

fn install(cache: &Cache, name: &str) -> Result {
    match name {
        "wasm-opt" => wasm_opt::provide(cache),
        _ => tool::named(name)?.provide(cache),
    }
}

fn build(cache: Cache) -> Result {
    let mut script = javascript::provide_runtime(&cache)?;
    script.arg("scripts/build/page.mjs");
    script.env("KVS_ZOO_PACKAGES", javascript::provide_packages(&cache)?);
    // The script installs nothing, so other builds needn't wait for it.
    drop(cache);
    run(&mut script)
}
