//! Reads the source of a crate, and finds cycles between the modules of one parent.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use proc_macro2::{TokenStream, TokenTree};
use syn::visit::{self, Visit};
use syn::{Expr, ExprLit, ItemMod, ItemUse, Lit, Meta, MetaNameValue, UseTree};

/// A path such as `["kvs_core", "consensus", "raft"]`.
type Names = Vec<String>;

/// For a module and a sibling that it depends on, the names that it uses.
type Edges = BTreeMap<(Names, Names), BTreeSet<String>>;

/// The modules of a crate, with their imports and the paths that they use.
#[derive(Default)]
pub(super) struct Crate {
    /// The folder with the submodules of the module that is being read.
    folder: PathBuf,
    /// The file that is being read.
    file: PathBuf,
    /// The module that is being read.
    here: Names,
    modules: BTreeSet<Names>,
    /// For each `use`, the module with the name that it gets, and the path as written.
    imports: BTreeMap<Names, Names>,
    /// Each path as written, with its module.
    paths: BTreeSet<(Names, Names)>,
}

impl Crate {
    pub(super) fn new(name: &str, folder: &Path) -> Self {
        Self {
            folder: folder.into(),
            here: vec![name.into()],
            ..Self::default()
        }
    }

    pub(super) fn read(&mut self, file: &Path) {
        let text = fs::read_to_string(file).unwrap_or_else(|error| panic!("{}: {error}", file.display()));
        let outer = std::mem::replace(&mut self.file, file.into());
        self.visit_file(&syn::parse_file(&text).unwrap());
        self.file = outer;
    }

    fn add_import(&mut self, path: &[String], tree: &UseTree) {
        let (name, path) = match tree {
            UseTree::Path(tree) => return self.add_import(&joined(path, &tree.ident), &tree.tree),
            UseTree::Group(group) => return group.items.iter().for_each(|tree| self.add_import(path, tree)),
            UseTree::Name(tree) if tree.ident == "self" => (path[path.len() - 1].clone(), path.to_vec()),
            UseTree::Name(tree) => (tree.ident.to_string(), joined(path, &tree.ident)),
            UseTree::Rename(tree) => (tree.rename.to_string(), joined(path, &tree.ident)),
            UseTree::Glob(_) => ("*".into(), path.to_vec()),
        };
        self.paths.insert((self.here.clone(), path.clone()));
        self.imports.insert(joined(&self.here, &name), path);
    }

    /// Returns the module in which the search for what `module` calls `path` ends. It follows imports, so that is the
    /// module with the definition, or with the import from another crate.
    fn resolve(&self, module: &[String], path: &[String]) -> Names {
        let Some((first, rest)) = path.split_first() else {
            return module.to_vec();
        };
        let inner = joined(module, first);
        match (first.as_str(), self.imports.get(&inner)) {
            ("crate", _) => self.resolve(&module[..1], rest),
            ("super", _) => self.resolve(&module[..module.len() - 1], rest),
            ("self", _) => self.resolve(module, rest),
            _ if self.modules.contains(&inner) => self.resolve(&inner, rest),
            (_, Some(origin)) if origin[0] != *first => self.resolve(module, &[origin, rest].concat()),
            _ => module.to_vec(),
        }
    }

    /// Returns the dependencies between sibling modules that are part of a cycle, each with the names that cause it.
    pub(super) fn cycles(&self) -> Vec<String> {
        let mut edges = Edges::new();
        for (user, path) in &self.paths {
            if let Some(edge) = siblings_above(user, &self.resolve(user, path)) {
                edges.entry(edge).or_default().extend(path.last().cloned());
            }
        }

        let mut cycles = Vec::new();
        for ((from, to), names) in &edges {
            if reaches(&edges, to, from) {
                cycles.push(format!("{} -> {}: {names:?}", from.join("::"), to.join("::")));
            }
        }
        cycles
    }
}

impl Visit<'_> for Crate {
    fn visit_item_mod(&mut self, module: &ItemMod) {
        let is_for_tests = |meta: &Meta| matches!(meta, Meta::List(list) if list.tokens.to_string() == "test");
        if module.attrs.iter().any(|attribute| is_for_tests(&attribute.meta)) {
            return;
        }
        self.here.push(module.ident.to_string());
        self.modules.insert(self.here.clone());
        let given = module.attrs.iter().find(|attribute| attribute.path().is_ident("path"));
        let path = match given.map(|attribute| &attribute.meta) {
            Some(Meta::NameValue(MetaNameValue {
                value: Expr::Lit(ExprLit {
                    lit: Lit::Str(path), ..
                }),
                ..
            })) => self.file.with_file_name(path.value()),
            _ => self.folder.join(module.ident.to_string()),
        };
        let outer = std::mem::replace(&mut self.folder, path.clone());
        match &module.content {
            Some(_) => visit::visit_item_mod(self, module),
            None if path.with_extension("rs").exists() => self.read(&path.with_extension("rs")),
            None => self.read(&path.join("mod.rs")),
        }
        self.folder = outer;
        self.here.pop();
    }

    fn visit_item_use(&mut self, item: &ItemUse) {
        self.add_import(&[], &item.tree);
    }

    fn visit_path(&mut self, path: &syn::Path) {
        self.paths.insert((
            self.here.clone(),
            path.segments.iter().map(|part| part.ident.to_string()).collect(),
        ));
        visit::visit_path(self, path);
    }

    /// Finds the paths in macros and attributes, whose arguments `syn` doesn't parse.
    fn visit_token_stream(&mut self, tokens: &TokenStream) {
        let mut path = Names::new();
        let mut colons = 0;
        for token in tokens.clone() {
            match token {
                TokenTree::Punct(sign) if sign.as_char() == ':' => colons += 1,
                TokenTree::Ident(name) => {
                    path = joined(if colons == 2 { &path } else { &[] }, &name);
                    self.paths.insert((self.here.clone(), path.clone()));
                    colons = 0;
                }
                TokenTree::Group(group) => self.visit_token_stream(&group.stream()),
                _ => path.clear(),
            }
        }
    }
}

fn joined(path: &[String], name: &impl ToString) -> Names {
    [path, &[name.to_string()]].concat()
}

/// Returns the two siblings that are or contain these modules, unless one of the modules contains the other.
fn siblings_above(one: &[String], other: &[String]) -> Option<(Names, Names)> {
    let depth = one.iter().zip(other).position(|(left, right)| left != right)?;
    Some((one[..=depth].to_vec(), other[..=depth].to_vec()))
}

/// Whether the edges lead from one module to another.
fn reaches(edges: &Edges, from: &Names, to: &Names) -> bool {
    let mut seen = BTreeSet::new();
    let mut open = vec![from];
    while let Some(module) = open.pop() {
        if seen.insert(module) {
            let outgoing = edges.keys().filter(|(user, _)| user == module);
            open.extend(outgoing.map(|(_, used)| used));
        }
    }
    seen.contains(to)
}
