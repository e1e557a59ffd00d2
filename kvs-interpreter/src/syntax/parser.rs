//! The parser's place in the tokens, and the grammar of paths, types and patterns.

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

use super::lexer::{Kind, Token, after};
use super::{
    Expr, ExprKind, File, Generics, ModuleId, Mutability, Path, Pattern, PatternKind, ROOT, Root, Segment, Type,
    TypeKind,
};
use crate::error::{Error, Position, Result, Span};
use crate::integer::Integer;

/// The limit of the parser's recursion, and of a chain of operators.
const DEPTH_MAX: u32 = 80;
const TYPE_TOKENS_MAX: usize = 100;
const PATH_MAX: usize = 10;

const KEYWORDS: [&str; 27] = [
    "as", "break", "const", "continue", "else", "enum", "fn", "for", "if", "impl", "in", "let", "loop", "match", "mod",
    "move", "mut", "pub", "ref", "return", "static", "struct", "trait", "type", "use", "where", "while",
];
const KEYWORDS_NOT_COVERED: [&str; 6] = ["async", "await", "dyn", "extern", "macro_rules", "unsafe"];
/// The traits that are types here: see [`Parser::impl_trait`].
const TYPE_TRAITS: [&str; 6] = ["Fn", "FnMut", "FnOnce", "Iterator", "DoubleEndedIterator", "ExactSizeIterator"];

pub(super) struct Parser<'a> {
    pub(super) tokens: Vec<Token<'a>>,
    pub(super) index: usize,
    pub(super) file: File,
    /// In a list of parameters: the generics of their function, to which each `impl Trait` adds one.
    pub(super) generics: Option<Generics>,
    /// The innermost module or block.
    pub(super) module: ModuleId,
    pub(super) module_has_items: bool,
    /// Whether the items for tests are wanted.
    pub(super) has_tests: bool,
    /// Whether the reader is typing in this text. Then a `;` may be missing.
    pub(super) has_cursor: bool,
    pub(super) depth: u32,
}

impl<'a> Parser<'a> {
    pub(super) fn new(tokens: Vec<Token<'a>>, file: File) -> Self {
        Self {
            tokens,
            index: 0,
            file,
            generics: None,
            module: ROOT,
            module_has_items: false,
            has_tests: false,
            has_cursor: false,
            depth: 0,
        }
    }

