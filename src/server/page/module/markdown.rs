//! Converts an untrusted README or description to HTML that runs nothing and loads nothing.
//!
//! Of raw HTML, only text, links, their targets, tables and `<pre>` remain. Links lead only to the web, to
//! fragments and to the module's own pages; others become their text. An image becomes a link to it.

use std::collections::{BTreeSet, HashMap};

use maud::{Markup, PreEscaped, html};
use pulldown_cmark::{CodeBlockKind, CowStr, Event, LinkType, Options, Parser, Tag, TagEnd};

use crate::page::module::links::{ReadmeLinks, readme_id};
use crate::page::module::raw_html::{self, HtmlPart};

/// The most table cells in one README. The parser fills short rows with empty cells, so a few
/// kilobytes can take many megabytes. The parser's own limit applies to each table, not to their
/// sum.
const MAX_TABLE_CELLS: usize = 200_000;

/// Limits the memory for the parsed document.
const MAX_EVENTS: usize = 300_000;

/// Renders a README. It gets none of the `page_ids`, so links to those lead to the page's own
/// sections. Returns `None` if the document has too many elements.
pub(super) fn to_html(
    markdown: &str,
    links: &ReadmeLinks<'_>,
    page_ids: BTreeSet<String>,
) -> Option<Markup> {
    let mut options = Options::ENABLE_STRIKETHROUGH
        | Options::ENABLE_TASKLISTS
        | Options::ENABLE_FOOTNOTES
        | Options::ENABLE_GFM;
    options.set(Options::ENABLE_TABLES, max_table_cells(markdown) <= MAX_TABLE_CELLS);

    let Sanitizer { mut events, ids, .. } =
        Sanitizer::new(links, page_ids).run(Parser::new_ext(markdown, options))?;
    add_heading_ids(&mut events, ids);

    Some(render(events))
}

/// Renders the description of an input or an output. Only code spans and links count as Markdown, and
/// all other text stays as it is written, such as `bucket/*/logs/*` or `arn:aws:iam::<account>:root`.
pub(super) fn description_to_html(markdown: &str, links: &ReadmeLinks<'_>) -> Option<Markup> {
    // The indentation of a heredoc would hide its code spans and links.
    let indentation = |line: &str| line.len() - line.trim_ascii_start().len();
    let lines = markdown.lines();
    let common = lines.clone().filter(|line| !line.trim().is_empty()).map(indentation).min()?;
    let lines: Vec<_> = lines.map(|line| &line[indentation(line).min(common)..]).collect();
    let markdown = lines.join("\n");
    let markdown = markdown.trim();

    let text =
        |from: usize, to: usize| Event::Text(markdown.get(from..to).unwrap_or_default().into());
    let mut events = vec![Event::Start(Tag::Paragraph)];
    // The ends of the text that was rendered, and of the last event, such as a link's label.
    let mut rendered = 0;
    let mut parsed = 0;
    let mut is_in_link = false;

    for (event, range) in Parser::new(markdown).into_offset_iter() {
        let (event, markup) = if let Event::Start(Tag::Link { dest_url, .. }) = &event
            && !is_in_link
            && let Some(url) = links.resolve(dest_url)
        {
            is_in_link = true;
            (link_start(url, "".into()), range.start..range.start + 1)
        } else if event == Event::End(TagEnd::Link) && std::mem::take(&mut is_in_link) {
            (event, parsed..range.end)
        } else if matches!(event, Event::Code(_)) {
            (event, range)
        } else {
            parsed = range.end;
            continue;
        };

        events.extend([text(rendered, markup.start), event]);
        (rendered, parsed) = (markup.end, markup.end);
    }

    events.extend([text(rendered, markdown.len()), Event::End(TagEnd::Paragraph)]);
    Some(render(events))
}

