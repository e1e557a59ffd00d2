//! Marks the reader's own lines in a program, and puts probes into one that is traced.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::mem::take;
use core::ops::RangeInclusive;

use super::place::Typed;
use super::types::Type;
use super::{Checker, Variable};
use crate::error::{Position, Result};
use crate::layout::Layout;
use crate::program::{Expr, OwnLines, Probe, Role};
use crate::syntax::{self, BlockLines, ExprKind, Operator, Root};
use crate::value::Value;

#[derive(Default)]
pub(super) struct Probing<'a> {
    is_traced: bool,
    /// The own lines that have a mark in the current function, in order.
    marked: Vec<u32>,
    /// The variables that are declared and have no probe yet, with their lines.
    declared: Vec<(Variable<'a>, u32)>,
    /// The types of the current function's probes, which may still be open.
    types: Vec<Type>,
    layouts: Vec<(Type, Arc<Layout>)>,
}

impl Probing<'_> {
    /// Forgets what is left of a function that had a mistake.
    pub(super) fn begin_function(&mut self) {
        self.marked.clear();
        self.declared.clear();
        self.types.clear();
    }
}

impl<'a> Checker<'a> {
    /// Lets the program report when it reaches these lines, and all its values if it `is_traced`.
    pub(crate) fn observe(&mut self, own_lines: OwnLines, is_traced: bool) {
        self.program.own_lines = own_lines;
        self.probing.is_traced = is_traced;
    }

    fn traces(&self, line: u32) -> bool {
        self.probing.is_traced && line != Position::HIDDEN.line
    }

    pub(super) fn probe(&mut self, role: Role, line: u32, expr: Expr, ty: &Type) -> Expr {
        if !self.traces(line) {
            return expr;
        }
        let (function, is_in_closure) = (self.program.functions.len(), !self.body.closures.is_empty());
        self.program.probes.push(Probe { role, line, function, is_in_closure, layout: Layout::Opaque.into() });
        self.probing.types.push(ty.clone());
        Expr::Probe(self.program.probes.len() - 1, expr.into())
    }

