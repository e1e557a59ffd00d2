//! A listing, and the check of a reader's text against it.

use alloc::vec::Vec;

use kvs_process::data::Data;
use kvs_process::process::Process;
use kvs_process::rules::SafetyRule;
use kvs_process::zoo::ProcessOptions;
use once_cell::race::OnceBox;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::compiled::{Compiled, Types};
use crate::assist::{self, Completion};
use crate::check::{Checker, library};
use crate::error::{Position, Result};
use crate::layout::Layout;
use crate::program::{FunctionId, Program};
use crate::syntax::{File, Origin};

/// The source code of a compiled [`Process`].
pub struct Listing {
    /// The path of the file in its repository.
    pub path: &'static str,
    /// The file that has `impl Process`. A reader's text replaces it.
    pub text: &'static str,
    modules: &'static [&'static str],
    /// The parsed library and modules, which the editor needs at each key.
    other_files: OnceBox<Vec<File>>,
    pub(super) compiled: &'static dyn Compiled,
}

impl Listing {
    /// Describes the process `P` with the rules `R`. `modules` are the other files that its steps need, such as the one
    /// with `rules!`.
    pub const fn new<P, R>(path: &'static str, text: &'static str, modules: &'static [&'static str]) -> Self
    where
        P: Process<Message: Data, Timer: Data, Options: ProcessOptions + Serialize> + DeserializeOwned,
        R: SafetyRule,
    {
        Self { path, text, modules, other_files: OnceBox::new(), compiled: &Types::<P, R>::NEW }
    }

    /// Checks the syntax, the names and the types of a changed text.
    ///
    /// # Errors
    ///
    /// Returns the first mistake, or the first part that the interpreter doesn't cover.
    pub fn check(&self, text: &str) -> Result<()> {
        Code::new(self, text).map(drop)
    }

    /// Returns the names that can stand at the byte `offset` of an unfinished text, where a word begins.
    ///
    /// There are none in a comment or a string, outside of a function, or after a value whose type is unknown.
    pub fn complete(&self, text: &str, offset: usize) -> Vec<Completion> {
        self.other_files().ok().and_then(|files| assist::complete(files, text, offset)).unwrap_or_default()
    }

    fn other_files(&self) -> Result<&[File]> {
        let files = self.other_files.get_or_try_init(|| -> Result<_> {
            let mut files = library()?;
            for module in self.modules {
                files.push(File::parse(module, Origin::Module)?);
            }
            Ok(files.into())
        })?;
        Ok(files)
    }
}

/// One of the reader's types that has a compiled counterpart.
pub(super) struct Mirrored {
    pub(super) own: Layout,
    /// The [projection](Layout::project) onto the counterpart. None if the two have nothing in common.
    pub(super) shown: Option<Layout>,
}

/// A checked text, with all that its servers need of it.
pub(super) struct Code {
    pub(super) compiled: &'static dyn Compiled,
    pub(super) boot: FunctionId,
    pub(super) on_request: FunctionId,
    pub(super) on_message: FunctionId,
    pub(super) on_timer: FunctionId,
    pub(super) state: Mirrored,
    pub(super) message: Mirrored,
    pub(super) timer: Mirrored,
    /// The compiled timer, and its projection onto the edited one: the compiled process offers the actions.
    pub(super) action: Mirrored,
    pub(super) options: Layout,
    pub(super) request: Layout,
    pub(super) request_id: Layout,
    pub(super) response: Layout,
    pub(super) program: Program,
}

impl Code {
    pub(super) fn new(listing: &Listing, text: &str) -> Result<Self> {
        let files = listing.other_files()?;
        Self::checked(listing, files, text).map_err(|mut error| {
            error.message += &assist::advice(files, text, &error).unwrap_or_default();
            error.or_at(Position::START)
        })
    }

    fn checked(listing: &Listing, files: &[File], text: &str) -> Result<Self> {
        let (edited, original) = (File::parse(text, Origin::Reader)?, File::parse(listing.text, Origin::Module)?);
        if let Some((at, _)) = edited.compiled.iter().find(|(_, own)| original.compiled.iter().all(|it| it.1 != *own)) {
            return Err(at.not_covered("a new `impl` of a trait, or a change to what describes or checks a server"));
        }
        let with = |main| Checker::new(&files.iter().chain([main]).collect::<Vec<_>>());
        let (mut edited, mut original) = (with(&edited)?, with(&original)?);
        let state = edited.layout_of("ProcessState")?;
        let shown = Some(state.project(&original.layout_of("ProcessState")?, true)?);
        Ok(Self {
            compiled: listing.compiled,
            boot: edited.entry("boot")?,
            on_request: edited.entry("on_request")?,
            on_message: edited.entry("on_message")?,
            on_timer: edited.entry("on_timer")?,
            state: Mirrored { own: state, shown },
            message: mirror("ProcessMessage", &mut edited, &mut original)?,
            timer: mirror("ProcessTimer", &mut edited, &mut original)?,
            action: mirror("ProcessTimer", &mut original, &mut edited)?,
            options: original.layout_of("ProcessOptions")?,
            request: edited.layout_of("Request")?,
            request_id: edited.layout_of("RequestId")?,
            response: edited.layout_of("KVSResponse")?,
            program: edited.finish()?,
        })
    }
}

fn mirror(name: &str, from: &mut Checker<'_>, onto: &mut Checker<'_>) -> Result<Mirrored> {
    let own = from.layout_of(name)?;
    Ok(Mirrored { shown: own.project(&onto.layout_of(name)?, false).ok(), own })
}
