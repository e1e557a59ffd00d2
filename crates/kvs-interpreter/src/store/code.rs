//! Type-checks the source code of a store.
//!
//! A [`Listing`] is the original source. The reader edits its text, and each edited version is checked into a
//! [`StoreCode`]. The reader may also edit the state, message and timer types, so a [`TypeMapping`] converts their
//! values for the compiled code that labels and checks them. A *standalone* listing has no compiled version.

use alloc::boxed::Box;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

use once_cell::race::OnceBox;

use super::compiled::CompiledProcess;
use super::hooks::FileHooks;
use super::mapping::TypeMapping;
use super::source::{Listing, ProcessLayouts, new_checker};
use crate::assist;
use crate::error::Result;
use crate::layout::{Layout, Projection};
use crate::program::{CheckedProgram, FunctionId, OwnLines, Tracing};
use crate::value::Value;

impl Listing {
    /// Parses and type-checks an edited version of the listing.
    ///
    /// # Errors
    ///
    /// Returns the first syntax or type error, or the first construct that the interpreter doesn't cover.
    pub fn check(&'static self, text: &str) -> Result<()> {
        StoreCode::new(self, text, OwnLines::default()).map(drop)
    }
}

/// The code that provides a store's statuses, labels and invariants: its compiled version if it has one, or else the
/// interpreted functions of its file.
pub(super) enum Describer {
    Compiled(&'static dyn CompiledProcess),
    File(Arc<FileHooks>),
}

/// A type-checked version of a listing, with everything that a server needs to run it.
pub(super) struct StoreCode {
    pub(super) listing: &'static Listing,
    pub(super) text: String,
    pub(super) describer: Describer,
    /// Whether the reader has written any code outside of function bodies, such as a constant. Such code may affect
    /// every step.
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
    /// Converts timers from the compiled type to the edited type, which is the opposite direction of `timer`. It is
    /// used for the timers that the compiled `Process::actions` returns.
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
        let file = listing.parse_edited(text)?;
        if file.is_standalone {
            FileHooks::expect_store(&file, text)?;
        }

        let is_in_function = |line| file.functions.iter().any(|function| function.encloses(line));
        let has_own_items = !own_lines.0.iter().cloned().flatten().all(is_in_function);

        let mut checker = new_checker(listing.dependencies()?, &file)?;
        checker.enable_instrumentation(own_lines, tracing);
        let edited = ProcessLayouts::new(&mut checker)?;
        let counterparts = listing.compiled_layouts()?.unwrap_or(&edited).clone();
        let describer = match listing.compiled {
            Some(compiled) => {
                // Reject the edit unless every value of the edited state type converts to the compiled state type,
                // which figures and invariants read. There is no such check for messages and timers: one that doesn't
                // convert just gets a simpler label.
                edited.state.project(&counterparts.state, Projection::Total)?;
                Describer::Compiled(compiled)
            }
            None => Describer::File(FileHooks::new(&file, &mut checker)?.into()),
        };

        Ok(Self {
            listing,
            text: text.into(),
            has_own_items,
            boot: checker.add_entry_point("boot")?,
            on_request: checker.add_entry_point("on_request")?,
            on_message: checker.add_entry_point("on_message")?,
            on_timer: checker.add_entry_point("on_timer")?,
            describer,
            state: TypeMapping::new(edited.state, &counterparts.state),
            message: TypeMapping::new(edited.message, &counterparts.message),
            action: TypeMapping::new(counterparts.timer.clone(), &edited.timer),
            timer: TypeMapping::new(edited.timer, &counterparts.timer),
            options: counterparts.options,
            request: checker.library_type_layout("Request")?,
            request_id: checker.library_type_layout("RequestId")?,
            response: checker.library_type_layout("KVSResponse")?,
            node: checker.library_type_layout("NodeId")?,
            redirect: checker.library_type_layout("RedirectTarget")?,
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
        self.state.layout.is_same(&other.state.layout)
            && self.message.layout.is_same(&other.message.layout)
            && self.timer.layout.is_same(&other.timer.layout)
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
