//! Finds the functions and the safety options in a file of Rust.

use std::error::Error;
use std::fs;
use std::path::{Path, PathBuf};

use syn::parse::ParseStream;
use syn::punctuated::Punctuated;
use syn::visit::{self, Visit};
use syn::{Attribute, Block, Expr, ExprLit, Ident, Item, Lit, Member, Pat, Signature, Token, Type, Visibility};

/// A file of Rust, without its tests.
pub(crate) struct Source {
    pub(crate) path: PathBuf,
    /// Outer functions come before those within them.
    pub(crate) functions: Vec<Function>,
    pub(crate) rules: Vec<Rule>,
    text: String,
}

/// A function with a body.
#[derive(Default)]
pub(crate) struct Function {
    pub(crate) name: String,
    /// The number of the line at which `text` begins.
    pub(crate) first: usize,
    /// Its whole lines, with its doc comment.
    pub(crate) text: String,
    /// Whether it has a variable `cx`.
    pub(crate) has_context: bool,
    pub(crate) reads: Vec<Read>,
    /// The fields that have become variables, as in `let CausalReads { wait, .. } = self.options.causal_reads`.
    unpacked: Vec<Ident>,
}

/// A use of a field, as in `self.options.vote_once`.
pub(crate) struct Read {
    pub(crate) field: Ident,
    pub(crate) line: usize,
    /// Whether it is surely a field of options.
    pub(crate) is_of_options: bool,
}

/// A safety option.
pub(crate) struct Rule {
    pub(crate) name: String,
    /// The first line of its doc comment.
    pub(crate) help: String,
    pub(crate) field: Ident,
}

impl Source {
    pub(crate) fn read(path: &Path) -> Result<Self, Box<dyn Error>> {
        let text = fs::read_to_string(path)?;
        let file = syn::parse_file(&text)?;
        let mut source = Self { path: path.to_owned(), functions: Vec::new(), rules: Vec::new(), text };
        for item in &file.items {
            match item {
                Item::Mod(module) if module.ident == "tests" => {}
                Item::Macro(call) if call.mac.path.is_ident("options") => {
                    source.rules.extend(call.mac.parse_body_with(parse_rules)?);
                }
                _ => source.visit_item(item),
            }
        }
        Ok(source)
    }

    fn add_function(&mut self, attributes: &[Attribute], signature: &Signature, body: &Block) {
        let start = attributes.first().map_or(signature.fn_token.span, |attribute| attribute.pound_token.span);
        let (first, last) = (start.start().line, body.brace_token.span.close().end().line);
        let text = self.text.lines().take(last).skip(first - 1).collect::<Vec<_>>().join("\n");
        let mut function = Function { name: signature.ident.to_string(), first, text, ..Function::default() };
        function.visit_signature(signature);
        function.visit_block(body);
        self.functions.push(function);
        self.visit_block(body);
    }
}

impl Visit<'_> for Source {
    fn visit_item_fn(&mut self, function: &syn::ItemFn) {
        self.add_function(&function.attrs, &function.sig, &function.block);
    }

    fn visit_impl_item_fn(&mut self, function: &syn::ImplItemFn) {
        self.add_function(&function.attrs, &function.sig, &function.block);
    }

    fn visit_trait_item_fn(&mut self, function: &syn::TraitItemFn) {
        if let Some(body) = &function.default {
            self.add_function(&function.attrs, &function.sig, body);
        }
    }
}

impl Visit<'_> for Function {
    fn visit_ident(&mut self, name: &Ident) {
        self.has_context |= name == "cx";
    }

    fn visit_expr_field(&mut self, access: &syn::ExprField) {
        visit::visit_expr_field(self, access);
        if let Member::Named(field) = &access.member {
            let is_of_options = is_in_options(&access.base);
            self.reads.push(Read { field: field.clone(), line: field.span().start().line, is_of_options });
        }
    }

    fn visit_local(&mut self, local: &syn::Local) {
        visit::visit_local(self, local);
        if let (Pat::Struct(pattern), Some(value)) = (&local.pat, &local.init)
            && is_in_options(&value.expr)
        {
            for field in &pattern.fields {
                if let Member::Named(name) = &field.member {
                    self.unpacked.push(name.clone());
                }
            }
        }
    }

    fn visit_expr_path(&mut self, variable: &syn::ExprPath) {
        if let Some(name) = variable.path.get_ident()
            && self.unpacked.contains(name)
        {
            self.reads.push(Read { field: name.clone(), line: name.span().start().line, is_of_options: true });
        }
    }

    /// Looks into macros that are called like functions, such as `matches!`.
    fn visit_macro(&mut self, call: &syn::Macro) {
        for argument in call.parse_body_with(Punctuated::<Expr, Token![,]>::parse_terminated).unwrap_or_default() {
            self.visit_expr(&argument);
        }
    }
}

/// Whether an expression such as `self.options.reads` has one of the names that options have.
fn is_in_options(expression: &Expr) -> bool {
    let is_known = |name: &Ident| ["options", "config", "rules", "safety"].iter().any(|known| name == known);
    match expression {
        Expr::Path(variable) => variable.path.get_ident().is_some_and(is_known),
        Expr::Field(syn::ExprField { base, member: Member::Named(field), .. }) => {
            is_known(field) || is_in_options(base)
        }
        _ => false,
    }
}

/// Parses the body of `options!`, a struct whose fields have default values. Returns its safety options.
fn parse_rules(input: ParseStream<'_>) -> syn::Result<Vec<Rule>> {
    input.call(Attribute::parse_outer)?;
    input.parse::<Visibility>()?;
    input.parse::<Token![struct]>()?;
    input.parse::<Ident>()?;
    let fields;
    syn::braced!(fields in input);
    Ok(fields.parse_terminated(parse_field, Token![,])?.into_iter().flatten().collect())
}

/// Parses a field in `options!`. Returns None unless it is a safety option.
fn parse_field(input: ParseStream<'_>) -> syn::Result<Option<Rule>> {
    let attributes = input.call(Attribute::parse_outer)?;
    input.parse::<Visibility>()?;
    let field = input.parse()?;
    input.parse::<Token![:]>()?;
    input.parse::<Type>()?;
    input.parse::<Token![=]>()?;
    input.parse::<Expr>()?;
    let Some(option) = attributes.iter().find(|attribute| attribute.path().is_ident("option")) else {
        return Ok(None);
    };
    let help = attributes.iter().find_map(|doc| string(&doc.meta.require_name_value().ok()?.value)).unwrap_or_default();
    Ok(name_of_rule(&option.parse_args()?).map(|name| Rule { name, help: help.trim().to_owned(), field }))
}

/// Returns the name in `SAFETY.named("name", …)`, which further calls may follow.
fn name_of_rule(option: &Expr) -> Option<String> {
    let Expr::MethodCall(call) = option else { return None };
    match &*call.receiver {
        Expr::Path(group) if group.path.is_ident("SAFETY") => string(call.args.first()?),
        receiver => name_of_rule(receiver),
    }
}

fn string(expression: &Expr) -> Option<String> {
    match expression {
        Expr::Lit(ExprLit { lit: Lit::Str(text), .. }) => Some(text.value()),
        _ => None,
    }
}
