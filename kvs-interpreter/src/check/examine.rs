//! Checks one function for the editor: finds the names at the cursor, or guesses the fixes for an error.

use alloc::string::String;
use alloc::vec::Vec;

use super::Checker;
use super::items::Item;
use super::names::Namespace;
use super::types::{Head, MUTABLE, OPTION, SHARED, STR, STRING, Type, VEC};
use crate::error::{Error, Position, Result, Span, counted};
use crate::suggestion::{Completion, CompletionKind, QuickFix};
use crate::syntax::{self, CURSOR, ExprKind, File, Operator, Segment, after};

/// The work that an ignored error counts as. It ends a check after a hundred of them.
const ERROR_WORK: u32 = 5_000;

/// The reason for a check.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Purpose {
    #[default]
    Run,
    Advise,
    /// The check goes on after errors, because the code is unfinished.
    Complete,
}

#[derive(Default)]
pub(crate) struct Findings {
    pub(crate) error: Option<Error>,
    /// The likeliest comes first.
    pub(crate) fixes: Vec<QuickFix>,
    pub(crate) completions: Vec<Completion>,
}

impl<'a> Checker<'a> {
    /// Checks the function of `file` that has this index. Returns None if there is an error outside of its body.
    pub(crate) fn examine(others: &'a [File], file: &'a File, function: usize, purpose: Purpose) -> Option<Findings> {
        let checker = Self::new(&others.iter().chain([file]).collect::<Vec<_>>()).ok()?;
        Self { purpose, ..checker }.findings_in(file.functions.get(function)?)
    }

    fn findings_in(mut self, syntax: &'a syntax::Function) -> Option<Findings> {
        self.types.limit_to_one_function();
        let instance = self.fresh_instance(Item { syntax, is_library: false }, syntax.at);
        let (parameters, result) = self.begin_function(instance).ok()?;
        let body = self.function_body(&syntax.parameters, &parameters, syntax.body.as_ref()?, &result);
        let error = body.and_then(|_| self.solve_finally()).err();
        (!self.types.is_exhausted()).then_some(Findings { error, ..self.findings })
    }

    pub(super) fn is_completing(&self) -> bool {
        self.purpose == Purpose::Complete
    }

    /// Ignores an error in unfinished code.
    pub(super) fn recover<T>(&self, result: Result<T>, substitute: T) -> Result<T> {
        if result.is_ok() || !self.is_completing() || self.types.is_exhausted() {
            return result;
        }
        self.types.charge(ERROR_WORK);
        Ok(substitute)
    }

    pub(super) fn guess(&mut self, fix: QuickFix) {
        if self.purpose == Purpose::Advise {
            self.findings.fixes.push(fix);
        }
    }
}

/// Names.
impl<'a> Checker<'a> {
    /// Notes that the lookup of a name has failed: it is the cursor, or a slip.
    pub(super) fn note_unknown(&mut self, name: &str, at: Position, namespace: Namespace<'_, 'a>) {
        match self.purpose {
            Purpose::Complete if name == CURSOR => self.findings.completions = self.names(namespace),
            // A single letter resembles all others.
            Purpose::Advise if name.len() > 1 => self.guess_name(name, span_of(name, at), namespace),
            _ => {}
        }
    }

    fn guess_name(&mut self, name: &str, span: Span, namespace: Namespace<'_, 'a>) {
        match namespace {
            Namespace::Scope => {
                self.findings.fixes.clear();
                self.guess_owner(name, span);
            }
            Namespace::Members(owner) => self.guess_inner_field(name, span, "", owner),
            _ => {}
        }
        let translation = match name {
            "null" | "nil" | "NULL" | "undefined" => "None",
            "True" => return self.guess(QuickFix::new(span, "true")),
            "False" => return self.guess(QuickFix::new(span, "false")),
            "this" => "self",
            "length" | "size" | "count" => "len",
            "len" => "length",
            "includes" | "has" => "contains",
            "contains" => "contains_key",
            _ => name,
        };
        for Completion { label, kind, .. } in self.names(namespace) {
            if label == translation || is_similar(name, &label) {
                let advice = if label == name { "; write `…`" } else { "; did you mean `…`?" };
                self.guess(QuickFix { advice, ..QuickFix::new(span, &label) });
                if kind == CompletionKind::Method {
                    self.guess(QuickFix { advice, ..QuickFix::new(span, &format!("{label}()")) });
                }
            }
        }
    }

