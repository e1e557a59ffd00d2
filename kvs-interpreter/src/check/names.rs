//! Lists the names that a reader can write at some place.

use alloc::string::{String, ToString};
use alloc::vec::Vec;
use core::mem::take;

use super::call::{Callee, CalleeKind};
use super::items::Item;
use super::method::is_blanket;
use super::place::Typed;
use super::types::{Head, Type};
use super::{Checker, Instance};
use crate::error::Position;
use crate::program::Expr;
use crate::suggestion::{Completion, CompletionKind};
use crate::syntax::{FunctionKind, ImplKind, PatternKind, Variant};

/// The longest list of names.
const NAMES_MAX: usize = 300;
/// The library's names for operators and for types that Rust writes with signs.
const INTERNALS: [&str; 4] = ["not", "Slice", "Array", "Range"];
/// The library's traits whose functions a reader would have to import, or writes as operators.
const UNOFFERED_TRAITS: [&str; 11] =
    ["Add", "Sub", "Mul", "Div", "Rem", "Bit", "Hash", "Debug", "Display", "FromStr", "TryFrom"];

/// The names among which one is looked up.
#[derive(Clone, Copy)]
pub(super) enum Namespace<'t, 'a> {
    /// Those that can stand alone in an expression.
    Scope,
    Types,
    /// Those after a `.`.
    Members(&'t Type),
    /// Those after a `::`.
    Associated(&'t Type),
    /// Those between the braces of a struct or a variant.
    Fields(&'t Type, &'a Variant),
}

/// Adds a name, unless an earlier one hides it, or it belongs to the book's switches.
fn offer(names: &mut Vec<Completion>, label: &str, kind: CompletionKind, detail: String) {
    let is_switch = label.starts_with("Rule") || label.ends_with("_by_mistake") || detail.contains("Rule");
    if !is_switch && names.len() < NAMES_MAX && !names.iter().any(|name| name.label == label && name.kind == kind) {
        let index = names.partition_point(|name| name.kind as u8 <= kind as u8);
        names.insert(index, Completion { label: label.into(), kind, detail });
    }
}

impl<'a> Checker<'a> {
    pub(super) fn names(&mut self, namespace: Namespace<'_, 'a>) -> Vec<Completion> {
        let mut names = Vec::new();
        match namespace {
            Namespace::Scope => {
                for variable in self.body.variables.iter().rev() {
                    offer(&mut names, variable.name, CompletionKind::Variable, self.show(&variable.ty));
                }
                offer(&mut names, "Some", CompletionKind::Variant, "fn(_) -> Option<_>".into());
                offer(&mut names, "None", CompletionKind::Variant, "Option<_>".into());
                self.offer_types(&mut names);
            }
            Namespace::Types => self.offer_types(&mut names),
            Namespace::Members(owner) => {
                for (name, ty) in self.fields(owner) {
                    offer(&mut names, &name, CompletionKind::Field, self.show(&ty));
                }
            }
            Namespace::Associated(owner) => {
                let definition = self.items.definition(owner.head).filter(|definition| definition.is_enum);
                for variant in definition.iter().flat_map(|definition| &definition.variants) {
                    if let Ok(callee) = self.constructor(owner.clone(), variant, Position::HIDDEN) {
                        self.offer_callee(&mut names, &callee);
                    }
                }
            }
            Namespace::Fields(owner, variant) => {
                for (name, ty) in self.variant_fields(owner, variant) {
                    offer(&mut names, &name, CompletionKind::Field, self.show(&ty));
                }
            }
        }
        self.offer_functions(&mut names, namespace);
        names
    }

    /// Returns the fields that `.` reaches in a value of this type.
    pub(super) fn fields(&mut self, owner: &Type) -> Vec<(String, Type)> {
        let owner = self.referent(owner);
        match self.items.definition(owner.head) {
            Some(definition) if !definition.is_enum => self.variant_fields(&owner, &definition.variants[0]),
            None if owner.head == Head::Tuple => {
                owner.arguments.iter().enumerate().map(|(index, ty)| (index.to_string(), ty.clone())).collect()
            }
            _ => Vec::new(),
        }
    }

    pub(super) fn has_field(&mut self, owner: &Type, name: &str) -> bool {
        self.fields(owner).iter().any(|(field, _)| field == name)
    }

    fn variant_fields(&mut self, owner: &Type, variant: &'a Variant) -> Vec<(String, Type)> {
        let fields = variant.fields.iter().zip(self.field_types(owner, variant).unwrap_or_default());
        fields.filter(|(field, _)| field.is_public).map(|(field, ty)| (field.name.clone(), ty)).collect()
    }

    /// Returns a type without any references around it.
    pub(super) fn referent(&self, ty: &Type) -> Type {
        let mut ty = self.types.shallow(ty);
        while let Head::Reference(_) = ty.head {
            ty = self.types.shallow(ty.inner());
        }
        ty
    }

    fn offer_types(&self, names: &mut Vec<Completion>) {
        for (name, _) in self.body.scope.parameters.iter().filter(|(name, _)| !name.starts_with("impl ")) {
            offer(names, name, CompletionKind::Type, "type".into());
        }
        for Item { syntax, is_library } in self.items.definitions.iter().rev() {
            // The types that only the library needs derive nothing.
            let is_internal =
                syntax.derives.is_empty() || syntax.name.contains('_') || INTERNALS.contains(&syntax.name.as_str());
            if !(*is_library && is_internal) {
                offer(names, &syntax.name, CompletionKind::Type, if syntax.is_enum { "enum" } else { "struct" }.into());
            }
        }
        for Item { syntax, is_library } in &self.items.aliases {
            if !is_library && syntax.owner.is_none() && !syntax.name.contains("::") {
                offer(names, &syntax.name, CompletionKind::Type, "type".into());
            }
        }
    }

    /// Tries each function as a call would. Those of traits come last.
    fn offer_functions(&mut self, names: &mut Vec<Completion>, namespace: Namespace<'_, 'a>) {
        let (waiting, mark, at) = (take(&mut self.body.obligations), self.types.mark(), Position::HIDDEN);
        let (of_traits, inherent): (Vec<_>, _) = self.items.functions.iter().partition(|it| is_blanket(it.syntax));
        for function @ Item { syntax, is_library } in [inherent, of_traits].concat() {
            let name = syntax.name.as_str();
            let is_internal = match syntax.owner.as_ref().map(|owner| &owner.kind) {
                Some(ImplKind::Of(_)) => continue,
                Some(ImplKind::Trait { name, .. }) => UNOFFERED_TRAITS.iter().any(|start| name.starts_with(start)),
                _ => INTERNALS.contains(&name) || (name == "index" && syntax.parameters.len() > 1),
            };
            let callee = match namespace {
                _ if syntax.describes || (is_library && (is_internal || !syntax.is_public)) => continue,
                Namespace::Scope if !is_library && syntax.owner.is_none() => {
                    let instance = self.fresh_instance(function, at);
                    self.callee(instance).ok()
                }
                Namespace::Members(owner) => {
                    let receiver = Typed::value(Expr::UNIT, owner.clone());
                    self.method(receiver, name, at).ok().map(|(callee, _)| callee)
                }
                Namespace::Associated(owner) => self.associated_function(owner, name, at).ok().flatten(),
                _ => continue,
            };
            if let Some(callee) = callee
                && matches!(&callee.kind, CalleeKind::Function(found) if core::ptr::eq(found.function.syntax, syntax))
                && self.may_meet_obligations()
            {
                self.offer_callee(names, &callee);
            }
            self.body.obligations.clear();
            self.types.undo(mark);
        }
        self.body.obligations = waiting;
    }

    fn offer_callee(&self, names: &mut Vec<Completion>, callee: &Callee<'a>) {
        let mut parameters: Vec<_> = callee.parameters.iter().map(|ty| self.show(ty)).collect();
        let (label, kind) = match &callee.kind {
            CalleeKind::Constructor(variant) if variant.fields.first().is_some_and(|field| field.name != "0") => {
                for (shown, field) in parameters.iter_mut().zip(&variant.fields) {
                    *shown = format!("{}: {shown}", field.name);
                }
                let detail = format!("{{ {} }}", parameters.join(", "));
                return offer(names, &variant.name, CompletionKind::Variant, detail);
            }
            CalleeKind::Constructor(variant) => (&variant.name, CompletionKind::Variant),
            CalleeKind::Function(Instance { function: Item { syntax, .. }, .. }) => {
                for (shown, (pattern, _)) in parameters.iter_mut().zip(&syntax.parameters) {
                    if let PatternKind::Binding { name, .. } = &*pattern.kind {
                        *shown = format!("{name}: {shown}");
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
        let parameters = parameters[usize::from(kind == CompletionKind::Method)..].join(", ");
        let detail = match self.show(&callee.result) {
            result if callee.is_constant() => result,
            result if result == "()" => format!("fn({parameters})"),
            result => format!("fn({parameters}) -> {result}"),
        };
        offer(names, label, kind, detail);
    }
}