    pub(super) fn ahead(&self, distance: usize) -> Token<'a> {
        self.tokens[(self.index + distance).min(self.tokens.len() - 1)]
    }

    pub(super) fn peek(&self) -> Token<'a> {
        self.ahead(0)
    }

    pub(super) fn at(&self) -> Position {
        self.peek().at
    }

    pub(super) fn is_at(&self, text: &str) -> bool {
        self.peek().text == text || (self.is_at_gap() && matches!(text, ")" | "]" | "}" | ";"))
    }

    /// Returns the text from `start` to the end of the last token that was taken.
    pub(super) fn since(&self, start: Position) -> Span {
        let last = self.tokens[self.index.saturating_sub(1)];
        Span { start, end: after(last.at, if last.kind == Kind::Sign { &last.text[..1] } else { last.text }) }
    }

    /// Notes that an expression has begun at `start`, and has just ended.
    pub(super) fn spanning(&self, start: Position, expr: Expr) -> Expr {
        Expr { span: self.since(start), ..expr }
    }

    pub(super) fn advance(&mut self) -> Token<'a> {
        let token = self.peek();
        self.index += match token.kind {
            Kind::Sign => token.text.len(),
            Kind::End => 0,
            _ => 1,
        };
        token
    }

    pub(super) fn eat(&mut self, text: &str) -> bool {
        let is_there = self.is_at(text);
        if is_there {
            self.advance();
        }
        is_there
    }

    /// Takes one character, even if it begins a longer operator.
    pub(super) fn eat_sign(&mut self, sign: char) -> bool {
        let is_there = self.peek().text.starts_with(sign);
        self.index += usize::from(is_there);
        is_there || (self.is_at_gap() && matches!(sign, ')' | ']' | '}' | '>' | '|'))
    }

    pub(super) fn expect(&mut self, text: &str) -> Result<()> {
        let is_optional = self.is_at_gap() || (self.has_cursor && text == ";");
        if self.eat(text) || is_optional { Ok(()) } else { Err(self.expected(&format!("`{text}`"))) }
    }

    pub(super) fn expected(&self, what: &str) -> Error {
        let (found, previous) = (self.peek(), self.tokens[self.index.saturating_sub(1)]);
        if KEYWORDS_NOT_COVERED.contains(&found.text) {
            return found.at.not_covered(&format!("`{}`", found.text));
        }
        if let Some(error) = self.foreign_syntax() {
            return error;
        }
        let is_unfinished_line = previous.at.line < found.at.line && !matches!(previous.text, ";" | "{" | ",");
        if is_unfinished_line || found.kind == Kind::End {
            return after(previous.at, previous.text).error(format!("expected {what} at the end of this line"));
        }
        found.at.error(format!("expected {what}, not `{}`", found.text))
    }

    /// Returns an error if the parser has stopped at the syntax of another language.
    fn foreign_syntax(&self) -> Option<Error> {
        let [earlier, previous] = [2, 1].map(|distance| self.tokens[self.index.saturating_sub(distance)]);
        let found = self.peek();
        let (at, foreign, rust) = match (earlier.text, previous.text, found.text) {
            (.., "and") => (found.at, "and", "&&"),
            (.., "or") => (found.at, "or", "||"),
            (_, "not", _) => (previous.at, "not", "!(…)"),
            (_, "elif", _) => (previous.at, "elif", "else if"),
            (_, "var", _) if found.at.line == previous.at.line => (previous.at, "var", "let mut"),
            ("==", "==", "=") => (earlier.at, "===", "=="),
            ("!=", "==", "=") => (earlier.at, "!==", "!="),
            (_, "<", ">") => (previous.at, "<>", "!="),
            (_, "+", "+") => (previous.at, "++", "+= 1"),
            ("-", "-", ";") => (earlier.at, "--", "-= 1"),
            _ => return None,
        };
        Some(at.error(format!("Rust has no `{foreign}`: write `{rust}`")))
    }

    /// Counts a level of the tree, until the end of the [`nested`](Self::nested) around it.
    pub(super) fn descend(&mut self) -> Result<()> {
        self.depth += 1;
        if self.depth > DEPTH_MAX { Err(self.at().not_covered("code that is nested so deeply")) } else { Ok(()) }
    }

    pub(super) fn nested<T>(&mut self, parse: impl FnOnce(&mut Self) -> Result<T>) -> Result<T> {
        let depth = self.depth;
        self.descend()?;
        let result = parse(self);
        self.depth = depth;
        result
    }

    /// Takes the comma after an item of a list. The last one needs none.
    pub(super) fn comma(&mut self, closing: char) -> Result<()> {
        if self.eat(",") || self.peek().text.starts_with(closing) || self.is_at_gap() {
            return Ok(());
        }
        Err(self.expected(&format!("`,` or `{closing}`")))
    }

    /// Parses items with commas between them, and the closing bracket.
    pub(super) fn list<T>(&mut self, closing: char, item: fn(&mut Self) -> Result<T>) -> Result<Vec<T>> {
        let mut items = Vec::new();
        while !self.eat_sign(closing) {
            items.push(item(self)?);
            self.comma(closing)?;
        }
        Ok(items)
    }

    /// Whether the list that has just ended was `(x)`, and so no tuple.
    pub(super) fn was_parenthesis(&self, items: usize) -> bool {
        items == 1 && !matches!(self.tokens[self.index - 2].text, "," | ".")
    }

    /// Skips to the next of these tokens that is outside of brackets.
    pub(super) fn skip_to(&mut self, ends: &[&str]) {
        let mut depth = 0;
        while self.peek().kind != Kind::End && (depth > 0 || !ends.contains(&self.peek().text)) {
            match self.advance().text {
                "(" | "[" | "{" => depth += 1,
                ")" | "]" | "}" => depth -= 1,
                _ => {}
            }
        }
    }

    pub(super) fn is_at_name(&self) -> bool {
        let Token { kind, text, .. } = self.peek();
        kind == Kind::Word && !KEYWORDS.contains(&text) && !KEYWORDS_NOT_COVERED.contains(&text)
    }

    pub(super) fn name(&mut self) -> Result<String> {
        if self.is_at_name() || self.is_at_gap() {
            Ok(self.advance().text.into())
        } else {
            Err(self.expected("a name"))
        }
    }

    pub(super) fn lifetime(&mut self) -> Option<String> {
        if self.peek().kind == Kind::Lifetime { Some(self.advance().text.into()) } else { None }
    }

    pub(super) fn mutability(&mut self) -> Mutability {
        if self.eat("mut") { Mutability::Mutable } else { Mutability::Shared }
    }
}