    /// Guesses that a name lacks `self.`, `cx.` or its enum.
    fn guess_owner(&mut self, name: &str, span: Span) {
        for owner in ["self", "cx"] {
            let Some(variable) = self.variable(owner, span.start) else { continue };
            if self.names(Namespace::Members(&variable.ty)).iter().any(|member| member.label == name) {
                self.guess(QuickFix::new(span, &format!("{owner}.…")));
            }
            self.guess_inner_field(name, span, &format!("{owner}."), &variable.ty);
        }
        for Item { syntax, .. } in self.items.definitions.iter().rev() {
            if syntax.is_enum && syntax.name != "Rule" && syntax.variants.iter().any(|variant| variant.name == name) {
                self.findings.fixes.push(QuickFix::likely(span, &format!("{}::…", syntax.name)));
            }
        }
    }

    /// Guesses that a name is that of a field of a field.
    fn guess_inner_field(&mut self, name: &str, span: Span, prefix: &str, owner: &Type) {
        for (outer, ty) in self.fields(owner) {
            if self.has_field(&ty, name) {
                self.guess(QuickFix::likely(span, &format!("{prefix}{outer}.…")));
            }
        }
    }

    /// Guesses that an unknown method is a field, a plain function, or a method of an iterator.
    pub(super) fn guess_method(&mut self, receiver: &syntax::Expr, owner: &Type, Segment { name, at, .. }: &Segment) {
        if self.purpose != Purpose::Advise {
            return;
        }
        let span = span_of(name, *at);
        if self.fields(owner).iter().any(|(field, _)| field == name) {
            let fix = QuickFix::new(Span { end: after(span.end, "()"), ..span }, name);
            self.guess(QuickFix { advice: "; write the field `…` without parentheses", ..fix });
        }
        if self.items.functions(name).any(|it| !it.is_library && it.syntax.owner.is_none()) {
            let fix = QuickFix::new(Span { start: receiver.span.start, ..span }, name);
            self.guess(QuickFix { advice: "; call `…` as a plain function", ..fix });
        }
        if self.items.functions(name).any(|it| it.syntax.owner_name() == Some("Iterator")) {
            self.guess(QuickFix::new(span, "iter().…"));
        }
    }
}

