//! A listing, and the check of a reader's text against it.

use alloc::boxed::Box;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::Data;
use kvs_process::options::SafetyRule;
use kvs_process::process::Process;
use kvs_process::store::ProcessOptions;
use once_cell::race::OnceBox;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::compiled::{Compiled, Types};
use super::file::Description;
use super::record::Event;
use crate::assist;
use crate::check::{TypeChecker, library};
use crate::error::Result;
use crate::layout::{Layout, Projection};
use crate::program::{CheckedProgram, FunctionId, OwnLines};
use crate::suggestion::Completion;
use crate::syntax::{File, FileOrigin, FixedItem};
use crate::value::Value;

/// The source code of a [`Process`].
pub struct Listing {
    /// The path of the file in its repository.
    pub path: &'static str,
    /// The file that has `impl Process`. A reader's text replaces it.
    pub text: &'static str,
    modules: &'static [&'static str],
    /// The compiled process, if there is one.
    pub(super) twin: Option<&'static dyn Compiled>,
    original: OnceBox<Result<Original>>,
}

/// The part of the check that all texts of a listing share.
struct Original {
    /// See [`File::fixed`].
    fixed: Vec<FixedItem>,
    /// The library and the modules, and the types of the compiled process. None without one.
    twin: Option<(Vec<File>, Layouts)>,
}

impl Original {
    fn new(listing: &Listing) -> Result<Self> {
        if listing.twin.is_none() {
            return Ok(Self { fixed: File::parse(listing.text, FileOrigin::Reader)?.fixed, twin: None });
        }
        let (mut files, main) = (library()?, File::parse(listing.text, FileOrigin::Module)?);
        for module in listing.modules {
            files.push(File::parse(module, FileOrigin::Module)?);
        }
        let layouts = Layouts::new(&mut checker(&files, &main)?)?;
        Ok(Self { fixed: main.fixed, twin: Some((files, layouts)) })
    }
}

/// The types of an `impl Process`.
#[derive(Clone)]
struct Layouts {
    state: Layout,
    message: Layout,
    timer: Layout,
    options: Layout,
}

impl Layouts {
    fn new(checker: &mut TypeChecker<'_>) -> Result<Self> {
        Ok(Self {
            state: checker.layout_of("ProcessState")?,
            message: checker.layout_of("ProcessMessage")?,
            timer: checker.layout_of("ProcessTimer")?,
            options: checker.layout_of("ProcessOptions")?,
        })
    }
}

/// Returns the library of a file without a compiled twin.
pub(super) fn whole_library() -> Result<&'static [File]> {
    static FILES: OnceBox<Vec<File>> = OnceBox::new();
    let parse = || {
        let mut files = library()?;
        files.push(File::parse(include_str!("../../library/file.rs"), FileOrigin::Library)?);
        Ok(Box::new(files))
    };
    FILES.get_or_try_init(parse).map(Vec::as_slice)
}

fn checker<'a>(files: &'a [File], main: &'a File) -> Result<TypeChecker<'a>> {
    TypeChecker::new(&files.iter().chain([main]).collect::<Vec<_>>())
}

impl Listing {
    /// Describes the process `P` with the rules `R`. `modules` are the other files that its steps need, such as the one
    /// with `rules!`.
    pub const fn new<P, R>(path: &'static str, text: &'static str, modules: &'static [&'static str]) -> Self
    where
        P: Process<Message: Data, Timer: Data, Options: ProcessOptions + Serialize> + DeserializeOwned,
        R: SafetyRule,
    {
        Self { path, text, modules, twin: Some(&Types::<P, R>::NEW), original: OnceBox::new() }
    }

    /// Describes a file without a compiled twin. It is never freed.
    pub(super) fn of_file(path: &str, text: &str) -> &'static Self {
        let [path, text] = [path, text].map(|text| &*String::from(text).leak());
        Box::leak(Self { path, text, modules: &[], twin: None, original: OnceBox::new() }.into())
    }

    /// Returns the library and the modules.
    fn files(&self) -> Result<&[File]> {
        match &self.original()?.twin {
            Some((files, _)) => Ok(files),
            None => whole_library(),
        }
    }

    /// Checks the syntax, the names and the types of a changed text.
    ///
    /// # Errors
    ///
    /// Returns the first mistake, or the first part that the interpreter doesn't cover.
    pub fn check(&'static self, text: &str) -> Result<()> {
        Code::new(self, text, OwnLines::default()).map(drop)
    }

    fn original(&self) -> Result<&Original> {
        self.original.get_or_init(|| Box::new(Original::new(self))).as_ref().map_err(Clone::clone)
    }

    /// Returns the names that can stand at the byte `offset` of an unfinished text, where a word begins.
    ///
    /// There are none in a comment or a string, outside of a function, or after a value whose type is unknown.
    pub fn complete(&self, text: &str, offset: usize) -> Vec<Completion> {
        self.files().ok().and_then(|files| assist::complete(files, text, offset)).unwrap_or_default()
    }
}

