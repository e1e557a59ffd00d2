//! The grammar of structs, enums and aliases, and of type parameters.

use alloc::string::ToString;
use alloc::sync::Arc;
use alloc::vec::Vec;

use super::attribute::Attributes;
use super::parser::Parser;
use super::{Alias, Definition, ExprKind, Field, Generics, Impl, Origin, TypeKind, Variant};
use crate::error::Result;
use crate::value::Tag;

/// The most parameters and bounds of an item. Each function gets a copy of those of its block.
const GENERICS_MAX: usize = 24;
/// The most variants of an enum. Some operations on a value go through all of them.
const VARIANTS_MAX: usize = 256;

impl Parser<'_> {
    /// Parses a `type` item. In a trait, it has no type.
    pub(super) fn alias(&mut self, owner: Option<&Arc<Impl>>) -> Result<()> {
        self.expect("type")?;
        let at = self.at();
        let name = self.name()?;
        let generics = self.generics(Generics::default())?;
        if owner.is_some() && self.tokens[self.index - 1].text.starts_with('>') {
            return Err(at.not_covered("parameters on an associated type"));
        }
        if self.eat(":") {
            self.bounds()?;
        }
        let ty = self.type_after("=", TypeKind::Inferred)?;
        self.file.aliases.push(Alias { at, module: self.module, name, owner: owner.cloned(), generics, ty });
        self.expect(";")
    }

    pub(super) fn definition(&mut self, Attributes { derives, has_pub, .. }: Attributes) -> Result<()> {
        let is_enum = self.advance().text == "enum";
        let at = self.at();
        let name = self.name()?;
        // The checker ignores these bounds, because each `impl` has to repeat them.
        let mut generics = self.generics(Generics::default())?;
        self.where_clause(&mut generics)?;
        let variants = if is_enum {
            self.variants()?
        } else {
            let fields = self.fields(false)?;
            self.where_clause(&mut generics)?;
            self.eat(";");
            vec![Variant::of_struct(at, &name, fields)]
        };
        self.file.types.push(Definition {
            at,
            module: self.module,
            name,
            has_pub,
            is_enum,
            generics,
            derives,
            variants,
        });
        Ok(())
    }

    fn variants(&mut self) -> Result<Vec<Variant>> {
        self.expect("{")?;
        let mut variants: Vec<Variant> = Vec::new();
        let mut tag: Tag = 0;
        let mut encoded_tag: Tag = 0;
        while !self.eat("}") {
            let is_default = self.inner_attributes()?.is_default;
            let at = self.at();
            let name = self.name()?;
            let fields = self.fields(true)?;
            if self.eat("=") {
                tag = self.discriminant()?;
            }
            // The library leaves out variants, and says with a number where the real enum goes on.
            if self.file.origin == Origin::Library {
                encoded_tag = tag;
            }
            if variants.len() == VARIANTS_MAX {
                return Err(at.not_covered("so many variants"));
            }
            if variants.iter().any(|earlier| earlier.tag == tag) {
                return Err(at.error(format!("discriminant value `{tag}` assigned more than once")));
            }
            variants.push(Variant { at, name, tag, encoded_tag, is_default, fields });
            tag += 1;
            encoded_tag += 1;
            self.comma('}')?;
        }
        Ok(variants)
    }

    fn discriminant(&mut self) -> Result<Tag> {
        let at = self.at();
        if let ExprKind::Integer(number, _) = *self.expression()?.kind
            && let Ok(number) = i32::try_from(number)
        {
            return Ok(number.into());
        }
        Err(at.not_covered("other discriminants than numbers of 32 bits"))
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
            let is_public = self.inner_attributes()?.is_public || is_variant;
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
    pub(super) fn generics(&mut self, mut generics: Generics) -> Result<Generics> {
        if !self.eat("<") {
            return Ok(generics);
        }
        while !self.eat_sign('>') {
            if self.eat("const") {
                generics.names.push(self.name()?);
                self.expect(":")?;
                if !self.eat("usize") {
                    return Err(self.at().not_covered("other constant parameters than a `usize`"));
                }
            } else {
                if self.is_at_name() {
                    generics.names.push(self.peek().text.into());
                }
                self.predicate(&mut generics)?;
            }
            if self.eat("=") {
                generics.defaults.push(self.ty()?);
            }
            if generics.names.len() + generics.bounds.len() > GENERICS_MAX {
                return Err(self.at().not_covered("so many type parameters and bounds"));
            }
            self.comma('>')?;
        }
        Ok(generics)
    }

    /// Adds the bounds after `where`, if there are any.
    pub(super) fn where_clause(&mut self, generics: &mut Generics) -> Result<()> {
        if !self.eat("where") {
            return Ok(());
        }
        while !self.is_at("{") && !self.is_at(";") {
            self.predicate(generics)?;
            if generics.bounds.len() > GENERICS_MAX {
                return Err(self.at().not_covered("so many bounds"));
            }
            self.eat(",");
        }
        Ok(())
    }

    /// Parses `T` or `T: Bounds`, or the same with a lifetime.
    fn predicate(&mut self, generics: &mut Generics) -> Result<()> {
        self.skip_binder();
        let subject = if self.lifetime().is_some() { None } else { Some(self.ty()?) };
        let bounds = if self.eat(":") { self.bounds()? } else { Vec::new() };
        if let Some(subject) = subject {
            generics.bounds.extend(bounds.into_iter().map(|bound| (subject.clone(), bound)));
        }
        Ok(())
    }
}
