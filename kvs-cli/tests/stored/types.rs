//! The types in a node's files don't change without a new version of the data folder.
//!
//! postcard encodes fields and variants by their position. After a variant is removed, old files still decode, but mean
//! something else, and a sample shows that only if it has a later variant. So this test compares the definitions.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use quote::ToTokens;
use syn::visit::Visit;
use syn::{Attribute, Fields, Item};

use super::current_version;
use crate::servers::{Result, read_tree};

/// The types that are written to files, or into the byte strings of other types. A name stands for all types that have
/// it, such as the `Record` of each store.
const ROOTS: [&str; 22] = [
    // The file `seen`.
    "Lineages",
    // Journals.
    "Checkpoint",
    "Durable",
    "Record",
    "Registers",
    "Timestamp",
    // State machines.
    "KVStoreState",
    "KeyValue",
    "Records",
    // Values that merge.
    "Causal",
    "DomPair",
    "LastWriteWins",
    "LwwWrapper",
    "SetUnion",
    "Siblings",
    "UpDownCounter",
    // Storage engines, and the file `synced`.
    "BatchEffect",
    "FileLine",
    "LedgerEntry",
    "Manifest",
    "RawEntry",
    "TableIndex",
];

/// A type, reduced to what its encoding depends on.
#[derive(Default)]
struct Definition {
    text: String,
    /// The names of the types in its fields.
    mentions: Vec<String>,
}

impl Visit<'_> for Definition {
    fn visit_path_segment(&mut self, segment: &syn::PathSegment) {
        self.mentions.push(segment.ident.to_string());
        syn::visit::visit_path_segment(self, segment);
    }
}

impl Definition {
    /// Returns the name and the definition of an alias, or of a type that can be decoded.
    fn from_item(item: &Item) -> Option<(String, Self)> {
        let mut definition = Self::default();
        let name = match item {
            Item::Type(alias) => {
                definition.text = format!(" = {}", tokens(&alias.ty));
                definition.visit_type(&alias.ty);
                &alias.ident
            }
            Item::Struct(item) if derives_deserialize(&item.attrs) => {
                definition.text = serde_attributes(&item.attrs);
                definition.add_fields(&item.fields);
                definition.visit_generics(&item.generics);
                &item.ident
            }
            Item::Enum(item) if derives_deserialize(&item.attrs) => {
                definition.text = serde_attributes(&item.attrs);
                for variant in &item.variants {
                    definition.text += &format!("\n  {}{}", variant.ident, serde_attributes(&variant.attrs));
                    definition.add_fields(&variant.fields);
                }
                &item.ident
            }
            _ => return None,
        };
        Some((name.to_string(), definition))
    }

    fn add_fields(&mut self, fields: &Fields) {
        for field in fields {
            let attributes = serde_attributes(&field.attrs);
            if attributes.contains("(skip)") {
                continue;
            }
            let name = field.ident.as_ref().map_or("_".into(), ToString::to_string);
            self.text += &format!("\n    {name}: {}{attributes}", tokens(&field.ty));
            self.visit_type(&field.ty);
        }
    }
}

fn tokens(syntax: &impl ToTokens) -> String {
    syntax.to_token_stream().to_string().replace(' ', "")
}

fn derives_deserialize(attributes: &[Attribute]) -> bool {
    let mut derives = attributes
        .iter()
        .filter(|attribute| attribute.path().is_ident("derive"));
    derives.any(|derive| tokens(derive).contains("Deserialize"))
}

fn serde_attributes(attributes: &[Attribute]) -> String {
    let attributes = attributes.iter().filter(|attribute| attribute.path().is_ident("serde"));
    attributes.map(|attribute| format!(" {}", tokens(attribute))).collect()
}

/// Returns the definitions in the crates of the built-in stores, and those of lineages, by name.
fn all_definitions(repository: &Path) -> Result<BTreeMap<String, Vec<Definition>>> {
    let mut files = read_tree(&repository.join("kvs-core/src"))?;
    files.extend(read_tree(&repository.join("crates/kvs-process/src"))?);
    let lineage = repository.join("kvs-cli/src/lineage.rs");
    files.insert(lineage.clone(), fs::read(lineage)?);
    files.retain(|path, _| path.extension().is_some_and(|extension| extension == "rs"));
    files.retain(|path, _| !path.parent().is_some_and(|folder| folder.ends_with("tests")));

    let mut definitions = BTreeMap::<String, Vec<Definition>>::new();
    for source in files.values() {
        let file = syn::parse_file(str::from_utf8(source)?)?;
        for (name, definition) in file.items.iter().filter_map(Definition::from_item) {
            definitions.entry(name).or_default().push(definition);
        }
    }
    Ok(definitions)
}

/// Lists the roots and all types that they contain.
fn stored_types(repository: &Path) -> Result<String> {
    let mut definitions = all_definitions(repository)?;
    for root in ROOTS {
        assert!(definitions.contains_key(root), "there is no type {root}");
    }

    let mut texts = BTreeSet::new();
    let mut names = ROOTS.map(String::from).to_vec();
    while let Some(name) = names.pop() {
        for definition in definitions.remove(&name).unwrap_or_default() {
            texts.insert(format!("{name}{}\n", definition.text));
            names.extend(definition.mentions);
        }
    }
    Ok(texts.into_iter().collect())
}

#[test]
fn the_types_in_files_are_those_of_the_current_version() -> Result<()> {
    let repository = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let found = stored_types(&repository)?;
    let found_path = Path::new(env!("CARGO_TARGET_TMPDIR")).join("types.txt");
    fs::write(&found_path, &found)?;

    let frozen_path = format!("tests/stored/data-{}/types.txt", current_version()?);
    let frozen = fs::read_to_string(repository.join(&frozen_path)).map_err(|why| format!("{frozen_path}: {why}"))?;

    assert!(
        found == frozen,
        "{} differs from {frozen_path}. Unless only names have changed, the data folder needs a new version: see \
         kvs-cli/src/data_folder/node_record.rs",
        found_path.display()
    );
    Ok(())
}
