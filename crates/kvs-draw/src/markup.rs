//! A picture as a tree of SVG elements.
//!
//! The tree can be printed as SVG text. The playground also uses it as a virtual DOM: it compares each frame's tree
//! with the previous one, and updates only the elements that differ.

use std::borrow::Cow;
use std::fmt::Write;

use kvs_layout::printable;
use serde::{Deserialize, Serialize};

/// The name of a tag or an attribute. It is a static string, unless the picture was deserialized from a web worker.
pub type Name = Cow<'static, str>;

/// An SVG element.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Element {
    /// The tag name, such as `circle`.
    pub tag: Name,
    /// Identifies the element among its siblings, so that a moving element keeps its DOM node.
    pub key: String,
    /// The names and unescaped values of the attributes, in the order in which they are printed.
    pub attributes: Vec<(Name, String)>,
    /// The text content of an element without children.
    pub text: String,
    /// The child elements. Later children are painted over earlier ones.
    pub children: Vec<Element>,
}

/// Creates an element without attributes or children.
pub fn element(tag: &'static str) -> Element {
    Element {
        tag: tag.into(),
        key: String::new(),
        attributes: Vec::new(),
        text: String::new(),
        children: Vec::new(),
    }
}

/// Formats a number with one decimal, which is enough for a screen.
pub fn number(value: f64) -> String {
    // Going through an integer turns -0 and NaN into a plain 0.
    #[expect(clippy::cast_possible_truncation, reason = "coordinates are small")]
    let tenths = (value * 10.0).round() as i32;
    let mut text = tenths.unsigned_abs().to_string();
    // A picture has thousands of numbers, and formatting an integer is several times faster than formatting a float.
    let last_digit = text.pop().unwrap_or('0');
    if text.is_empty() {
        text.push('0');
    }
    if last_digit != '0' {
        text.extend(['.', last_digit]);
    }
    if tenths < 0 {
        text.insert(0, '-');
    }
    text
}

impl Element {
    /// Sets the key that identifies the element among its siblings.
    #[must_use]
    pub fn key(mut self, key: impl Into<String>) -> Self {
        self.key = key.into();
        self
    }

    /// Adds an attribute.
    #[must_use]
    pub fn with(mut self, name: &'static str, value: impl Into<String>) -> Self {
        self.attributes.push((name.into(), value.into()));
        self
    }

    /// Adds CSS classes to those that the element has.
    #[must_use]
    pub fn with_class(mut self, class: &str) -> Self {
        let Some((_, classes)) = self.attributes.iter_mut().find(|(name, _)| name == "class") else {
            return self.with("class", class);
        };
        classes.push(' ');
        classes.push_str(class);
        self
    }

    /// Adds a numeric attribute, rounded to one decimal.
    #[must_use]
    pub fn at(self, name: &'static str, value: f64) -> Self {
        self.with(name, number(value))
    }

    /// Sets the text content. Control characters become escapes, such as `\u{1}`.
    #[must_use]
    pub fn text(mut self, text: impl Into<String>) -> Self {
        self.text = printable(text.into());
        self
    }

    /// Adds a child.
    #[must_use]
    pub fn child(mut self, child: Element) -> Self {
        self.children.push(child);
        self
    }

    /// Adds children.
    #[must_use]
    pub fn children(mut self, children: impl IntoIterator<Item = Element>) -> Self {
        self.children.extend(children);
        self
    }

    /// Prints an `svg` element as a file with these styles. The text can also be pasted into any page: it has only one
    /// line, and doesn't inherit the page's direction.
    pub fn into_svg_file(mut self, styles: &str) -> String {
        // A title must stay the first child.
        let index = self.children.iter().take_while(|child| child.tag == "title").count();
        self.children
            .insert(index, element("style").text(styles.replace(['\n', '\r'], " ")));

        let mut text = String::new();
        self.with("xmlns", "http://www.w3.org/2000/svg")
            .with("direction", "ltr")
            .print(&mut text);
        text
    }

    /// Appends the element and its descendants to `out`, as SVG text.
    pub fn print(&self, out: &mut String) {
        out.push('<');
        out.push_str(&self.tag);
        for (name, value) in &self.attributes {
            // Writing to a string can't fail.
            let _infallible = write!(out, " {name}=\"{}\"", escape(value));
        }
        out.push('>');
        out.push_str(&escape(&self.text));
        for child in &self.children {
            child.print(out);
        }
        let _infallible = write!(out, "</{}>", self.tag);
    }
}

/// Escapes a text for XML and HTML. A `>` needs escaping only as part of `]]>` (XML 1.0, section 2.4).
///
/// Line breaks are escaped, too, because in Markdown, a blank line ends a block of HTML.
pub fn escape(text: &str) -> String {
    printable(
        text.replace('&', "&amp;")
            .replace('<', "&lt;")
            .replace('"', "&quot;")
            .replace('\n', "&#10;")
            .replace('\r', "&#13;")
            .replace("]]>", "]]&gt;"),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_value_makes_the_xml_malformed() {
        assert_eq!(
            escape("]]]> <!-- &a; \" \0 \u{ffff}"),
            r"]]]&gt; &lt;!-- &amp;a; &quot; \u{0} \u{ffff}"
        );
    }
}
