//! Converts an untrusted README to HTML that runs nothing and loads nothing.
//!
//! Raw HTML is dropped. Links lead only to http, https and fragments; others become their text.
//! An image becomes a link to it.

use std::collections::HashMap;

use maud::{Markup, PreEscaped};
use pulldown_cmark::{CodeBlockKind, CowStr, Event, LinkType, Options, Parser, Tag, TagEnd};
use url::Url;

/// The parser fills short rows with empty cells, so a few kilobytes can take many megabytes. Its
/// own limit applies to each table, not to their sum.
const MAX_TABLE_CELLS: usize = 200_000;

/// Limits the memory for the parsed document.
const MAX_EVENTS: usize = 300_000;

/// Renders `markdown`. Returns `None` if the document has too many elements.
pub(super) fn to_html(markdown: &str) -> Option<Markup> {
    let mut options = Options::ENABLE_STRIKETHROUGH
        | Options::ENABLE_TASKLISTS
        | Options::ENABLE_FOOTNOTES
        | Options::ENABLE_GFM;
    options.set(Options::ENABLE_TABLES, max_table_cells(markdown) <= MAX_TABLE_CELLS);

    let mut sanitizer = Sanitizer::default();
    let events = Parser::new_ext(markdown, options).filter_map(|event| sanitizer.filter(event));
    let mut events: Vec<_> = events.take(MAX_EVENTS + 1).collect();
    if events.len() > MAX_EVENTS {
        return None;
    }

    add_heading_ids(&mut events);

    let mut html = String::new();
    pulldown_cmark::html::push_html(&mut html, events.into_iter());
    Some(PreEscaped(html))
}

/// An upper bound for the number of table cells. Counts every line as a row that is as wide as the
/// widest line since the last empty one.
fn max_table_cells(markdown: &str) -> usize {
    let mut cells: usize = 0;
    let mut columns: usize = 0;
    for line in markdown.lines() {
        columns = if line.is_empty() { 0 } else { columns.max(line.split('|').count()) };

        // A carriage return alone also ends a row.
        cells = cells.saturating_add(columns.saturating_mul(line.split('\r').count()));
    }

    cells
}

/// Removes the events that are not safe.
#[derive(Default)]
struct Sanitizer {
    /// How many links and images are open.
    depth: usize,
    /// The depth of the open link that is kept in the output. HTML allows no nested links.
    kept_depth: Option<usize>,
}

impl Sanitizer {
    fn filter<'a>(&mut self, event: Event<'a>) -> Option<Event<'a>> {
        match event {
            // Generated tables put `<br>` between words, which must not run together.
            Event::InlineHtml(tag) if matches!(&*tag, "<br>" | "<br/>" | "<br />") => {
                Some(Event::SoftBreak)
            }
            Event::Html(_) | Event::InlineHtml(_) => None,

            Event::Start(
                Tag::Link { dest_url, title, .. } | Tag::Image { dest_url, title, .. },
            ) => self.start_link(&dest_url, title),
            Event::End(TagEnd::Link | TagEnd::Image) => self.end_link(),

            // The language becomes a `class` attribute, which could select the page's own styles.
            Event::Start(Tag::CodeBlock(_)) => {
                Some(Event::Start(Tag::CodeBlock(CodeBlockKind::Indented)))
            }

            // Alignments become `style` attributes, which the content security policy forbids.
            Event::Start(Tag::Table(_)) => Some(Event::Start(Tag::Table(Vec::new()))),

            Event::Start(_)
            | Event::End(_)
            | Event::Text(_)
            | Event::Code(_)
            | Event::InlineMath(_)
            | Event::DisplayMath(_)
            | Event::FootnoteReference(_)
            | Event::SoftBreak
            | Event::HardBreak
            | Event::Rule
            | Event::TaskListMarker(_) => Some(event),
        }
    }

    fn start_link<'a>(&mut self, destination: &str, title: CowStr<'a>) -> Option<Event<'a>> {
        self.depth += 1;
        if self.kept_depth.is_some() {
            return None;
        }

        let dest_url = CowStr::from(allowed_url(destination)?);
        self.kept_depth = Some(self.depth);

        let id = CowStr::from("");
        Some(Event::Start(Tag::Link { link_type: LinkType::Inline, dest_url, title, id }))
    }

    fn end_link<'a>(&mut self) -> Option<Event<'a>> {
        let depth = self.depth;
        self.depth = depth.saturating_sub(1);

        self.kept_depth.take_if(|kept| *kept == depth).map(|_| Event::End(TagEnd::Link))
    }
}

