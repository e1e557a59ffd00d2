//! The tools that are written in Rust. A missing one comes from the first of these that has it: its official build,
//! conda-forge if the user has micromamba, or cargo, which compiles it.

use std::fs;
use std::process::Command;

use crate::Result;
use crate::cache::Cache;
use crate::command::{cargo_install, is_at_least, run, run_download, version_of};
use crate::download::Build;

/// A program whose crate, and package at conda-forge, have its name.
pub(crate) struct Tool {
    name: &'static str,
    /// The version that we download or compile.
    version: &'static str,
    /// The oldest version that works.
    oldest: &'static str,
    /// Options of `cargo install` that choose the features.
    features: &'static [&'static str],
}

pub(crate) const MDBOOK: Tool = Tool {
    name: "mdbook",
    version: "0.5.4",
    oldest: "0.5.2",
    // Trunk serves the book.
    features: &["--no-default-features", "--features=search"],
};

/// Fetches a package from npm without Node.js.
pub(crate) const NPM_UTILS: Tool = Tool {
    name: "npm-utils",
    version: "0.6.2",
    oldest: "0.6.2",
    features: &["--features=cli", "--bin=npm-utils"],
};

/// The tools that `scripts/setup` can ask for.
const TOOLS: [Tool; 6] = [
    MDBOOK,
    Tool {
        name: "trunk",
        version: "0.21.14",
        oldest: "0.21.14",
        // Without TLS, and without the search for newer versions: Trunk only serves pages on this machine.
        features: &["--no-default-features"],
    },
    Tool {
        name: "wasm-pack",
        version: "0.15.1",
        oldest: "0.14.0",
        features: &[],
    },
    Tool {
        name: "cargo-nextest",
        version: "0.9.132",
        oldest: "0.9.100",
        features: &[],
    },
    Tool {
        name: "geckodriver",
        version: "0.37.1",
        oldest: "0.30.0",
        features: &[],
    },
    Tool {
        name: "cargo-deny",
        version: "0.19.0",
        oldest: "0.18.0",
        features: &[],
    },
];

pub(crate) fn named(name: &str) -> Result<Tool> {
    let tool = TOOLS.into_iter().find(|tool| tool.name == name);
    Ok(tool.ok_or_else(|| format!("unknown tool '{name}'"))?)
}

impl Tool {
    /// Installs the tool, unless the cache or the PATH has a version that works.
    pub(crate) fn provide(&self, cache: &Cache) -> Result {
        let Self { name, oldest, .. } = self;
        if is_at_least(cache.command(name), oldest) {
            return Ok(());
        }

        let folder = cache.folder().display();
        eprintln!("setup: installing {name} into {folder}, because the PATH has no version {oldest} or newer");
        let Err(mut reason) = self.download(cache) else {
            return Ok(());
        };
        if version_of(Command::new("micromamba")).is_some() {
            eprintln!("setup: taking {name} from conda-forge, because {reason}");
            match self.take_from_conda_forge(cache) {
                Ok(()) => return Ok(()),
                Err(error) => reason = error,
            }
        }

        eprintln!("setup: compiling {name}, which can take minutes, because {reason}");
        self.compile(cache).map_err(|error| {
            format!("can't install {name}: {error}. Try again, or put {name} {oldest} or newer on your PATH.").into()
        })
    }

    fn download(&self, cache: &Cache) -> Result {
        let build = Build::of(self.name, self.version)?;
        build.install(&[self.name], &cache.scratch()?, &cache.folder().join("bin"))
    }

    fn take_from_conda_forge(&self, cache: &Cache) -> Result {
        let prefix = cache.scratch()?.join("conda");
        // `--no-deps` leaves out conda's own C library and compiler. `--quiet` would hide the errors, too.
        run_download(
            Command::new("micromamba")
                .args(["create", "--yes", "--no-deps", "--always-copy", "--prefix"])
                .arg(&prefix)
                .args(["--override-channels", "--channel", "conda-forge"])
                .arg(format!("{}>={}", self.name, self.oldest)),
        )?;

        let program = prefix.join("bin").join(self.name);
        version_of(Command::new(&program)).ok_or("the build of conda-forge doesn't run on this system")?;
        fs::rename(program, cache.folder().join("bin").join(self.name))?;
        Ok(fs::remove_dir_all(prefix)?)
    }

    /// Compiles without optimization, which is faster. These tools have little to do.
    fn compile(&self, cache: &Cache) -> Result {
        run(cargo_install(cache.folder())
            .env("CARGO_PROFILE_RELEASE_OPT_LEVEL", "0")
            .env("CARGO_PROFILE_RELEASE_LTO", "off")
            .env("CARGO_PROFILE_RELEASE_CODEGEN_UNITS", "16")
            .args(self.features)
            .arg("--locked")
            .arg(format!("{}@{}", self.name, self.version)))
    }
}
