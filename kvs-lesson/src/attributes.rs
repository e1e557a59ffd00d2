//! The names of the attributes of a `<kvs-zoo>` tag.
//!
//! A mistyped attribute would leave its setting at the default, and so give a figure that works but is wrong. The
//! element and the tools that build a page therefore refuse it with [`check_names`].

use std::collections::BTreeSet;

use kvs_process::store::Catalog;

/// The attributes that describe a run.
pub const RUN_ATTRIBUTES: [&str; 12] = [
    "preset", "store", "options", "seed", "schedule", "run", "versus", "at", "speed", "autoplay", "figure", "code",
];

/// The attributes that the element's script handles.
const SCRIPT_ATTRIBUTES: [&str; 4] = ["src", "files", "controls", "theme"];

/// The attributes that any HTML element may have, apart from event handlers and names with a hyphen.
const HTML_ATTRIBUTES: &str = "accesskey autocapitalize autocorrect autofocus class contenteditable dir draggable \
    enterkeyhint exportparts hidden id inert inputmode is itemid itemprop itemref itemscope itemtype lang nonce part \
    popover role slot spellcheck style tabindex title translate writingsuggestions xmlns";

/// The plain words that frameworks and Markdown converters add to a tag, or that other sites add to a frame's URL.
const ADDED_ATTRIBUTES: &str = "classname fbclid gclid jsaction key markdown ref suppresshydrationwarning wmode";

/// Words that are too far from an attribute to count as a typo, each with the attribute that it stands for.
const SYNONYMS: [(&str, &str); 5] = [
    ("vs", "versus"),
    ("zoo", "store"),
    ("href", "src"),
    ("scene", "src"),
    ("file", "src"),
];

/// A name counts as mistyped if it has at most one typo for this many letters.
const LETTERS_PER_TYPO: usize = 3;

/// Why the name of an attribute is refused.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NameError {
    /// The name resembles that of an attribute.
    #[error("there is no attribute `{name}`; did you mean `{nearest}`?")]
    Mistyped {
        /// The given name.
        name: String,
        /// The attribute that it resembles.
        nearest: &'static str,
    },
    /// The name is that of a store's option.
    #[error("there is no attribute `{0}`; it is an option of a store, so write `options=\"{0}=…\"`")]
    StoreOption(String),
    /// The name is `width` or `height`.
    #[error("there is no attribute `{0}`; set the size with CSS, as in `style=\"{0}: 600px\"`")]
    Size(String),
    /// The name resembles nothing.
    #[error("there is no attribute `{0}`; there are {known}", known = Vec::from_iter(own_names()).join(", "))]
    Unknown(String),
    /// An attribute has two values, of which only one could apply.
    #[error("the attribute `{0}` is given twice")]
    Repeated(String),
}

/// Checks the names of all attributes of one tag. As in HTML, their case doesn't matter.
///
/// Besides the element's own attributes, this allows those of HTML and those that frameworks add. The latter can't be
/// listed, but nearly all have punctuation, as `v-if`, `client:load` and `_ngcontent-c1` do.
pub fn check_names<'a>(names: impl IntoIterator<Item = &'a str>, catalog: &Catalog) -> Result<(), NameError> {
    let mut given = BTreeSet::new();
    for name in names.into_iter().map(str::to_lowercase) {
        if !own_names().any(|own| own == name) {
            check_foreign_name(name, catalog)?;
        } else if !given.insert(name.clone()) {
            return Err(NameError::Repeated(name));
        }
    }
    Ok(())
}

fn check_foreign_name(name: String, catalog: &Catalog) -> Result<(), NameError> {
    let is_listed = |list: &str| list.split(' ').any(|listed| listed == name);
    // A prefix such as the colon of `:store` makes a framework's binding out of one of our names.
    let has_prefix = name.starts_with(|first: char| first.is_ascii_punctuation())
        || ["data-", "aria-"].iter().any(|prefix| name.starts_with(prefix));
    if has_prefix || is_listed(HTML_ATTRIBUTES) || is_listed(ADDED_ATTRIBUTES) {
        return Ok(());
    }

    if catalog.options().iter().any(|option| option.name == name) {
        return Err(NameError::StoreOption(name));
    }
    if let Some(nearest) = nearest_name(&name) {
        return Err(NameError::Mistyped { name, nearest });
    }
    if name == "width" || name == "height" {
        return Err(NameError::Size(name));
    }

    let is_event_handler = name.starts_with("on");
    if is_event_handler || name.contains(['-', '_', ':', '.']) {
        return Ok(());
    }
    Err(NameError::Unknown(name))
}

/// Returns the attribute that an author probably meant.
fn nearest_name(name: &str) -> Option<&'static str> {
    if let Some((_, meant)) = SYNONYMS.iter().find(|(synonym, _)| *synonym == name) {
        return Some(meant);
    }

    // `seed:42`, without an equals sign, is all one name.
    let first_word = name.split(':').next()?;
    own_names()
        .map(|own| (strsim::osa_distance(first_word, own), own))
        .filter(|(typos, own)| *typos <= own.len() / LETTERS_PER_TYPO)
        .min()
        .map(|(_, own)| own)
}

fn own_names() -> impl Iterator<Item = &'static str> {
    RUN_ATTRIBUTES.into_iter().chain(SCRIPT_ATTRIBUTES)
}