/// Returns the normalized URL, because a browser would take `https:path` for a relative one.
fn allowed_url(destination: &str) -> Option<String> {
    if destination.starts_with('#') {
        return Some(destination.to_owned());
    }

    let url = Url::parse(destination).ok()?;
    matches!(url.scheme(), "http" | "https").then(|| url.to_string())
}

/// Gives headings the ids that GitHub would, so that a table of contents works.
fn add_heading_ids(events: &mut [Event<'_>]) {
    // The page uses `list` for its versions.
    let mut counts = HashMap::from([("list".to_owned(), 1_usize)]);

    let mut remaining = events;
    while let Some((event, following)) = remaining.split_first_mut() {
        if let Event::Start(Tag::Heading { id, .. }) = event {
            let slug = heading_slug(following);
            let count = counts.entry(slug.clone()).or_default();

            *id = Some(CowStr::from(if *count == 0 { slug } else { format!("{slug}-{count}") }));
            *count += 1;
        }
        remaining = following;
    }
}

/// The slug of a heading. `events` start right after the heading's opening tag.
fn heading_slug(events: &[Event<'_>]) -> String {
    let mut title = String::new();
    for event in events.iter().take_while(|event| !matches!(event, Event::End(TagEnd::Heading(_))))
    {
        if let Event::Text(text) | Event::Code(text) = event {
            title.push_str(text);
        }
    }

    let mut slug = title.trim().to_lowercase().replace(' ', "-");
    slug.retain(|character| character.is_alphanumeric() || matches!(character, '-' | '_'));
    slug
}

#[cfg(test)]
mod tests {
    use super::*;

    fn html(markdown: &str) -> String {
        to_html(markdown).unwrap().into_string().trim_end().to_owned()
    }

    #[test]
    fn raw_html_and_other_links_become_text() {
        for markdown in [
            "<script>alert(1)</script>\n\na",
            "<b onclick=alert(1)>a</b>",
            "a<br onclick=alert(1)>",
            "[a](javascript:alert(1))",
            "[a](JaVa&#9;Script&colon;alert(1))",
            "[a]\n\n[a]: data:text/html,b",
            "[a](//example.test)",
            "[a](../settings/provender.tfrc)",
            "![a](/-/icon.svg)",
        ] {
            assert_eq!(html(markdown), "<p>a</p>", "{markdown}");
        }

        assert_eq!(html("<a@example.test>"), "<p>a@example.test</p>");
    }

    #[test]
    fn web_links_stay_and_images_become_links() {
        for (markdown, url) in [
            ("[a](#usage)", "#usage"),
            ("[a](#\"b)", "#%22b"),
            ("[a](HTTP://a.test/b)", "http://a.test/b"),
            ("[a](https:a.test)", "https://a.test/"),
            ("![a](https://a.test/b.png)", "https://a.test/b.png"),
            ("[![a](https://a.test/b.png)](https://c.test/)", "https://c.test/"),
        ] {
            assert_eq!(html(markdown), format!("<p><a href=\"{url}\">a</a></p>"), "{markdown}");
        }
    }

    #[test]
    fn code_block_sets_no_class() {
        assert_eq!(html("```a\tnotice\nb\n```"), "<pre><code>b\n</code></pre>");
    }

    #[test]
    fn repeated_headings_get_different_ids() {
        let page = html("# Use `it` (now)\n# Use it now");

        assert!(page.contains("id=\"use-it-now\""), "{page}");
        assert!(page.contains("id=\"use-it-now-1\""), "{page}");
    }

    #[test]
    fn generated_table_keeps_its_lines() {
        let page = html("| a |\n|:-:|\n| <a name=\"b\"></a><pre>[<br/>  1<br/>]</pre> |");

        assert!(page.contains("<td>[\n  1\n]</td>"), "{page}");
    }

    #[test]
    fn tables_with_too_many_cells_stay_text() {
        let table = ["|a".repeat(300), "|-".repeat(300), "|b\n".repeat(300)].join("\n") + "\n";

        assert!(!html(&table.repeat(3)).contains("<table>"));
    }
}
