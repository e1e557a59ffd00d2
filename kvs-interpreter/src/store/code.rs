//! Type-checks the source code of a store.
//!
//! A [`Listing`] is the original source. The reader edits its text, and each edited version is checked into a
//! [`StoreCode`]. The reader may also edit the state, message and timer types, so a [`TypeMapping`] converts their
//! values for the compiled code that labels and checks them. A *standalone* listing has no compiled version.

use alloc::borrow::Cow;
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

use super::compiled::{CompiledProcess, ProcessTypes};
use super::file::FileHooks;
use crate::assist;
use crate::check::{TypeChecker, library};
use crate::error::Result;
use crate::fuel::Fuel;
use crate::layout::{Layout, Projection};
use crate::program::{CheckedProgram, FunctionId, OwnLines, Tracing};
use crate::suggestion::Completion;
use crate::syntax::{File, FixedItem, SourceOrigin};
use crate::value::Value;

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
        Box::leak(
            Self {
                path,
                text,
                modules: &[],
                compiled: None,
                original: OnceBox::new(),
            }
            .into(),
        )
    }

    /// Returns the files that the text may refer to: the interpreter's library and the listing's other modules.
    fn dependencies(&self) -> Result<&[File]> {
        match &self.original()?.compiled {
            Some(source) => Ok(&source.dependencies),
            None => standalone_library(),
        }
    }

    /// Parses and type-checks an edited version of the listing.
    ///
    /// # Errors
    ///
    /// Returns the first syntax or type error, or the first construct that the interpreter doesn't cover.
    pub fn check(&'static self, text: &str) -> Result<()> {
        StoreCode::new(self, text, OwnLines::default()).map(drop)
    }

    fn original(&self) -> Result<&ParsedListing> {
        self.original
            .get_or_init(|| Box::new(ParsedListing::new(self)))
            .as_ref()
            .map_err(Clone::clone)
    }

    /// Returns the editor's completions for the word that starts at the byte `offset` of an unfinished text.
    ///
    /// There are none in a comment or a string, outside of a function, or after a value whose type is unknown.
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
    /// `None` for a standalone listing.
    compiled: Option<CompiledSource>,
}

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
                fixed: File::parse(listing.text, SourceOrigin::Reader)?.fixed,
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
            fixed: main.fixed,
            compiled: Some(CompiledSource {
                dependencies: files,
                layouts,
            }),
        })
    }
}

/// The types of an `impl Process`.
#[derive(Clone)]
struct ProcessLayouts {
    state: Layout,
    message: Layout,
    timer: Layout,
    options: Layout,
}

impl ProcessLayouts {
    fn new(checker: &mut TypeChecker<'_>) -> Result<Self> {
        Ok(Self {
            state: checker.layout_of("ProcessState")?,
            message: checker.layout_of("ProcessMessage")?,
            timer: checker.layout_of("ProcessTimer")?,
            options: checker.layout_of("ProcessOptions")?,
        })
    }
}

/// Returns the library for standalone files. It also covers the API for composing and describing a store.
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

fn new_checker<'a>(files: &'a [File], main: &'a File) -> Result<TypeChecker<'a>> {
    TypeChecker::new(&files.iter().chain([main]).collect::<Vec<_>>())
}

/// Converts values between the edited and the compiled version of a type. A standalone file's types map to themselves.
pub(super) struct TypeMapping {
    /// The type to convert from.
    pub(super) own: Layout,
    /// Encodes a value as the other version of the type, its *counterpart*. `None` if the two are incompatible.
    projection: Option<Layout>,
    /// Whether both versions are identical, so that no conversion is needed.
    is_unchanged: bool,
}

impl TypeMapping {
    fn new(own: Layout, counterpart: &Layout) -> Self {
        let projection = own.project(counterpart, Projection::Partial).ok();
        let is_unchanged = own.is_same(counterpart);
        Self {
            own,
            projection,
            is_unchanged,
        }
    }

    /// Encodes `value` as the counterpart type, if that can represent it. `bytes` must be the value's own encoding.
    pub(super) fn encode_for_counterpart<'a>(&self, value: &Value, bytes: &'a [u8]) -> Option<Cow<'a, [u8]>> {
        if self.is_unchanged {
            return Some(bytes.into());
        }
        let projection = self.projection.as_ref()?;
        projection.encode(value, &mut Fuel::full()).ok().map(Cow::Owned)
    }
}

/// The source of statuses, labels and invariants.
pub(super) enum Describer {
    Compiled(&'static dyn CompiledProcess),
    File(Arc<FileHooks>),
}

/// A type-checked version of a listing, with everything that a server needs to run it.
pub(super) struct StoreCode {
    pub(super) listing: &'static Listing,
    pub(super) text: String,
    pub(super) describer: Describer,
    /// Whether the reader has written a line outside of function bodies, such as a constant. It may affect any step.
    pub(super) has_own_items: bool,

