//! Reduces the HTML in a README to what Markdown can say: text, links and line breaks.

use html5gum::{DefaultEmitter, Token, Tokenizer};

/// The elements whose content is not text for a reader.
const HIDDEN: [&str; 4] = ["script", "style", "template", "title"];

/// The elements that begin and end a line.
const BLOCKS: [&str; 19] = [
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
    "pre",
    "summary",
    "table",
    "tr",
];

/// What remains of a piece of HTML.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum HtmlPart {
    /// Text, with its character references decoded.
    Text(String),
    /// The `href`, which is not checked.
    LinkStart(String),
    LinkEnd,
    LineBreak,
}

/// `html` is a block, or a single tag within a paragraph.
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
                    "a" => parts.extend(attribute("href").map(HtmlPart::LinkStart)),
                    "img" => parts.extend(attribute("alt").map(HtmlPart::Text)),
                    name if BLOCKS.contains(&name) => parts.push(HtmlPart::LineBreak),
                    name => is_hidden |= HIDDEN.contains(&name),
                }
            }
            Token::EndTag(tag) => match text(&tag.name).as_str() {
                "a" => parts.push(HtmlPart::LinkEnd),
                "td" | "th" => parts.push(HtmlPart::Text(" ".to_owned())),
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
