/// A choice for a component.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Part {
    /// The name in links, tests and scripts.
    pub name: &'static str,
    /// The label on the page.
    pub label: &'static str,
}

pub(crate) const fn part(name: &'static str, label: &'static str) -> Part {
    Part { name, label }
}
