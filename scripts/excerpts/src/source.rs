//! Finds the functions and the safety options in a file of Rust.

use std::error::Error;
use std::fs;
use std::path::{Path, PathBuf};

use syn::parse::ParseStream;
use syn::punctuated::Punctuated;
use syn::visit::{self, Visit};
use syn::{Attribute, Block, Expr, ExprLit, Ident, Item, Lit, Member, Signature, Token, Type, Visibility};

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
}

/// A use of a rule, as in `cx.rule(Rule::VoteOnce, …)`, or of a field, as in `self.options.reads`.
pub(crate) struct Read {
    pub(crate) name: Ident,
    pub(crate) line: usize,
    /// Whether it is surely a use of an option.
    pub(crate) is_of_options: bool,
}

/// A safety option.
pub(crate) struct Rule {
    pub(crate) name: String,
    /// The first line of its doc comment.
    pub(crate) help: String,
    /// Its variant in `rules!`, or its field in `options!`.
    pub(crate) ident: Ident,
}

impl Source {
    pub(crate) fn read(path: &Path) -> Result<Self, Box<dyn Error>> {
        let text = fs::read_to_string(path)?;
        let file = syn::parse_file(&text)?;
        let mut source = Self {
            path: path.to_owned(),
            functions: Vec::new(),
            rules: Vec::new(),
            text,
        };
        for item in &file.items {
            match item {
                Item::Mod(module) if module.ident == "tests" => {}
                Item::Macro(call) if call.mac.path.is_ident("options") => {
                    source.rules.extend(call.mac.parse_body_with(parse_options)?);
                }
                Item::Macro(call) if call.mac.path.is_ident("rules") => {
                    source.rules.extend(call.mac.parse_body_with(parse_rules)?);
                }
                _ => source.visit_item(item),
            }
        }
        Ok(source)
    }

    fn add_function(&mut self, attributes: &[Attribute], signature: &Signature, body: &Block) {
        let start = attributes
            .first()
            .map_or(signature.fn_token.span, |attribute| attribute.pound_token.span);
        let first = start.start().line;
        let last = body.brace_token.span.close().end().line;
        let text = self
            .text
            .lines()
            .take(last)
            .skip(first - 1)
            .collect::<Vec<_>>()
            .join("\n");
        let mut function = Function {
            name: signature.ident.to_string(),
            first,
            text,
            ..Function::default()
        };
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
            self.reads.push(Read {
                name: field.clone(),
                line: field.span().start().line,
                is_of_options,
            });
        }
    }

    fn visit_expr_method_call(&mut self, call: &syn::ExprMethodCall) {
        visit::visit_expr_method_call(self, call);
        if call.method == "rule"
            && let Some(Expr::Path(rule)) = call.args.first()
            && let Some(variant) = rule.path.segments.last()
        {
            let line = call.method.span().start().line;
            self.reads.push(Read {
                name: variant.ident.clone(),
                line,
                is_of_options: true,
            });
        }
    }

    /// Looks into macros that are called like functions, such as `matches!`.
    fn visit_macro(&mut self, call: &syn::Macro) {
        for argument in call
            .parse_body_with(Punctuated::<Expr, Token![,]>::parse_terminated)
            .unwrap_or_default()
        {
            self.visit_expr(&argument);
        }
    }
}

/// Whether an expression such as `self.options.reads` has one of the names that options have.
fn is_in_options(expression: &Expr) -> bool {
    let is_known = |name: &Ident| ["options", "config", "rules"].iter().any(|known| name == known);
    match expression {
        Expr::Path(variable) => variable.path.get_ident().is_some_and(is_known),
        Expr::Field(syn::ExprField {
            base,
            member: Member::Named(field),
            ..
        }) => is_known(field) || is_in_options(base),
        _ => false,
    }
}

/// Parses the body of `rules!`, an enum whose variants are equal to their texts.
fn parse_rules(input: ParseStream<'_>) -> syn::Result<Vec<Rule>> {
    let mut rules = Vec::new();
    for variant in input.parse::<syn::ItemEnum>()?.variants {
        let name = variant.discriminant.and_then(|(_, texts)| name_of_rule(&texts));
        let name = name.ok_or_else(|| syn::Error::new(variant.ident.span(), "a rule has no name"))?;
        rules.push(Rule {
            name,
            help: help(&variant.attrs),
            ident: variant.ident,
        });
    }
    Ok(rules)
}

/// Parses the body of `options!`, a struct whose fields have default values. Returns its safety options.
fn parse_options(input: ParseStream<'_>) -> syn::Result<Vec<Rule>> {
    input.call(Attribute::parse_outer)?;
    input.parse::<Visibility>()?;
    input.parse::<Token![struct]>()?;
    input.parse::<Ident>()?;
    let fields;
    syn::braced!(fields in input);
    Ok(fields
        .parse_terminated(parse_field, Token![,])?
        .into_iter()
        .flatten()
        .collect())
}

/// Parses a field in `options!`. Returns None unless it is a safety option.
fn parse_field(input: ParseStream<'_>) -> syn::Result<Option<Rule>> {
    let attributes = input.call(Attribute::parse_outer)?;
    input.parse::<Visibility>()?;
    let ident = input.parse()?;
    input.parse::<Token![:]>()?;
    input.parse::<Type>()?;
    input.parse::<Token![=]>()?;
    input.parse::<Expr>()?;
    let Some(option) = attributes.iter().find(|attribute| attribute.path().is_ident("option")) else {
        return Ok(None);
    };
    Ok(name_of_rule(&option.parse_args()?).map(|name| Rule {
        name,
        help: help(&attributes),
        ident,
    }))
}

/// Returns the first line of a doc comment.
fn help(attributes: &[Attribute]) -> String {
    let line = attributes
        .iter()
        .find_map(|doc| string(&doc.meta.require_name_value().ok()?.value));
    line.unwrap_or_default().trim().to_owned()
}

/// Returns the name in `("name", …)` or `SAFETY.named("name", …)`, which further calls may follow.
fn name_of_rule(option: &Expr) -> Option<String> {
    match option {
        Expr::Tuple(texts) => string(texts.elems.first()?),
        Expr::MethodCall(call) => match &*call.receiver {
            Expr::Path(group) if group.path.is_ident("SAFETY") => string(call.args.first()?),
            receiver => name_of_rule(receiver),
        },
        _ => None,
    }
}

fn string(expression: &Expr) -> Option<String> {
    match expression {
        Expr::Lit(ExprLit {
            lit: Lit::Str(text), ..
        }) => Some(text.value()),
        _ => None,
    }
}
