//! Writes the styles of exported pictures.

use std::error::Error;
use std::fmt::Write;
use std::path::PathBuf;
use std::{env, fs};

fn main() -> Result<(), Box<dyn Error>> {
    let crate_folder = PathBuf::from(env::var("CARGO_MANIFEST_DIR")?);
    let out = PathBuf::from(env::var("OUT_DIR")?);
    let styles = crate_folder.join("styles/picture.css");
    fs::write(out.join("picture.css"), with_plain_colors(&fs::read_to_string(&styles)?)?)?;
    println!("cargo::rerun-if-changed={}", styles.display());
    // Figures use the colors of the page, and none of its other rules.
    let figures = crate_folder.join("styles/figures.css");
    let page = fs::read_to_string(&styles)?;
    let (colors, _rules) = page.split_once("\n}").ok_or("picture.css must begin with the colors")?;
    let css = format!("{colors}}}{}", fs::read_to_string(&figures)?);
    fs::write(out.join("figures.css"), with_plain_colors(&css)?)?;
    println!("cargo::rerun-if-changed={}", figures.display());
    Ok(())
}

/// Returns the styles of a picture for programs that are no browsers: they know neither variables nor `light-dark()`,
/// and paint unknown colors black. Variables of `:root` get their values in a light page. The others, such as `--kind`,
/// are colors that a part of the picture inherits.
fn with_plain_colors(css: &str) -> Result<String, Box<dyn Error>> {
    let css: String =
        css.split("/*").map(|text| text.split_once("*/").map_or(text, |(_comment, after)| after)).collect();
    let (mut depth, mut start, mut rules) = (0_u32, 0, Vec::new());
    for (place, character) in css.char_indices() {
        match character {
            '{' => depth += 1,
            '}' => depth -= 1,
            _ => continue,
        }
        if depth == 0 {
            rules.extend(css[start..=place].trim().split_once('{'));
            start = place + 1;
        }
    }
    let is_root = |selector: &str| selector.starts_with(":root");
    let root = rules.iter().filter(|(selector, _)| is_root(selector)).flat_map(|(_, body)| body.split(';'));
    let variables = root.filter_map(|line| line.trim().strip_prefix("--")?.split_once(": "));
    let variables: Vec<(String, &str)> = variables.map(|(name, value)| (format!("var(--{name})"), value)).collect();
    let mut plain = String::new();
    // Rules for the pointer, the keyboard and the screen don't matter to a picture.
    for (selector, body) in rules.iter().filter(|(selector, _)| !selector.contains([':', '@'])) {
        let mut body = variables.iter().fold((*body).to_owned(), |body, (name, value)| body.replace(name, value));
        while let Some((before, rest)) = body.split_once("light-dark(") {
            let (light, rest) = rest.split_once(", ").ok_or("light-dark() needs two colors")?;
            let (_dark, after) = rest.split_once(')').ok_or("light-dark() is not closed")?;
            body = format!("{before}{light}{after}");
        }
        for inherited in ["kind", "ballot", "tone"] {
            body = body.replace(&format!("var(--{inherited})"), "currentColor");
            body = body.replace(&format!("--{inherited}:"), "color:");
        }
        // SVG has no transparent color.
        body = body.replace("transparent", "none");
        if body.contains("--") {
            return Err(format!("exported pictures don't know a variable in `{selector}{{{body}`").into());
        }
        write!(plain, "{selector}{{{body}")?;
    }
    Ok(plain)
}
