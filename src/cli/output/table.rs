//! Tables without borders or colours. In a terminal, cells wrap so that the table fits; in a pipe,
//! each row is one line.

use comfy_table::presets::NOTHING;
use comfy_table::{ColumnConstraint, ContentArrangement, Width};

use provender_foundation::address::short_source;

use crate::output::abbreviation::{abbreviate, is_verbose};
use crate::output::lines::{Lines, sanitize_line};
use crate::output::terminal::stdout_width;

/// Longer cells are cut, except with `-v`; the JSON report has the full text.
const MAX_CELL_CHARS: usize = 400;

/// The space between columns.
const GAP: u16 = 2;

/// A header and rows of text. Cells are escaped and abbreviated as they are added.
#[derive(Debug, Clone)]
pub(crate) struct Table {
    rows: Vec<Vec<String>>,
}

impl Table {
    pub(crate) fn new(header: &[&str]) -> Self {
        Self { rows: vec![header.iter().map(|&title| title.to_owned()).collect()] }
    }

    /// Adds a row. Missing cells are empty. Long cells are cut, because their text may come from a
    /// registry.
    pub(crate) fn add_row(&mut self, cells: Vec<String>) {
        let shorten = |cell: String| {
            let cell = abbreviate(&short_source(&sanitize_line(&cell)));
            match cell.char_indices().nth(MAX_CELL_CHARS) {
                Some((end, _)) if !is_verbose() => format!("{}…", &cell[..end]),
                Some(_) | None => cell,
            }
        };

        self.rows.push(cells.into_iter().map(shorten).collect());
    }

    /// The lines for stdout.
    pub(crate) fn render(&self) -> Lines {
        self.render_within(stdout_width())
    }

    /// Lines of at most `width` columns, without trailing spaces.
    pub(super) fn render_within(&self, width: Option<usize>) -> Lines {
        let width = width.and_then(|width| u16::try_from(width).ok());
        let limit = width.map_or(usize::MAX, |width| word_limit(&self.rows, width.into()));
        let split =
            |row: &Vec<String>| row.iter().map(|cell| split_long_words(cell, limit)).collect();
        let rows: Vec<Vec<String>> = self.rows.iter().map(split).collect();
        let words = longest_words(&rows);

        let mut table = comfy_table::Table::new();
        table.load_style(NOTHING).add_rows(rows);
        for (column, word) in table.column_iter_mut().zip(words) {
            let padding = if column.index == 0 { 0 } else { GAP };
            let minimum = u16::try_from(word.min(limit)).unwrap_or_default() + padding;
            column.set_padding((padding, 0));
            column.set_constraint(ColumnConstraint::LowerBoundary(Width::Fixed(minimum)));
        }

        if let Some(width) = width {
            table.set_content_arrangement(ContentArrangement::Dynamic).set_width(width);
        }

        table.lines().map(|line| line.trim_end().to_owned()).collect()
    }
}

/// The length of the longest word in each column.
fn longest_words(rows: &[Vec<String>]) -> Vec<usize> {
    let longest = |column: usize| {
        let cells = rows.iter().filter_map(|row| row.get(column));
        let words = cells.flat_map(|cell| cell.split([' ', '\n']));
        words.map(|word| word.chars().count()).max().unwrap_or(0)
    };

    (0..rows.iter().map(Vec::len).max().unwrap_or(0)).map(longest).collect()
}

/// The length above which words have to be split for the table to fit. So a long URL is split
/// before a version is.
fn word_limit(rows: &[Vec<String>], width: usize) -> usize {
    let words = longest_words(rows);
    let gap = usize::from(GAP);

    let needed = |limit: usize| words.iter().map(|word| limit.min(*word) + gap).sum::<usize>();
    (1..=width).rev().find(|limit| needed(*limit) <= width + gap).unwrap_or(1)
}

/// Breaks the paths and URLs that are longer than `limit` after a slash, or else a hyphen.
fn split_long_words(cell: &str, limit: usize) -> String {
    let segments = cell.split_inclusive([' ', '/']).flat_map(|segment| {
        let is_long = segment.chars().count() > limit;
        segment.split_inclusive(move |c| is_long && c == '-')
    });

    let mut output = String::new();
    let mut length = 0;
    for segment in segments {
        let segment_length = segment.trim_end().chars().count();
        if length > 0 && length + segment_length > limit {
            output.push('\n');
            length = 0;
        }
        output.push_str(segment);
        length = if segment.ends_with(' ') { 0 } else { length + segment_length };
    }

    output
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_cells_are_truncated() {
        let mut table = Table::new(&["a", "b"]);
        table.add_row(vec!["x".repeat(70_000), "y".to_owned()]);

        let text = table.render_within(None).to_string();
        assert!(text.ends_with(&format!("{}…  y\n", "x".repeat(MAX_CELL_CHARS))));
    }

    #[test]
    fn columns_align_without_trailing_spaces() {
        let mut table = Table::new(&["version", "platforms"]);
        table.add_row(vec!["1.0.0-beta1".to_owned(), "linux_amd64".to_owned()]);
        table.add_row(vec!["2.0.0".to_owned(), String::new()]);

        for width in [None, Some(80)] {
            assert_eq!(
                table.render_within(width).to_string(),
                "version      platforms\n1.0.0-beta1  linux_amd64\n2.0.0\n"
            );
        }
    }

    #[test]
    fn tables_fit_the_terminal_and_split_the_longest_words_first() {
        let mut table = Table::new(&["address", "version", "roots"]);
        table.add_row(vec![
            "x".repeat(150),
            "1.0.0-beta1".to_owned(),
            "a, b and 7 more".to_owned(),
        ]);

        for width in 40..=120 {
            let text = table.render_within(Some(width)).to_string();
            assert!(text.lines().all(|line| line.len() <= width), "{width}\n{text}");
            assert!(text.contains("1.0.0-beta1") && text.matches('x').count() == 150, "{text}");
        }
    }

    #[test]
    fn long_paths_are_split_after_a_slash() {
        let mut table = Table::new(&["directory", "role"]);
        table.add_row(vec!["accounts/production/network".to_owned(), "root".to_owned()]);

        assert_eq!(
            table.render_within(Some(30)).to_string(),
            "directory             role\naccounts/production/  root\nnetwork\n"
        );
    }
}
