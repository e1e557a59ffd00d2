//! Divides the text of a task into its goal, its context and its hint.

use kvs_sim::words::capitalize;

use crate::emphasis::{InlineStyle, delimited_spans};
use crate::sentences::{sentences, split_first_sentence};

/// Begins the part of a task that the reader only sees if she asks for it.
const HINT: &str = "Hint: ";

/// The parts of the text that an author has written for a task, a puzzle or a question.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Prompt {
    /// The sentence that begins in bold, or else the last one.
    pub(crate) goal: String,
    /// The other sentences.
    pub(crate) context: String,
    /// The text after `Hint:`.
    pub(crate) hint: Option<String>,
}

impl Prompt {
    /// Divides a text.
    pub(crate) fn parse(text: &str) -> Self {
        let (text, hint) = match text.split_once(HINT) {
            Some((before, hint)) if begins_sentence(before) && !before.is_empty() => {
                (before, Some(capitalize(hint.trim().into())))
            }
            _ => (text, None),
        };
        let (goal, context) = bold_sentence(text).unwrap_or_else(|| {
            let mut context: Vec<&str> = sentences(text.trim()).collect();
            (context.pop().unwrap_or_default().into(), context.join(" "))
        });
        Self { goal, context, hint }
    }
}

/// Returns the first sentence that begins in bold, without that markup, and the rest of the text.
fn bold_sentence(text: &str) -> Option<(String, String)> {
    let mut spans = delimited_spans(text).into_iter();
    let bold = spans.find(|span| span.style == InlineStyle::Term && begins_sentence(&text[..span.range.start]))?;

    let (before, after) = (&text[..bold.range.start], &text[bold.range.end..]);
    let is_whole = bold.content.ends_with(['.', '?', '!']);
    let (end, later) = if is_whole {
        ("", after)
    } else {
        split_first_sentence(after)
    };
    let context = format!("{} {}", before.trim(), later.trim());
    Some((format!("{}{end}", bold.content), context.trim().into()))
}

fn begins_sentence(before: &str) -> bool {
    let before = before.trim_end().trim_end_matches(['*', '”']);
    before.is_empty() || before.ends_with(['.', '?', '!'])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_goal_is_the_bold_sentence_or_the_last() {
        for (text, goal, context) in [
            ("Crash Berlin.", "Crash Berlin.", ""),
            ("Lima is down. Let Bob read.", "Let Bob read.", "Lima is down."),
            ("No rule. **Sell it twice.** How?", "Sell it twice.", "No rule. How?"),
            ("**Make him see it,** at once. Go.", "Make him see it, at once.", "Go."),
            ("Cause a **stale read**.", "Cause a **stale read**.", ""),
            ("", "", ""),
        ] {
            let prompt = Prompt::parse(text);

            assert_eq!((&*prompt.goal, &*prompt.context, prompt.hint), (goal, context, None));
        }
    }

    #[test]
    fn a_hint_is_kept_apart() {
        let prompt = Prompt::parse("Lose a booking. Hint: you can cut links.");

        assert_eq!(prompt.goal, "Lose a booking.");
        assert_eq!(prompt.hint.as_deref(), Some("You can cut links."));
    }
}
