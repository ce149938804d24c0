//! Lines and columns in the text of a file, and the line that an error shows.

use std::fmt;
use std::sync::{Arc, OnceLock};

use crate::macros::compare_by;

/// Beyond this many bytes of a line, a column counts bytes. A generated file can be a single line
/// with thousands of blocks.
const LONG_LINE_BYTES: usize = 1000;

/// A position in a text. Lines and columns are counted from 1, columns in characters.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Position {
    /// 1 for the first line.
    pub line: usize,
    /// 1 for the first character of the line. Counts characters, not bytes.
    pub column: usize,
}

impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.line, self.column)
    }
}

/// The text of a file with an index of its lines. Clones share both.
#[derive(Clone)]
pub struct SourceText(Arc<IndexedText>);

struct IndexedText {
    text: String,
    line_starts: OnceLock<Vec<usize>>,
}

impl SourceText {
    /// Wraps `text`, whose lines end with `\n`.
    pub fn new(text: impl Into<String>) -> Self {
        Self(Arc::new(IndexedText { text: text.into(), line_starts: OnceLock::new() }))
    }

    /// The offset of each line. Most files that a run reads again need no position.
    fn line_starts(&self) -> &[usize] {
        self.0.line_starts.get_or_init(|| {
            let breaks = self.0.text.bytes().enumerate().filter(|(_, byte)| *byte == b'\n');
            std::iter::once(0).chain(breaks.map(|(at, _)| at + 1)).collect()
        })
    }

    /// The whole text.
    pub fn as_str(&self) -> &str {
        &self.0.text
    }

    /// The position of a byte offset.
    pub fn position(&self, offset: usize) -> Position {
        let line = self.line_starts().partition_point(|start| *start <= offset);
        let start = self.line_starts()[line - 1];

        let before =
            self.0.text.get(start..offset).filter(|before| before.len() <= LONG_LINE_BYTES);
        Position {
            line,
            column: before.map_or(offset - start, |before| before.chars().count()) + 1,
        }
    }

    /// The byte offset of a position that [`Self::position`] has returned.
    pub fn offset(&self, position: Position) -> Option<usize> {
        let start = *self.line_starts().get(position.line.checked_sub(1)?)?;
        let before = position.column.checked_sub(1)?;
        if before > LONG_LINE_BYTES {
            return Some(start + before);
        }

        let (offset, _) = self.0.text[start..].char_indices().nth(before)?;
        Some(start + offset)
    }

    /// The line at `position`, for an error to show.
    pub fn snippet(&self, position: Position) -> Snippet {
        Snippet { source: self.clone(), position }
    }
}

/// Leaves out the text, which may contain secrets.
impl fmt::Debug for SourceText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SourceText").finish_non_exhaustive()
    }
}

/// The line of a file that an error shows below its message. Snippets compare by position only.
#[derive(Debug, Clone)]
pub struct Snippet {
    source: SourceText,
    /// The position in the file that the error points at.
    pub position: Position,
}

impl Snippet {
    /// The line without its line break and with its secrets, and the marker's byte offset in it.
    /// `None` if the marker is too far into a long line.
    pub fn unmasked_line(&self) -> Option<(&str, usize)> {
        let text = self.source.as_str();
        let line_starts = self.source.line_starts();
        let Position { line, column } = self.position;

        let start = *line_starts.get(line.checked_sub(1)?)?;
        let end = line_starts.get(line).copied().unwrap_or(text.len());
        let line = text[start..end].trim_end_matches(['\r', '\n']);

        let marked = line.char_indices().nth(column.saturating_sub(1).min(LONG_LINE_BYTES + 1));
        let offset = marked.map_or(line.len(), |(offset, _)| offset);
        (offset <= LONG_LINE_BYTES).then_some((line, offset))
    }
}

compare_by!(Snippet, position);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn offsets_become_lines_and_columns() {
        let source = SourceText::new("aé\nb\n");
        for (offset, expected) in [(0, "1:1"), (3, "1:3"), (4, "2:1"), (6, "3:1")] {
            assert_eq!(source.position(offset).to_string(), expected);
        }
        assert_eq!(SourceText::new("").position(0).to_string(), "1:1");
    }

    #[test]
    fn a_snippet_is_one_line_unless_the_marker_is_far_into_it() {
        let source = SourceText::new(format!("a\r\né=b\r\n{}", "x".repeat(2 * LONG_LINE_BYTES)));
        let snippet = |offset| source.snippet(source.position(offset));

        assert_eq!(snippet(5).unmasked_line(), Some(("é=b", 2)));
        assert_eq!(snippet(1).unmasked_line(), Some(("a", 1)));
        assert_eq!(snippet(2 * LONG_LINE_BYTES).unmasked_line(), None);
    }
}