/// Paths and types.
impl Parser<'_> {
    pub(super) fn path(&mut self, is_type: bool) -> Result<Path> {
        self.eat("::");
        let owner = if self.is_at("<") { Some(self.qualifier()?) } else { None };
        let mut path = Path { root: Root::Here, modules: Vec::new(), owner, last: self.segment(is_type)? };
        while self.eat("::") {
            let previous = core::mem::replace(&mut path.last, self.segment(is_type)?);
            let name = previous.name.as_str();
            if path.owner.is_some() {
                return Err(self.at().not_covered("a path through two types"));
            }
            // A primitive type also has a module, as in `std::str::FromStr::from_str`.
            let is_primitive = matches!(name, "bool" | "char" | "str") || name.parse::<Integer>().is_ok();
            if name.starts_with(char::is_uppercase) || (is_primitive && !is_type && !self.is_at("::")) {
                path.owner = Some(previous);
            } else {
                path.modules.push(previous.name);
                self.expect_short_path(&path.modules)?;
            }
        }
        Ok(path)
    }

    /// Parses `<Type>::` or `<Type as Trait>::`.
    fn qualifier(&mut self) -> Result<Segment> {
        let mut segment = Segment::new(self.advance().at, Segment::QUALIFIED);
        segment.arguments.push(self.ty()?);
        if self.eat("as") {
            segment.arguments.push(self.ty()?);
        }
        if !self.eat_sign('>') {
            return Err(self.expected("`>`"));
        }
        self.expect("::")?;
        Ok(segment)
    }

    pub(super) fn is_at_path(&self) -> bool {
        self.is_at_name() || self.is_at("::") || self.is_at("<")
    }

    pub(super) fn expect_short_path(&self, names: &[String]) -> Result<()> {
        if names.len() > PATH_MAX { Err(self.at().not_covered("a path that is so long")) } else { Ok(()) }
    }

    pub(super) fn segment(&mut self, is_type: bool) -> Result<Segment> {
        let mut segment = Segment { is_in_type: is_type, ..Segment::new(self.at(), &self.name()?) };
        let is_turbofish = self.ahead(2).text == "<" && self.eat("::");
        if (is_type || is_turbofish) && self.eat("<") {
            while !self.eat_sign('>') {
                if self.is_at_name() && self.ahead(1).text == "=" {
                    let name = self.name()?;
                    self.advance();
                    segment.bindings.push((name, self.ty()?));
                } else if self.lifetime().is_none() {
                    segment.arguments.push(self.ty()?);
                }
                self.comma('>')?;
            }
        }
        Ok(segment)
    }

    pub(super) fn ty(&mut self) -> Result<Type> {
        let (start, ty) = (self.index, Type::new(self.at(), self.nested(Self::type_kind)?));
        if self.index - start > TYPE_TOKENS_MAX { Err(ty.at.not_covered("a type that is so long")) } else { Ok(ty) }
    }

    /// Parses a type if `sign` announces one.
    pub(super) fn type_after(&mut self, sign: &str, otherwise: TypeKind) -> Result<Type> {
        if self.eat(sign) { self.ty() } else { Ok(Type::new(self.at(), otherwise)) }
    }

    fn type_kind(&mut self) -> Result<TypeKind> {
        if self.eat_sign('&') {
            self.lifetime();
            Ok(TypeKind::Reference(self.mutability(), self.ty()?))
        } else if self.eat("_") {
            Ok(TypeKind::Inferred)
        } else if self.eat("(") {
            let mut types = self.list(')', Self::ty)?;
            Ok(if self.was_parenthesis(types.len()) { *types.remove(0).kind } else { TypeKind::Tuple(types) })
        } else if self.eat("[") {
            self.list_type()
        } else if self.peek().kind == Kind::Number {
            Ok(TypeKind::Length(Arc::new(self.literal()?)))
        } else if self.eat("fn") || self.eat("Fn") || self.eat("FnMut") || self.eat("FnOnce") {
            self.expect("(")?;
            let mut types = self.list(')', Self::ty)?;
            types.push(self.type_after("->", TypeKind::Tuple(Vec::new()))?);
            Ok(TypeKind::Function(types))
        } else if self.eat("impl") {
            self.impl_trait()
        } else if self.is_at_path() {
            Ok(TypeKind::Path(self.path(true)?))
        } else if matches!(self.peek().text, "!" | "*" | "<<" | "{") {
            Err(self.at().not_covered("this kind of type"))
        } else {
            Err(self.expected("a type"))
        }
    }

    /// Parses the type of a slice or an array, after its `[`.
    fn list_type(&mut self) -> Result<TypeKind> {
        let mut arguments = vec![self.ty()?];
        if self.eat(";") {
            let at = self.at();
            let is_inferred = self.eat("_");
            let length = if is_inferred { TypeKind::Inferred } else { TypeKind::Length(Arc::new(self.expression()?)) };
            arguments.push(Type::new(at, length));
        }
        self.expect("]")?;
        let mut path = Path::new(Root::Expansion, if arguments.len() == 1 { "Slice" } else { "Array" });
        path.last.arguments = arguments;
        Ok(TypeKind::Path(path))
    }

    /// All closures of a signature have one type here, and so have all iterators over one type of item. Any other
    /// `impl Trait` is a type parameter without a name.
    fn impl_trait(&mut self) -> Result<TypeKind> {
        let at = self.at();
        let is_type = TYPE_TRAITS.contains(&self.peek().text);
        let mut bounds = self.bounds()?;
        if is_type {
            return Ok(*bounds.remove(0).kind);
        }
        let Some(generics) = &mut self.generics else { return Err(at.not_covered("`impl` with this trait here")) };
        let name = format!("impl {}", generics.names.len());
        let parameter = Type::named(at, &name);
        generics.names.push(name);
        generics.bounds.extend(bounds.into_iter().map(|bound| (parameter.clone(), bound)));
        Ok(*parameter.kind)
    }

    pub(super) fn bounds(&mut self) -> Result<Vec<Type>> {
        let mut bounds = Vec::new();
        loop {
            if self.eat("use") {
                self.skip_to(&[">"]);
                self.advance();
            } else if self.lifetime().is_none() {
                self.eat("?");
                self.skip_binder();
                bounds.push(self.ty()?);
            }
            if !self.eat("+") {
                return Ok(bounds);
            }
        }
    }

    /// Skips a `for<'a>`.
    pub(super) fn skip_binder(&mut self) {
        if self.eat("for") {
            self.skip_to(&[">"]);
            self.advance();
        }
    }
}

