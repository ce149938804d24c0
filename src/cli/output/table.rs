//! Tables without borders or colours. In a terminal, cells wrap between words so that the table fits;
//! in a pipe, each row is one line.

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

const INDENT: &str = "  ";

/// Marks the end of a row. No cell has this character, since cells are escaped.
const ROW_END: &str = "\u{2800}";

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

    /// Lines of at most `width` columns, without trailing spaces. No word is split, so that it can be
    /// read and copied. If the words do not fit side by side, the widest column becomes a heading
    /// above its rows.
    pub(super) fn render_within(&self, width: Option<usize>) -> Lines {
        let words = longest_words(&self.rows);
        let needed =
            words.iter().map(|word| word + usize::from(GAP)).sum::<usize>() - usize::from(GAP);
        let widest = (0..words.len()).max_by_key(|column| words[*column]);

        match (width, widest) {
            (Some(width), Some(widest)) if needed > width && words.len() > 1 => {
                self.render_with_headings(widest, width)
            }
            _ => self.rows_within(width).into_iter().flatten().collect(),
        }
    }

    fn render_with_headings(&self, column: usize, width: usize) -> Lines {
        let mut rest = self.clone();
        let take = |row: &mut Vec<String>| {
            if column < row.len() { row.remove(column) } else { String::new() }
        };
        let headings: Vec<String> = rest.rows.iter_mut().map(take).collect();
        let rows = rest.rows_within(Some(width.saturating_sub(INDENT.len())));

        let mut lines = Lines::default();
        for (index, (heading, row)) in headings.iter().zip(rows).enumerate() {
            if index == 0 || *heading != headings[index - 1] {
                lines.push(heading);
            }
            lines.extend(row.iter().map(|line| format!("{INDENT}{line}")));
        }
        lines
    }

    /// The lines of each row.
    fn rows_within(&self, width: Option<usize>) -> Vec<Vec<String>> {
        // A line between the rows shows where each of them ends.
        let mut table = comfy_table::Table::new();
        table
            .load_style(NOTHING)
            .add_rows(self.rows.iter().flat_map(|row| [row.clone(), vec![ROW_END.to_owned()]]));

        for (column, word) in table.column_iter_mut().zip(longest_words(&self.rows)) {
            let padding = if column.index == 0 { 0 } else { GAP };
            let minimum = u16::try_from(word).unwrap_or_default() + padding;
            column.set_padding((padding, 0));
            column.set_constraint(ColumnConstraint::LowerBoundary(Width::Fixed(minimum)));
        }
        if let Some(width) = width.and_then(|width| u16::try_from(width).ok()) {
            table.set_content_arrangement(ContentArrangement::Dynamic).set_width(width);
        }

        let lines: Vec<String> = table.lines().map(|line| line.trim_end().to_owned()).collect();
        lines.split(|line| line == ROW_END).take(self.rows.len()).map(<[String]>::to_vec).collect()
    }
}

/// The length of the longest word in each column.
fn longest_words(rows: &[Vec<String>]) -> Vec<usize> {
    let longest = |column: usize| {
        let cells = rows.iter().filter_map(|row| row.get(column));
        let words = cells.flat_map(|cell| words(cell));
        words.map(|word| word.chars().count()).max().unwrap_or(0)
    };

    (0..rows.iter().map(Vec::len).max().unwrap_or(0)).map(longest).collect()
}

/// A size with its unit counts as one word.
fn words(cell: &str) -> Vec<&str> {
    match cell.split_once(' ') {
        Some((_, "B" | "KiB" | "MiB" | "GiB")) => vec![cell],
        Some(_) | None => cell.split([' ', '\n']).collect(),
    }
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
    fn size_stays_on_one_line() {
        for size in ["151 B", "12.5 MiB"] {
            let mut table = Table::new(&["address", "size", "verified as"]);
            let row = ["tf.example.com/acme/net", size, "signed by a known key"];
            table.add_row(row.map(str::to_owned).to_vec());

            for width in 30..60 {
                let text = table.render_within(Some(width)).to_string();
                assert!(text.contains(size), "{text}");
            }
        }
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
    fn column_that_does_not_fit_becomes_a_heading() {
        let mut table = Table::new(&["action", "address", "platform"]);
        for platform in ["darwin_arm64", "linux_amd64"] {
            table.add_row(
                ["fetch", "tf.example.com/acme/net", platform].map(str::to_owned).to_vec(),
            );
        }

        assert_eq!(table.render_within(Some(45)).to_string().lines().count(), 3);
        assert_eq!(
            table.render_within(Some(44)).to_string(),
            "address\n  action  platform\ntf.example.com/acme/net\n  fetch   darwin_arm64\n  fetch   linux_amd64\n"
        );
    }
}
