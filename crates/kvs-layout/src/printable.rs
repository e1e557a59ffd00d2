//! Makes any text fit for a picture.

/// Replaces the characters that XML forbids (XML 1.0, section 2.2) and the other control characters by escapes.
pub fn printable(text: String) -> String {
    let needs_escape = |character: char| match character {
        '\t' | '\n' | '\r' => false,
        '\u{fffe}' | '\u{ffff}' => true,
        _ => character.is_control(),
    };
    if !text.contains(needs_escape) {
        return text;
    }

    let mut escaped = String::new();
    for character in text.chars() {
        if needs_escape(character) {
            escaped.extend(character.escape_unicode());
        } else {
            escaped.push(character);
        }
    }
    escaped
}
