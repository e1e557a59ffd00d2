//! The grammar of items: types, functions, constants and `impl` blocks.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use super::lexer::Kind;
use super::parser::{LIBRARY_MODULES, Parser};
use super::{
    Definition, Field, File, Function, FunctionKind, Generics, Impl, Import, Origin, Pattern, PatternKind, Root,
    Segment, Type, TypeKind, Variant, is_handler,
};
use crate::error::{Error, Position, Result};
use crate::value::{REVERSE, Tag};

const GENERICS_MAX: usize = 16;
const IMPORTS_MAX: usize = 32;

/// Whether a method only describes or checks a server.
fn describes(method: &str, of_trait: &str) -> bool {
    match of_trait {
        "Process" => matches!(method, "status" | "values" | "actions" | "describe" | "describe_timer"),
        _ => method == "invariant",
    }
}

/// Whether a method never runs as text.
fn is_skipped(method: &str, of_trait: &str) -> bool {
    match of_trait {
        "Process" => !is_handler(method) && !describes(method, of_trait),
        "Crdt" => !matches!(method, "update" | "reading" | "invariant" | "check_updates"),
        _ => false,
    }
}

#[derive(Default)]
pub(super) struct Attributes {
    derives: Vec<String>,
    is_default: bool,
    is_public: bool,
    pub(super) has_pub: bool,
    is_test: bool,
}