/// One of the reader's types with its compiled counterpart. Without a twin, it is its own counterpart.
pub(super) struct Mirrored {
    pub(super) own: Layout,
    /// The [projection](Layout::project) onto the counterpart. None if the two have nothing in common.
    pub(super) shown: Option<Layout>,
    /// Whether the reader has left the type as it is, so that both have one encoding.
    pub(super) is_unchanged: bool,
}

impl Mirrored {
    fn new(own: Layout, counterpart: &Layout) -> Self {
        Self { shown: own.project(counterpart, Projection::Partial).ok(), is_unchanged: own.is_same(counterpart), own }
    }
}

/// The source of statuses, labels and invariants.
pub(super) enum Describer {
    Twin(&'static dyn Compiled),
    File(Arc<Description>),
}

/// A checked text, with all that its servers need of it.
pub(super) struct Code {
    pub(super) listing: &'static Listing,
    pub(super) text: String,
    pub(super) describer: Describer,
    /// Whether an own line is outside the bodies of all functions, so that it may affect any step.
    pub(super) has_own_items: bool,
    boot: FunctionId,
    on_request: FunctionId,
    on_message: FunctionId,
    on_timer: FunctionId,
    pub(super) state: Mirrored,
    pub(super) message: Mirrored,
    pub(super) timer: Mirrored,
    /// The compiled timer, and its projection onto the edited one: the compiled process offers the actions.
    pub(super) action: Mirrored,
    pub(super) options: Layout,
    pub(super) request: Layout,
    pub(super) request_id: Layout,
    pub(super) response: Layout,
    pub(super) node: Layout,
    pub(super) redirect: Layout,
    pub(super) program: CheckedProgram,
    traced: OnceBox<Option<CheckedProgram>>,
}

impl Code {
    pub(super) fn new(listing: &'static Listing, text: &str, own_lines: OwnLines) -> Result<Self> {
        let files = listing.files()?;
        Self::checked(listing, text, own_lines, false).map_err(|error| assist::with_advice(files, text, error))
    }

    fn checked(listing: &'static Listing, text: &str, own_lines: OwnLines, is_traced: bool) -> Result<Self> {
        let mut file = File::parse(text, FileOrigin::Reader)?;
        file.is_standalone = listing.twin.is_none();
        let original = listing.original()?;
        file.expect_fixed(&original.fixed)?;
        if file.is_standalone {
            Description::expect_store(&file, text)?;
        }
        let has_own_items =
            own_lines.0.iter().cloned().flatten().any(|line| !file.functions.iter().any(|it| it.encloses(line)));
        let mut edited = checker(listing.files()?, &file)?;
        edited.observe(own_lines, is_traced);
        let own = Layouts::new(&mut edited)?;
        let shown = original.twin.as_ref().map_or_else(|| own.clone(), |(_, layouts)| layouts.clone());
        let describer = match listing.twin {
            // Unlike a message, each state must have a counterpart.
            Some(twin) => own.state.project(&shown.state, Projection::Total).map(|_| Describer::Twin(twin))?,
            None => Describer::File(Description::new(&file, &mut edited)?.into()),
        };
        Ok(Self {
            listing,
            text: text.into(),
            has_own_items,
            boot: edited.entry("boot")?,
            on_request: edited.entry("on_request")?,
            on_message: edited.entry("on_message")?,
            on_timer: edited.entry("on_timer")?,
            describer,
            state: Mirrored::new(own.state, &shown.state),
            message: Mirrored::new(own.message, &shown.message),
            action: Mirrored::new(shown.timer.clone(), &own.timer),
            timer: Mirrored::new(own.timer, &shown.timer),
            options: shown.options,
            request: edited.layout_of("Request")?,
            request_id: edited.layout_of("RequestId")?,
            response: edited.layout_of("KVSResponse")?,
            node: edited.layout_of("NodeId")?,
            redirect: edited.layout_of("RedirectTarget")?,
            program: edited.finish()?,
            traced: OnceBox::new(),
        })
    }

    /// Returns the program with probes. Its functions have the same numbers.
    pub(super) fn traced(&self) -> Option<&CheckedProgram> {
        let traced = self.traced.get_or_init(|| {
            let code = Self::checked(self.listing, &self.text, self.program.own_lines.clone(), true);
            Box::new(code.ok().map(|code| code.program))
        });
        traced.as_ref()
    }

    /// Returns the function that takes a step, and its arguments.
    pub(super) fn handler(&self, state: &Value, event: &Event) -> (FunctionId, Vec<Value>) {
        match event.clone() {
            Event::Boot => (self.boot, Vec::new()),
            Event::Request(request) => (self.on_request, vec![state.clone(), request]),
            Event::Message { from, message } => (self.on_message, vec![state.clone(), from, message]),
            Event::Timer(timer) => (self.on_timer, vec![state.clone(), timer]),
        }
    }

    pub(super) fn has_types_of(&self, other: &Self) -> bool {
        self.state.own.is_same(&other.state.own)
            && self.message.own.is_same(&other.message.own)
            && self.timer.own.is_same(&other.timer.own)
    }
}

impl PartialEq for Code {
    fn eq(&self, other: &Self) -> bool {
        self.text == other.text && self.program.own_lines == other.program.own_lines
    }
}
