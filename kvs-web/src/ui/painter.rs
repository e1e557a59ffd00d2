//! Paints a picture into a document, without a virtual DOM: changes only the attributes and elements that differ from
//! the last picture.

use std::collections::BTreeSet;

use kvs_draw::markup::Element;
use wasm_bindgen::JsValue;
use web_sys::{Document, Element as Node};

const SVG: &str = "http://www.w3.org/2000/svg";

/// The root element, and the last picture painted into it.
pub struct Painter {
    root: Node,
    painted: Option<Painted>,
}

struct Painted {
    element: Element,
    node: Node,
    children: Vec<Painted>,
}

impl Painter {
    /// Creates a painter for an element. Nothing else may change the element's children.
    pub fn new(root: Node) -> Self {
        Self { root, painted: None }
    }

    /// Replaces the current picture.
    pub fn paint(&mut self, picture: Element) -> Result<(), JsValue> {
        let Some(document) = self.root.owner_document() else { return Ok(()) };
        match &mut self.painted {
            Some(painted) => painted.become_(picture, &document),
            None => {
                let painted = Painted::new(picture, &document)?;
                self.root.append_child(&painted.node)?;
                self.painted = Some(painted);
                Ok(())
            }
        }
    }
}

impl Painted {
    fn new(mut element: Element, document: &Document) -> Result<Self, JsValue> {
        let node = document.create_element_ns(Some(SVG), &element.tag)?;
        for (name, value) in &element.attributes {
            node.set_attribute(name, value)?;
        }
        if !element.text.is_empty() {
            node.set_text_content(Some(&element.text));
        }
        let mut children = Vec::with_capacity(element.children.len());
        for child in core::mem::take(&mut element.children) {
            let child = Self::new(child, document)?;
            node.append_child(&child.node)?;
            children.push(child);
        }
        Ok(Self { element, node, children })
    }

    /// Updates the DOM node of an element to a new version of the element.
    fn become_(&mut self, mut new: Element, document: &Document) -> Result<(), JsValue> {
        for (name, value) in &new.attributes {
            if !self.element.attributes.iter().any(|old| old.0 == *name && old.1 == *value) {
                self.node.set_attribute(name, value)?;
            }
        }
        for (name, _) in &self.element.attributes {
            if !new.attributes.iter().any(|(kept, _)| kept == name) {
                self.node.remove_attribute(name)?;
            }
        }
        if new.text != self.element.text {
            self.node.set_text_content(Some(&new.text));
        }
        self.children_become(core::mem::take(&mut new.children), document)?;
        self.element = new;
        Ok(())
    }

    /// Updates the children. A child with the same key and tag keeps its DOM node, and with it the focus. Pictures list
    /// their elements in a fixed order, so that kept children rarely need to move.
    fn children_become(&mut self, new: Vec<Element>, document: &Document) -> Result<(), JsValue> {
        let are_the_same =
            self.children.len() == new.len() && self.children.iter().zip(&new).all(|(old, new)| old.is(new));
        if are_the_same {
            return self.children.iter_mut().zip(new).try_for_each(|(old, new)| old.become_(new, document));
        }
        // A set, because there can be a thousand children in every frame.
        let stay: BTreeSet<(&str, &str)> = new.iter().map(|child| (child.key.as_str(), &*child.tag)).collect();
        let stays = |old: &Painted| stay.contains(&(old.element.key.as_str(), &*old.element.tag));
        let (kept, gone): (Vec<_>, Vec<_>) = core::mem::take(&mut self.children).into_iter().partition(stays);
        drop(stay);
        for painted in gone {
            painted.node.remove();
        }
        let mut kept = kept.into_iter().peekable();
        let mut next = Vec::with_capacity(new.len());
        for child in new {
            if let Some(mut painted) = kept.next_if(|painted| painted.is(&child)) {
                painted.become_(child, document)?;
                next.push(painted);
            } else {
                let painted = Self::new(child, document)?;
                self.node.insert_before(&painted.node, kept.peek().map(|after| after.node.as_ref()))?;
                next.push(painted);
            }
        }
        // These changed their order. They have been painted again at their new place.
        for left_over in kept {
            left_over.node.remove();
        }
        self.children = next;
        Ok(())
    }

    fn is(&self, element: &Element) -> bool {
        self.element.key == element.key && self.element.tag == element.tag
    }
}
