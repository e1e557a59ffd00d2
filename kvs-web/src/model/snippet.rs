//! The HTML or Markdown that an author pastes into a page.
//!
//! The snippets assume that the playground's files are in a folder named `kvs` next to the author's page.

const SCRIPT: &str = r#"<script type="module" src="kvs/kvs-zoo.js"></script>"#;

/// Returns a fenced block of Markdown, which the plugins for mdBook and MDX turn into a scene.
pub fn block(schedule: &str) -> String {
    // mdBook and other generators would execute what follows two braces, such as `{{#include …}}`.
    let schedule = schedule.trim_end().replace("{{", r"{\u{7b}");
    format!("```kvs\n{schedule}\n```\n")
}

/// Returns an element that plays a schedule as a scene.
pub fn scene(schedule: &str) -> String {
    // An empty line would end the HTML block if the snippet is pasted into Markdown.
    let lines: Vec<&str> = schedule.lines().filter(|line| !line.trim().is_empty()).collect();
    let schedule = escape_html(&lines.join("\n")).replace('\'', "&#39;");
    let schedule = schedule.replace("{{", "{&#123;");
    format!("{SCRIPT}\n<div><kvs-zoo schedule='\n{schedule}\n'></kvs-zoo></div>")
}

/// Returns the HTML for a `<kvs-zoo>` element that has the menus for composing a store. If `run` (a URL fragment) is
/// given, the element shows that run. Otherwise it plays the opening of `store`.
pub fn zoo(store: &str, run: Option<&str>) -> String {
    let run = run
        .map(|run| format!(" run=\"{}\"", escape_attribute(run)))
        .unwrap_or_default();
    format!(
        "{SCRIPT}\n<kvs-zoo preset=\"{}\"{run}></kvs-zoo>",
        escape_attribute(store)
    )
}

/// Returns an `<iframe>` that shows the run or scene of a URL fragment. This is for sites that can't host the
/// playground's files, so the frame loads them from the playground at the URL `page`.
pub fn frame(page: &str, fragment: &str) -> String {
    let page = page.split('?').next().unwrap_or_default();
    let folder = page.rsplit_once('/').map_or(page, |(folder, _)| folder);
    let address = escape_attribute(&format!("{folder}/embed.html#{fragment}"));
    format!(r#"<iframe src="{address}" title="KVS Zoo" loading="lazy" width="100%" height="640"></iframe>"#)
}

fn escape_attribute(text: &str) -> String {
    escape_html(text).replace('"', "&quot;")
}

fn escape_html(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('\r', "&#13;")
}

#[cfg(test)]
mod tests {
    use kvs_sim::schedule::Schedule;

    use super::*;

    #[test]
    fn no_text_of_a_schedule_ends_its_attribute_or_its_markdown_block() {
        let html = scene("zoo raft\n\n  \nsay \"Bob's <b> & more\"\n");
        assert!(
            html.contains("schedule='\nzoo raft\nsay \"Bob&#39;s &lt;b> &amp; more\"\n'>"),
            "{html}"
        );
    }

    #[test]
    fn no_caption_is_a_directive_of_mdbook() {
        let schedule = "zoo raft\nsay \"Write {{#title A}} or {{{b}}}.\"\n";
        let parse = |text: &str| Schedule::parse(text, &kvs_core::catalog::built_in()).unwrap();

        let markdown = block(schedule);

        assert!(!markdown.contains("{{") && !scene(schedule).contains("{{"));
        assert_eq!(
            parse(markdown.trim_start_matches("```kvs\n").trim_end_matches("```\n")),
            parse(schedule)
        );
    }

    #[test]
    fn a_frame_names_the_folder_of_the_playground() {
        let html = frame("https://zoo.example/kvs/index.html?a=/b", "raft?v=1&seed=2");
        assert!(
            html.starts_with("<iframe src=\"https://zoo.example/kvs/embed.html#raft?v=1&amp;seed=2\""),
            "{html}"
        );
    }
}