/// Types.
impl Checker<'_> {
    /// Guesses how an expression of one type was meant to get another one.
    pub(super) fn guess_conversion(&mut self, expr: &syntax::Expr, found: &Type, expected: &Type) {
        let (found, expected) = (self.types.deep(found), self.types.deep(expected));
        let is_infix = matches!(*expr.kind, ExprKind::Binary(..) | ExprKind::Cast(..));
        let is_prefix = matches!(*expr.kind, ExprKind::Borrow(..) | ExprKind::Deref(_) | ExprKind::Not(_));
        let operand = if is_infix { "(…)" } else { "…" };
        let receiver = if is_prefix { "(…)" } else { operand };
        if let ExprKind::Borrow(_, inner) | ExprKind::Deref(inner) = &*expr.kind {
            self.guess(QuickFix { kept: inner.span, ..QuickFix::new(expr.span, "…") });
        }
        let target = self.referent(&found);
        let template = match (found.head, expected.head) {
            _ if expected == Type::unit() => return self.guess_statement(expr),
            (Head::Integer(_), Head::Integer(integer)) => {
                // Before a `<`, a cast needs parentheses.
                self.guess(QuickFix::new(expr.span, &format!("{operand} as {integer}")));
                format!("({operand} as {integer})")
            }
            (_, OPTION) if target.head != OPTION => {
                let is_borrowed = expected.inner().head == SHARED;
                match (found.head == SHARED, is_borrowed) {
                    (false, true) => format!("Some(&{operand})"),
                    (true, false) if self.is_copy(&target) => "Some(*…)".into(),
                    (true, false) => format!("Some({receiver}.clone())"),
                    _ => "Some(…)".into(),
                }
            }
            (OPTION, OPTION) if found.inner().head == SHARED => format!("{receiver}.cloned()"),
            (OPTION, OPTION) => format!("{receiver}.as_ref()"),
            (SHARED, STRING) if target.head == STR => format!("{receiver}.to_owned()"),
            (_, VEC) if target.head != VEC => format!("{receiver}.to_vec()"),
            (Head::Reference(_), _) if self.is_copy(&expected) => {
                self.guess(QuickFix::new(expr.span, "*…"));
                "**…".into()
            }
            (Head::Reference(_), _) => format!("{receiver}.clone()"),
            (_, SHARED) => format!("&{operand}"),
            (_, MUTABLE) => format!("&mut {operand}"),
            _ => return,
        };
        self.guess(QuickFix::new(expr.span, &template));
    }

    /// Guesses why there is a value where a statement belongs.
    fn guess_statement(&mut self, expr: &syntax::Expr) {
        self.guess(QuickFix::new(expr.span, "return …;"));
        if matches!(*expr.kind, ExprKind::Call(..) | ExprKind::Method(..)) {
            self.guess(QuickFix { advice: "; end it with `;`", ..QuickFix::new(expr.span, "…;") });
        }
    }

    /// Guesses which side of an operator was meant to get the type of the other.
    pub(super) fn guess_operands(&mut self, left: (&syntax::Expr, &Type), right: (&syntax::Expr, &Type)) {
        let (one, other) = (self.types.deep(left.1), self.types.deep(right.1));
        let is_option = |ty| self.referent(ty).head == OPTION;
        let changes_left = match (one.head, other.head) {
            (Head::Integer(one), Head::Integer(other)) => one.bits() < other.bits(),
            _ if is_option(&one) != is_option(&other) => is_option(&other),
            _ => references(&one) > references(&other),
        };
        let ((expr, found), (_, expected)) = if changes_left { (left, right) } else { (right, left) };
        // A comparison moves nothing, so it needs no clone.
        if matches!(self.types.head(found), Head::Reference(_)) && !matches!(*expr.kind, ExprKind::Borrow(..)) {
            self.guess(QuickFix::new(expr.span, "*…"));
        }
        self.guess_conversion(expr, found, expected);
    }

    /// Returns the error for the `=` at `at`, where a condition belongs.
    pub(super) fn assignment_as_condition(&mut self, mut left: &syntax::Expr, mut at: Position) -> Error {
        while let ExprKind::Binary(Operator::Assign, first, _) = &*left.kind {
            (at, left) = (left.at, first);
        }
        self.guess(QuickFix { advice: "; to compare, write `…`", ..QuickFix::new(span_of("=", at), "==") });
        if let ExprKind::Call(..) = *left.kind {
            self.guess(QuickFix { advice: "; to match, write `…`", ..QuickFix::new(left.span, "let …") });
        }
        at.error("expected a condition, but `=` assigns a value")
    }

    /// Returns the error for a call with the wrong number of arguments.
    pub(super) fn wrong_arguments(&self, given: &[syntax::Expr], types: &[Type], at: Position) -> Error {
        let takes_cx = types.last().is_some_and(|ty| self.items.is_library_type(self.referent(ty).head, "Context"));
        let has_cx = given.iter().any(|it| matches!(&*it.kind, ExprKind::Path(path) if path.as_name() == Some("cx")));
        let advice = match (takes_cx, has_cx) {
            (true, false) if given.len() + 1 == types.len() => "; add `cx` at the end".into(),
            (false, true) if given.len() == types.len() + 1 => "; leave out `cx`".into(),
            _ if types.is_empty() => String::new(),
            _ => format!("; it needs `{}`", self.show(&Head::Tuple.of(types))),
        };
        let [taken, supplied] = [types.len(), given.len()].map(|count| counted(count, "argument"));
        let verb = if given.len() == 1 { "was" } else { "were" };
        at.error(format!("this function takes {taken} but {supplied} {verb} supplied{advice}"))
    }
}

fn span_of(text: &str, start: Position) -> Span {
    Span { start, end: after(start, text) }
}

/// Counts the references anywhere in a type.
fn references(ty: &Type) -> usize {
    usize::from(matches!(ty.head, Head::Reference(_))) + ty.arguments.iter().map(references).sum::<usize>()
}

/// Whether two names differ by at most one letter or one swap of neighbors, apart from capitals and underscores.
fn is_similar(one: &str, other: &str) -> bool {
    let [one, other] = [one, other].map(|name| name.replace('_', "").to_ascii_lowercase());
    let start = one.bytes().zip(other.bytes()).take_while(|(one, other)| one == other).count();
    match (&one.as_bytes()[start..], &other.as_bytes()[start..]) {
        ([a, b, one @ ..], [c, d, other @ ..]) if (a, b) == (d, c) && one == other => true,
        (one, other) => one.get(1..) == other.get(1..) || one.get(1..) == Some(other) || other.get(1..) == Some(one),
    }
}