fn link_start(url: String, title: CowStr<'_>) -> Event<'_> {
    Event::Start(Tag::Link {
        link_type: LinkType::Inline,
        dest_url: url.into(),
        title,
        id: "".into(),
    })
}

fn render(events: Vec<Event<'_>>) -> Markup {
    let mut html = String::new();
    pulldown_cmark::html::push_html(&mut html, events.into_iter());
    PreEscaped(html)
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

/// Filters the events of the Markdown parser, so that no raw HTML, image or unsafe link remains.
struct Sanitizer<'a> {
    links: &'a ReadmeLinks<'a>,
    events: Vec<Event<'a>>,
    /// How many links and images of Markdown are open.
    depth: usize,
    /// The link that is open in the output. HTML allows no nested links.
    open_link: Option<OpenLink>,
    /// The lines of the current block of HTML.
    html: String,
    /// The ids that the page and the link targets have taken.
    ids: BTreeSet<String>,
    cell: Cell,
    /// How many tables of raw HTML are open. Markdown may come between their tags.
    open_tables: usize,
}

/// Where the output is, as far as a `<pre>` is concerned.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Cell {
    Outside,
    Inside,
    /// In a `<pre>` in a table cell, where `terraform-docs` puts types and defaults.
    InPre,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum OpenLink {
    Markdown { depth: usize },
    Html,
}

impl<'a> Sanitizer<'a> {
    fn new(links: &'a ReadmeLinks<'a>, ids: BTreeSet<String>) -> Self {
        Self {
            links,
            events: Vec::new(),
            depth: 0,
            open_link: None,
            html: String::new(),
            ids,
            cell: Cell::Outside,
            open_tables: 0,
        }
    }

    /// Filters all `events`. Returns `None` if there are too many.
    fn run(mut self, events: impl Iterator<Item = Event<'a>>) -> Option<Self> {
        for event in events {
            self.push(event);
            if self.events.len() > MAX_EVENTS {
                return None;
            }
        }

        self.events.push(Event::InlineHtml("</table>".repeat(self.open_tables).into()));
        Some(self)
    }

    fn push(&mut self, event: Event<'a>) {
        match event {
            Event::Start(Tag::HtmlBlock) => self.html.clear(),
            Event::Html(line) => self.html.push_str(&line),
            Event::End(TagEnd::HtmlBlock) => self.push_html_block(),
            Event::InlineHtml(tag) => self.push_html(raw_html::parse(&tag)),

            Event::Start(
                Tag::Link { dest_url, title, .. } | Tag::Image { dest_url, title, .. },
            ) => {
                self.depth += 1;
                self.start_link(OpenLink::Markdown { depth: self.depth }, &dest_url, title);
            }
            Event::End(TagEnd::Link | TagEnd::Image) => {
                self.end_link(OpenLink::Markdown { depth: self.depth });
                self.depth = self.depth.saturating_sub(1);
            }

            // Drop a code block's language. It would become a `class` attribute, which could select
            // the page's own styles.
            Event::Start(Tag::CodeBlock(_)) => {
                self.events.push(Event::Start(Tag::CodeBlock(CodeBlockKind::Indented)));
            }

            // Alignments become `style` attributes, which the content security policy forbids.
            Event::Start(Tag::Table(_)) => self.events.push(Event::Start(Tag::Table(Vec::new()))),

            // A footnote's name becomes an id, which must not be one of the page's.
            Event::Start(Tag::FootnoteDefinition(name)) => {
                self.events
                    .push(Event::Start(Tag::FootnoteDefinition(format!("note.{name}").into())));
            }
            Event::FootnoteReference(name) => {
                self.events.push(Event::FootnoteReference(format!("note.{name}").into()));
            }

            Event::Start(Tag::TableCell) => {
                self.cell = Cell::Inside;
                self.events.push(event);
            }

            // An element that is never closed would otherwise take in the rest of the page.
            Event::End(
                TagEnd::Paragraph | TagEnd::Heading(_) | TagEnd::Item | TagEnd::TableCell,
            ) => {
                self.end_link(OpenLink::Html);
                self.end_pre();
                self.cell = Cell::Outside;
                self.events.push(event);
            }

            Event::Start(_)
            | Event::End(_)
            | Event::Text(_)
            | Event::Code(_)
            | Event::InlineMath(_)
            | Event::DisplayMath(_)
            | Event::SoftBreak
            | Event::HardBreak
            | Event::Rule
            | Event::TaskListMarker(_) => self.events.push(event),
        }
    }

    /// Converts the buffered block of raw HTML into its tables, a code block for each `<pre>`, and one
    /// paragraph for each other line that has text.
    fn push_html_block(&mut self) {
        let mut parts = raw_html::parse(&self.html).into_iter();
        let mut line = Vec::new();

        while let Some(part) = parts.next() {
            if matches!(part, HtmlPart::TableStart(..) | HtmlPart::TableEnd(_)) {
                self.push_html(std::mem::take(&mut line));
                self.push_table_tag(part);
                continue;
            }
            if !matches!(part, HtmlPart::LineBreak | HtmlPart::PreStart) {
                line.push(part);
                continue;
            }

            self.push_html_line(std::mem::take(&mut line));
            if part == HtmlPart::PreStart {
                self.events.push(Event::Start(Tag::CodeBlock(CodeBlockKind::Indented)));
                self.push_html(
                    parts.by_ref().take_while(|part| *part != HtmlPart::PreEnd).collect(),
                );
                self.end_link(OpenLink::Html);
                self.events.push(Event::End(TagEnd::CodeBlock));
            }
        }
        self.push_html_line(line);
    }

    /// Adds a tag of a table. Outside of a table, a browser ignores all but `<table>`.
    fn push_table_tag(&mut self, part: HtmlPart) {
        let tag = if let HtmlPart::TableStart(name, spans) = part {
            self.open_tables += usize::from(name == "table");

            let spans = ["colspan", "rowspan"].into_iter().zip(spans);
            let spans = spans.filter_map(|(span, count)| Some(format!(" {span}=\"{}\"", count?)));
            format!("<{name}{}>", spans.collect::<String>())
        } else if let HtmlPart::TableEnd(name) = part
            && self.open_tables > 0
        {
            self.open_tables -= usize::from(name == "table");
            format!("</{name}>")
        } else {
            return;
        };

        self.end_link(OpenLink::Html);
        self.events.push(Event::InlineHtml(tag.into()));
    }

    fn push_html_line(&mut self, mut line: Vec<HtmlPart>) {
        if line.iter().any(|part| matches!(part, HtmlPart::Text(text) if !text.trim().is_empty())) {
            self.events.push(Event::Start(Tag::Paragraph));
            self.push_html(line);
            self.push(Event::End(TagEnd::Paragraph));
        } else {
            line.retain(|part| matches!(part, HtmlPart::Anchor(_)));
            self.push_html(line);
        }
    }

    fn push_html(&mut self, parts: Vec<HtmlPart>) {
        for part in parts {
            match part {
                HtmlPart::Text(text) => self.events.push(Event::Text(text.into())),
                HtmlPart::LinkStart(url) => self.start_link(OpenLink::Html, &url, "".into()),
                HtmlPart::LinkEnd => self.end_link(OpenLink::Html),
                HtmlPart::Anchor(id) => self.push_anchor(readme_id(&id).to_owned()),
                HtmlPart::PreStart if self.cell == Cell::Inside => {
                    self.cell = Cell::InPre;
                    self.events.push(Event::InlineHtml("<pre>".into()));
                }
                HtmlPart::PreEnd if self.cell == Cell::InPre => self.end_pre(),
                HtmlPart::TableEnd(_) if self.open_tables > 0 && self.cell == Cell::Outside => {
                    self.push_table_tag(part);
                }
                // Generated tables put `<br>` between words, which must not run together. A cell that
                // began inside a link would hide that link's end.
                HtmlPart::LineBreak
                | HtmlPart::PreStart
                | HtmlPart::PreEnd
                | HtmlPart::TableStart(..)
                | HtmlPart::TableEnd(_) => {
                    self.events.push(Event::SoftBreak);
                }
            }
        }
    }

    fn push_anchor(&mut self, id: String) {
        let anchor = html! { span id=(id) {} };
        if !id.is_empty() && self.ids.insert(id) {
            self.events.push(Event::InlineHtml(anchor.into_string().into()));
        }
    }

    fn end_pre(&mut self) {
        if self.cell == Cell::InPre {
            self.cell = Cell::Inside;
            self.events.push(Event::InlineHtml("</pre>".into()));
        }
    }

    fn start_link(&mut self, link: OpenLink, destination: &str, title: CowStr<'a>) {
        if self.open_link.is_none()
            && let Some(url) = self.links.resolve(destination)
        {
            self.open_link = Some(link);
            self.events.push(link_start(url, title));
        }
    }

    fn end_link(&mut self, link: OpenLink) {
        if self.open_link.take_if(|open| *open == link).is_some() {
            self.events.push(Event::End(TagEnd::Link));
        }
    }
}

/// Gives headings the ids that GitHub would, so that a table of contents works.
fn add_heading_ids(events: &mut [Event<'_>], taken: BTreeSet<String>) {
    let mut counts: HashMap<_, usize> = taken.into_iter().map(|id| (id, 1)).collect();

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
        let submodules = ["modules/a".to_owned()].into();
        let links = ReadmeLinks { version: "1.0.0", directory: "", submodules: &submodules };
        to_html(markdown, &links, BTreeSet::new()).unwrap().into_string().trim_end().to_owned()
    }

    #[test]
    fn html_keeps_its_text_and_its_links() {
        let link = r#"<a href="?version=1.0.0&amp;submodule=modules%2Fa">"#;

        for (markdown, expected) in [
            ("<details><summary>a</summary>b &lt;i&gt;</details>", "<p>a</p>\n<p>b &lt;i&gt;</p>"),
            (
                "<table style=a><tr><th colspan=2 rowspan=x onclick=b>c<td>d</td></tr></table>",
                "<table><tr><th colspan=\"2\">c<td>d</td></tr></table>",
            ),
            ("<table><td>\n\n*a*", "<table><td>\n<p><em>a</em></p>\n</table>"),
            ("</td></table>\n\na", "<p>a</p>"),
            ("<h2 id=a>b</h2>", "<p><span id=\"a\"></span>b</p>"),
            (
                "[a](#list) <b id=list>",
                "<p><a href=\"#list-1\">a</a> <span id=\"list-1\"></span></p>",
            ),
            ("<div><!-- a --><style>b</style><img src=c alt=d></div>", "<p>d</p>"),
            ("<p><a href=modules/a onclick=b>c</a></p>", &format!("<p>{link}c</a></p>")),
            ("a <a href=modules/a>b\n\nc", &format!("<p>a {link}b</a></p>\n<p>c</p>")),
        ] {
            assert_eq!(html(markdown), expected, "{markdown}");
        }
    }

    #[test]
    fn raw_html_and_other_links_become_text() {
        for markdown in [
            "<script>alert(1)</script>\n\na",
            "<b onclick=alert(1)>a</b>",
            "<a href=javascript:alert(1)>a</a>",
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
    fn description_loses_no_character() {
        let links = ReadmeLinks { version: "1.0.0", directory: "", submodules: &BTreeSet::new() };
        let html = |text| description_to_html(text, &links).unwrap().into_string();

        for text in [
            "bucket/*/prefix/* and logs/**/a/**",
            "__init__ or _a_",
            r"^\d+\.[a-z](b)$ on \\server",
            "# of zones\n\n0. off\n5. on\n\n---",
            "[a](javascript:b) ![c](https://d.test/)",
        ] {
            assert_eq!(html(text), format!("<p>{text}</p>\n"));
        }

        for (text, expected) in [
            ("> 0 &amp; <arn:aws:iam>", "&gt; 0 &amp;amp; &lt;arn:aws:iam&gt;"),
            ("    *`a`*\n", "*<code>a</code>*"),
            ("[`a` *b*](https://c.test/).", "<a href=\"https://c.test/\"><code>a</code> *b*</a>."),
            ("<https://c.test/>", "<a href=\"https://c.test/\">https://c.test/</a>"),
        ] {
            assert_eq!(html(text), format!("<p>{expected}</p>\n"));
        }
    }

    #[test]
    fn footnote_takes_no_id_of_the_page() {
        let page = html("a[^list]\n\n[^list]: b");

        assert!(
            page.contains("href=\"#note.list\"") && page.contains("id=\"note.list\""),
            "{page}"
        );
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

        assert!(page.contains("<td><span id=\"b\"></span><pre>[\n  1\n]</pre></td>"), "{page}");
    }

    #[test]
    fn tables_with_too_many_cells_stay_text() {
        let table = ["|a".repeat(300), "|-".repeat(300), "|b\n".repeat(300)].join("\n") + "\n";

        assert!(!html(&table.repeat(3)).contains("<table>"));
    }
}