    pub(super) fn probe_expression(&mut self, syntax: &syntax::Expr, mut value: Typed<'a>) -> Typed<'a> {
        if self.traces(syntax.at.line) {
            value.expr = self.probe(role_of(syntax), syntax.at.line, value.expr, &value.ty);
        }
        value
    }

    pub(super) fn probe_statement(&mut self, lines: &RangeInclusive<u32>, expr: Expr, ty: &Type) -> Expr {
        self.probe(Role::Statement { last_line: *lines.end() }, *lines.start(), expr, ty)
    }

    /// Notes that the latest variable is declared here.
    pub(super) fn note_declaration(&mut self, at: Position) {
        if self.traces(at.line) {
            self.probing.declared.extend(self.body.variables.last().map(|variable| (variable.clone(), at.line)));
        }
    }

    /// Returns probes for the variables that were declared since the last call.
    pub(super) fn probe_declared(&mut self) -> Vec<Expr> {
        let mut probes = Vec::new();
        for (Variable { name, slot, ty, .. }, line) in take(&mut self.probing.declared) {
            probes.push(self.probe(Role::Binding(name.into()), line, Expr::Variable(slot), &ty));
        }
        probes
    }

    /// Returns code that keeps a trace from showing what the slots of these variables had before.
    pub(super) fn unset_declared(&mut self) -> Expr {
        let declared = self.probing.declared.drain(..);
        Expr::UNIT.after(declared.map(|(variable, _)| Expr::set(variable.slot, Expr::Constant(Value::UNSET))).collect())
    }

    /// Adds the marks and probes to the checked statements of a block, of which the last is its value.
    pub(super) fn observe_block(&mut self, steps: Vec<Expr>, lines: &BlockLines, ty: &Type) -> Vec<Expr> {
        if lines.inside.end == Position::HIDDEN.line {
            return steps;
        }
        let (mut observed, last) = (Vec::new(), steps.len() - 1);
        let mut start = lines.inside.start;
        let last_code = lines.statements.last().map_or(start, |statement| *statement.start());
        for (index, mut step) in steps.into_iter().enumerate() {
            if let Some(statement) = lines.statements.get(index) {
                // The lines of the braces belong to the statement around the block.
                let end = lines.inside.end.min(statement.end() + 1);
                observed.extend(self.mark(start..=end - 1, *statement.start()));
                step = self.probe_statement(statement, step, &if index == last { ty.clone() } else { Type::unit() });
                start = start.max(end);
            }
            if index == last
                && let Some(mark) = self.mark(start..=lines.inside.end - 1, last_code)
            {
                let slot = self.new_slot();
                observed.extend([Expr::set(slot, step), mark]);
                step = Expr::Variable(slot);
            }
            observed.push(step);
        }
        observed
    }

    /// Returns a mark for those of these lines that are the reader's, unless an inner block has marked them all. It
    /// names the line of the nearest `code` if that is the reader's, rather than a comment.
    fn mark(&mut self, lines: RangeInclusive<u32>, code: u32) -> Option<Expr> {
        let mut first = None;
        for line in lines.filter(|&line| self.program.own_lines.contains(line)) {
            if let Err(index) = self.probing.marked.binary_search(&line) {
                self.probing.marked.insert(index, line);
                first.get_or_insert(line);
            }
        }
        let named = if self.program.own_lines.contains(code) { code } else { first? };
        Some(self.probe(Role::OwnLines, first?, Expr::OwnLine(named), &Type::unit()))
    }

    /// Completes the marks and probes of a function whose types are all known.
    pub(super) fn observe_function(&mut self, function: &syntax::Function, body: Expr, result: &Type) -> Result<Expr> {
        let line = function.at.line;
        let body = body.after(self.mark(line..=line, line).into_iter().collect());
        let body = self.probe(Role::Function(function.name.clone()), line, body, result);
        let first = self.program.probes.len() - self.probing.types.len();
        for (index, ty) in take(&mut self.probing.types).iter().enumerate() {
            self.program.probes[first + index].layout = self.shared_layout(self.types.finished(ty))?;
        }
        Ok(body)
    }

    fn shared_layout(&mut self, ty: Type) -> Result<Arc<Layout>> {
        if let Some((_, layout)) = self.probing.layouts.iter().find(|(known, _)| *known == ty) {
            return Ok(layout.clone());
        }
        let layout = Arc::new(self.layout(&ty)?);
        self.probing.layouts.push((ty, layout.clone()));
        Ok(layout)
    }
}

fn role_of(expr: &syntax::Expr) -> Role {
    match &*expr.kind {
        ExprKind::Path(path) => match path.as_name() {
            None | Some("true" | "false") => Role::Other,
            Some(name) => Role::Variable(name.into()),
        },
        ExprKind::Field(owner, name) => Role::Field(match &*owner.kind {
            ExprKind::Path(path) if path.last.name != "self" => format!("{}.{name}", path.last.name),
            ExprKind::Field(_, outer) if name.starts_with(|first: char| first.is_ascii_digit()) => {
                format!("{outer}.{name}")
            }
            _ => name.clone(),
        }),
        ExprKind::Call(function, _) if let ExprKind::Path(path) = &*function.kind => {
            match (path.root, path.last.name.as_str()) {
                (Root::Expansion, "dbg") => Role::Dbg,
                (Root::Expansion, "print") => Role::Print,
                (_, name) => Role::Call(name.into()),
            }
        }
        ExprKind::Method(_, method, _) => Role::Method(method.name.clone()),
        ExprKind::Binary(Operator::Compare(comparison), ..) => Role::Comparison(*comparison),
        ExprKind::Binary(Operator::And | Operator::Or, ..) | ExprKind::Not(_) => Role::Logic,
        ExprKind::Binary(Operator::Assign | Operator::Update(_), ..) => Role::Assignment,
        ExprKind::Match(_, arms) if arms.iter().any(|arm| arm.lines.is_some()) => Role::Match,
        ExprKind::Match(..) | ExprKind::Matches(..) => Role::Matches,
        ExprKind::Block(..) => Role::Block,
        ExprKind::If(..) => Role::If,
        ExprKind::Return(_) => Role::Return,
        _ => Role::Other,
    }
}