    // The event handlers.
    boot: FunctionId,
    on_request: FunctionId,
    on_message: FunctionId,
    on_timer: FunctionId,

    // The types of the values that pass between the interpreter and the simulator.
    pub(super) state: TypeMapping,
    pub(super) message: TypeMapping,
    pub(super) timer: TypeMapping,
    /// The reverse of `timer`. It converts the timers that the compiled [`Process::actions`] returns.
    pub(super) action: TypeMapping,
    pub(super) options: Layout,
    pub(super) request: Layout,
    pub(super) request_id: Layout,
    pub(super) response: Layout,
    pub(super) node: Layout,
    pub(super) redirect: Layout,

    pub(super) program: CheckedProgram,
    traced: OnceBox<Option<CheckedProgram>>,
}

impl StoreCode {
    pub(super) fn new(listing: &'static Listing, text: &str, own_lines: OwnLines) -> Result<Self> {
        let files = listing.dependencies()?;
        Self::type_check(listing, text, own_lines, Tracing::Off)
            .map_err(|error| assist::with_advice(files, text, error))
    }

    fn type_check(listing: &'static Listing, text: &str, own_lines: OwnLines, tracing: Tracing) -> Result<Self> {
        let mut file = File::parse(text, SourceOrigin::Reader)?;
        file.is_standalone = listing.compiled.is_none();
        let original = listing.original()?;
        file.expect_fixed(&original.fixed)?;
        if file.is_standalone {
            FileHooks::expect_store(&file, text)?;
        }

        let is_in_function = |line| file.functions.iter().any(|function| function.encloses(line));
        let has_own_items = !own_lines.0.iter().cloned().flatten().all(is_in_function);

        let mut checker = new_checker(listing.dependencies()?, &file)?;
        checker.observe(own_lines, tracing == Tracing::On);
        let own = ProcessLayouts::new(&mut checker)?;
        let counterparts = original
            .compiled
            .as_ref()
            .map_or(&own, |source| &source.layouts)
            .clone();
        let describer = match listing.compiled {
            Some(compiled) => {
                // The compiled code has to inspect every state, whereas a message can do without its label.
                own.state.project(&counterparts.state, Projection::Total)?;
                Describer::Compiled(compiled)
            }
            None => Describer::File(FileHooks::new(&file, &mut checker)?.into()),
        };

        Ok(Self {
            listing,
            text: text.into(),
            has_own_items,
            boot: checker.entry("boot")?,
            on_request: checker.entry("on_request")?,
            on_message: checker.entry("on_message")?,
            on_timer: checker.entry("on_timer")?,
            describer,
            state: TypeMapping::new(own.state, &counterparts.state),
            message: TypeMapping::new(own.message, &counterparts.message),
            action: TypeMapping::new(counterparts.timer.clone(), &own.timer),
            timer: TypeMapping::new(own.timer, &counterparts.timer),
            options: counterparts.options,
            request: checker.layout_of("Request")?,
            request_id: checker.layout_of("RequestId")?,
            response: checker.layout_of("KVSResponse")?,
            node: checker.layout_of("NodeId")?,
            redirect: checker.layout_of("RedirectTarget")?,
            program: checker.finish()?,
            traced: OnceBox::new(),
        })
    }

    /// Returns a version of the program that records the values of expressions, building it on first use. Function IDs
    /// are the same in both versions.
    pub(super) fn traced(&self) -> Option<&CheckedProgram> {
        let traced = self.traced.get_or_init(|| {
            let code = Self::type_check(self.listing, &self.text, self.program.own_lines.clone(), Tracing::On);
            Box::new(code.ok().map(|code| code.program))
        });
        traced.as_ref()
    }

    /// Returns the function that handles `event`, and its arguments. The function returns the new state.
    pub(super) fn handler(&self, state: &Value, event: &ServerEvent) -> (FunctionId, Vec<Value>) {
        match event.clone() {
            ServerEvent::Boot => (self.boot, Vec::new()),
            ServerEvent::Request(request) => (self.on_request, vec![state.clone(), request]),
            ServerEvent::Message { from, message } => (self.on_message, vec![state.clone(), from, message]),
            ServerEvent::Timer(timer) => (self.on_timer, vec![state.clone(), timer]),
        }
    }

    pub(super) fn has_same_types(&self, other: &Self) -> bool {
        self.state.own.is_same(&other.state.own)
            && self.message.own.is_same(&other.message.own)
            && self.timer.own.is_same(&other.timer.own)
    }
}

impl PartialEq for StoreCode {
    fn eq(&self, other: &Self) -> bool {
        self.text == other.text && self.program.own_lines == other.program.own_lines
    }
}

/// An event that makes a server take a step, with its data as interpreted values.
#[derive(Clone)]
pub(super) enum ServerEvent {
    Boot,
    Request(Value),
    Message { from: Value, message: Value },
    Timer(Value),
}
