//! The part of the [`TypeChecker`] that lists the names that are valid at some point of a function, for completions and
//! for "did you mean" suggestions.
//!
//! Variables, fields and types are simply enumerated. Each function goes through the same lookup as a real call, so a
//! method is offered only if the receiver has it and its bounds may hold. Names that exist only in the interpreter's
//! library, and not in real Rust, are left out.

use alloc::string::{String, ToString};
use alloc::vec::Vec;
use core::mem::take;

use super::call::{Callee, CalleeKind};
use super::items::ItemRef;
use super::lookup::Namespace;
use super::method::{LookupMode, is_blanket};
use super::place::TypedExpr;
use super::types::{Type, TypeHead};
use super::{FnInstance, TypeChecker};
use crate::error::SourcePosition;
use crate::program::Expr;
use crate::suggestion::{Completion, CompletionKind};
use crate::syntax::{Function, FunctionKind, Generics, ImplKind, PatternKind, Variant};

/// The maximum number of completions in a list.
const NAMES_MAX: usize = 300;

/// The library's names for what Rust writes with punctuation: `!x`, `[T]`, `[T; N]` and `a..b`.
const INTERNALS: [&str; 4] = ["not", "Slice", "Array", "Range"];

/// Completion leaves out the methods of library traits whose names start with one of these prefixes. Those traits
/// either implement operators or need an import.
const HIDDEN_TRAITS: [&str; 11] = [
    "Add", "Sub", "Mul", "Div", "Rem", "Bit", "Hash", "Debug", "Display", "FromStr", "TryFrom",
];

impl<'a> TypeChecker<'a> {
    /// Returns the names in a namespace, sorted by kind.
    pub(super) fn completions(&mut self, namespace: Namespace<'_, 'a>) -> Vec<Completion> {
        let mut names = Vec::new();
        match namespace {
            Namespace::Scope => {
                for variable in self.body.variables.iter().rev() {
                    offer(
                        &mut names,
                        variable.name,
                        CompletionKind::Variable,
                        self.type_name(&variable.ty),
                    );
                }
                offer(&mut names, "Some", CompletionKind::Variant, "fn(_) -> Option<_>".into());
                offer(&mut names, "None", CompletionKind::Variant, "Option<_>".into());
                self.offer_types(&mut names);
            }
            Namespace::Types => self.offer_types(&mut names),
            Namespace::Members(owner) => {
                for (name, ty) in self.visible_fields(owner) {
                    offer(&mut names, &name, CompletionKind::Field, self.type_name(&ty));
                }
            }
            Namespace::Associated(owner) => self.offer_variants(&mut names, owner),
            Namespace::Fields(owner, variant) => {
                for (name, ty) in self.variant_fields(owner, variant) {
                    offer(&mut names, &name, CompletionKind::Field, self.type_name(&ty));
                }
            }
        }
        self.offer_functions(&mut names, namespace);
        names
    }

    /// Returns the names and types of the fields that `.` can access on a value of this type.
    pub(super) fn visible_fields(&mut self, owner: &Type) -> Vec<(String, Type)> {
        let owner = self.types.peel_refs(owner);
        match self.items.definition(owner.head) {
            Some(definition) if !definition.is_enum => self.variant_fields(&owner, &definition.variants[0]),
            None if owner.head == TypeHead::Tuple => owner
                .arguments
                .iter()
                .enumerate()
                .map(|(index, ty)| (index.to_string(), ty.clone()))
                .collect(),
            _ => Vec::new(),
        }
    }

    pub(super) fn has_field(&mut self, owner: &Type, name: &str) -> bool {
        self.visible_fields(owner).iter().any(|(field, _)| field == name)
    }

    fn variant_fields(&mut self, owner: &Type, variant: &'a Variant) -> Vec<(String, Type)> {
        let types = self.field_types(owner, variant).unwrap_or_default();
        variant
            .fields
            .iter()
            .zip(types)
            .filter(|(field, _)| field.is_public)
            .map(|(field, ty)| (field.name.clone(), ty))
            .collect()
    }

    fn offer_variants(&mut self, names: &mut Vec<Completion>, owner: &Type) {
        if let Some(definition) = self.items.definition(owner.head)
            && definition.is_enum
        {
            for variant in &definition.variants {
                if let Ok(callee) = self.instantiate_constructor(owner.clone(), variant, SourcePosition::HIDDEN) {
                    self.offer_callee(names, &callee);
                }
            }
        }
    }

    fn offer_types(&self, names: &mut Vec<Completion>) {
        // Skip the type parameters that stand for `impl Trait` arguments, because code can't name them.
        for (name, _) in &self.body.scope.parameters {
            if !name.starts_with(Generics::ANONYMOUS_PREFIX) {
                offer(names, name, CompletionKind::Type, "type".into());
            }
        }
        for ItemRef { syntax, is_library } in self.items.definitions.iter().rev() {
            // Skip library types that exist only in the interpreter. They can be recognized by having no derives, or by
            // a made-up name such as `fmt_Error` or `Slice`.
            let is_internal =
                syntax.derives.is_empty() || syntax.name.contains('_') || INTERNALS.contains(&syntax.name.as_str());
            if !(*is_library && is_internal) {
                offer(
                    names,
                    &syntax.name,
                    CompletionKind::Type,
                    if syntax.is_enum { "enum" } else { "struct" }.into(),
                );
            }
        }
        for ItemRef { syntax, is_library } in &self.items.aliases {
            // Skip names with a `::`, such as `Process::Message`. Those aliases are generated by the parser.
            if !is_library && syntax.owner.is_none() && !syntax.name.contains("::") {
                offer(names, &syntax.name, CompletionKind::Type, "type".into());
            }
        }
    }

