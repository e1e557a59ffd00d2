//! Writes each listing with all of its mutants in it, so that rustc compiles them at once (Untch, Offutt and Harrold,
//! *Mutation Analysis Using Mutant Schemata*, 1993). Also writes each mutant as a change of the listing's text.
//! The Workshop's programs are written as they are.

extern crate alloc;

// A dependency on their crates would compile all stores a second time.
#[path = "../../book/code/src/programs.rs"]
#[allow(unreachable_pub, dead_code, reason = "it is public in its own crate")]
#[rustfmt::skip] // It is formatted with the settings of the book.
mod programs;
#[path = "../../crates/kvs-interpreter/src/switches.rs"]
#[allow(unreachable_pub, reason = "it is public in its own crate")]
mod switches;

use std::error::Error;
use std::path::{Path, PathBuf};
use std::{env, fs, io};

use proc_macro2::TokenStream;
use quote::{ToTokens, quote};
use syn::spanned::Spanned;
use syn::visit_mut::{self, VisitMut};
use syn::{BinOp, Expr, ImplItemFn, ItemConst, Stmt, parse_quote};

use self::switches::without_switches;

const SOURCES: &str = "../../book/code/src";
const LISTINGS: [&str; 10] = [
    "copies",
    "database",
    "lsm",
    "one_server",
    "paxos",
    "quorums",
    "raft",
    "shards",
    "time",
    "two_phase",
];
/// The functions that the search or a check calls. A text doesn't change them.
const COMPILED: [&str; 5] = ["actions", "invariant", "author_had_seen", "follows_own", "serves"];

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo::rerun-if-changed={SOURCES}");
    let out = PathBuf::from(env::var("OUT_DIR")?);
    let mut modules = Vec::new();
    let mut listings = Vec::new();
    for name in LISTINGS {
        let folder = Path::new(SOURCES).join(name);
        let copy = out.join(name);
        copy_folder(&folder, &copy)?;
        let mut file = syn::parse_file(&fs::read_to_string(folder.with_extension("rs"))?)?;
        let mut mutants = Mutants(vec![]);
        mutants.visit_file_mut(&mut file);
        fs::write(copy.join("mod.rs"), file.to_token_stream().to_string())?;

        let module = quote::format_ident!("{name}");
        let Mutants(changes) = mutants;
        modules.push(quote!(#[allow(warnings, clippy::all, clippy::pedantic, clippy::restriction)] mod #module;));
        listings.push(quote!((#module::store().unwrap(), vec![#(#changes),*])));
    }
    let mut stores = Vec::new();
    for (file, _, text) in programs::programs() {
        fs::write(out.join(format!("whole_{file}")), text)?;
        let module = quote::format_ident!("whole_{}", file.trim_end_matches(".rs"));
        modules.push(quote!(#[allow(warnings, clippy::all, clippy::pedantic, clippy::restriction)] mod #module;));
        stores.push(quote!(#module::server().into_store(kvs_zoo::catalog::StoreInfo::named("compiled")).unwrap()));
    }
    let all = quote! {
        #(#modules)*
        fn schemata() -> Vec<(Store, Vec<Change>)> { vec![#(#listings),*] }
        fn compiled_programs() -> Vec<Store> { vec![#(#stores),*] }
    };
    Ok(fs::write(out.join("schemata.rs"), all.to_string())?)
}

fn copy_folder(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let copy = to.join(entry.file_name());
        if entry.file_type()?.is_dir() {
            copy_folder(&entry.path(), &copy)?;
        } else {
            fs::copy(entry.path(), copy)?;
        }
    }
    Ok(())
}

/// For each mutant: the bytes that it replaces, and its text.
struct Mutants(Vec<TokenStream>);

impl Mutants {
    /// Returns an expression that is `mutant` while that is switched on, and else `schema`.
    fn add(&mut self, original: &Expr, mutant: &Expr, schema: &Expr) -> Expr {
        let number = self.0.len();
        let std::ops::Range { start, end } = original.span().byte_range();
        let text = quote!((#mutant)).to_string();
        self.0.push(quote!((#start..#end, #text)));
        parse_quote!((if crate::MUTANT.get() == Some(#number) { #mutant } else { #schema }))
    }
}

impl VisitMut for Mutants {
    fn visit_item_const_mut(&mut self, _: &mut ItemConst) {}

    fn visit_impl_item_fn_mut(&mut self, function: &mut ImplItemFn) {
        if !COMPILED.iter().any(|name| function.sig.ident == name) {
            visit_mut::visit_impl_item_fn_mut(self, function);
        }
    }

    fn visit_expr_mut(&mut self, expr: &mut Expr) {
        let original = expr.clone();
        visit_mut::visit_expr_mut(self, expr);
        if let Some(mutant) = mutate(original.clone()) {
            *expr = self.add(&original, &mutant, expr);
        }
    }

    /// Skips a call or an assignment. It stays in the text, because inference may need it.
    fn visit_stmt_mut(&mut self, statement: &mut Stmt) {
        let original = statement.clone();
        visit_mut::visit_stmt_mut(self, statement);
        if let Stmt::Expr(original @ (Expr::Call(_) | Expr::MethodCall(_) | Expr::Assign(_)), Some(_)) = &original {
            let schema = self.add(
                original,
                &parse_quote!(if false { #original; }),
                &parse_quote!({ #statement }),
            );
            *statement = parse_quote!(#schema;);
        }
    }
}

fn mutate(mut expr: Expr) -> Option<Expr> {
    match &mut expr {
        Expr::Binary(binary) => {
            binary.op = match binary.op {
                BinOp::Lt(_) => parse_quote!(<=),
                BinOp::Le(_) => parse_quote!(<),
                BinOp::Gt(_) => parse_quote!(>=),
                BinOp::Ge(_) => parse_quote!(>),
                BinOp::Eq(_) => parse_quote!(!=),
                BinOp::Ne(_) => parse_quote!(==),
                BinOp::And(_) => parse_quote!(||),
                BinOp::Or(_) => parse_quote!(&&),
                BinOp::Add(_) => parse_quote!(-),
                BinOp::Sub(_) => parse_quote!(+),
                _ => return None,
            };
        }
        Expr::MethodCall(call) if call.method == "max" => call.method = parse_quote!(min),
        Expr::MethodCall(call) if call.method == "min" => call.method = parse_quote!(max),
        Expr::MethodCall(call) if call.method == "max_by_key" => call.method = parse_quote!(min_by_key),
        _ => return None,
    }
    Some(expr)
}
