//! The original source code of a store, before the reader edits it.
//!
//! A [`Listing`] usually belongs to a compiled store. A listing that was loaded from a file has no compiled version,
//! and is called *standalone*. Each listing is parsed once, and every edited version is checked against that parsed
//! original.

use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::data::Data;
use kvs_process::options::SafetyRule;
use kvs_process::process::Process;
use kvs_process::store::ProcessOptions;
use once_cell::race::OnceBox;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::compiled::{CompiledProcess, ProcessTypes};
use crate::assist;
use crate::check::{TypeChecker, library};
use crate::error::Result;
use crate::layout::Layout;
use crate::suggestion::Completion;
use crate::syntax::{File, FixedItem, SourceOrigin};

/// The source code of a [`Process`].
pub struct Listing {
    /// The path of the file in its repository.
    pub path: &'static str,
    /// The source of the file that contains the `impl Process`. This is the file that the reader edits.
    pub text: &'static str,
    modules: &'static [&'static str],
    /// The compiled process, if there is one.
    pub(super) compiled: Option<&'static dyn CompiledProcess>,
    original: OnceBox<Result<ParsedListing>>,
}

impl Listing {
    /// Creates the listing of the compiled process `P` with the safety rules `R`. `modules` are the sources of any
    /// other files that its handlers need, such as the file that contains `rules!`.
    pub const fn new<P, R>(path: &'static str, text: &'static str, modules: &'static [&'static str]) -> Self
    where
        P: Process<Message: Data, Timer: Data, Options: ProcessOptions + Serialize> + DeserializeOwned,
        R: SafetyRule,
    {
        Self {
            path,
            text,
            modules,
            compiled: Some(&ProcessTypes::<P, R>::NEW),
            original: OnceBox::new(),
        }
    }

    /// Creates the listing of a file that has no compiled version. The listing is never freed.
    pub(super) fn leak_standalone(path: &str, text: &str) -> &'static Self {
        let path = String::from(path).leak();
        let text = String::from(text).leak();
        Box::leak(Box::new(Self {
            path,
            text,
            modules: &[],
            compiled: None,
            original: OnceBox::new(),
        }))
    }

    /// Returns the files that the text may refer to: the interpreter's library and the listing's other modules.
    pub(super) fn dependencies(&self) -> Result<&[File]> {
        match &self.original()?.compiled {
            Some(source) => Ok(&source.dependencies),
            None => standalone_library(),
        }
    }

    /// Parses an edited version of the listing. Fails if the edit touches an item that the reader may not change.
    pub(super) fn parse_edited(&self, text: &str) -> Result<File> {
        let mut file = File::parse(text, SourceOrigin::Reader)?;
        file.is_standalone = self.compiled.is_none();
        file.expect_fixed_items_unchanged(&self.original()?.fixed)?;
        Ok(file)
    }

    /// Returns the layouts of the compiled process's state, message, timer and options types, or `None` if the listing
    /// has no compiled version.
    pub(super) fn compiled_layouts(&self) -> Result<Option<&ProcessLayouts>> {
        Ok(self.original()?.compiled.as_ref().map(|source| &source.layouts))
    }

    fn original(&self) -> Result<&ParsedListing> {
        self.original
            .get_or_init(|| Box::new(ParsedListing::new(self)))
            .as_ref()
            .map_err(Clone::clone)
    }

    /// Returns the editor's completions for the word that starts at the byte `offset` of an unfinished text.
    ///
    /// The list is empty inside a comment or a string, outside of a function, and after a value whose type is unknown.
    pub fn complete(&self, text: &str, offset: usize) -> Vec<Completion> {
        self.dependencies()
            .ok()
            .and_then(|files| assist::complete(files, text, offset))
            .unwrap_or_default()
    }
}

/// The information about a listing that is needed to check any edited version of it.
struct ParsedListing {
    /// The items that the reader may not change.
    fixed: Vec<FixedItem>,
    /// The dependencies and original types of the compiled store. `None` if the listing has no compiled version.
    compiled: Option<CompiledSource>,
}

/// The parsed dependencies and the original types of a compiled store, which are needed to type-check an edit of its
/// source.
struct CompiledSource {
    /// The interpreter's library and the listing's other modules.
    dependencies: Vec<File>,
    /// The types as they were compiled, before any edits.
    layouts: ProcessLayouts,
}

impl ParsedListing {
    fn new(listing: &Listing) -> Result<Self> {
        if listing.compiled.is_none() {
            return Ok(Self {
                fixed: File::parse(listing.text, SourceOrigin::Reader)?.fixed_items,
                compiled: None,
            });
        }

        let mut files = library()?;
        let main = File::parse(listing.text, SourceOrigin::Module)?;
        for module in listing.modules {
            files.push(File::parse(module, SourceOrigin::Module)?);
        }
        let layouts = ProcessLayouts::new(&mut new_checker(&files, &main)?)?;
        Ok(Self {
            fixed: main.fixed_items,
            compiled: Some(CompiledSource {
                dependencies: files,
                layouts,
            }),
        })
    }
}

/// The types of an `impl Process`.
#[derive(Clone)]
pub(super) struct ProcessLayouts {
    pub(super) state: Layout,
    pub(super) message: Layout,
    pub(super) timer: Layout,
    pub(super) options: Layout,
}

impl ProcessLayouts {
    pub(super) fn new(checker: &mut TypeChecker<'_>) -> Result<Self> {
        Ok(Self {
            state: checker.library_type_layout("ProcessState")?,
            message: checker.library_type_layout("ProcessMessage")?,
            timer: checker.library_type_layout("ProcessTimer")?,
            options: checker.library_type_layout("ProcessOptions")?,
        })
    }
}

/// Returns the interpreter's library for stores that have no compiled version. This is the usual library plus
/// `library/file.rs`, which has types such as `Servers` and `Label`.
pub(super) fn standalone_library() -> Result<&'static [File]> {
    static FILES: OnceBox<Vec<File>> = OnceBox::new();
    let parse = || {
        let mut files = library()?;
        files.push(File::parse(
            include_str!("../../library/file.rs"),
            SourceOrigin::Library,
        )?);
        Ok(Box::new(files))
    };
    FILES.get_or_try_init(parse).map(Vec::as_slice)
}

pub(super) fn new_checker<'a>(files: &'a [File], main: &'a File) -> Result<TypeChecker<'a>> {
    TypeChecker::new(&files.iter().chain([main]).collect::<Vec<_>>())
}