    /// Adds the functions that can be called in `namespace` to the completions in `names`. Trait methods come last.
    fn offer_functions(&mut self, names: &mut Vec<Completion>, namespace: Namespace<'_, 'a>) {
        // Each function is looked up below as if it were called. Save the inference state, so that these lookups don't
        // affect the function being checked.
        let pending_obligations = take(&mut self.body.obligations);
        let snapshot = self.types.snapshot();

        let (blanket, inherent): (Vec<_>, _) = self
            .items
            .functions
            .iter()
            .partition(|function| is_blanket(function.syntax));
        for function in [inherent, blanket].concat() {
            if is_hidden(function) {
                continue;
            }
            if let Some(callee) = self.try_lookup(function, namespace)
                && let CalleeKind::Function(found) = &callee.kind
                && core::ptr::eq(found.function.syntax, function.syntax)
                && self.may_meet_obligations()
            {
                self.offer_callee(names, &callee);
            }
            self.body.obligations.clear();
            self.types.rollback_to(snapshot);
        }
        self.body.obligations = pending_obligations;
    }

    /// Looks up the name of `function` as a call would. The result may be another function with the same name.
    fn try_lookup(&mut self, function: ItemRef<'a, Function>, namespace: Namespace<'_, 'a>) -> Option<Callee<'a>> {
        let name = &function.syntax.name;
        let at = SourcePosition::HIDDEN;
        match namespace {
            Namespace::Scope if !function.is_library && function.syntax.owner.is_none() => {
                let instance = self.fresh_instance(function, at);
                self.instantiate(instance).ok()
            }
            Namespace::Members(owner) => {
                let receiver = TypedExpr::temporary(Expr::UNIT, owner.clone());
                let (callee, _) = self.lookup_method(receiver, name, LookupMode::MethodCall, at).ok()?;
                Some(callee)
            }
            Namespace::Associated(owner) => self.lookup_associated_function(owner, name, at).ok().flatten(),
            _ => None,
        }
    }

    /// Adds a function or a variant to the completions in `names`, with its signature as the `detail` text.
    fn offer_callee(&self, names: &mut Vec<Completion>, callee: &Callee<'a>) {
        let mut parameters: Vec<_> = callee.parameters.iter().map(|ty| self.type_name(ty)).collect();
        let (label, kind) = match &callee.kind {
            CalleeKind::Constructor(variant) if variant.fields.first().is_some_and(|field| field.name != "0") => {
                for (parameter, field) in parameters.iter_mut().zip(&variant.fields) {
                    *parameter = format!("{}: {parameter}", field.name);
                }
                let detail = format!("{{ {} }}", parameters.join(", "));
                return offer(names, &variant.name, CompletionKind::Variant, detail);
            }
            CalleeKind::Constructor(variant) => (&variant.name, CompletionKind::Variant),
            CalleeKind::Function(FnInstance {
                function: ItemRef { syntax, .. },
                ..
            }) => {
                for (parameter, (pattern, _)) in parameters.iter_mut().zip(&syntax.parameters) {
                    if let PatternKind::Binding { name, .. } = &*pattern.kind {
                        *parameter = format!("{name}: {parameter}");
                    }
                }
                let kind = match syntax.kind {
                    FunctionKind::Plain => CompletionKind::Function,
                    FunctionKind::Method => CompletionKind::Method,
                    FunctionKind::Constant => CompletionKind::Constant,
                };
                (&syntax.name, kind)
            }
        };

        let without_self = if kind == CompletionKind::Method {
            &parameters[1..]
        } else {
            &parameters[..]
        };
        let parameters = without_self.join(", ");
        let result = self.type_name(&callee.result);
        let detail = if callee.is_constant() {
            result
        } else if result == "()" {
            format!("fn({parameters})")
        } else {
            format!("fn({parameters}) -> {result}")
        };
        offer(names, label, kind, detail);
    }
}

/// Whether a function is always left out of completions.
fn is_hidden(function: ItemRef<'_, Function>) -> bool {
    let ItemRef { syntax, is_library } = function;
    let name = syntax.name.as_str();
    let is_internal = match syntax.owner.as_ref().map(|owner| &owner.kind) {
        // Hide the methods of a trait `impl`. Completion lists the trait's own declaration of each method instead.
        Some(ImplKind::OfTrait(_)) => return true,
        Some(ImplKind::Trait { name, .. }) => HIDDEN_TRAITS.iter().any(|prefix| name.starts_with(prefix)),
        // An `index` that takes an argument implements `list[…]`, whereas `NodeId::index` is a real method.
        _ => INTERNALS.contains(&name) || (name == "index" && syntax.parameters.len() > 1),
    };
    syntax.is_descriptive || (is_library && (is_internal || !syntax.is_public))
}

/// Adds a completion to `names`, after the others of the same kind. Does nothing if the list is full, or already has
/// one with this label and kind.
fn offer(names: &mut Vec<Completion>, label: &str, kind: CompletionKind, detail: String) {
    // Stores have switches that turn off a protocol rule to demonstrate a bug. They aren't meant for the reader's code.
    let is_switch = label.starts_with("Rule") || label.ends_with("_by_mistake") || detail.contains("Rule");
    if is_switch || names.len() >= NAMES_MAX {
        return;
    }
    let is_shadowed = names.iter().any(|name| name.label == label && name.kind == kind);
    if !is_shadowed {
        let index = names.partition_point(|name| name.kind as u8 <= kind as u8);
        names.insert(
            index,
            Completion {
                label: label.into(),
                kind,
                detail,
            },
        );
    }
}
