//! Checks that the modules of each crate of the workspace don't depend on each other in a cycle.
//!
//! The test compares the modules that have the same parent, each with everything below it. It follows re-exports,
//! except those with `*`. A module and its parent may use each other, and modules of tests may use anything.

mod graph;

use std::path::Path;
use std::process::Command;

use serde::Deserialize;
use syn::visit::Visit;

use self::graph::Crate;

/// The output of `cargo metadata`.
#[derive(Deserialize)]
struct Metadata {
    packages: Vec<Package>,
}

#[derive(Deserialize)]
struct Package {
    targets: Vec<Target>,
}

#[derive(Deserialize)]
struct Target {
    name: String,
    kind: Vec<String>,
    src_path: String,
}

impl Target {
    fn is_production_code(&self) -> bool {
        !self
            .kind
            .iter()
            .any(|kind| matches!(kind.as_str(), "test" | "example" | "bench"))
    }

    fn cycles(&self) -> Vec<String> {
        let root = Path::new(&self.src_path);
        let mut krate = Crate::new(&self.name, root.parent().unwrap());
        krate.read(root);
        krate.cycles()
    }
}

fn production_targets() -> Vec<Target> {
    let arguments = ["metadata", "--no-deps", "--format-version=1"];
    let output = Command::new(env!("CARGO")).args(arguments).output().unwrap();
    let metadata: Metadata = serde_json::from_slice(&output.stdout).unwrap();

    let targets = metadata.packages.into_iter().flat_map(|package| package.targets);
    targets.filter(Target::is_production_code).collect()
}

#[test]
fn no_modules_depend_on_each_other_in_a_cycle() {
    let targets = production_targets();
    assert!(!targets.is_empty(), "cargo lists no crate");

    let cycles: Vec<String> = targets.iter().flat_map(Target::cycles).collect();

    assert!(cycles.is_empty(), "these dependencies form a cycle: {cycles:#?}");
}

#[test]
fn cycles_are_found_through_imports_paths_macros_and_reexports() {
    let source = "
        pub use c::C as Renamed;
        mod a { use crate::{b::{self}, outside::Item}; }
        mod b { fn f(_: super::Renamed) {} }
        mod c { pub struct C; fn f() { println!(\"{}\", (crate::d::D)); } }
        mod d { pub struct D; mod inner { use super::super::a::*; } }
        mod outside { #[cfg(test)] mod tests { use crate::a; } }";
    let mut krate = Crate::new("x", Path::new(""));

    krate.visit_file(&syn::parse_file(source).unwrap());

    assert_eq!(
        krate.cycles(),
        [
            r#"x::a -> x::b: {"b"}"#,
            r#"x::b -> x::c: {"Renamed"}"#,
            r#"x::c -> x::d: {"D", "d"}"#,
            r#"x::d -> x::a: {"a"}"#,
        ]
    );
}

#[test]
fn cycles_are_found_at_any_depth() {
    let source = "
        mod a {
            pub struct A;
            mod b { pub struct B; use super::{A, c::C}; }
            mod c { pub struct C; use super::b::B; }
        }";
    let mut krate = Crate::new("x", Path::new(""));

    krate.visit_file(&syn::parse_file(source).unwrap());

    assert_eq!(
        krate.cycles(),
        [r#"x::a::b -> x::a::c: {"C"}"#, r#"x::a::c -> x::a::b: {"B"}"#]
    );
}
