//! Reduces the raw HTML in a README to text, links, link targets, tables and line breaks.

use html5gum::{DefaultEmitter, Token, Tokenizer};

/// The elements whose content is not text for a reader.
const HIDDEN: [&str; 4] = ["script", "style", "template", "title"];

/// The elements that begin and end a line.
const BLOCKS: [&str; 16] = [
    "blockquote",
    "br",
    "dd",
    "details",
    "div",
    "dt",
    "h1",
    "h2",
    "h3",
    "h4",
    "h5",
    "h6",
    "hr",
    "li",
    "p",
    "summary",
];

/// The parts of a table that are kept. A browser adds the groups of rows by itself.
const TABLE_PARTS: [&str; 5] = ["caption", "table", "td", "th", "tr"];

/// A piece of raw HTML that is kept in the rendered README.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum HtmlPart {
    /// Text, with its character references decoded.
    Text(String),
    /// The start of a link, with its `href`, which is not checked yet.
    LinkStart(String),
    LinkEnd,
    /// The `id` of an element, or the `name` of an `<a>`, to which other links lead.
    Anchor(String),
    /// The start of one of the [`TABLE_PARTS`], with the columns and rows that it spans.
    TableStart(String, [Option<u8>; 2]),
    TableEnd(String),
    PreStart,
    PreEnd,
    LineBreak,
}

/// Extracts the parts to keep from `html`, which is a block or a single inline tag.
pub(super) fn parse(html: &str) -> Vec<HtmlPart> {
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    let mut emitter = DefaultEmitter::default();
    emitter.naively_switch_states(true);

    let mut parts = Vec::new();
    let mut is_hidden = false;
    for Ok(token) in Tokenizer::new_with_emitter(html, emitter) {
        match token {
            Token::StartTag(tag) => {
                let attribute =
                    |name: &str| tag.attributes.get(name.as_bytes()).map(|value| text(value));
                match text(&tag.name).as_str() {
                    "a" => {
                        parts.extend(attribute("name").map(HtmlPart::Anchor));
                        parts.extend(attribute("href").map(HtmlPart::LinkStart));
                    }
                    "pre" => parts.push(HtmlPart::PreStart),
                    "img" => parts.extend(attribute("alt").map(HtmlPart::Text)),
                    name if TABLE_PARTS.contains(&name) => {
                        let spans =
                            ["colspan", "rowspan"].map(|span| attribute(span)?.parse().ok());
                        parts.push(HtmlPart::TableStart(name.to_owned(), spans));
                    }
                    name if BLOCKS.contains(&name) => parts.push(HtmlPart::LineBreak),
                    name => is_hidden |= HIDDEN.contains(&name),
                }
                parts.extend(attribute("id").map(HtmlPart::Anchor));
            }
            Token::EndTag(tag) => match text(&tag.name).as_str() {
                "a" => parts.push(HtmlPart::LinkEnd),
                "pre" => parts.push(HtmlPart::PreEnd),
                name if TABLE_PARTS.contains(&name) => {
                    parts.push(HtmlPart::TableEnd(name.to_owned()));
                }
                name if BLOCKS.contains(&name) => parts.push(HtmlPart::LineBreak),
                name => is_hidden &= !HIDDEN.contains(&name),
            },
            Token::String(content) if !is_hidden => parts.push(HtmlPart::Text(text(&content))),
            Token::String(_)
            | Token::Comment(_)
            | Token::Doctype(_)
            | Token::ProcessingInstruction(_)
            | Token::Error(_) => {}
        }
    }

    parts
}
