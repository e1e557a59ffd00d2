//! Generates the JavaScript bindings of a program, as `wasm-bindgen` does with the options that Trunk passes.
//!
//! The whole command comes with a test runner, a web server and an HTTP client, which take minutes to compile.
//! `scripts/tools` installs this one only if it can't download the official build.

use std::env;
use std::error::Error;
use std::process::ExitCode;

use wasm_bindgen_cli_support::Bindgen;

const VERSION: &str = env!("CARGO_PKG_VERSION");

fn main() -> ExitCode {
    match run() {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("wasm-bindgen: {error:#}");
            ExitCode::FAILURE
        }
    }
}

fn run() -> Result<(), Box<dyn Error>> {
    let mut bindgen = Bindgen::new();
    // The command has other defaults than the library.
    bindgen.typescript(true).omit_default_module_path(false);

    let mut out_dir = None;
    for argument in env::args().skip(1) {
        if argument == "--version" {
            println!("wasm-bindgen {VERSION}");
            return Ok(());
        } else if argument == "--target=web" {
            bindgen.web(true)?;
        } else if argument == "--no-typescript" {
            bindgen.typescript(false);
        } else if let Some(name) = argument.strip_prefix("--out-name=") {
            bindgen.out_name(name);
        } else if let Some(folder) = argument.strip_prefix("--out-dir=") {
            out_dir = Some(folder.to_owned());
        } else if argument.starts_with('-') {
            let fix = format!("cargo install --force wasm-bindgen-cli@{VERSION}");
            return Err(
                format!("this small build lacks the option `{argument}`; `{fix}` installs the whole one").into(),
            );
        } else {
            bindgen.input_path(&argument);
        }
    }
    bindgen.generate(out_dir.ok_or("the option `--out-dir=FOLDER` is missing")?)?;
    Ok(())
}
