//! The part of the [`TypeChecker`] that instruments a program, so that the playground can show what the reader's code
//! did.
//!
//! There are two kinds of instrumentation. A *line marker* ([`Expr::OwnLine`]) reports that control has reached the
//! reader's *own lines*: those that the reader wrote, as opposed to the given code around them. A *probe*
//! ([`Expr::Probe`]) records the value of an expression, and is added only if the program is traced.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::mem::take;
use core::ops::RangeInclusive;

use super::place::TypedExpr;
use super::types::Type;
use super::{TypeChecker, Variable};
use crate::error::{Result, SourcePosition};
use crate::layout::Layout;
use crate::program::{Expr, OwnLines, Probe, ProbeRole, Tracing};
use crate::syntax::{self, BlockLines, ExprKind, Operator, PathRoot};
use crate::value::Value;

/// The checker's state for instrumenting code. It adds line markers, which report that the reader's lines were reached,
/// and probes, which record values.
#[derive(Default)]
pub(super) struct Instrumentation<'a> {
    is_traced: bool,
    /// The lines of the current function that are already covered by a line marker (`Expr::OwnLine`), in ascending
    /// order.
    marked: Vec<u32>,
    /// Newly declared variables that still need a probe to record their value, each with the line of its declaration.
    declared: Vec<(Variable<'a>, u32)>,
    /// The type of the value that each probe in the current function records. The types are converted to layouts once
    /// inference has finished.
    types: Vec<Type>,
    /// A cache that lets probes of the same type share a layout.
    layouts: Vec<(Type, Arc<Layout>)>,
}

impl Instrumentation<'_> {
    /// Clears the state of the previous function, whose check may have ended early with an error.
    pub(super) fn begin_function(&mut self) {
        self.marked.clear();
        self.declared.clear();
        self.types.clear();
    }
}

impl<'a> TypeChecker<'a> {
    /// Makes the program report when it reaches `own_lines`, the lines that the reader wrote. If `tracing` is on, the
    /// program also records the values that it computes.
    pub(crate) fn enable_instrumentation(&mut self, own_lines: OwnLines, tracing: Tracing) {
        self.program.own_lines = own_lines;
        self.instrumentation.is_traced = tracing == Tracing::On;
    }

    fn is_line_traced(&self, line: u32) -> bool {
        self.instrumentation.is_traced && line != SourcePosition::HIDDEN.line
    }

    /// Wraps an expression in a probe, which records its value at run time. Returns the expression unchanged if `line`
    /// isn't traced.
    pub(super) fn probe(&mut self, role: ProbeRole, line: u32, expr: Expr, ty: &Type) -> Expr {
        if !self.is_line_traced(line) {
            return expr;
        }

        let function = self.program.functions.len();
        let is_in_closure = !self.body.closures.is_empty();
        // The layout is a placeholder until `instrument_function` knows the final type.
        self.program.probes.push(Probe {
            role,
            line,
            function,
            is_in_closure,
            layout: Layout::Opaque.into(),
        });
        self.instrumentation.types.push(ty.clone());
        Expr::Probe(self.program.probes.len() - 1, expr.into())
    }