impl Parser<'_> {
    pub(super) fn file(mut self) -> Result<File> {
        loop {
            let attributes = self.attributes()?;
            if self.peek().kind == Kind::End {
                self.close_imports(Position::START);
                return self.finish();
            }
            if !self.item(attributes)? {
                return Err(self.expected("`fn`, `struct` or another item"));
            }
        }
    }

    /// A function inside another one is known everywhere here, so it would hide an import of the same name.
    fn finish(self) -> Result<File> {
        for Function { owner, name, at, .. } in &self.file.functions {
            if owner.is_none() && self.imports.contains(&name.as_str()) {
                return Err(at.not_covered("a function with the name of an import"));
            }
        }
        Ok(self.file)
    }

    /// Parses the attributes and the visibility before an item.
    pub(super) fn attributes(&mut self) -> Result<Attributes> {
        let mut attributes = Attributes::default();
        while self.eat("#") {
            self.eat("!");
            self.expect("[")?;
            let name = self.advance();
            match name.text {
                "derive" => {
                    self.expect("(")?;
                    attributes.derives.extend(self.list(')', |parser| Ok(parser.path(false)?.last.name))?);
                }
                "default" => attributes.is_default = true,
                "allow" | "expect" | "doc" | "inline" | "must_use" | "track_caller" | "ignore" | "should_panic" => {}
                "test" => attributes.is_test = true,
                "cfg" if self.ahead(1).text == "test" => attributes.is_test = true,
                other => return Err(name.at.not_covered(&format!("the attribute `{other}`"))),
            }
            self.skip_to(&["]"]);
            self.advance();
        }
        let has_pub = self.eat("pub");
        if has_pub && matches!(self.ahead(1).text, "crate" | "super") && self.eat("(") {
            self.advance();
            self.expect(")")?;
        }
        attributes.has_pub = has_pub;
        attributes.is_public = has_pub || self.file.origin != Origin::Library;
        Ok(attributes)
    }

    /// Adds the next item to the file. Returns false if no item begins here.
    pub(super) fn item(&mut self, attributes: Attributes) -> Result<bool> {
        match self.peek().text {
            // Only cargo runs tests.
            "use" | "mod" | "fn" if attributes.is_test => {
                self.file.has_tests = true;
                self.skip_to_end_of_item();
            }
            _ if attributes.is_test => return Err(self.at().not_covered("`cfg` here")),
            "use" => self.import()?,
            "mod" if self.ahead(2).text == ";" => {
                self.skip_item(self.index, self.at().not_covered("a store in several files"));
            }
            "mod" => return Err(self.at().not_covered("modules inside a file")),
            "struct" | "enum" => self.definition(attributes)?,
            "type" => self.alias("")?,
            "fn" | "const" => self.function(None, attributes.is_public)?,
            "impl" => self.impl_block()?,
            "rules" | "options" if self.ahead(1).text == "!" => self.settings()?,
            _ => return Ok(false),
        }
        Ok(true)
    }

    /// Skips a `use`, since all names but those of variants are known everywhere. One that renames is refused.
    fn import(&mut self) -> Result<()> {
        let root = if LIBRARY_MODULES.contains(&self.ahead(1).text) { Root::Library } else { Root::Store };
        while !self.is_at(";") && self.peek().kind != Kind::End {
            let token = self.advance();
            if token.text.starts_with(char::is_uppercase) && self.eat("::") {
                self.import_variants(root, &Segment::new(token.at, token.text))?;
            }
            // The modules on the way to a name aren't imported.
            if !self.is_at("::") {
                self.imports.push(token.text);
            }
            match token.text {
                "as" => return Err(token.at.not_covered("`use` with `as`")),
                "btree_map" => return Err(token.at.not_covered("`btree_map`: use `.entry(key).or_insert(…)`")),
                _ => {}
            }
        }
        self.expect(";")
    }

    /// Parses the `*`, the name or the list after `use Enum::`.
    fn import_variants(&mut self, root: Root, owner: &Segment) -> Result<()> {
        let is_list = self.eat("{");
        while !(is_list && self.eat("}")) {
            let variant = if self.eat("*") { None } else { Some(self.name()?) };
            if self.is_at("as") {
                return Err(self.at().not_covered("`use` with `as`"));
            }
            if self.file.imports.len() + self.open_imports.len() >= IMPORTS_MAX {
                return Err(owner.at.not_covered("so many imports of variants"));
            }
            let index = if variant.is_some() { 0 } else { self.open_imports.len() };
            self.open_imports
                .insert(index, Import { root, owner: owner.clone(), variant, scope: self.since(owner.at) });
            if !is_list {
                break;
            }
            self.comma('}')?;
        }
        Ok(())
    }

    /// Ends the scope of the imports of the block or the file that has begun at `start`.
    pub(super) fn close_imports(&mut self, start: Position) {
        let scope = self.since(start);
        self.file.imports.extend(self.open_imports.drain(..).map(|import| Import { scope, ..import }));
    }

    fn alias(&mut self, prefix: &str) -> Result<()> {
        self.expect("type")?;
        let (at, name) = (self.at(), self.name()?);
        if !self.generics(Generics::default())?.names.is_empty() {
            return Err(at.not_covered("type parameters on an alias"));
        }
        self.expect("=")?;
        let ty = self.ty()?;
        self.file.aliases.push(([prefix, &name].concat(), ty));
        self.expect(";")
    }

    fn definition(&mut self, Attributes { derives, has_pub, .. }: Attributes) -> Result<()> {
        let is_enum = self.advance().text == "enum";
        let (at, name, parameters) = (self.at(), self.name()?, self.generics(Generics::default())?.names);
        let is_library = self.file.origin == Origin::Library;
        if !parameters.is_empty() && !is_library {
            return Err(at.not_covered("type parameters on a struct or an enum"));
        }
        let variants = if is_enum {
            self.variants()?
        } else {
            let (tag, fields) = (if is_library && name == "Reverse" { REVERSE } else { 0 }, self.fields(false)?);
            self.eat(";");
            vec![Variant { at, name: name.clone(), tag, is_default: true, fields }]
        };
        self.file.types.push(Definition { at, name, has_pub, is_enum, parameters, derives, variants });
        Ok(())
    }

    fn variants(&mut self) -> Result<Vec<Variant>> {
        self.expect("{")?;
        let (mut variants, mut tag): (_, Tag) = (Vec::new(), 0);
        while !self.eat("}") {
            let is_default = self.attributes()?.is_default;
            let (at, name, fields) = (self.at(), self.name()?, self.fields(true)?);
            if self.eat("=") {
                match self.advance().text.parse() {
                    Ok(number) if self.file.origin == Origin::Library => tag = number,
                    _ => return Err(at.not_covered("numbers for variants")),
                }
            }
            variants.push(Variant { at, name, tag, is_default, fields });
            tag += 1;
            self.comma('}')?;
        }
        Ok(variants)
    }

    fn fields(&mut self, is_variant: bool) -> Result<Vec<Field>> {
        let mut fields = Vec::new();
        let closing = match self.peek().text {
            "{" => '}',
            "(" => ')',
            _ => return Ok(fields),
        };
        self.advance();
        while !self.eat_sign(closing) {
            let is_public = self.attributes()?.is_public || is_variant;
            let mut name = fields.len().to_string();
            if closing == '}' {
                name = self.name()?;
                self.expect(":")?;
            }
            fields.push(Field { name, is_public, ty: self.ty()? });
            self.comma(closing)?;
        }
        Ok(fields)
    }

    /// Adds the parameters in `<…>`, if there are any.
    fn generics(&mut self, mut generics: Generics) -> Result<Generics> {
        if self.eat("<") {
            while !self.eat_sign('>') {
                if self.is_at("const") {
                    return Err(self.at().not_covered("constants as parameters of types"));
                }
                if self.is_at_name() {
                    generics.names.push(self.peek().text.into());
                }
                self.predicate(&mut generics)?;
                self.comma('>')?;
            }
        }
        Ok(generics)
    }

    /// Parses `T` or `T: Bounds`.
    fn predicate(&mut self, generics: &mut Generics) -> Result<()> {
        let ty = if self.lifetime().is_some() { None } else { Some(self.ty()?) };
        if self.eat(":") {
            for bound in self.bounds()? {
                generics.bounds.extend(ty.clone().zip(Some(bound)));
            }
        }
        // Each function gets a copy of those of its block.
        if generics.names.len() + generics.bounds.len() > GENERICS_MAX {
            return Err(self.at().not_covered("so many type parameters and bounds"));
        }
        Ok(())
    }

    fn impl_block(&mut self) -> Result<()> {
        let start = self.index;
        self.expect("impl")?;
        let (generics, name, mut ty) = (self.generics(Generics::default())?, self.peek().text, self.ty()?);
        let of_trait = if self.is_at("for") { name } else { "" };
        if self.eat("for") {
            if !matches!(name, "Process" | "Merge" | "Crdt") {
                let what = "an `impl` of this trait: write a plain method, unless you can derive it";
                self.skip_item(start, self.tokens[start].at.not_covered(what));
                return Ok(());
            }
            ty = self.ty()?;
            if name != "Merge" {
                self.file.aliases.push((format!("{name}::Self"), ty.clone()));
            }
        }
        let owner = Impl { generics, ty };
        self.expect("{")?;
        while !self.eat("}") {
            // Skipping an item takes no token at the end of the text, so this loop would never end.
            if self.peek().kind == Kind::End {
                return Err(self.expected("`}`"));
            }
            let is_public = self.attributes()?.is_public;
            let (start, method) = (self.index, self.ahead(1).text);
            if !of_trait.is_empty() && self.is_at("type") {
                self.alias(&format!("{of_trait}::"))?;
            } else if is_skipped(method, of_trait) {
                let why = format!("`{of_trait}` has no method `{method}`, or the interpreter doesn't cover it");
                self.skip_item(start, self.at().error(why));
            } else {
                let (describes, first) = (describes(method, of_trait), self.file.functions.len());
                self.function(Some(owner.clone()), is_public)?;
                if describes {
                    self.file.functions[first..].iter_mut().for_each(|function| function.describes = true);
                    self.note_fixed(start);
                }
            }
        }
        Ok(())
    }

    /// Skips the item that begins with the token `start`. The error is for a file that can't do without it.
    fn skip_item(&mut self, start: usize, error: Error) {
        self.skip_to_end_of_item();
        self.file.skipped.get_or_insert(error);
        self.note_fixed(start);
    }

    fn skip_to_end_of_item(&mut self) {
        self.skip_to(&["{", ";"]);
        if self.advance().text == "{" {
            self.skip_to(&["}"]);
            self.advance();
            self.eat(";");
        }
    }

    /// Notes the tokens of the item that has begun with the token `start`, and has just ended.
    pub(super) fn note_fixed(&mut self, start: usize) {
        let text = self.tokens[start..self.index].iter().map(|token| token.text).collect();
        self.file.fixed.push((self.tokens[start].at, text));
    }

    fn function(&mut self, owner: Option<Impl>, is_public: bool) -> Result<()> {
        let is_constant = self.eat("const") && !self.is_at("fn");
        if !is_constant {
            self.expect("fn")?;
        }
        let (at, name) = (self.at(), self.name()?);
        let generics = self.generics(owner.as_ref().map(|owner| owner.generics.clone()).unwrap_or_default())?;
        let (kind, parameters, result) = (FunctionKind::Plain, Vec::new(), Type::new(at, TypeKind::Tuple(Vec::new())));
        let mut function =
            Function { at, name, is_public, describes: false, kind, owner, generics, parameters, result, body: None };
        if is_constant {
            self.constant(&mut function)?;
        } else {
            self.signature(&mut function)?;
            if !(self.file.origin == Origin::Library && self.eat(";")) {
                function.body = Some(self.block()?);
            }
        }
        if self.depth == 0 && self.is_at_gap() {
            self.index += 1;
        }
        self.file.functions.push(function);
        Ok(())
    }

    fn constant(&mut self, function: &mut Function) -> Result<()> {
        // A pattern would take it for a new variable.
        if !function.name.starts_with(char::is_uppercase) {
            return Err(function.at.not_covered("a constant whose name doesn't begin with a capital"));
        }
        function.kind = FunctionKind::Constant;
        self.expect(":")?;
        function.result = self.ty()?;
        self.expect("=")?;
        function.body = Some(self.expression()?);
        self.expect(";")
    }

    fn signature(&mut self, function: &mut Function) -> Result<()> {
        self.expect("(")?;
        if let Some(receiver) = self.receiver() {
            function.kind = FunctionKind::Method;
            function.parameters.push(receiver);
            self.comma(')')?;
        }
        self.generics = Some(core::mem::take(&mut function.generics));
        while !self.eat(")") {
            let pattern = self.alternative()?;
            self.expect(":")?;
            function.parameters.push((pattern, self.ty()?));
            self.comma(')')?;
        }
        function.generics = self.generics.take().unwrap_or_default();
        if self.eat("->") {
            function.result = self.ty()?;
        }
        if self.eat("where") {
            while !self.is_at("{") && !self.is_at(";") {
                self.predicate(&mut function.generics)?;
                self.eat(",");
            }
        }
        Ok(())
    }

    /// Parses `self` as a parameter, if it is there.
    fn receiver(&mut self) -> Option<(Pattern, Type)> {
        let (start, at) = (self.index, self.at());
        let mut ty = Type::named(at, "Self");
        if self.eat("&") {
            self.lifetime();
            ty = Type::new(at, TypeKind::Reference(self.mutability(), ty));
        }
        let is_mutable = self.eat("mut");
        if !self.eat("self") {
            self.index = start;
            return None;
        }
        let binding = PatternKind::Binding { name: "self".into(), is_mutable, by_reference: None, inner: None };
        Some((Pattern::new(at, binding), ty))
    }
}