/// Patterns.
impl Parser<'_> {
    pub(super) fn pattern(&mut self) -> Result<Pattern> {
        self.eat("|");
        let (at, mut alternatives) = (self.at(), vec![self.alternative()?]);
        while self.eat("|") {
            alternatives.push(self.alternative()?);
        }
        if alternatives.len() == 1 {
            return Ok(alternatives.remove(0));
        }
        Ok(Pattern::new(at, PatternKind::Either(alternatives)))
    }

    pub(super) fn alternative(&mut self) -> Result<Pattern> {
        Ok(Pattern::new(self.at(), self.nested(Self::pattern_kind)?))
    }

    fn pattern_kind(&mut self) -> Result<PatternKind> {
        let Token { kind, text, .. } = self.peek();
        let is_path = text.starts_with(char::is_uppercase) || matches!(text, "true" | "false");
        if self.eat("_") {
            Ok(PatternKind::Any)
        } else if self.eat_sign('&') {
            self.mutability();
            Ok(PatternKind::Reference(self.alternative()?))
        } else if self.eat("(") {
            let mut parts = self.list(')', Self::pattern)?;
            Ok(if self.was_parenthesis(parts.len()) { *parts.remove(0).kind } else { PatternKind::Tuple(None, parts) })
        } else if self.eat("[") {
            Ok(PatternKind::Slice(self.list(']', Self::pattern)?))
        } else if kind == Kind::Text && text.starts_with('b') {
            Err(self.at().not_covered("a byte string in a pattern"))
        } else if kind == Kind::Text {
            Ok(PatternKind::Literal(self.literal()?))
        } else if self.is_at_literal() || matches!(text, "-" | ".." | "..=") {
            self.range_pattern()
        } else if is_path || matches!(self.ahead(1).text, "::" | "(") {
            self.path_pattern()
        } else {
            self.binding()
        }
    }

    fn binding(&mut self) -> Result<PatternKind> {
        let by_reference = if self.eat("ref") { Some(self.mutability()) } else { None };
        let (is_mutable, name) = (self.eat("mut"), self.name()?);
        let inner = if self.eat("@") { Some(self.alternative()?) } else { None };
        Ok(PatternKind::Binding { name, is_mutable, by_reference, inner })
    }

    fn range_pattern(&mut self) -> Result<PatternKind> {
        let is_char = self.peek().text.starts_with('\'');
        let start = self.limit()?;
        let end = if self.eat("..=") {
            self.limit()?
        } else if self.eat("..") {
            self.limit()?.map(|end| end - 1)
        } else {
            start
        };
        if start.is_none() && end.is_none() {
            return Ok(PatternKind::Rest);
        }
        let range = start.unwrap_or(i128::MIN)..=end.unwrap_or(i128::MAX);
        Ok(if is_char { PatternKind::CharRange(range) } else { PatternKind::Range(range) })
    }

    /// Parses the number or the character at one end of a range, if there is one.
    fn limit(&mut self) -> Result<Option<i128>> {
        if self.is_at_name() {
            return Err(self.at().not_covered("a constant in the pattern of a range"));
        }
        if !self.is_at_literal() && !self.is_at("-") {
            return Ok(None);
        }
        Ok(match *self.literal()?.kind {
            ExprKind::Integer(number, _) => Some(number),
            ExprKind::Char(code) => Some(u32::from(code).into()),
            _ => None,
        })
    }

    fn path_pattern(&mut self) -> Result<PatternKind> {
        let path = self.path(false)?;
        if self.eat("(") {
            return Ok(PatternKind::Tuple(Some(path), self.list(')', Self::pattern)?));
        }
        if self.peek().text.starts_with("..") {
            return Err(self.at().not_covered("a constant in the pattern of a range"));
        }
        if !self.eat("{") {
            return Ok(PatternKind::Path(path));
        }
        let (mut fields, mut has_rest) = (Vec::new(), false);
        while !self.eat("}") {
            if self.eat("..") {
                has_rest = true;
            } else if self.ahead(1).text == ":" {
                let name = self.advance().text.into();
                self.advance();
                fields.push((name, self.pattern()?));
            } else {
                let binding = Pattern::new(self.at(), self.binding()?);
                fields.push((self.tokens[self.index - 1].text.into(), binding));
            }
            self.comma('}')?;
        }
        Ok(PatternKind::Struct { path, fields, has_rest })
    }
}