    pub(super) fn probe_expression(&mut self, syntax: &syntax::Expr, mut value: TypedExpr<'a>) -> TypedExpr<'a> {
        if self.is_line_traced(syntax.at.line) {
            value.expr = self.probe(role_of(syntax), syntax.at.line, value.expr, &value.ty);
        }
        value
    }

    pub(super) fn probe_statement(&mut self, lines: &RangeInclusive<u32>, expr: Expr, ty: &Type) -> Expr {
        self.probe(
            ProbeRole::Statement {
                last_line: *lines.end(),
            },
            *lines.start(),
            expr,
            ty,
        )
    }

    /// Notes that the most recently added variable is declared at `at`, so that `probe_declared` later emits code to
    /// record its value.
    pub(super) fn note_declaration(&mut self, at: SourcePosition) {
        if self.is_line_traced(at.line)
            && let Some(variable) = self.body.variables.last()
        {
            self.instrumentation.declared.push((variable.clone(), at.line));
        }
    }

    /// Returns code that records the values of the variables declared since the last call.
    pub(super) fn probe_declared(&mut self) -> Vec<Expr> {
        let mut probes = Vec::new();
        for (Variable { name, slot, ty, .. }, line) in take(&mut self.instrumentation.declared) {
            probes.push(self.probe(ProbeRole::Binding(name.into()), line, Expr::Variable(slot), &ty));
        }
        probes
    }

    /// Returns code that clears the variables of a `let` without an initializer, so that a trace shows no stale values.
    pub(super) fn unset_declared(&mut self) -> Expr {
        let steps = self
            .instrumentation
            .declared
            .drain(..)
            .map(|(variable, _)| Expr::set(variable.slot, Expr::Constant(Value::UNSET)))
            .collect();
        Expr::UNIT.after(steps)
    }

    /// Instruments the `steps` of a block to report which of the reader's lines run, and to record values. The last
    /// step computes the block's value, which has the type `ty`.
    pub(super) fn instrument_block(&mut self, steps: Vec<Expr>, lines: &BlockLines, ty: &Type) -> Vec<Expr> {
        if lines.inside.end == SourcePosition::HIDDEN.line {
            return steps;
        }

        let mut instrumented = Vec::new();
        let last = steps.len() - 1;
        let mut start = lines.inside.start;
        let last_code_line = lines.statements.last().map_or(start, |statement| *statement.start());
        for (index, mut step) in steps.into_iter().enumerate() {
            if let Some(statement) = lines.statements.get(index) {
                // The line marker before a statement stands for the statement's lines and any comments above it.
                // Exclude the line of the block's closing brace, which belongs to the enclosing statement.
                let end = lines.inside.end.min(statement.end() + 1);
                if let Some(marker) = self.line_marker(start..=end - 1, *statement.start()) {
                    instrumented.push(marker);
                }
                let step_type = if index == last { ty.clone() } else { Type::unit() };
                step = self.probe_statement(statement, step, &step_type);
                start = start.max(end);
            }

            // Any lines between the last statement and the closing brace get a marker, too. It has to run after the
            // block's value is computed, so that value is kept in a slot in the meantime.
            if index == last
                && let Some(marker) = self.line_marker(start..=lines.inside.end - 1, last_code_line)
            {
                let slot = self.new_slot();
                instrumented.extend([Expr::set(slot, step), marker]);
                step = Expr::Variable(slot);
            }
            instrumented.push(step);
        }
        instrumented
    }

    /// Returns a line marker: code that reports that control has reached `lines`. It covers only the lines that the
    /// reader wrote and that have no marker yet. Returns `None` if there are no such lines.
    ///
    /// The marker reports the line number `code_line` if the reader wrote that line. Otherwise, it reports the first
    /// line that it covers, which may be a comment.
    fn line_marker(&mut self, lines: RangeInclusive<u32>, code_line: u32) -> Option<Expr> {
        let mut first = None;
        for line in lines.filter(|&line| self.program.own_lines.contains(line)) {
            if let Err(index) = self.instrumentation.marked.binary_search(&line) {
                self.instrumentation.marked.insert(index, line);
                first.get_or_insert(line);
            }
        }
        let first = first?;

        let reported_line = if self.program.own_lines.contains(code_line) {
            code_line
        } else {
            first
        };
        Some(self.probe(ProbeRole::OwnLines, first, Expr::OwnLine(reported_line), &Type::unit()))
    }

    /// Instruments the body of a function whose types are all known, and fills in the layouts of all its probes.
    pub(super) fn instrument_function(
        &mut self,
        function: &syntax::Function,
        body: Expr,
        result: &Type,
    ) -> Result<Expr> {
        let line = function.at.line;
        let body = match self.line_marker(line..=line, line) {
            Some(marker) => body.after(vec![marker]),
            None => body,
        };
        let body = self.probe(ProbeRole::Function(function.name.clone()), line, body, result);

        // This function's probes are the last ones in the program, in the same order as their types.
        let first = self.program.probes.len() - self.instrumentation.types.len();
        for (index, ty) in take(&mut self.instrumentation.types).iter().enumerate() {
            self.program.probes[first + index].layout = self.shared_layout(self.types.finalize(ty))?;
        }
        Ok(body)
    }

    fn shared_layout(&mut self, ty: Type) -> Result<Arc<Layout>> {
        if let Some((_, layout)) = self.instrumentation.layouts.iter().find(|(known, _)| *known == ty) {
            return Ok(layout.clone());
        }
        let layout = Arc::new(self.layout(&ty)?);
        self.instrumentation.layouts.push((ty, layout.clone()));
        Ok(layout)
    }
}

/// Classifies an expression, so that a trace can decide whether to show its value, and under which name.
fn role_of(expr: &syntax::Expr) -> ProbeRole {
    match &*expr.kind {
        ExprKind::Path(path) => match path.as_name() {
            None | Some("true" | "false") => ProbeRole::Other,
            Some(name) => ProbeRole::Variable(name.into()),
        },
        ExprKind::Field(owner, name) => ProbeRole::Field(match &*owner.kind {
            ExprKind::Path(path) if path.last.name != "self" => format!("{}.{name}", path.last.name),
            ExprKind::Field(_, outer) if name.starts_with(|first: char| first.is_ascii_digit()) => {
                format!("{outer}.{name}")
            }
            _ => name.clone(),
        }),
        ExprKind::Call(function, _) if let ExprKind::Path(path) = &*function.kind => {
            match (path.root, path.last.name.as_str()) {
                (PathRoot::Expansion, "dbg") => ProbeRole::Dbg,
                (PathRoot::Expansion, "print") => ProbeRole::Print,
                (_, name) => ProbeRole::Call(name.into()),
            }
        }
        ExprKind::Method(_, method, _) => ProbeRole::Method(method.name.clone()),
        ExprKind::Binary(Operator::Compare(comparison), ..) => ProbeRole::Comparison(*comparison),
        ExprKind::Binary(Operator::And | Operator::Or, ..) | ExprKind::Not(_) => ProbeRole::Logic,
        ExprKind::Binary(Operator::Assign | Operator::Update(_), ..) => ProbeRole::Assignment,
        // A `match` whose arms have no source lines is an expansion of `matches!`.
        ExprKind::Match(_, arms) if arms.iter().any(|arm| arm.lines.is_some()) => ProbeRole::Match,
        ExprKind::Match(..) | ExprKind::Matches(..) => ProbeRole::Matches,
        ExprKind::Block(..) => ProbeRole::Block,
        ExprKind::If(..) => ProbeRole::If,
        ExprKind::Return(_) => ProbeRole::Return,
        _ => ProbeRole::Other,
    }
}
