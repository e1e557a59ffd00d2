//! The part of the [`Parser`] for structs, enums and type aliases, as well as the generic parameters and
//! `where` clauses of all items.

use alloc::string::ToString;
use alloc::sync::Arc;
use alloc::vec::Vec;

use super::attribute::Attributes;
use super::parser::Parser;
use super::{Alias, Definition, ExprKind, Field, Generics, Impl, SourceOrigin, Variant};
use crate::error::Result;
use crate::value::Discriminant;

/// The maximum number of generic parameters and bounds of an item. It is limited because each method copies the
/// generics of its `impl`.
const GENERICS_MAX: usize = 24;
/// The maximum number of variants of an enum. It is limited because some operations search the variants linearly.
const VARIANTS_MAX: usize = 256;

impl Parser<'_> {
    /// Parses a `type` item. If it has no `= Type`, as in a trait, the type is recorded as `_`.
    pub(super) fn parse_alias(&mut self, owner: Option<&Arc<Impl>>) -> Result<()> {
        self.expect("type")?;
        let at = self.position();
        let name = self.parse_name()?;
        let generics = self.parse_generics(Generics::default())?;
        // Detect generic parameters by their closing `>`, because `generics` doesn't include lifetime parameters.
        let has_parameters = self.look_behind(1).text.starts_with('>');
        if owner.is_some() && has_parameters {
            return Err(at.not_covered("parameters on an associated type"));
        }

        if self.eat(":") {
            self.parse_bounds()?;
        }
        let ty = self.parse_type_after("=")?;
        self.file.aliases.push(Alias {
            at,
            module: self.module,
            name,
            owner: owner.cloned(),
            generics,
            ty,
        });
        self.expect(";")
    }

    /// Parses a struct or an enum, and adds it to the file.
    pub(super) fn parse_definition(&mut self, Attributes { derives, has_pub, .. }: Attributes) -> Result<()> {
        let is_enum = self.advance().text == "enum";
        let at = self.position();
        let name = self.parse_name()?;
        // The bounds on a struct's or enum's parameters are parsed, but the checker ignores them, because each `impl`
        // has to repeat them anyway.
        let mut generics = self.parse_generics(Generics::default())?;
        self.parse_where_clause(&mut generics)?;

        let variants = if is_enum {
            self.parse_variants()?
        } else {
            let fields = self.parse_fields()?;
            // In a tuple struct, the `where` clause comes after the fields.
            self.parse_where_clause(&mut generics)?;
            self.eat(";");
            vec![Variant::for_struct(at, &name, fields)]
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

    fn parse_variants(&mut self) -> Result<Vec<Variant>> {
        self.expect("{")?;
        let mut variants: Vec<Variant> = Vec::new();
        let mut tag: Discriminant = 0;
        let mut encoded_tag: Discriminant = 0;
        while !self.eat("}") {
            let is_default = self.parse_non_item_attributes()?.is_default;
            let at = self.position();
            let name = self.parse_name()?;
            let mut fields = self.parse_fields()?;
            // The fields of a variant are public without a `pub`.
            for field in &mut fields {
                field.is_public = true;
            }

            if self.eat("=") {
                tag = self.parse_discriminant()?;
            }
            // `postcard` encodes a variant by its index, not its discriminant. The library's enums omit some variants
            // of the real, compiled enums, so they use the discriminant to give each variant's real index.
            if self.file.origin == SourceOrigin::Library {
                encoded_tag = tag;
            }
            if variants.len() == VARIANTS_MAX {
                return Err(at.not_covered("so many variants"));
            }
            if variants.iter().any(|earlier| earlier.tag == tag) {
                return Err(at.error(format!("discriminant value `{tag}` assigned more than once")));
            }

            variants.push(Variant {
                at,
                name,
                tag,
                encoded_tag,
                is_default,
                fields,
            });
            tag += 1;
            encoded_tag += 1;
            self.expect_comma('}')?;
        }
        Ok(variants)
    }

    fn parse_discriminant(&mut self) -> Result<Discriminant> {
        let at = self.position();
        if let ExprKind::Integer(number, _) = *self.parse_expr()?.kind
            && let Ok(number) = i32::try_from(number)
        {
            return Ok(number.into());
        }
        Err(at.not_covered("other discriminants than numbers of 32 bits"))
    }

    /// Parses named fields in braces, or tuple fields in parentheses. Returns no fields if neither follows.
    fn parse_fields(&mut self) -> Result<Vec<Field>> {
        let mut fields = Vec::new();
        let closing = match self.peek().text {
            "{" => '}',
            "(" => ')',
            _ => return Ok(fields),
        };
        self.advance();

        while !self.eat_punct(closing) {
            let is_public = self.parse_non_item_attributes()?.is_public;
            let name = if closing == '}' {
                let name = self.parse_name()?;
                self.expect(":")?;
                name
            } else {
                fields.len().to_string()
            };
            fields.push(Field {
                name,
                is_public,
                ty: self.parse_type()?,
            });
            self.expect_comma(closing)?;
        }
        Ok(fields)
    }

    /// Parses the parameters in `<…>`, if there are any, and appends them to `generics`.
    pub(super) fn parse_generics(&mut self, mut generics: Generics) -> Result<Generics> {
        if !self.eat("<") {
            return Ok(generics);
        }
        while !self.eat_punct('>') {
            if self.eat("const") {
                generics.names.push(self.parse_name()?);
                self.expect(":")?;
                if !self.eat("usize") {
                    return Err(self.position().not_covered("other constant parameters than a `usize`"));
                }
            } else {
                // Only peek at the name, because `parse_predicate` reads it again as the subject of its bounds.
                if self.is_at_name() {
                    generics.names.push(self.peek().text.into());
                }
                self.parse_predicate(&mut generics)?;
            }
            if self.eat("=") {
                generics.defaults.push(self.parse_type()?);
            }
            if generics.names.len() + generics.bounds.len() > GENERICS_MAX {
                return Err(self.position().not_covered("so many type parameters and bounds"));
            }
            self.expect_comma('>')?;
        }
        Ok(generics)
    }

    /// Parses a `where` clause, if there is one, and adds its bounds to `generics`.
    pub(super) fn parse_where_clause(&mut self, generics: &mut Generics) -> Result<()> {
        if !self.eat("where") {
            return Ok(());
        }
        while !self.is_at("{") && !self.is_at(";") {
            self.parse_predicate(generics)?;
            if generics.bounds.len() > GENERICS_MAX {
                return Err(self.position().not_covered("so many bounds"));
            }
            self.eat(",");
        }
        Ok(())
    }

    /// Parses `T` or `T: Bounds`, and adds the bounds to `generics`. Lifetimes such as `'a: 'b` are parsed and dropped.
    fn parse_predicate(&mut self, generics: &mut Generics) -> Result<()> {
        self.skip_binder();
        let subject = if self.eat_lifetime().is_some() {
            None
        } else {
            Some(self.parse_type()?)
        };
        let bounds = if self.eat(":") {
            self.parse_bounds()?
        } else {
            Vec::new()
        };
        if let Some(subject) = subject {
            generics.add_bounds(&subject, bounds);
        }
        Ok(())
    }
}
